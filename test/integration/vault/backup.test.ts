import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { run } from '../../programs/processes';
import { type RunningVault, sharedVault, startVault } from '../../programs/vault/server';
import { expectError } from '../../support/expectError';
import { printedSection } from '../../support/printedCommands';
import { useVaultSites } from './support/sites';
import type { VaultSite } from './support/vaultSite';

const statusOf = (site: VaultSite) =>
  site.withDependencies(({ adapter }) => adapter.status(site.context()));
const testAccess = (site: VaultSite) =>
  site.withDependencies(async ({ adapter }) => adapter.testAccess?.(undefined, site.context()));
const SNAPSHOT = '/v1/sys/storage/raft/snapshot';

describe('Vault: backups', function () {
  this.timeout(300_000);
  const { siteOf, relayTo } = useVaultSites();
  let vault: RunningVault;
  const withToken = async (settings: object) => {
    const { auth } = await vault.api<{ auth: { client_token: string } }>(
      'POST',
      '/v1/auth/token/create',
      settings,
    );
    return siteOf({ address: vault.address, token: auth.client_token });
  };
  const standbyOf = (leader: string, seal: object = {}) =>
    relayTo(vault, async ({ url, headers }, to) => {
      if (headers['x-vault-token'] !== undefined) return to.writeHead(500).end();
      if (url === '/v1/sys/leader') return to.end(JSON.stringify({ leader_address: leader }));
      return to.end(JSON.stringify({ ...(await vault.sealStatus()), ...seal }));
    });

  before(async () => {
    vault = await sharedVault();
    const policies = printedSection('docs/vault.md', 'Allow backups');
    const PATH = [dirname(vault.program), process.env['PATH']].join(delimiter);
    await run('bash', ['-ec', policies], { env: { ...vault.env(), PATH } });
  });

  it('need only the smallest policy of the documentation', async () => {
    const site = await withToken({ policies: ['backup'], no_default_policy: true });
    await testAccess(site);
    assert.equal((await statusOf(site)).health, 'healthy');
    const { manifest, path } = await site.backUp();
    assert.equal(manifest.system.version, vault.version);
    assert.equal(manifest.source?.['clusterId'], (await vault.sealStatus()).cluster_id);
    const { code, out, err } = await site.cli.run(['show', path, '--contents']);
    assert.equal(code, 0, err);
    assert.match(out, /Unseal keys +1 of 1[^]*Readable paths/);
  });

  it('report the servers with the second policy, and when the token expires', async () => {
    const site = await withToken({ policies: ['backup', 'backup-status'], ttl: '2h' });
    const { servers, warnings, quorum } = await statusOf(site);
    assert.deepEqual(
      servers.map(({ address, leader }) => [address, leader]),
      [[vault.address, true]],
    );
    assert.deepEqual(quorum, { needed: 1, alive: 1, total: 1 });
    assert.match(warnings.join(), /^The token expires at 20/);
    assert.deepEqual((await statusOf(await siteOf(vault))).warnings, []);
  });

  it('distinguish a missing permission, an invalid token and no token', async () => {
    const { address } = vault;
    for (const [site, code, text] of [
      [await withToken({ policies: ['default'] }), 'denied', /lacks|permission/],
      [
        await withToken({ policies: ['backup-status'], no_default_policy: true }),
        'denied',
        /permission/,
      ],
      [await siteOf({ address, token: 'made-up' }), 'tokenInvalid', /expired/],
      [await siteOf({ address }), 'denied', /none is set/],
    ] as const) {
      assert.match((await expectError(testAccess(site), `hashicorpVault.${code}`)).message, text);
      await expectError(site.backUp(), `hashicorpVault.${code}`);
    }
  });

  it('name the file sink of a proxy if no token is set', async () => {
    const site = await siteOf({ address: vault.address });
    assert.match((await expectError(site.backUp(), 'hashicorpVault.denied')).next, /file sink/);
  });

  it('log in with an AppRole, and revoke the token afterwards', async () => {
    await vault.api('POST', '/v1/sys/auth/robots', { type: 'approle' });
    await vault.api('POST', '/v1/auth/robots/role/backup', {
      role_id: 'robot',
      token_policies: ['backup'],
    });
    await vault.api('POST', '/v1/auth/robots/role/backup/custom-secret-id', {
      secret_id: 'right-one',
    });
    let token = '';
    const { address } = await relayTo(vault, ({ url, headers }) => {
      if (url === SNAPSHOT) token = String(headers['x-vault-token']);
    });
    const fields = { roleId: 'robot', secretId: { env: 'ID' }, appRoleMount: 'robots' };
    const site = await siteOf({ address }, fields, { ID: 'right-one' });
    await site.backUp();
    assert.match(token, /^hvs\./);
    assert.equal((await vault.request('GET', SNAPSHOT, { token })).status, 403);

    const wrong = await siteOf({ address }, fields, { ID: 'wrong-one' });
    const { message } = await expectError(wrong.backUp(), 'hashicorpVault.loginRefused');
    assert.doesNotMatch(message, /wrong-one/);
    await site.configure({ appRoleMount: 'missing' });
    await expectError(site.backUp(), 'hashicorpVault.loginRefused');
  });

  it('read a token file', async () => {
    const site = await siteOf({ address: vault.address }, { tokenFile: 'token' });
    await expectError(site.backUp(), 'hashicorpVault.badConnection');
    await writeFile(join(dirname(site.cli.config), 'token'), `${vault.token}\n`);
    await site.backUp();
  });

  it('are scheduled and copied, also under the name "openbao" with its variables', async () => {
    const { cli, folder } = await siteOf(vault);
    const copies = join(folder, 'copies');
    const policy = { schedules: [{ interval: '1h', count: 2 }] };
    await cli.configure({
      prod: { system: 'openbao', encryption: 'none', copies: [copies], policy },
    });
    const { code, err } = await cli.run(['agent', '--once'], {
      BAO_ADDR: vault.address,
      BAO_TOKEN: vault.token,
    });
    assert.equal(code, 0, err);
    assert.equal(
      (await readdir(join(copies, 'prod'))).filter((name) => name.endsWith('.snap')).length,
      1,
    );
  });

  it('are at risk after a rekey, which the agent notices, until the next one is made', async () => {
    const own = await startVault();
    try {
      const { cli } = await siteOf(own, { policy: { manualCount: 5 } });
      const verdict = async (...args: string[]) => (await cli.run(['status', ...args])).out;
      await cli.run(['backup', 'prod']);
      assert.match(await verdict(), /Restorable/);
      const numbers = { secret_shares: 3, secret_threshold: 2 };
      const rekey = async (current: readonly string[]) => {
        const { nonce } = await own.api<{ nonce: string }>('PUT', '/v1/sys/rekey/init', numbers);
        let made: { keys?: string[] } = {};
        for (const key of current.slice(0, 2))
          made = await own.api('PUT', '/v1/sys/rekey/update', { nonce, key });
        return made.keys ?? [];
      };
      const keys = await rekey(own.keys);
      const { err } = await cli.run(['agent', '--once']);
      assert.match(err, /At risk.*earlier keys \(1 of 1 unseal keys\).*\(2 of 3 unseal keys\)/);
      assert.match(await verdict('--offline'), /At risk[^]*earlier\s+keys/);
      await cli.run(['backup', 'prod']);
      assert.match((await cli.run(['status'])).out, /Restorable/);
      await rekey(keys);
      assert.match((await cli.run(['status'])).out, /At risk[^]*keys were replaced/);
    } finally {
      await own.stop();
    }
  });

  it('fail if a response with status 200 ends early, and prune nothing', async () => {
    let body: Buffer | undefined;
    const relay = await relayTo(vault, ({ url }, to) => url === SNAPSHOT && body && to.end(body));
    const site = await siteOf(relay, { policy: { manualCount: 1 } });
    const { path } = await site.backUp();
    const before = await readdir(dirname(path));
    const whole = await readFile(path);
    const tar = gunzipSync(whole);
    const unsealed = tar.subarray(0, tar.lastIndexOf('SHA256SUMS.sealed'));
    for (const cut of [
      whole.subarray(0, whole.length >> 1),
      Buffer.alloc(0),
      gzipSync(unsealed),
      gzipSync(Buffer.concat([unsealed, Buffer.alloc(1024)])),
    ]) {
      body = cut;
      await assert.rejects(site.backUp(), { code: /^snapshot\.(truncated|missingMember)$/ });
    }
    assert.notEqual((await site.cli.run(['backup', 'prod'])).code, 0);
    assert.deepEqual(await readdir(dirname(path)), before);
  });

  it('go to the leader if a load balancer passes the request to a standby', async () => {
    const location = vault.address + SNAPSHOT;
    const relay = await relayTo(
      vault,
      ({ url }, to) => url === SNAPSHOT && to.writeHead(307, { location }).end(),
    );
    assert.ok((await (await siteOf(relay)).backUp()).manifest.snapshot?.index);
  });

  it('follow a standby only to an allowed address of its own cluster', async () => {
    await (await siteOf(await standbyOf(vault.address))).backUp();
    const socket = await standbyOf(`unix://${join(vault.folder, 'not-configured')}`);
    for (const standby of [socket, await standbyOf(vault.address, { cluster_id: 'other' })]) {
      await expectError((await siteOf(standby)).backUp(), 'hashicorpVault.leaderNotTrusted');
    }
    await (await siteOf(vault, { address: [socket.address, vault.address] })).backUp();
    assert.equal((await statusOf(await siteOf(await standbyOf('')))).health, 'noLeader');
  });

  it('say what to back up instead without Raft storage', async () => {
    const other = await startVault({ storage: 'file' });
    try {
      const { next } = await expectError((await siteOf(other)).backUp(), 'hashicorpVault.noRaft');
      assert.match(next, /back up the folder/);
    } finally {
      await other.stop();
    }
    const onConsul = await siteOf(await standbyOf('', { storage_type: 'consul' }));
    assert.match(
      (await expectError(statusOf(onConsul), 'hashicorpVault.noRaft')).next,
      /"system": "consul"/,
    );
  });
});
