import assert from 'node:assert/strict';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningConsul } from '../../programs/consul/server';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { followExample } from '../../support/examples';
import { printedBlock, printedIn } from '../../support/printedCommands';
import { blocksOf, PageReader } from './support/pageReader';

describe('The README and the pages on setting up, with their commands as printed', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let reader: PageReader;
  let profile: string;
  let consul: RunningConsul;
  let backupFolder: string;
  const disk = () => join(folder.path, 'mnt/disk2');
  const copies = async () =>
    (await readdir(join(disk(), 'backups/prod'))).filter((name) => name.endsWith('.snap.gpg'));
  const type = (command: string) => reader.type(profile + command);
  const valueOf = async (key: string) =>
    (await consul.request('GET', `/v1/kv/${key}?raw`)).body.toString();

  before(async () => {
    folder = await temporaryFolder('guide');
    await mkdir(disk(), { recursive: true });
  });
  after(() => folder.remove());

  it('lead from a configuration to an encrypted backup by cron, with its copy', async () => {
    consul = await sharedConsul();
    await consul.request('PUT', '/v1/kv/site/database', { body: 'db.internal' });
    reader = await new PageReader(folder.path).install({ consul: consul.program });
    const values = { 'http://127.0.0.1:8500': consul.address, '/mnt/disk2': disk() };
    const blocks = await blocksOf('docs/configuration.md', values);
    await reader.append('.config/cluster-backup/cluster-backup.jsonc', blocks('jsonc').join(''));
    const makePassphrase = printedBlock('docs/configuration.md', 'Supply a secret');
    await reader.type(makePassphrase);
    profile = makePassphrase.slice(0, makePassphrase.indexOf('\n') + 1);

    await type(printedBlock('docs/agent.md', 'Start the schedules'));
    assert.equal(await reader.runCron(), '');
    assert.equal((await copies()).length, 1);
    const status = await type('cluster-backup status prod');
    assert.match(status, /The schedules are run by "agent --once" on \S+, last\s+seen /);
    assert.match(status, /They back up every day at 02:00 UTC\./);
  });

  it('back up, and prove the backup', async () => {
    const shown = await followExample('README.md', 'cluster-backup backup prod', type, {
      '/mnt/disk2': disk(),
    });
    backupFolder = /^(\/.*)\/prod\/prod-/m.exec(shown)?.[1] ?? assert.fail(shown);
    assert.equal((await copies()).length, 2);
    // In 80 columns, a longer age would displace a column.
    await followExample('README.md', 'cluster-backup status', (status) =>
      type(`stty cols 90; ${status}`),
    );
    await followExample('docs/configuration.md', 'cluster-backup status --deep', type);
    const proof = printedBlock('docs/guide.md', '3. Prove that you could restore', {
      shop: 'prod',
    });
    assert.match(await type(proof), /intact[^]*restored and compared/);
  });

  it('read a value and the verdict', async () => {
    await followExample('docs/cli.md', 'cluster-backup ls prod kv/site/', type);
    await followExample('docs/cli.md', 'cluster-backup cat prod kv/site/database', type);
    await followExample('docs/cli.md', 'cluster-backup status --json', type);
  });

  it('restore in a script after a change has failed', async () => {
    const change = `(consul kv put -http-addr=${consul.address} site/database wrong; false)`;
    const script = printedBlock('docs/cli.md', 'Back up before a change', { './change': change });
    assert.match(await type(script), /Data written[^]*Restore plan/);
    assert.equal(await valueOf('site/database'), 'db.internal');
  });

  it('get lost backups back from their copies', async () => {
    await rm(join(backupFolder, 'prod'), { recursive: true });
    await type(
      `cluster-backup ${printedIn('docs/kubernetes-in-cluster.md', 'repair prod --refill')}`,
    );
    const files = await readdir(join(backupFolder, 'prod'));
    for (const name of await copies()) assert.ok(files.includes(name), name);
  });

  it('keep the agent running until it is stopped', async () => {
    const script = `cluster-backup agent > agent.log 2>&1 &
      until grep 'next backup at' agent.log; do kill -0 $!; sleep 0.1; done
      kill $!; wait $!`;
    assert.match(await type(script), /next backup at .* 02:00:00Z/);
  });

  it('stop the schedules', async () => {
    await followExample('docs/agent.md', 'cluster-backup agent stop', type);
    assert.match(await reader.type('cluster-backup status', [], 4), /Nothing runs the schedules/);
  });
});
