import assert from 'node:assert/strict';
import { chmod, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { startUcpApi, type UcpApiServer } from '../../mocks/ucp/apiServer';
import { installUcp, removeUcp } from '../../mocks/ucp/image';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { run } from '../../programs/processes';
import {
  clusterOfPage,
  ENCRYPTION,
  fieldsOfPage,
  type ManualCluster,
  SECRET,
} from '../../support/manualCluster';
import { filesWithSecret } from '../../support/plantedSecret';
import { volumeChecksums } from '../../support/ucp/restoreSite';
import { inVolume } from '../swarm/support/adapterFixture';
import { VERSION } from './backedUpUcp';

describe('The mock of UCP with the shortest configuration of the manual', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let api: UcpApiServer;
  let prod: ManualCluster;
  let onManager: string;
  let data: string;
  let viaApi: string;

  before(async () => {
    engine = await startEngine({ hostname: 'manager1' });
    await installUcp(engine, VERSION);
    await inVolume(engine, 'ucp-kv', `echo ${SECRET} > token`);
    data = await volumeChecksums(engine);
    api = await startUcpApi({ folder: join(engine.folder, 'api'), version: VERSION, engine });
    onManager = join(engine.folder, 'backups');
    await mkdir(onManager);
    // UCP writes its backups as the user "nobody".
    await chmod(onManager, 0o777);
    const host = { 'ssh://admin@manager1': engine.host };
    prod = await clusterOfPage('docs/ucp.md', host, { UCP_PASSWORD: api.admin.password });
  });
  after(async () => {
    await api.close();
    await engine.stop();
    await prod.remove();
  });

  it('copies nothing to a bucket until the encryption is decided', async () => {
    await prod.run('backup prod');
    await prod.addSettings({ copies: prod.copies });
    await prod.run('backup prod', 4);
    await prod.run('status prod', 4);
    assert.deepEqual([...prod.bucket.files.keys()], []);
    assert.match((await prod.leaks()).join(), /^vault\/[^,]+,vault\/[^,]+$/);
  });

  it('encrypts the copies of all backups, and a backup on the manager', async () => {
    const values = { 'https://ucp.example.com': api.address, '/var/backups/ucp': onManager };
    const fields = await fieldsOfPage('docs/ucp.md', "Back up through UCP's API", values);
    await prod.addSettings({ ...fields, apiUser: api.admin.user, apiCaFile: api.caFile });
    await prod.run('backup prod --mode api --yes');
    const plain = await filesWithSecret(SECRET, onManager);
    assert.equal(plain.length, 1);

    await prod.addSettings({ encryption: ENCRYPTION });
    await prod.run('backup prod');
    await prod.run('manage copy prod');
    assert.equal([...prod.bucket.files.keys()].filter((key) => key.endsWith('.gpg')).length, 3);
    assert.match((await prod.leaks()).join(), /^vault\/[^,]+,vault\/[^,]+$/);
    viaApi = await prod.run('backup prod --mode api --quiet');
    assert.deepEqual(await filesWithSecret(SECRET, onManager), plain);
  });

  it('is at risk until the unencrypted file on the manager is deleted', async () => {
    const [plain = ''] = await filesWithSecret(SECRET, onManager);
    await prod.addSettings({ policy: { mode: 'api' } });
    assert.ok((await prod.run('status prod', 4)).includes(plain));
    await rm(join(onManager, plain));
    await prod.run('status prod');
    await prod.addSettings({ policy: undefined });
    assert.match(await prod.run('status prod --deep'), /New backups are encrypted/);
  });

  it('restores the backup on the manager exactly, also after a change of the passphrase', async () => {
    const { env } = prod.at;
    env['BACKUP_PASSPHRASE_FORMER'] = env['BACKUP_PASSPHRASE'] ?? '';
    env['BACKUP_PASSPHRASE'] = 'another long passphrase';
    const downloaded = await prod.run(`manage download ${viaApi} --quiet`);
    await prod.run(`verify ${downloaded}`);
    assert.match(await prod.run(`ls ${downloaded}`), /ucp-controller-server-certs/);
    await removeUcp(engine);
    // A restore asks the controller for its health, in the manager's network. The mock of the API is not in that network.
    await prod.addSettings({ apiAddress: undefined });
    const inNetwork = ['-t', String(engine.node.pid), '--net', process.execPath, prod.at.script];
    const restore = [...inNetwork, 'restore', downloaded, '--yes'];
    const output = await run('nsenter', restore, { env: prod.at.environment() });
    assert.ok(!output.includes(SECRET));
    assert.equal(await volumeChecksums(engine), data);
  });

  it('keeps its backups when it is pruned without a policy', async () => {
    const before = [await prod.run('list prod --quiet'), ...prod.bucket.files.keys()];
    await prod.run('prune prod --yes');
    assert.deepEqual([await prod.run('list prod --quiet'), ...prod.bucket.files.keys()], before);
  });

  it('has the secret nowhere once the first backups are encrypted too', async () => {
    await prod.run('manage passphrase prod --encrypt-again --yes');
    assert.deepEqual(await prod.leaks(), []);
    assert.deepEqual(await filesWithSecret(SECRET, onManager), []);
  });
});
