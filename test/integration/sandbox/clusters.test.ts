import assert from 'node:assert/strict';
import { readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'jsonc-parser';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { MissingPart } from '../../programs/missingPart';
import { createFirstBackups, runCli, startClusters } from '../../sandbox/clusters';
import type { Sandbox, Starters } from '../../sandbox/clusters';
import { startDcosMockCluster } from '../../sandbox/mockClusters';

describe('The clusters of npm start', function () {
  this.timeout(240_000);
  const stops: (() => Promise<void>)[] = [];
  let sandbox: Sandbox;

  async function start(starters?: Starters): Promise<Sandbox> {
    const work = await temporaryFolder('sandbox');
    stops.push(work.remove);
    return startClusters(work.path, noLog, (stop) => stops.push(stop), starters);
  }

  before(async () => {
    sandbox = await start();
    assert.deepEqual(sandbox.missing, []);
    const lines: string[] = [];
    await createFirstBackups(sandbox, (line) => lines.push(line));
    assert.deepEqual(lines.sort(), ['Backed up consul', 'Backed up swarm', 'Backed up ucp-mock']);
  });
  after(async () => {
    for (const stop of stops.reverse()) await stop();
  });

  /** Returns the file name of a cluster's first backup. */
  async function firstBackup(cluster: string): Promise<string> {
    const names = await readdir(join(sandbox.folder, 'backups', cluster));
    return names.find((name) => /first-backup.*\.(snap|tar|gpg)$/.test(name)) ?? '';
  }

  it('are one of each type, and each is healthy', async () => {
    const text = await readFile(join(sandbox.folder, 'cluster-backup.jsonc'), 'utf8');
    const { clusters } = parse(text) as { clusters: Record<string, { system: string }> };
    const types = Object.values(clusters).map(({ system }) => system);
    assert.deepEqual(types, ['consul', 'swarm', 'ucp', 'dcos', 'upsun']);
    const table = await runCli(sandbox, 'clusters');
    for (const name of Object.keys(clusters)) {
      assert.match(table, new RegExp(`^${name} .*\\bhealthy`, 'm'));
    }
  });

  it('can rehearse a restore of Consul', async () => {
    assert.match(await runCli(sandbox, 'rehearse', 'consul'), /restored and compared/);
  });

  it('copy a backup that is missing at the location', async () => {
    const copies = join(sandbox.folder, 'copies', 'consul');
    await rm(copies, { recursive: true });
    await runCli(sandbox, 'copy', 'consul');
    assert.ok((await readdir(copies)).includes(await firstBackup('consul')));
  });

  it('differ from their first backup', async () => {
    // The command exits with 1 if it finds a difference.
    const consul = await firstBackup('consul');
    await assert.rejects(runCli(sandbox, 'diff', consul), /key 1 added, 2 changed/);
  });

  it('reach the controller of the UCP mock, as a restore requires', async () => {
    assert.match(await runCli(sandbox, 'recover', 'ucp-mock'), /MKE 3\.8\.1 is healthy/);
  });

  it('include the API of the UCP mock, which stores backups on the manager', async () => {
    await runCli(sandbox, 'create', 'ucp-mock', '--mode', 'api', '--label', 'over-the-api');
    assert.match(await runCli(sandbox, 'hosted', 'list', 'ucp-mock'), /over-the-api.*\bready/);
  });

  it('start without a type that can’t run here, and say why', async () => {
    const { clusters, missing } = await start({
      'Docker Swarm': () => Promise.reject(new MissingPart('dockerd', 'It needs root.')),
      'DC/OS': startDcosMockCluster,
    });
    assert.deepEqual(
      clusters.map(({ name }) => name),
      ['dcos-mock'],
    );
    assert.equal(missing.length, 1);
    assert.match(missing[0] ?? '', /Docker Swarm is missing.* It needs root\./);
  });
});
