import assert from 'node:assert/strict';
import { readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'jsonc-parser';
import { type Manifest, manifestSchema } from '../../../src/core/model/manifest';
import { type ToolName, tools } from '../../../src/ids';
import { runTool } from '../../../src/vscode/assistant/tools';
import { temporaryFolder } from '../../programs/folders';
import { runCli, type Sandbox, startClusters } from '../../sandbox/clusters';
import { toolContextOf } from '../../support/toolContext';
import { createTestFolders, operationsIn } from '../operations/support';

describe('The clusters of npm start @repeatable', function () {
  this.timeout(600_000);
  const stops: (() => Promise<void>)[] = [];
  const lines: string[] = [];
  let sandbox: Sandbox;

  async function start(): Promise<Sandbox> {
    const work = await temporaryFolder('sandbox');
    stops.push(work.remove);
    return startClusters(
      work.path,
      (line) => lines.push(line),
      (stop) => stops.push(stop),
    );
  }

  before(async () => {
    sandbox = await start();
    assert.deepEqual(sandbox.missing, [], lines.join('\n'));
  });
  after(async () => {
    for (const stop of stops.reverse()) await stop();
  });

  /** Returns the manifests of a cluster's backups, oldest first. */
  async function manifestsOf(cluster: string): Promise<Manifest[]> {
    const folder = join(sandbox.folder, 'backups', cluster);
    const names = (await readdir(folder)).filter((name) => name.endsWith('.manifest.json'));
    const texts = await Promise.all(names.sort().map((one) => readFile(join(folder, one), 'utf8')));
    return texts.map((text) => manifestSchema.parse(JSON.parse(text)));
  }
  const newestFile = async (cluster: string) => (await manifestsOf(cluster)).at(-1)?.file ?? '';

  it('are one of each type, and each is healthy', async () => {
    const text = await readFile(join(sandbox.folder, 'cluster-backup.jsonc'), 'utf8');
    const { clusters } = parse(text) as { clusters: Record<string, { system: string }> };
    const types = Object.values(clusters).map(({ system }) => system);
    assert.deepEqual(types, [
      'consul',
      'docker',
      'nomad',
      'vault',
      'etcd',
      'swarm',
      'kubernetes',
      'ucp',
      'dcos',
      'upsun',
    ]);
    for (const name of Object.keys(clusters)) {
      // The swarm has no backup yet, so its status fails.
      const table = await runCli(sandbox, 'status', name).catch(String);
      assert.match(table, new RegExp(`^${name} .*\\bhealthy`, 'm'));
    }
  });

  it('have five weeks of Consul backups that grow, with copies, a pin and a rehearsal', async () => {
    const backups = await manifestsOf('consul');
    const oldest = backups[0];
    const newest = backups.at(-1);
    assert.ok(oldest && newest);
    assert.equal(Math.round((Date.now() - Date.parse(oldest.created)) / 86_400_000), 34);
    assert.ok(newest.bytes > 2 * oldest.bytes);
    assert.ok(backups.every(({ copies }) => copies?.length === 1));
    assert.deepEqual(
      backups.flatMap(({ pin, label }) => (pin ? label : [])),
      ['before-upgrade'],
    );
    assert.deepEqual(
      backups.flatMap(({ drill }) => drill?.result ?? []),
      ['ok'],
    );
  });

  it('have a Compose project with a dump of its database', async () => {
    assert.match(await runCli(sandbox, 'show', await newestFile('compose')), /orders .* 1,?240 /);
  });

  it('have the dropped table that the hint names', async () => {
    // The command exits with 1 if it finds a difference.
    await assert.rejects(runCli(sandbox, 'diff', 'compose'), /customers/);
  });

  it('have the deleted key that the hint names', async () => {
    const [path = ''] = sandbox.hints.flatMap(({ button }) => button?.argument?.path ?? []);
    const found = await runCli(sandbox, 'find', '--cluster', 'consul', 'provider-url');
    assert.ok(path !== '' && found.includes(path), found);
    assert.match(found, /payments\/provider-url.*not in the newest backup/);
  });

  it('have Kubernetes backups with a Helm upgrade and custom resources', async () => {
    const backups = await manifestsOf('kubernetes');
    const countsOf = (kind: string) => backups.map(({ counts }) => counts?.[kind]);
    // Helm stores each revision in a Secret.
    assert.deepEqual(countsOf('Secret'), [2, 3, 3]);
    assert.deepEqual(countsOf('Discount'), [1, 1, 2]);
  });

  it('have the same date in the name, the manifest and the content of a backup', async () => {
    const backups = (await Promise.all(['consul', 'swarm', 'kubernetes'].map(manifestsOf))).flat();
    for (const { file, created, snapshot } of backups) {
      assert.equal(snapshot?.time?.slice(0, 13), created.slice(0, 13));
      assert.ok(file.includes(created.slice(0, 19).replace(/[-:]/g, '')), file);
    }
  });

  it('answer the assistant’s tools without values, also the swarm and UCP', async () => {
    const place = await createTestFolders();
    const client = operationsIn(place);
    stops.push(place.remove, () => client.dispose());
    const file = join(sandbox.folder, 'cluster-backup.jsonc');
    const context = await toolContextOf(file, sandbox.env, client);
    const ask = async (name: ToolName, cluster: string, input: object) => {
      const text = JSON.stringify(await runTool(name, { cluster, ...input }, context));
      // A label, a variable, an image and a config of the swarm's services.
      assert.doesNotMatch(text, /release|production|busybox|eu-west/);
      return text;
    };
    const backup = 'first-deployment';
    assert.match(
      await ask(tools.compare, 'swarm', { before: backup }),
      /"onlyParts":\["definitions"\].*"changed","path":"service\/shop_web".*DoesNotCover/,
    );
    assert.match(
      await ask(tools.restorePlan, 'swarm', { backup, conflict: 'replace' }),
      /"update","path":"service\/shop_web"/,
    );
    assert.match(
      await ask(tools.search, 'swarm', { text: 'invoice 7', in: 'values' }),
      /"matches":\{"total":0.*never searched/,
    );
    assert.match(await ask(tools.backups, 'ucp-mock', {}), /"before-upgrade".*"encrypted":true/);
    assert.match(await ask(tools.restorePlan, 'ucp-mock', {}), /"possible":false.*ucp\.installed/);
  });

  it('are restorable, except for the swarm until it is backed up', async () => {
    await assert.rejects(runCli(sandbox, 'status', 'swarm'), /ended with 4/);
    await runCli(sandbox, 'backup', 'swarm');
    assert.match(await runCli(sandbox, 'status'), /^swarm +Restorable/m);
  });

  it('copy a backup that is missing at the location', async () => {
    const copies = join(sandbox.folder, 'copies', 'consul');
    await rm(copies, { recursive: true });
    await runCli(sandbox, 'manage', 'copy', 'consul');
    assert.ok((await readdir(copies)).includes(await newestFile('consul')));
  });

  it('differ from their newest backup', async () => {
    // The command exits with 1 if it finds a difference.
    const consul = await newestFile('consul');
    await assert.rejects(runCli(sandbox, 'diff', consul), /1 key added, 2 keys changed/);
  });

  it('reach the controller of the UCP mock, as a restore requires', async () => {
    assert.match(await runCli(sandbox, 'repair', 'ucp-mock'), /^Nothing to repair/);
  });

  it('include the API of the UCP mock, which stores backups on the manager', async () => {
    await runCli(sandbox, 'backup', 'ucp-mock', '--mode', 'api', '--label', 'over-the-api');
    assert.match(await runCli(sandbox, 'list', 'ucp-mock', '--platform'), /over-the-api.*\bready/);
  });
});
