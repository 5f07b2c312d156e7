import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startMockHeartbeats } from '../../mocks/heartbeat';
import { makeBackup, platformTimestamp } from '../../mocks/upsun/factories';
import { recordFailedRestore } from '../../mocks/upsun/failedRestore';
import { repositoryRoot } from '../../programs/folders';
import { UpsunFixture } from './fixture';

const DAY = 86_400_000;
const DAILY = [{ interval: '1d', count: 1 }];

describe('Upsun (mock): schedules and the verdict', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  let home: string;
  let days: number;

  beforeEach(async () => {
    site = await UpsunFixture.start();
    home = await mkdtemp(join(tmpdir(), 'cb-upsun-home-'));
    days = 0;
    site.mockServer.project().backups.length = 0;
    setRetention(9);
  });
  afterEach(async () => {
    await rm(home, { recursive: true, force: true });
    await site.finish();
  });

  function setRetention(manualCount: number, schedule = DAILY) {
    site.mockServer.project().settings.data_retention = {
      production: { max_backups: 20, default_config: { manual_count: manualCount, schedule } },
    };
  }

  function add(ageInDays: number, more: Partial<Parameters<typeof makeBackup>[0]> = {}) {
    const created = platformTimestamp(Date.now() - ageInDays * DAY);
    const backup = makeBackup({
      environment: 'main',
      created_at: created,
      automated: false,
      ...more,
    });
    site.mockServer.project().backups.push(backup);
    return backup.id;
  }

  const ids = () =>
    site.mockServer
      .project()
      .backups.map(({ id }) => id)
      .sort();
  const assertLeft = (...expected: string[]) => assert.deepEqual(ids(), expected.sort());
  const context = () => ({
    ...site.context(),
    clock: { now: () => new Date(Date.now() + days * DAY) },
  });

  async function runNextDay(mayReplaceOthers = false) {
    days++;
    const since = context().clock.now().toISOString();
    const run = { cluster: await site.cluster(), schedule: '1d', since, mayReplaceOthers };
    const made = await site.operations.scheduledBackup(run, context());
    assert.ok(made);
    return made.id;
  }

  const prune = async () =>
    site.operations.prune(
      { cluster: await site.cluster(), policy: { schedules: DAILY, manualCount: 0 } },
      context(),
    );

  async function cli(policy: object | undefined, ...args: string[]) {
    const { apiAddress, authAddress, apiToken } = site.mockServer;
    const project = site.mockServer.project().project.id;
    const shop = {
      system: 'upsun',
      token: { env: 'TOKEN' },
      project,
      apiAddress,
      authAddress,
      policy,
    };
    await writeFile(
      join(home, 'cluster-backup.jsonc'),
      JSON.stringify({ backupFolder: 'backups', clusters: { shop } }),
    );
    const options = { cwd: home, env: { HOME: home, TOKEN: apiToken } };
    return new Promise<{ code: unknown; text: string }>((resolve) => {
      execFile(
        process.execPath,
        [join(repositoryRoot, 'dist', 'cli.js'), '--config', 'cluster-backup.jsonc', ...args],
        options,
        (error, stdout, stderr) => resolve({ code: error?.code ?? 0, text: stdout + stderr }),
      );
    });
  }

  it('reports an overdue platform, despite an unrestorable backup and one of another environment', async () => {
    add(366);
    add(0.1, { restorable: false });
    add(0.1, { environment: 'staging' });
    const { code, text } = await cli(undefined, 'status');
    assert.equal(code, 4, text);
    assert.match(text, /The platform should make a backup every day/);
    assert.match(text, /Nothing of shop is stored outside the platform/);
  });

  it('shows the default policy, and keeps its daily backups when only a limit is set', async () => {
    const { settings } = site.mockServer.project();
    settings.data_retention = null;
    add(3, { automated: true });
    const others = structuredClone({ ...settings, data_retention: undefined });
    const retention = async (...args: string[]) => {
      const { code, text } = await cli(undefined, 'manage', 'retention', ...args);
      assert.equal(code, 0, text);
      return text;
    };
    assert.match(await retention('show', 'shop'), /^production +1d=2 .* default$/m);
    assert.match(await retention('preview', 'shop'), /^Production: 2 daily\.$/m);
    for (const kind of ['staging', 'production']) {
      const text = await retention('set', 'shop', '--kind', kind, '--manual-count', '4', '--yes');
      assert.doesNotMatch(text, /WARNING/);
      assert.match((await cli(undefined, 'status')).text, /should make a backup every day/);
    }
    const stored = Object.entries(site.mockServer.project().settings.data_retention ?? {});
    assert.deepEqual(
      stored.map(([kind, { default_config: config }]) => [kind, config]),
      [
        ['staging', { manual_count: 4, schedule: [] }],
        ['production', { manual_count: 4, schedule: [{ interval: '1d', count: 2 }] }],
      ],
    );
    assert.deepEqual({ ...settings, data_retention: undefined }, others);
  });

  it('calls the heartbeat after a backup on the platform', async () => {
    const { origin, counted, stop } = await startMockHeartbeats();
    const policy = { schedules: DAILY, heartbeat: `${origin}/shop` };
    const { text } = await cli(policy, 'agent', '--once').finally(stop);
    assert.deepEqual(counted, ['/shop'], text);
  });

  it('notifies of an overdue platform once', async () => {
    add(3);
    const file = join(home, 'notified');
    const command = [process.execPath, '-e', 'fs.appendFileSync(process.argv[1], "x")', file];
    for (let run = 0; run < 2; run++) {
      const { text } = await cli({ notices: [{ command }] }, 'agent', '--once');
      assert.equal(text.match(/platform's backup of \S+ is overdue/g)?.length, 1, text);
    }
    assert.equal(await readFile(file, 'utf8'), 'x');
  });

  it('makes one consistent backup with the policy that status advises', async () => {
    setRetention(9, []);
    add(0, { automated: true });
    const advice = /"policy": (\{.*\}\] \})/.exec((await cli(undefined, 'status')).text)?.[1];
    const policy = JSON.parse(advice ?? '') as object;
    for (const args of [['agent', '--once'], ['agent', '--once'], ['status']]) {
      const { code, text } = await cli(policy, ...args);
      assert.equal(code, 0, text);
      assert.doesNotMatch(text, /no schedule|label/);
    }
    assert.deepEqual(
      site.sent(/^POST .*backup/).map(({ body }) => body),
      [{ safe: true }],
    );
  });

  it('names the mistake of an invalid policy', async () => {
    const { code, text } = await cli({ schedules: DAILY, mode: 'other' }, 'agent', '--once');
    assert.notEqual(code, 0);
    assert.match(text, /has no mode "other"/);
    assert.doesNotMatch(text, /core\.unexpected/);
  });

  it('prunes only its own backups, and never the last good one', async () => {
    const others = [add(9), add(8, { automated: true })];
    await runNextDay();
    const good = await runNextDay();
    await prune();
    assertLeft(...others, good);
    const bad = await runNextDay();
    site.mockServer.backup(bad).restorable = false;
    await prune();
    assertLeft(...others, good, bad);
  });

  it('keeps the last backup from before a failed restore, when it prunes and at the limit', async () => {
    setRetention(2);
    const good = await runNextDay();
    recordFailedRestore(site.mockServer.project(), Date.now());
    await runNextDay();
    assertLeft(good, await runNextDay(true));
    await prune();
    assert.ok(ids().includes(good));
  });

  it('keeps the backups whose record is damaged', async () => {
    const first = await runNextDay();
    const { backupFolder } = await site.cluster();
    await writeFile(join(backupFolder, 'shop', '.schedule.json.origins'), '[{');
    const second = await runNextDay();
    await site.refused(prune(), 'vault.notReadable');
    assertLeft(first, second);
  });

  it('prunes the backups that version 0.6 has recorded', async () => {
    const [recorded, manual] = [add(5), add(4)];
    const newest = await runNextDay();
    const { backupFolder } = await site.cluster();
    const record = JSON.stringify([{ id: recorded, at: Date.now() - 5 * DAY }]);
    await writeFile(join(backupFolder, 'shop', '.schedule.json.platform'), record);
    await prune();
    assertLeft(manual, newest);
  });

  it('deletes its own oldest backup at the limit, instead of an older manual one', async () => {
    setRetention(3);
    const manual = add(9);
    await runNextDay();
    assertLeft(manual, await runNextDay(), await runNextDay());
  });

  it('replaces a manual backup only with consent', async () => {
    setRetention(2);
    const before = [add(9), add(8)];
    const { text } = await cli({ schedules: DAILY }, 'agent', '--once');
    assert.match(text, /"mayReplaceOthers": true/);
    assertLeft(...before);
    await cli({ schedules: DAILY, mayReplaceOthers: true }, 'agent', '--once');
    assert.deepEqual(
      before.map((id) => ids().includes(id)),
      [false, true],
    );
  });

  it('makes no backup that might replace a manual one at an unknown limit', async () => {
    site.mockServer.project().settings.data_retention = {};
    const before = [add(9), await runNextDay()];
    await site.refused(runNextDay(), 'core.backupBlocked');
    assertLeft(...before);
  });

  it('does not replace the last restorable backup, even with consent', async () => {
    setRetention(1);
    const only = add(9);
    await site.refused(runNextDay(true), 'core.backupBlocked');
    assertLeft(only);
  });
});
