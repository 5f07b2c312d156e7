import assert from 'node:assert/strict';
import { freePort } from '../../../programs/ports';
import { startRelay } from '../../../programs/relay';
import { DatabaseMachine } from '../../databases/support/databaseMachine';
import {
  FORCE,
  readMark,
  restoreSite,
  type RestoreSite,
  WITH_KEYS,
  writeMark,
} from './restoreSite';

const DATABASE = `services:
  db: { image: 'postgres:17', network_mode: host, environment: { POSTGRES_PASSWORD: admin, POSTGRES_INITDB_ARGS: --auth-host=scram-sha-256 } }
`;

describe('Vault after a disaster', function () {
  this.timeout(300_000);
  let site: RestoreSite;
  const started: { stop(): Promise<void> }[] = [];
  before(async () => {
    site = await restoreSite();
  });
  after(async () => {
    await site.remove();
    for (const program of started) await program.stop();
  });

  it('is restored into a new cluster with its root token, while the configuration keeps its AppRole', async () => {
    const lost = await site.start();
    await writeMark(lost, 'saved');
    await lost.api('POST', '/v1/sys/auth/approle', { type: 'approle' });
    await lost.api('PUT', '/v1/sys/policies/acl/backup', {
      policy: 'path "sys/*" { capabilities = ["read", "update"] }',
    });
    const role = '/v1/auth/approle/role/backup';
    await lost.api('POST', role, { role_id: 'robot', token_policies: ['backup'] });
    await lost.api('POST', `${role}/custom-secret-id`, { secret_id: 'made up' });
    const restore = await site.backUp(lost);
    await lost.stopServer();

    const fresh = await site.start();
    site.cli.env['ID'] = 'made up';
    await site.use(fresh, { token: undefined, roleId: 'robot', secretId: { env: 'ID' } });
    site.cli.env['VAULT_TOKEN'] = fresh.token;
    const refusal = await site.run(3, [...restore, '--dry-run']);
    const [, address = ''] = /VAULT_ADDR=(\S+),.* root token in VAULT_TOKEN/.exec(refusal) ?? [];
    assert.match(refusal, /VAULT_TOKEN was not used, because VAULT_ADDR is not /);
    site.cli.env['VAULT_ADDR'] = address;
    await site.run(3, ['backup', 'prod', '--new-cluster']);
    await site.run(0, [...restore, ...FORCE, ...WITH_KEYS, '--yes'], lost.keys);
    assert.equal(await readMark(fresh, lost.token), 'saved');
    await site.run(0, ['backup', 'prod']);
  });

  it('says to grant the configured AppRole the right to restore, even with a root token at hand', async () => {
    const vault = await site.start();
    await vault.api('POST', '/v1/sys/auth/approle', { type: 'approle' });
    const grant = (capabilities: string) =>
      vault.api('PUT', '/v1/sys/policies/acl/backup', {
        policy: `path "sys/storage/raft/snapshot" { capabilities = [${capabilities}] }`,
      });
    await grant('"read"');
    const role = '/v1/auth/approle/role/backup';
    await vault.api('POST', role, { role_id: 'robot', token_policies: ['backup'] });
    await vault.api('POST', `${role}/custom-secret-id`, { secret_id: 'made up' });
    const dryRun = [...(await site.backUp(vault)), '--dry-run'];
    Object.assign(site.cli.env, {
      ID: 'made up',
      VAULT_ADDR: vault.address,
      VAULT_TOKEN: vault.token,
    });
    await site.use(vault, { token: undefined, roleId: 'robot', secretId: { env: 'ID' } });
    assert.match(
      await site.run(3, dryRun),
      /Grant the configured AppRole "update" on sys\/storage\/raft\/snapshot\. VAULT_TOKEN is not used/,
    );
    await grant('"read", "update"');
    await site.run(0, dryRun);
  });

  it('names the rotated passwords, with the commands that make them work again', async () => {
    const at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', DATABASE);
    const sql = (statement: string) =>
      at.until('shop-db-1', `PGPASSWORD=admin psql -h 127.0.0.1 -U postgres -c "${statement}"`);
    await sql(`CREATE ROLE vault LOGIN SUPERUSER PASSWORD 'first'; CREATE ROLE app LOGIN`);
    const port = await freePort();
    const { engine } = at.machine;
    const relay = await startRelay(
      engine.folder,
      { port },
      { network: engine.node.pid, port: 5432 },
    );
    started.push(relay, { stop: () => at.remove() });

    const vault = await site.start();
    await vault.api('POST', '/v1/sys/mounts/database', { type: 'database' });
    await vault.api('POST', '/v1/database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
      allowed_roles: '*',
      username: 'vault',
      password: 'first',
    });
    const role = { db_name: 'shop', username: 'app', rotation_period: '720h' };
    await vault.api('POST', '/v1/database/static-roles/app', role);
    const logIn = async () => {
      const path = '/v1/database/static-creds/app';
      const { data } = await vault.api<{ data: { password: string } }>('GET', path);
      const client = `PGPASSWORD='${data.password}' psql -h 127.0.0.1 -U app postgres -c ''`;
      await at.exec('shop-db-1', client);
    };
    const restore = await site.backUp(vault);
    assert.doesNotMatch(await site.run(0, [...restore, '--dry-run']), /rotated/);
    await vault.api('POST', '/v1/database/rotate-role/app');
    await vault.api('POST', '/v1/database/rotate-root/shop');

    const printed = await site.run(0, [...restore, '--yes']);
    const result = printed.slice(printed.lastIndexOf("WARNING: Vault's own"));
    assert.notEqual(printed.indexOf(result), printed.indexOf("WARNING: Vault's own"), printed);
    assert.match(result, /may stop working: shop.*stop working: app/);
    await assert.rejects(logIn(), /password authentication failed/);
    await sql(`ALTER ROLE vault PASSWORD 'NEW'`);
    for (const [, command = ''] of result.matchAll(/"vault (write [^"]+)"/g)) {
      const name = command.includes('/config/') ? 'shop' : 'app';
      await vault.cli(command.replace('MOUNT', 'database').replace('NAME', name).split(' '));
    }
    await logIn();
  });
});
