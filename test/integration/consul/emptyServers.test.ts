import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startConsul, type RunningConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { MASTER_TOKEN, requestOk } from './support';

describe('Consul: empty servers in place of lost ones', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  let at: CliWorkspace;
  afterEach(() => consul.stop());

  async function start(options: Parameters<typeof startConsul>[0], fields = {}): Promise<void> {
    consul = await startConsul(options);
    at = new CliWorkspace(join(consul.folder, 'operator'), { TOKEN: MASTER_TOKEN });
    await at.configure({ prod: { system: 'consul', address: consul.addresses[0], ...fields } });
  }

  async function printed(...args: string[]): Promise<string> {
    const { out, err } = await at.run(args);
    return (out + err).replace(/\s+/g, ' ');
  }

  const backUp = async () =>
    outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id;

  async function replace(server: number): Promise<void> {
    await consul.stopServer(server);
    await rm(join(consul.folder, `data-${server}`), { recursive: true });
    await consul.startServer(server);
  }

  it('makes no backup until they are restored or confirmed', async () => {
    await start({});
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('kept'));
    const good = await backUp();
    await replace(0);
    await consul.waitForLeader();
    assert.match(await printed('backup', 'prod'), new RegExp(`core.otherCluster.*${good}`));
    assert.match(await printed('status'), new RegExp(`${good}.*another cluster`));
    const atRisk = await printed('status', 'prod');
    assert.match(atRisk, /At risk: the backups are of another cluster/);
    assert.ok(atRisk.includes(`cluster-backup restore ${good}`), atRisk);
    assert.match(await printed('restore', good, '--yes'), new RegExp(`Restored .*${good}`));
    assert.match(await printed('status', 'prod'), new RegExp(`Restorable from backup ${good}`));
    const restored = await backUp();

    await replace(0);
    await consul.waitForLeader();
    const confirmed = await printed('backup', 'prod', '--new-cluster');
    assert.match(confirmed, new RegExp(`${restored}, was pinned`));
    await backUp();
    await consul.stopServer(0);
    assert.match(await printed('repair', 'prod'), /start empty ones/);
  });

  it("knows the cluster by its service mesh after a restore with Consul's own API", async () => {
    await start({ config: { connect: { enabled: true } } });
    const hasMesh = async () => {
      const { body } = await consul.request('GET', '/v1/connect/ca/roots');
      return /"TrustDomain": ?"\w/.test(body.toString()) || undefined;
    };
    await waitFor('the service mesh', hasMesh, { timeoutMs: 60_000 });
    const { backup } = outputSchemas.create.parse(await at.json(['backup', 'prod']));
    await replace(0);
    await consul.waitForLeader();
    assert.match(await printed('status', 'prod'), /are of another cluster/);
    await requestOk(consul, 'PUT', '/v1/snapshot', await readFile(backup.path));
    assert.match(await printed('status', 'prod'), /Restorable from/);
  });

  it('blocks a restore without a token', async () => {
    await start({ acl: { masterToken: MASTER_TOKEN } }, { token: { env: 'TOKEN' } });
    await backUp();
    await at.configure({ prod: { system: 'consul', address: consul.address } });
    const plan = await printed('restore', 'prod', '--yes');
    assert.match(plan, /consul acl bootstrap/);
    assert.doesNotMatch(plan, /Ready to restore|--no-safety-backup/);
  });

  it('leaves an empty server out of peers.json', async () => {
    await start({ servers: 3, config: { performance: { raft_multiplier: 3 } } });
    const printedWith = (expected: RegExp, ...args: string[]) => {
      const read = async () => expected.exec(await printed(...args))?.input;
      return waitFor(expected.source, read, { timeoutMs: 60_000 });
    };
    assert.match(await printedWith(/3\/3 voters/, 'status'), /Add the other servers to "address"/);
    await Promise.all([1, 2].map(consul.stopServer));
    await printedWith(/NO LEADER/, 'status');
    const file = join(consul.folder, 'server-1.json');
    await writeFile(file, (await readFile(file, 'utf8')).replace('"server-1"', '"empty"'));
    await replace(1);
    const steps = await printedWith(/Leave out empty/, 'repair', 'prod');
    const idOf = (server: number) =>
      readFile(join(consul.folder, `data-${server}`, 'node-id'), 'utf8');
    assert.ok(steps.includes(await idOf(0)));
    assert.ok(!steps.includes(await idOf(1)));
    assert.match(steps, /Do not restore the whole backup/);
  });
});
