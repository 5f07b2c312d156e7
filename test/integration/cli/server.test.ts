import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Laptop, startLaptop } from '../../programs/server/laptop';
import { COPIES, type RunningServer, startServer } from '../../programs/server/server';
import { followExample } from '../../support/examples';
import { linesOf, printedBlock, printedIn } from '../../support/printedCommands';
import { onLaptop, type Reaction } from './support/onLaptop';
import { ACCEPT, acceptWith, copiesAt, named } from './support/setupAnswers';

const PASSPHRASE = 'seven green lamps on a wet roof';
const VALUE = randomBytes(200_000);

interface Status {
  clusters: { name: string; server: string; verdict: { state: string } }[];
}

/** Each test continues where the previous one ended. */
describe('The command line on a laptop, with Consul on a server', () => {
  let laptop: Laptop;
  let server: RunningServer;

  async function run(line: string, reactions?: Reaction[], expected = 0) {
    const { code, out, err } = await onLaptop(laptop, line, reactions);
    assert.equal(code, expected, `${line}\n${out}${err}`);
    return out;
  }
  const verdicts = async (expected: number) =>
    (JSON.parse(await run('status --json', undefined, expected)) as Status).clusters.map(
      (one) => `${one.name} ${one.server} ${one.verdict.state}`,
    );
  const hasKey = async ({ consul }: RunningServer) =>
    (await consul?.request('GET', '/v1/kv/app/logo'))?.status === 200;

  before(async () => {
    laptop = await startLaptop();
    server = await startServer(laptop, { consul: true });
    await server.consul?.request('PUT', '/v1/kv/app/logo', { body: VALUE });
  });
  after(() => laptop.stop());

  it('sets up a nightly, encrypted backup with a copy, in one login', async () => {
    const init = printedIn('README.md', 'cluster-backup init --server ssh://USER@HOST', {
      'ssh://USER@HOST': server.address,
    });
    assert.equal(
      init,
      printedBlock('docs/server.md', 'Add a server', { 'ssh://USER@HOST': server.address }).trim(),
    );
    const shown = await run(init, [
      [/Install Cluster Backup[^]*Install\?/, ''],
      [/Select a cluster/, ''],
      ...named('prod'),
      ...copiesAt(COPIES),
      ...acceptWith(PASSPHRASE),
    ]);
    assert.ok(!shown.includes(PASSPHRASE));
    assert.equal(server.link.logins, 1);
    assert.match(await server.run('crontab -l'), /agent/);
    await server.runCrontab();
    const status = await followExample('docs/server.md', 'cluster-backup status', run);
    assert.match(status, /prod +web1 +Restorable .* yes +1 /);
  });

  it('backs up there, replaces a secret, and updates the server, as the manual says', async () => {
    const [backUp = '', activities = ''] = linesOf(
      printedBlock('docs/server.md', 'Use its clusters'),
    );
    await run(backUp);
    assert.match(await run(activities), /backup +prod .*@laptop/);
    await run(printedBlock('docs/server.md', 'Replace a secret'), [[/Enter.*: /, '']]);
    const [update = ''] = linesOf(printedBlock('docs/server.md', 'Update or remove a server'));
    await run(update, [[/up to date[^]*\?.*: /, 'no']]);
    assert.deepEqual(await verdicts(0), ['prod web1 restorable']);
  });

  it('finds a backup by its ID, and downloads from it', async () => {
    const id = (await run('backup --all --quiet')).trim();
    const before = server.link.logins;
    await run(`cat ${id} kv/app/logo > logo`);
    assert.equal(server.link.logins, before + 1);
    await run('export prod out --only kv/app');
    for (const file of ['logo', 'out/app/logo'])
      assert.deepEqual(await readFile(join(laptop.home, file)), VALUE);
    const { exported, backup } = JSON.parse(await run(`export ${id} . --json`)) as {
      exported: string;
      backup: { path: string };
    };
    assert.deepEqual(await readFile(exported), await readFile(server.pathOf(backup.path)));
    assert.match(await run('list'), new RegExp(`On the server web1:[^]*${id}`));
  });

  it('restores with the command that a dry run prints, and logs who did', async () => {
    await server.consul?.request('DELETE', '/v1/kv/app/logo');
    const plan = await run('restore prod --only kv/app/logo --dry-run 2>&1');
    const [command = plan] = /cluster-backup --server web1 restore .*--yes/.exec(plan) ?? [];
    await run(command);
    assert.ok(await hasKey(server));
    assert.match(await run('manage activities'), /restore +prod .*@laptop/);
  });

  it('shows a lost server as not known, and recovers with the printed command', async () => {
    await server.stop();
    assert.deepEqual(await verdicts(4), ['prod web1 unknown']);
    const status = await run('status prod', undefined, 4);
    assert.match(status, /web1 is not known since/);
    const [command = status] = /cluster-backup init .*/.exec(status) ?? [];
    assert.match(command, /--machine deploy@web1\//);
    const inManual = printedBlock('docs/server.md', 'If a server does not respond', {
      '"s3://BUCKET/PREFIX"': COPIES,
    });
    assert.ok(command.startsWith(inManual.trim()), command);
    const next = await startServer(laptop, { name: 'web2', consul: true });
    await run(command.replace('USER@NEW_HOST', 'deploy@web2'), [
      [/Install\?/, ''],
      [/only a test/, ''],
      [/Passphrase of/, PASSPHRASE],
      [/Connect as the lost/, 'yes'],
      [/Add "prod"/, ''],
      [/Show the plan/, ''],
      [/to confirm/, 'prod'],
      ACCEPT,
    ]);
    assert.ok(await hasKey(next));
    assert.match(await next.run('crontab -l'), /agent/);
    assert.match(await run('manage servers'), /web1 .*prod\nweb2 .*prod/);
    const after = await run('status', undefined, 4);
    assert.match(after, /Recovered: prod on web2/);
    assert.doesNotMatch(after + (await run('status --json', undefined, 4)), /NEW_HOST/);
    const [, remove = ''] = linesOf(printedBlock('docs/server.md', 'Update or remove a server'));
    assert.ok(after.includes(remove), after);
    await run(remove);
    assert.deepEqual(await verdicts(0), ['prod web2 restorable']);
  });
});
