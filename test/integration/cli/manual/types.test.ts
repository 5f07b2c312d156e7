import assert from 'node:assert/strict';
import { startDcosMock } from '../../../mocks/dcos/server';
import { SHOP } from '../../../mocks/upsun/sample';
import { startUpsunMock } from '../../../mocks/upsun/server';
import { sharedConsul } from '../../../programs/consul/shared';
import { startEtcd } from '../../../programs/etcd/server';
import { temporaryFolder } from '../../../programs/folders';
import { startNomad } from '../../../programs/nomad/server';
import { startUpsunPlatform } from '../../../programs/upsun/platform';
import { startVault } from '../../../programs/vault/server';
import { followExample } from '../../../support/examples';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { sharedSwarm } from '../../swarm/support/sharedSwarm';
import { wipeEngine } from '../../swarm/support/swarmFixture';
import { UcpFixture } from '../../ucp/fixture';
import { exportWorkspace } from '../../upsun/exportWorkspace';
import { CliWorkspace } from '../support/cliWorkspace';
import { addPrintedCluster, runnerIn } from '../support/typePage';

describe('The examples on the page of a cluster type @repeatable', function () {
  this.timeout(300_000);
  const cleanUps: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });

  async function addCluster(page: string, fields: object, env: Record<string, string> = {}) {
    const folder = await temporaryFolder('type-page');
    cleanUps.push(() => folder.remove());
    const at = new CliWorkspace(folder.path, env);
    await addPrintedCluster(at, page, fields);
    return runnerIn(at);
  }

  it('work for Consul', async () => {
    const consul = await sharedConsul();
    const run = await addCluster(
      'consul.md',
      { address: [consul.address] },
      { CONSUL_HTTP_TOKEN: 'unused' },
    );
    const put = (key: string, value: string) =>
      consul.request('PUT', `/v1/kv/${key}`, { body: Buffer.from(value) });
    await put('app/config', 'good');
    await followExample('docs/consul.md', 'cluster-backup backup prod', run);
    await followExample('docs/consul.md', 'cluster-backup show prod', run);
    await put('app/config', 'bad');
    await put('app/new', 'later');
    await followExample('docs/consul.md', 'cluster-backup restore prod --dry-run', run);
    await followExample(
      'docs/consul.md',
      'cluster-backup restore prod --only kv/app/config --yes',
      run,
    );
    await followExample(
      'docs/consul.md',
      'cluster-backup restore prod --only kv/app/ --rename kv/app/=old/app/ --yes',
      run,
    );
    for (const key of ['app/config', 'old/app/config'])
      assert.equal(String((await consul.request('GET', `/v1/kv/${key}?raw`)).body), 'good');
  });

  it('work for UCP', async () => {
    const engine = await sharedSwarm('manager1');
    const ucp = await UcpFixture.make(engine);
    cleanUps.push(
      () => wipeEngine(engine),
      () => ucp.remove(),
    );
    await ucp.install('3.2.6');
    const run = await addCluster('ucp.md', { host: engine.host });
    await followExample('docs/ucp.md', 'cluster-backup backup prod', run);
    await followExample(
      'docs/ucp.md',
      'cluster-backup restore prod --answer uninstall=3.2.6 --dry-run',
      run,
    );
  });

  it('work for DC/OS', async () => {
    const dcos = await startDcosMock({ tls: true });
    cleanUps.push(() => dcos.close());
    const { address, caFile, admin } = dcos;
    const run = await addCluster(
      'dcos.md',
      { address, caFile, user: admin.user },
      { DCOS_PASSWORD: admin.password },
    );
    await followExample('docs/dcos.md', 'cluster-backup backup prod --label nightly --yes', run);
    await followExample('docs/dcos.md', 'cluster-backup list prod --platform', run);
    await followExample('docs/dcos.md', 'cluster-backup restore prod --dry-run', run);
    await run(printedBlock('docs/dcos.md', 'Save a Marathon export'));
    assert.match(await run('cluster-backup verify prod'), /^OK .*app/m);
  });

  it('work for the backups on Upsun', async () => {
    const upsun = await startUpsunMock();
    cleanUps.push(() => upsun.stop());
    const schedule = [{ interval: '1d', count: 2 }];
    upsun.project(SHOP).settings.data_retention = {
      production: { max_backups: 20, default_config: { manual_count: 4, schedule } },
    };
    const { apiAddress, authAddress, apiToken } = upsun;
    const run = await addCluster(
      'upsun.md',
      { project: SHOP, apiAddress, authAddress },
      { UPSUN_CLI_TOKEN: apiToken },
    );
    await followExample('docs/upsun.md', 'cluster-backup backup shop --on main --yes', run);
    await followExample('docs/upsun.md', 'cluster-backup restore shop --dry-run', run);
    await followExample(
      'docs/upsun.md',
      'cluster-backup manage retention set shop --kind production --schedule 1d=7 --manual-count 4 --dry-run',
      run,
    );

    const [list = '', remove = ''] = linesOf(
      printedBlock('docs/upsun.md', 'List and delete backups'),
    );
    const [id = assert.fail()] = (await run(`${list} --quiet`)).split('\n');
    await run(`${remove.replace('ID', id)} --yes`);
    assert.ok(!(await run(list)).includes(id));
  });

  it('work for an Upsun export', async () => {
    const uploads = { source: 'storage', source_path: 'uploads' } as const;
    const platform = await startUpsunPlatform({ apps: { app: { uploads } } });
    cleanUps.push(() => platform.stop());
    const shop = await exportWorkspace(platform);
    cleanUps.push(shop.remove);
    const run = runnerIn(shop.cli);
    await platform.main.shell('echo logo > uploads/logo.png');
    const made = await followExample(
      'docs/upsun.md',
      'cluster-backup backup shop --mode export',
      run,
    );
    const [BACKUP] = /\b[0-9A-Z]{26}\b/.exec(made) ?? assert.fail(made);
    await followExample('docs/upsun.md', 'cluster-backup restore BACKUP --dry-run', run, {
      BACKUP,
    });
  });

  it('work for Vault', async () => {
    const vault = await startVault();
    cleanUps.push(() => vault.stop());
    const post = (path: string, body: object) => vault.api('POST', `/v1/${path}`, body);
    const path = { 'sys/*': { capabilities: ['read', 'update'] } };
    await post('sys/policies/acl/backup', { policy: JSON.stringify({ path }) });
    await post('sys/auth/approle', { type: 'approle' });
    await post('auth/approle/role/backup', { role_id: 'backup-role-id', token_policies: 'backup' });
    await post('auth/approle/role/backup/custom-secret-id', { secret_id: 'for-tests' });
    const run = await addCluster(
      'vault.md',
      { address: [vault.address] },
      { BACKUP_SECRET_ID: 'for-tests' },
    );
    await followExample('docs/vault.md', 'cluster-backup backup prod', run);
    await followExample('docs/vault.md', 'cluster-backup restore prod --dry-run', run);
  });

  it('work for etcd', async () => {
    const etcd = await startEtcd();
    cleanUps.push(() => etcd.stop());
    const withoutTls = { caFile: undefined, clientCert: undefined, clientKey: undefined };
    const run = await addCluster('etcd.md', { ...withoutTls, ...etcd.fields });
    await etcd.etcdctl(['put', '/app/config', 'good']);
    await followExample('docs/etcd.md', 'cluster-backup backup prod', run);
    await etcd.etcdctl(['del', '/app/config']);
    await followExample(
      'docs/etcd.md',
      'cluster-backup restore prod --only key//app/config --yes',
      run,
    );
    assert.match(await etcd.etcdctl(['get', '/app/config']), /good/);
  });

  it('work for Nomad', async () => {
    const nomad = await startNomad({ version: 'newest' });
    cleanUps.push(() => nomad.stop());
    const run = await addCluster(
      'nomad.md',
      { address: nomad.address },
      { NOMAD_TOKEN: nomad.token ?? '' },
    );
    await followExample('docs/nomad.md', 'cluster-backup backup prod', run);
    await nomad.api('PUT', '/v1/var/shop/new', { Items: { mode: 'later' } });
    await followExample('docs/nomad.md', 'cluster-backup restore prod --dry-run', run);

    const Tasks = [{ Name: 'web', Driver: 'raw_exec', Config: { command: 'true' } }];
    await nomad.api('PUT', '/v1/jobs', {
      Job: { ID: 'web', TaskGroups: [{ Name: 'web', Count: 0, Tasks }] },
    });
    await nomad.api('PUT', '/v1/var/shop/db', { Items: { mode: 'saved' } });
    await run('cluster-backup backup prod');
    const paths = ['/v1/job/web', '/v1/var/shop/db'];
    for (const path of paths) await nomad.api('DELETE', `${path}?purge=true`);
    await run(`${printedBlock('docs/nomad.md', 'Restore one job or variable').trim()} --yes`);
    for (const path of paths) assert.equal((await nomad.request('GET', path)).status, 200, path);
  });
});
