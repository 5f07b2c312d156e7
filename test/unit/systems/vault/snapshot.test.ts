import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { applicableEntries } from '../../../../src/core/model/sheet';
import { EntryWalker } from '../../../../src/systems/vault/snapshot/entryWalker';
import { isWrongKey } from '../../../../src/systems/vault/rehearsal/openSnapshot';
import { vaultFormat } from '../../../../src/systems/vault/snapshot/format';
import { expectError } from '../../../support/expectError';
import { descriptionOf } from '../../../support/snapshots/describe';
import { projectFolder } from '../../../support/snapshots/fixtures';
import { vaultEntry, vaultSnapshot } from '../../../support/snapshots/vault';

/** Saved by a real server whose keys were not kept. */
const SAMPLE = readFileSync(join(projectFolder, 'test/unit/systems/vault/fixtures/vault-2.0.snap'));
const FIRST = vaultEntry('core/keyring', 'encrypted');

async function check(bytes: Buffer | Promise<Buffer>) {
  const checker = vaultFormat.checker();
  await checker.push(await bytes);
  return checker.finish();
}

/** The start of the SHA-256 of an empty nonce. */
const NEVER_REKEYED = 'e3b0c44298fc1c14';

describe('A Vault snapshot', () => {
  it('shows its seal, its version and readable paths without keys', async () => {
    const { facts, identity, totalSize } = await check(SAMPLE);
    assert.deepEqual(facts, {
      keyId: NEVER_REKEYED,
      sealType: 'shamir',
      shares: 3,
      threshold: 2,
      transientEntries: 3,
      version: '2.0.1',
    });
    assert.equal(totalSize, identity.size);
    assert.match(identity.time ?? '', /^2026-12-27T/);
    const tables = JSON.stringify((await descriptionOf(vaultFormat, SAMPLE)).sheet.tables);
    assert.match(tables, /mail\/relay/);
    assert.doesNotMatch(tables, /sys\/token\/id/);
  });

  it('is refused if it is cut anywhere, or lacks its sealed checksums', async () => {
    for (let end = SAMPLE.length - 1; end > 0; end -= 997) {
      await expectError(check(SAMPLE.subarray(0, end)), 'snapshot.truncated');
    }
    await expectError(check(vaultSnapshot([FIRST], { isSealed: false })), 'snapshot.missingMember');
  });

  it('reports the recovery keys with auto-unseal, and the newest version', async () => {
    const seal = (type: string, n: number) =>
      JSON.stringify({ type, secret_shares: n, secret_threshold: n });
    const entries = [
      vaultEntry('core/cluster/local/name', '{"name":"main","id":""}'),
      vaultEntry('core/recovery-config', seal('shamir', 5)),
      vaultEntry('core/seal-config', seal('awskms', 1)),
      vaultEntry('core/versions/1.19.0'),
      vaultEntry('core/versions/1.9.4'),
    ];
    const { facts } = await check(vaultSnapshot(entries));
    assert.deepEqual(facts, {
      keyId: NEVER_REKEYED,
      sealType: 'awskms',
      shares: 5,
      threshold: 5,
      clusterName: 'main',
      version: '1.19.0',
    });
  });

  it('counts the namespaces of a made-up OpenBao snapshot, and needs their keys', async () => {
    const paths = ['a/core/seal-config', 'a/logical/m/x', 'b/logical/m/x', 'b/sys/policy/p'];
    const { counts, needs = [] } = await check(
      vaultSnapshot([FIRST, ...paths.map((path) => vaultEntry(`namespaces/${path}`, 'encrypted'))]),
    );
    assert.deepEqual(counts, { EngineEntry: 2, Policy: 1, Namespace: 2 });
    assert.match(needs[1]?.title ?? '', /unseal keys of 1 namespace /);
  });

  it('needs its keys or its key service, and no audit device that was disabled', async () => {
    const titlesOf = async (bytes: Buffer | Promise<Buffer>) =>
      (await check(bytes)).needs?.map(({ title }) => title);
    assert.deepEqual(await titlesOf(SAMPLE), [
      'The unseal keys from the time of the backup (2 of 3)',
    ]);
    const entries = [
      vaultEntry('audit/id/salt', 'encrypted'),
      vaultEntry('core/audit', 'x'.repeat(90)),
      vaultEntry('core/seal-config', '{"type":"transit","secret_shares":1,"secret_threshold":1}'),
    ];
    assert.deepEqual(await titlesOf(vaultSnapshot(entries)), [
      'The auto-unseal key in the key service "transit"',
    ]);
  });

  it('is refused without the settings of its seal, or the root key that the seal stores', async () => {
    const seal = (stored_shares: number) =>
      vaultEntry(
        'core/seal-config',
        JSON.stringify({ type: 'shamir', secret_shares: 1, secret_threshold: 1, stored_shares }),
      );
    const rootKey = vaultEntry('core/hsm/barrier-unseal-keys', 'x');
    await assert.rejects(check(vaultSnapshot([seal(1)])), /lacks the root key/);
    await assert.rejects(check(vaultSnapshot([rootKey])), /lacks the settings of its seal/);
    await check(vaultSnapshot([rootKey, seal(1)]));
    await check(vaultSnapshot([seal(0)]));
  });

  it('is at fault, and not the keys, if its root key cannot be found', () => {
    const refusal = (cause: string) =>
      new Error(`unable to authenticate: unable to retrieve stored keys: ${cause}`);
    assert.ok(!isWrongKey(refusal('expected exactly one stored key, got 0')));
    assert.ok(isWrongKey(refusal('cipher: message authentication failed')));
  });

  it('names the first entry that is not framed correctly', async () => {
    for (const hex of [
      '00',
      '80',
      '050a0161',
      '030a0561',
      '030b0161',
      '060a0161120262',
      'ffffffffff01',
    ]) {
      const { notUnderstood, counts } = await check(
        vaultSnapshot([FIRST, Buffer.from(hex, 'hex')]),
      );
      assert.match(notUnderstood ?? '', new RegExp(`^The entry at byte ${FIRST.length} `), hex);
      assert.deepEqual(counts, {});
    }
  });

  it('is read in the same way in chunks of any size', async () => {
    const long = `auth/${'k'.repeat(200)}`;
    const state = Buffer.concat([
      vaultEntry(long, 'v'),
      vaultEntry('large', 'x'.repeat(300_000)),
      vaultEntry('empty'),
    ]);
    for (const step of [1, 7, 65_536, state.length]) {
      const found: unknown[] = [];
      const walker = new EntryWalker((key, _, value) => found.push(key, value?.toString()));
      for (let at = 0; at < state.length; at += step)
        walker.push(state, at, Math.min(at + step, state.length));
      walker.finish();
      assert.deepEqual(found, [long, 'v', 'large', undefined, 'empty', '']);
    }
    assert.equal((await check(vaultSnapshot([state]))).notUnderstood, undefined);
  });

  it('lists up to 5,000 paths, and counts the rest', async () => {
    const entries = Array.from({ length: 5002 }, (_, at) => vaultEntry(`logical/a/${at}`));
    const { sheet } = await descriptionOf(vaultFormat, await vaultSnapshot(entries));
    const paths = applicableEntries(sheet.tables).find(({ id }) => id === 'paths');
    assert.equal(paths?.rows.length, 50);
    assert.match(paths.about ?? '', /4,952 more.* 5,000 are listed/);
  });
});
