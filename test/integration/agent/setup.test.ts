import assert from 'node:assert/strict';
import { chmod, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { PageReader } from '../cli/support/pageReader';
import { inSummary } from '../cli/support/setupAnswers';
import type { Answer } from '../cli/support/onTerminal';
import { type MockHeartbeats, startMockHeartbeats } from '../../mocks/heartbeat';
import * as z from 'zod';

const PW = 'it\'s "my" $ecret `id` \\n 5%';
const SETUP = 'cluster-backup agent start';
const BACK_UP = 'cluster-backup backup prod';
const CONFIG = '.config/cluster-backup/cluster-backup.jsonc';
const SECRETS = '.config/cluster-backup/secrets.json';

const statusSchema = z.object({
  clusters: z.tuple([
    z.object({
      problems: z.array(z.object({ code: z.string() })),
      schedule: z.object({ isOlder: z.boolean(), test: z.object({ result: z.string() }) }),
    }),
  ]),
});

describe('"agent start" with a stand-in for crontab', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let reader: PageReader;
  const inHome = (name: string) => join(reader.home, name);
  const crontab = () => join(folder.path, 'crontab');

  before(async () => {
    [consul, folder] = await Promise.all([startConsul(), temporaryFolder('setup')]);
    reader = await new PageReader(folder.path).install();
    const prod = {
      system: 'consul',
      address: consul.address,
      encryption: { passphrase: { env: 'PW' } },
      copies: [inHome('copies')],
      policy: {
        schedules: [{ interval: '1y', count: 2 }],
        notices: [{ command: ['sh', '-c', 'env > ~/seen'] }],
      },
    };
    for (const name of [CONFIG, 'other.jsonc'])
      await reader.append(name, JSON.stringify({ clusters: { prod } }));
    await writeFile(crontab(), '0 1 * * * mine\n');
  });
  after(() => Promise.all([consul.stop(), folder.remove()]));

  it('asks for a passphrase twice, stores it privately, and shows the test', async () => {
    const shown = await reader.type(SETUP, [
      [/Passphrase for .*: /, PW],
      [/again: /, 'a typo'],
      [/did not match[^]*Passphrase for .*: /, PW],
      [/again: /, PW],
    ]);
    // This machine may have a cron daemon.
    assert.match(
      shown.replace(/\s+/g, ' '),
      /now runs.*with cron.*all work|is set up.*with cron.*whether cron is running/,
    );
    assert.ok(!shown.includes('$ecret'));
    assert.equal((await stat(inHome(SECRETS))).mode & 0o777, 0o600);
  });

  it('lets a new shell find the secret, unless it has its own', async () => {
    await reader.type(BACK_UP);
    await reader.type(`echo another-passphrase > own; PW_FILE=own ${BACK_UP} </dev/null`, [], 3);
  });

  it('gives the secrets neither to another configuration nor to a hook', async () => {
    assert.match(await reader.type(`${BACK_UP} --config other.jsonc`, [], 3), /secretMissing/);
    await reader.type(
      'AWS_SECRET_ACCESS_KEY=a-key cluster-backup agent secrets AWS_SECRET_ACCESS_KEY',
    );
    // It tells the hook that the last failure is solved.
    await reader.type(`rm seen; ${BACK_UP}`);
    assert.doesNotMatch(await readFile(inHome('seen'), 'utf8'), /^(PW|AWS_SECRET\w+)=/m);
    // The agent's hooks get only the variables that the configuration does not use.
    await reader.type('rm seen; cluster-backup manage notify');
    assert.doesNotMatch(await readFile(inHome('seen'), 'utf8'), /^PW=/m);
  });

  it('does not use a file that others can read', async () => {
    await chmod(inHome(SECRETS), 0o644);
    assert.match(await reader.type(BACK_UP, [], 3), /mode\s+600/);
    await chmod(inHome(SECRETS), 0o600);
  });

  it('reports a passphrase that the shell of an earlier schedule cut short, and re-encrypts', async () => {
    const change = 'cluster-backup manage passphrase prod --change';
    await reader.type(`PW=short ${change} </dev/null`, [], 3);
    await reader.type(`PW='kV7#mQ2x' ${change} </dev/null`);
    const earlier = inHome('.config/cluster-backup/secrets');
    await writeFile(earlier, 'export PW="kV7#mQ2x$Lp9wZr4"\n', { mode: 0o600 });
    const lines = await readFile(crontab(), 'utf8');
    assert.ok(!lines.includes(earlier));
    await writeFile(crontab(), lines.replace('*/15 * * * * ', `$&. ${earlier} && `));
    await reader.type(BACK_UP);
    const shown = (await reader.type('cluster-backup status; true')).replace(/\s+/g, ' ');
    const [, command = ''] =
      /not read as it is written.*? run "(.*?)"/.exec(shown) ?? assert.fail(shown);
    const answers: Answer[] = [
      [/New passphrase.*: /, PW],
      [/again: /, PW],
      [/Type\s+yes/, 'yes'],
    ];
    // The line of the crontab still loads its own file.
    await reader.type(command, answers, 4);
    const after = await reader.type('cluster-backup status; cluster-backup manage passphrase prod');
    assert.doesNotMatch(after, /is\s+written|previous\s+passphrase/);
    await writeFile(crontab(), lines);
    await reader.type(`rm ${earlier} ${SECRETS}; cluster-backup agent secrets`, [
      [/Passphrase for .*: /, PW],
      [/again: /, PW],
    ]);
    await reader.type(BACK_UP);
  });

  it('reports a wrong secret although no backup is due, and keeps the old one and other jobs', async () => {
    const shown = await reader.type(
      `export PW=a-wrong-passphrase; cluster-backup agent secrets PW; ${SETUP}`,
      [],
      4,
    );
    assert.match(shown.replace(/\s+/g, ' '), /test of the schedules failed: .* does not open/);
    assert.match(await readFile(inHome(SECRETS), 'utf8'), /"a-wrong[^]*"it's/);
    assert.match(await readFile(crontab(), 'utf8'), /^0 1 \* \* \* mine\n.* --once --quiet\n$/);
  });

  it('names the command that replaces a wrong stored passphrase', async () => {
    const shown = await reader.type('cluster-backup status', [], 4);
    assert.match(shown.replace(/\s+/g, ' '), /"cluster-backup agent secrets PW"/);
  });

  describe('and a recipient', () => {
    const OPTION = '--config told.jsonc';
    let heartbeats: MockHeartbeats;
    const runCron = () => reader.type(`grep told.jsonc ${crontab()} | cut -d' ' -f6- | sh || true`);
    async function configure(name: string, settings: object = {}, copies?: string[]) {
      const policy = { schedules: [{ interval: '1y', count: 2 }], ...settings };
      const cluster = { system: 'consul', address: consul.address, policy, copies };
      await writeFile(inHome('told.jsonc'), JSON.stringify({ clusters: { [name]: cluster } }));
    }
    before(async () => (heartbeats = await startMockHeartbeats()));
    after(() => heartbeats.stop());

    it('keeps its secret if the setup is cancelled, and replaces no other', async () => {
      await configure('cancelled');
      const taken = 'CLUSTER_BACKUP_SECRET_CANCELLED_SLACK';
      await reader.type(`${taken}=other cluster-backup agent secrets ${taken}`);
      const answers: Answer[] = [
        inSummary('alerts'),
        [/who is told.*: /, 'slack'],
        [/incoming webhook/, `${heartbeats.origin}/chat`],
        [/arrive\?/, ''],
        inSummary('save without a backup'),
        [/Start the schedule.*: /, '\x03'],
      ];
      await reader.type(`exec cluster-backup init cancelled ${OPTION}`, answers, 130);
      assert.match(await readFile(inHome(SECRETS), 'utf8'), /_SLACK2": ".*\/chat"/);
    });

    it('names the one whose secret is missing', async () => {
      await configure('named', { notices: [{ webhook: { secret: 'ops' }, format: 'slack' }] });
      const shown = await reader.type(`cluster-backup agent start ${OPTION} </dev/null`, [], 1);
      assert.match(shown.replace(/\s+/g, ' '), /the Slack webhook "ops"/);
    });

    it('tests itself after a change, tells of a failure, and recovers by itself', async () => {
      const recipient = (file: string) => ({
        command: ['sh', '-c', `echo $CLUSTER_BACKUP_EVENT >> ~/${file}`],
      });
      const events = (file: string) => readFile(inHome(file), 'utf8').catch(() => '');
      const status = async () => {
        await reader.type(`cluster-backup status --json ${OPTION} > status.json || true`);
        const { clusters } = statusSchema.parse(JSON.parse(await events('status.json')));
        const [{ problems, schedule }] = clusters;
        return [schedule.test.result, schedule.isOlder, ...problems.map(({ code }) => code)];
      };
      await configure('tested', { notices: [recipient('first')] });
      await reader.type(`cluster-backup agent start ${OPTION}`);

      await writeFile(inHome('blocked'), '');
      const notices = [recipient('first'), recipient('second')];
      await configure('tested', { notices });
      await reader.type(`cluster-backup agent --once ${OPTION}`);
      assert.equal(await events('second'), '');

      await configure('tested', { notices }, [inHome('blocked/copies')]);
      await runCron();
      assert.deepEqual(await status(), ['failed', false, 'testFailed']);

      await rm(inHome('blocked'));
      await reader.type(
        `find . -path '*/schedules/*.json' | xargs sed -i 's/"at":"..../"at":"2020/'`,
      );
      await runCron();
      // As an earlier release records itself.
      await reader.type(`find . -name .schedule.json.once | xargs sed -i 's/"version"/"other"/'`);
      assert.deepEqual((await status()).slice(0, 2), ['passed', true]);
      for (const file of ['first', 'second'])
        assert.match(await events(file), /^test\ncopyFailed\n(recovered\n)?$/);
    });

    it('tells the others that a new recipient can’t be reached', async () => {
      const command = ['sh', '-c', 'echo $CLUSTER_BACKUP_EVENT >> ~/third'];
      await configure('unreached', { notices: [{ command }] });
      await reader.type(`cluster-backup agent start ${OPTION}`);
      // Its output ends before it exits, as in a script that writes to a log of its own.
      const failing = ['sh', '-c', 'exec >/dev/null 2>&1; sleep 0.2; exit 1'];
      await configure('unreached', { notices: [{ command }, { command: failing }] });
      await runCron();
      assert.equal(await readFile(inHome('third'), 'utf8'), 'test\nverdictWorse\n');
    });

    it('names a newly needed secret that only the terminal has', async () => {
      await configure('unreached', { notices: [{ webhook: { env: 'NEW_HOOK' } }] });
      await runCron();
      const status = `NEW_HOOK=${heartbeats.origin}/chat cluster-backup status --json ${OPTION}`;
      assert.match(await reader.type(status, [], 4), /"testFailed"[^]*NEW_HOOK/);
    });

    it('reports a failure of the first run once', async () => {
      await configure('failing', { heartbeat: `${heartbeats.origin}/unknown` });
      const shown = await reader.type(`cluster-backup agent start ${OPTION}`, [], 1);
      assert.equal(shown.match(/not\s+found/g)?.length, 1, shown);
    });
  });

  it('does not replace a crontab that it can’t read', async () => {
    const program = join(reader.bin, 'crontab');
    const working = await readFile(program);
    await writeFile(program, '#!/bin/sh\necho denied >&2; [ "$1" != -l ]\n');
    assert.match(await reader.type(SETUP, [], 1), /is\s+unchanged/);
    await writeFile(program, working);
  });

  it('advises to change a passphrase that differs, and names all clusters that get it', async () => {
    const other = inHome('other.jsonc');
    const encryption = { passphrase: { env: 'PW' } };
    const spare = { system: 'consul', address: consul.address, encryption };
    await writeFile(other, JSON.stringify({ clusters: { spare } }));
    const variable = "PW='a passphrase of its own'";
    const advice = await reader.type(`${variable} cluster-backup --config ${other} agent secrets`);
    const [, printed] = /"(cluster-backup [^"]+)"/.exec(advice.replace(/\s+/g, ' ')) ?? [];
    assert.equal(printed, `cluster-backup manage passphrase spare --change --config ${other}`);
    const changed = await reader.type(`${variable} ${printed} </dev/null`);
    assert.match(changed.replace(/\s+/g, ' '), /New backups of "spare" and "prod" in \S+ use/);
  });
});
