import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { type RunningVault, startVault } from '../../programs/vault/server';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { type Answer, onTerminal } from '../cli/support/onTerminal';
import { VaultSite } from './support/vaultSite';

describe('restoring single secrets of Vault', function () {
  this.timeout(600_000);
  let vault: RunningVault;
  let site: VaultSite;
  const audit = createServer((socket) => socket.on('error', () => undefined).resume());
  const post = (path: string, body: object) => vault.api('POST', `/v1/${path}`, body);
  const read = async (path: string) => String((await vault.request('GET', `/v1/${path}`)).body);

  before(async () => {
    vault = await startVault();
    // The rights that the documentation names.
    const write = { capabilities: ['read', 'create', 'update'] };
    const path = {
      'sys/storage/raft/snapshot': { capabilities: ['read'] },
      'team/old/*': write,
      'kv/data/*': write,
      'kv/metadata/*': { capabilities: ['read', 'update'] },
    };
    await post('sys/policies/acl/secrets', { policy: JSON.stringify({ path }) });
    const { auth } = await vault.api<{ auth: { client_token: string } }>(
      'POST',
      '/v1/auth/token/create',
      { policies: ['secrets'] },
    );
    site = await VaultSite.make({ address: vault.address, token: auth.client_token });
    // The temporary server can't reach this device, and would refuse each request.
    const address = join(site.folder, 'audit.sock');
    await once(audit.listen(address), 'listening');
    await post('sys/audit/socket', { type: 'socket', options: { address, socket_type: 'unix' } });
    await post('sys/mounts/team/old', { type: 'kv' });
    await post('sys/mounts/kv', { type: 'kv-v2' });
    await vault.until(
      'KV 2',
      async () => (await vault.request('GET', '/v1/kv/config')).status === 200 || undefined,
    );
  });

  after(async () => {
    await vault.stop();
    audit.close();
    await site.remove();
  });

  it('brings back what is missing, replaces only what is chosen, and shows no value', async () => {
    await vault.request('POST', '/v1/team/old/a%20b', {
      body: Buffer.from('{"n":12345678901234567891,"v":1.10}'),
    });
    for (const name of ['shop/db', 'kept', 'replaced'])
      await post(`kv/data/${name}`, { data: { password: 'hidden-old' } });
    await post('kv/metadata/shop/db', {
      custom_metadata: { owner: 'shop' },
      max_versions: 2,
      cas_required: true,
      delete_version_after: '100h',
    });
    for (const password of ['hidden-first', 'hidden-second'])
      await post('kv/data/rotated', { data: { password } });
    await post('kv/destroy/rotated', { versions: [2] });
    const { manifest } = await site.backUp();
    for (const path of ['team/old/a%20b', 'kv/metadata/shop/db'])
      await vault.api('DELETE', `/v1/${path}`);
    for (const name of ['kept', 'replaced'])
      await post(`kv/data/${name}`, { data: { password: 'hidden-new' } });
    await post('kv/metadata/replaced', { cas_required: true, custom_metadata: { later: 'yes' } });

    const names = ['team/old/a b', 'kv/shop/db', 'kv/kept', 'kv/replaced', 'kv/shop/typo'];
    names.push('kv/rotated', 'kv/rotated?version=1');
    const { out, err } = await site.cli.run(
      [
        ...['restore', manifest.id, '--yes', '--json', '--keys-env', 'KEYS'],
        ...names.flatMap((name) => ['--only', `secret/${name}`]),
        ...['--conflict', 'secret/kv/replaced=replace'],
      ],
      { PATH: `${dirname(vault.program)}:${process.env['PATH'] ?? ''}`, KEYS: vault.keys.join() },
    );
    assert.match(out + err, /4 of 6 done; failed: secret\/kv\/shop\/typo .*It has kv\/shop\/db/);
    assert.match(out + err, /Version 2 was destroyed.* select 'secret\/kv\/rotated\?version=1'/);
    assert.match(await read('kv/data/rotated'), /hidden-first.*"version":3/);
    assert.match(
      out + err,
      /gets the settings of the backup: max_versions=2, cas_required=true, delete_version_after=100h/,
    );
    assert.match(
      await read('kv/metadata/shop/db'),
      /"cas_required":true.*"delete_version_after":"100h0m0s".*"max_versions":2/,
    );
    assert.match(await read('kv/metadata/replaced'), /"cas_required":true/);
    assert.doesNotMatch(out + err, /hidden-/);
    assert.match(await read('team/old/a%20b'), /"n":12345678901234567891,"v":1\.10/);
    assert.match(await read('kv/data/shop/db'), /hidden-old.*"owner":"shop"/);
    assert.match(await read('kv/data/kept'), /hidden-new/);
    assert.match(await read('kv/data/replaced'), /hidden-old.*"custom_metadata":null.*"version":3/);
  });

  it('brings back the newest version, and an earlier one, as the manual says', async () => {
    await vault.api('DELETE', '/v1/kv/metadata/shop/db');
    for (const password of ['first', 'second', 'third', 'fourth'])
      await post('kv/data/shop/db', { data: { password } });
    await site.backUp();
    await vault.api('DELETE', '/v1/kv/metadata/shop/db');
    const found: string[] = [];
    for (const command of linesOf(printedBlock('docs/vault.md', 'Get one secret back'))) {
      const answers: Answer[] = [
        [/[Uu]nseal key.*: /, vault.keys.join()],
        [/to confirm: /, 'prod'],
      ];
      const { code, text } = await onTerminal(
        site.cli,
        `PATH=$PATH:${dirname(vault.program)}; ${command}`,
        answers,
      );
      assert.equal(code, 0, text);
      found.push(await read('kv/data/shop/db'));
    }
    assert.match(found.join(), /"fourth".*"third"/s);
  });
});
