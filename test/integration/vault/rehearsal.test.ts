import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { temporaryFolder } from '../../programs/folders';
import { type RunningVault, startVault } from '../../programs/vault/server';
import { waitFor } from '../../programs/wait';
import type { SiteBackup } from '../../support/clusterSite';
import { testsAllCrashes } from '../../support/crash/points';
import { vaultSnapshot } from '../../support/snapshots/vault';
import { mistyped } from './support/keys';
import { VaultSite } from './support/vaultSite';

const until = (subject: string, probe: () => Promise<unknown>) =>
  waitFor(subject, probe, { timeoutMs: 180_000 });

/** Changes a byte of the encrypted keyring, and writes matching checksums. */
function withBrokenKeyring(path: string): Promise<Buffer> {
  const state = execFileSync('tar', ['-xzOf', path, 'state.bin']);
  const at = state.indexOf('core/keyring') + 64;
  state.writeUInt8(state.readUInt8(at) ^ 1, at);
  return vaultSnapshot([state]);
}

describe('a rehearsal of Vault', function () {
  this.timeout(600_000);
  let vault: RunningVault;
  let site: VaultSite;
  let good: SiteBackup;
  let unsealable: Pick<SiteBackup, 'manifest'>;
  let env: { PATH: string; KEYS: string; TMPDIR: string };
  let plugins: Awaited<ReturnType<typeof temporaryFolder>>;
  let connections = 0;
  let revocations = 0;
  // An Elasticsearch that refuses to delete users, so that an expired lease stays in the snapshot.
  const database = createServer(({ method }, response) => {
    if (method === 'DELETE') revocations++;
    response.writeHead(method === 'DELETE' ? 403 : 200).end('{"version":{"number":"7.17.0"}}');
  }).on('connection', () => connections++);
  const auditFile = () => join(site.folder, 'audit.log');
  const withKeys = ({ manifest }: typeof unsealable) => [
    'verify',
    manifest.id,
    '--restore',
    '--keys-env',
    'KEYS',
  ];
  const revocation = () => until('a revocation', () => Promise.resolve(revocations || undefined));

  before(async () => {
    plugins = await temporaryFolder('vault-plugins');
    await writeFile(join(plugins.path, 'made-up'), '', { mode: 0o700 });
    vault = await startVault({
      shares: 3,
      threshold: 2,
      config: { plugin_directory: plugins.path },
    });
    site = await VaultSite.make(vault);
    const PATH = `${dirname(vault.program)}:${process.env['PATH'] ?? ''}`;
    env = { PATH, KEYS: vault.keys.join(), TMPDIR: join(site.folder, 't') };
    await mkdir(env.TMPDIR);
    await once(database.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(database.address() as AddressInfo).port}`;
    const post = (path: string, body: object) => vault.api('POST', `/v1/${path}`, body);
    await post('sys/audit/file', { type: 'file', options: { file_path: auditFile() } });
    await post('sys/plugins/catalog/secret/made-up', {
      command: 'made-up',
      sha256: '0'.repeat(64),
    });
    await post('sys/mounts/old', { type: 'kv' });
    await post('old/shop/db', { password: 'one' });
    await post('sys/mounts/db', { type: 'database' });
    await post('db/config/search', {
      plugin_name: 'elasticsearch-database-plugin',
      url,
      username: 'admin',
      password: 'made-up',
      allowed_roles: '*',
      verify_connection: false,
    });
    await post('db/roles/app', {
      db_name: 'search',
      default_ttl: '1s',
      creation_statements: '{"elasticsearch_roles":["app"]}',
    });
    await vault.api('GET', '/v1/db/creds/app');
    await revocation();
    good = await site.backUp();
    const path = join(site.folder, 'unsealable.snap');
    await writeFile(path, await withBrokenKeyring(good.path));
    const { backupFolder, connected: cluster } = site.cluster;
    unsealable = await site.operations.importFile({ backupFolder, cluster, path }, site.context());
    await vault.stopServer(0);
    await rm(auditFile());
  });

  after(async () => {
    await vault.stop();
    await site.remove();
    await plugins.remove();
    database.close();
  });

  it('proves that the keys unseal, and reaches neither the database of an expired lease nor the audit file', async () => {
    [connections, revocations] = [0, 0];
    const { code, out, err } = await site.cli.run(withKeys(good), env);
    assert.equal(code, 0, err);
    assert.match(out, /^OK .*unsealed and read .*\b1 secret/);
    const text = (out + err).replace(/\s+/g, ' ');
    assert.ok(text.includes(`audit devices: file/ (file ${auditFile()})`), text);
    assert.match(text, /not tested: the files, sockets .* external plugins \(made-up\)/);
    assert.equal(connections, 0);
    assert.ok(!existsSync(auditFile()));
    assert.deepEqual(await readdir(env.TMPDIR), []);
  });

  it('says what it has not proved without keys', async () => {
    const { code, out, err } = await site.cli.run(['verify', good.manifest.id, '--restore'], env);
    assert.equal(code, 4, err);
    assert.match(out, /^PARTIAL /);
    const shown = await site.cli.run(['show', good.manifest.id]);
    for (const text of [out + err, shown.out])
      assert.match(text.replace(/\s+/g, ' '), /Not proved: that the snapshot unseals/);
  });

  it('fails for an intact snapshot that its keys do not unseal, which a restore plan then says', async () => {
    const { out, err } = await site.cli.run(withKeys(unsealable), env);
    assert.match(out, /^FAILED /, err);
    assert.match(err, /These keys do not unseal the snapshot: its contents are damaged/);
    assert.ok(vault.keys.every((key) => !err.includes(key)));

    await vault.startServer(0);
    try {
      const sealed = await site.cli.run(['status']);
      assert.match(sealed.out, / sealed$/m);
      assert.match(sealed.out, /repair prod --step unseal/);
      await vault.unseal();
      const force = [
        'restore',
        unsealable.manifest.id,
        '--accept',
        'hashicorpVault.force',
        '--keys-env',
        'KEYS',
        '--json',
      ];
      const plan = await site.cli.run([...force, '--dry-run'], env);
      assert.match(
        plan.out,
        /last rehearsal of this backup failed[^]*keys are not tested/,
        plan.err,
      );
      assert.match(plan.out, /devices that the cluster uses now[^]*plugins are registered/);
      const tooFew = await site.cli.run([...force, '--yes'], { KEYS: vault.keys[0] ?? '' });
      assert.equal(tooFew.code, 3);
      assert.match(tooFew.out, /needs 2 different unseal keys, but got only 1/);
    } finally {
      await vault.stopServer(0);
      await rm(auditFile(), { force: true });
    }
  });

  it('does not blame the backup for too few keys, or for a text that is no key', async () => {
    for (const KEYS of [[vault.keys[0], vault.keys[0]].join(), 'one,two'])
      assert.match(
        (await site.cli.run(withKeys(good), { ...env, KEYS })).err,
        /hashicorpVault\.keysNeeded/,
      );
  });

  it('does not blame the backup for a mistyped key', async () => {
    const KEYS = [vault.keys[0], mistyped(vault.keys[1])].join();
    const { code, err } = await site.cli.run(withKeys(good), { ...env, KEYS });
    assert.equal(code, 1);
    assert.match(err, /a key is mistyped[^]*hashicorpVault\.notUnsealed/);
    assert.doesNotMatch((await site.cli.run(['show', good.manifest.id])).out, /These keys do not/);
  });

  it('says how to rehearse a file from elsewhere, and names the clusters after a typo', async () => {
    const path = join(site.folder, 'own.snap');
    await writeFile(path, await readFile(good.path));
    assert.match(
      (await site.cli.run(['verify', path, '--restore'], env)).err,
      /first copy it into/,
    );
    assert.match(
      (await site.cli.run(['verify', 'prdo', '--restore'])).err,
      /Configured clusters: prod\./,
    );
  });

  if (testsAllCrashes()) {
    it('would reach the database and the audit file without isolation', async () => {
      [connections, revocations] = [0, 0];
      const unisolated = await startVault({ shares: 3, threshold: 2 });
      try {
        await unisolated.request('POST', '/v1/sys/storage/raft/snapshot-force', {
          body: await readFile(good.path),
        });
        await unisolated.until(
          'the restore',
          async () => (await unisolated.sealStatus()).sealed || undefined,
        );
        await unisolated.unseal({ keys: vault.keys });
        await revocation();
        assert.ok(connections > 0 && existsSync(auditFile()));
      } finally {
        await unisolated.stop();
      }
    });
  }

  it('is refused if the server cannot be isolated', async () => {
    await writeFile(join(site.folder, 'unshare'), '#!/bin/sh\nexit 1\n', { mode: 0o700 });
    const { err } = await site.cli.run(withKeys(good), {
      ...env,
      PATH: `${site.folder}:${env.PATH}`,
    });
    assert.match(err, /must have no network[^]*hashicorpVault\.noTemporaryServer/);
  });

  it('leaves nothing behind when it is killed', async () => {
    const { child, result } = site.cli.start(withKeys(good), { env });
    await until('the temporary storage', async () =>
      (await readdir(env.TMPDIR)).find((name) =>
        existsSync(join(env.TMPDIR, name, 'data', 'vault.db')),
      ),
    );
    child.kill('SIGKILL');
    await result;
    await until('the cleanup', async () => (await readdir(env.TMPDIR)).length === 0 || undefined);
  });
});
