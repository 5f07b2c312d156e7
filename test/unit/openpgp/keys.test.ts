import assert from 'node:assert/strict';
import * as openpgp from 'openpgp';
import type { KeySource } from '../../../src/core/ports';
import { createEncryptor, readPublicKeys } from '../../../src/openpgp/encryptor';
import { codeOf, decryptBytes, encryptor, readAll, streamOf } from './fixtures';

const plain = Buffer.from('a snapshot');

async function generate(
  name: string,
  options: {
    passphrase?: string;
    date?: Date;
    keyExpirationTime?: number;
    subkeys?: { sign: boolean }[];
  } = {},
) {
  const { privateKey, publicKey } = await openpgp.generateKey({
    type: 'ecc',
    curve: 'curve25519Legacy',
    userIDs: [{ name, email: `${name}@example.org` }],
    format: 'armored',
    ...options,
  });
  const key = await openpgp.readKey({ armoredKey: publicKey });
  const keyId = key.getKeyID().toHex().toUpperCase();
  const subkeyId = key.subkeys[0]?.getKeyID().toHex().toUpperCase() ?? '';
  return { privateKey, publicKey, keyId, subkeyId };
}

async function encryptFor(...publicKeys: string[]) {
  const { stream, keyIds } = await encryptor.encrypt(streamOf(plain), {
    kind: 'openpgp',
    publicKeys,
  });
  return { encrypted: await readAll(stream), keyIds };
}

describe('OpenPGP keys', function () {
  this.timeout(30_000);
  let ann: Awaited<ReturnType<typeof generate>>;
  let bob: Awaited<ReturnType<typeof generate>>;
  before(async () => {
    ann = await generate('ann');
    bob = await generate('bob', { passphrase: 'bob’s own' });
  });

  it('let each recipient decrypt, and are named in the message', async () => {
    const { encrypted, keyIds } = await encryptFor(ann.publicKey, bob.publicKey);
    assert.deepEqual(keyIds, [ann.subkeyId, bob.subkeyId]);
    assert.deepEqual(await encryptor.detect(encrypted), { kind: 'openpgp', keyIds });
    assert.deepEqual(await decryptBytes(encrypted, { privateKeys: [ann.privateKey] }), plain);
    const bobs = { privateKeys: [bob.privateKey], keyPassphrase: 'bob’s own' };
    assert.deepEqual(await decryptBytes(encrypted, bobs), plain);
    assert.deepEqual(
      await decryptBytes(encrypted, { ...bobs, passphrase: 'of another backup' }),
      plain,
    );
    // Using Ann's key does not need Bob's passphrase.
    const both = { privateKeys: [bob.privateKey, ann.privateKey] };
    const forAnn = await encryptFor(ann.publicKey);
    assert.deepEqual(await decryptBytes(forAnn.encrypted, both), plain);
  });

  it('decrypt with only a subkey, and report a secret part that is missing or on a card', async () => {
    const { encrypted } = await encryptFor(ann.publicKey);
    const exported = async (
      stub: (key: openpgp.PrivateKey) => openpgp.AnyKeyPacket | undefined,
    ) => {
      const key = await openpgp.readPrivateKey({ armoredKey: ann.privateKey });
      const packet = stub(key);
      if (packet !== undefined && 'makeDummy' in packet) {
        (packet as openpgp.SecretKeyPacket).makeDummy();
      }
      return Buffer.from(key.write());
    };
    const open = (bytes: Buffer) =>
      decryptBytes(encrypted, { privateKeys: [{ path: 'ann.sec', bytes }] });
    // `gpg --export-secret-subkeys` omits the primary key's secret part.
    assert.deepEqual(await open(await exported((key) => key.keyPacket)), plain);
    const without = await exported((key) => key.subkeys[0]?.keyPacket);
    await assert.rejects(open(without), {
      code: 'openpgp.badPrivateKey',
      message: /of ann\.sec is not in the file/,
    });
    // For a key on a smart card, gpg writes the same stub with another number.
    const at = without.indexOf('GNU\x01') + 3;
    assert.ok(at > 3);
    without.writeUInt8(2, at);
    await assert.rejects(open(without), {
      code: 'openpgp.unsupported',
      message: /of ann\.sec is on a smart card/,
    });
  });

  it('in one text count as several recipients', async () => {
    const { keyIds } = await encryptFor(`My keys\n${ann.publicKey}\n${bob.publicKey}`);
    assert.deepEqual(keyIds, [ann.subkeyId, bob.subkeyId]);
  });

  it('have their own error code for each missing or wrong key or passphrase', async () => {
    const { encrypted } = await encryptFor(bob.publicKey);
    const code = (secrets: object) => decryptBytes(encrypted, secrets).then(String, codeOf);
    assert.equal(await code({}), 'core.needsKey');
    assert.equal(await code({ passphrase: 'x' }), 'core.needsKey');
    assert.equal(await code({ privateKeys: [ann.privateKey] }), 'core.needsKey');
    assert.equal(await code({ privateKeys: [bob.privateKey] }), 'core.needsPassphrase');
    assert.equal(
      await code({ privateKeys: [bob.privateKey], keyPassphrase: 'x' }),
      'openpgp.wrongPassphrase',
    );
    assert.equal(await code({ privateKeys: [bob.publicKey] }), 'openpgp.badPrivateKey');
    assert.equal(await code({ privateKeys: ['no key'] }), 'openpgp.badPrivateKey');
  });

  it('that cannot encrypt are refused', async () => {
    const signing = await generate('signer', { subkeys: [{ sign: true }] });
    const short = await generate('short', {
      date: new Date(Date.now() - 10_000_000),
      keyExpirationTime: 60,
    });
    const cut = ann.publicKey.replace(/\n[A-Za-z0-9+/]{20}/, '\n');
    const code = (...keys: string[]) => encryptFor(...keys).then(String, codeOf);
    assert.equal(await code(), 'openpgp.badKey');
    assert.equal(await code('no key'), 'openpgp.badKey');
    assert.equal(await code(cut), 'openpgp.badKey');
    assert.equal(await code(ann.privateKey), 'openpgp.badKey');
    assert.equal(await code(signing.publicKey), 'openpgp.badKey');
    await assert.rejects(encryptFor(short.publicKey), {
      code: 'openpgp.keyExpired',
      message: /short@example\.org>\) expired on \d{4}-\d\d-\d\d\./,
    });
    const early = createEncryptor({ now: () => new Date('2001-01-01') });
    const request = { kind: 'openpgp' as const, publicKeys: [ann.publicKey] };
    await assert.rejects(early.encrypt(streamOf(plain), request), { code: 'openpgp.keyExpired' });
  });

  describe('that expire', () => {
    const now = new Date('2026-03-01T12:00:00Z');
    const day = 86_400;
    const date = new Date('2025-03-01T12:00:00Z');
    const at = createEncryptor({ now: () => now });
    const request = (...publicKeys: KeySource[]) => ({ kind: 'openpgp' as const, publicKeys });
    let gone: Awaited<ReturnType<typeof generate>>;
    let soon: Awaited<ReturnType<typeof generate>>;
    let lasting: Awaited<ReturnType<typeof generate>>;
    before(async () => {
      gone = await generate('gone', { date, keyExpirationTime: 300 * day });
      soon = await generate('soon', { date, keyExpirationTime: 375 * day });
      lasting = await generate('lasting', { date });
    });

    it('are left out once they have expired, and the others are still used', async () => {
      const keys = request(gone.publicKey, lasting.publicKey);
      const { stream, keyIds } = await at.encrypt(streamOf(plain), keys);
      assert.deepEqual(keyIds, [lasting.subkeyId]);
      const encrypted = await readAll(stream);
      assert.deepEqual(await decryptBytes(encrypted, { privateKeys: [lasting.privateKey] }), plain);
      await assert.rejects(at.encrypt(streamOf(plain), request(gone.publicKey)), {
        code: 'openpgp.keyExpired',
      });
    });

    it('are still used on request if all have expired', async () => {
      const evenExpired = { ...request(gone.publicKey), evenExpired: true };
      const { stream, keyIds } = await at.encrypt(streamOf(plain), evenExpired);
      assert.deepEqual(keyIds, [gone.subkeyId]);
      const encrypted = await readAll(stream);
      assert.deepEqual(await decryptBytes(encrypted, { privateKeys: [gone.privateKey] }), plain);
      const both = { ...request(gone.publicKey, lasting.publicKey), evenExpired: true };
      const one = await at.encrypt(streamOf(plain), both);
      assert.deepEqual(one.keyIds, [lasting.subkeyId]);
      one.stream.destroy();
    });

    it('cause warnings before and after the expiry, with name, file and date', async () => {
      const told = async (...keys: KeySource[]) =>
        (await at.warnings?.(request(...keys)))?.map((w) => `${w.code}: ${w.message} ${w.next}`);
      assert.deepEqual(await told(lasting.publicKey), []);
      const file = { path: '/keys/soon.asc', bytes: Buffer.from(soon.publicKey) };
      const [only, ...others] = (await told(file)) ?? [];
      assert.deepEqual(others, []);
      assert.match(
        only ?? '',
        /^openpgp\.keyExpires: .* [0-9A-F]{16} \(soon <soon@example\.org>\).* \/keys\/soon\.asc expires .*2026-03-11.* no backups/,
      );
      assert.match((await told(file, lasting.publicKey))?.join() ?? '', /only for the other keys/);
      const expired = await told(gone.publicKey, lasting.publicKey);
      assert.match(expired?.join() ?? '', /^openpgp\.keyExpired: .*expired on 2025-12-26\. New/);
      assert.match((await told(gone.publicKey))?.join() ?? '', /No backups can be made until/);
      const safety = await at.warnings?.({ ...request(gone.publicKey), evenExpired: true });
      assert.match(safety?.[0]?.next ?? '', /still encrypted for this key/);
      assert.match((await told('no key'))?.join() ?? '', /^openpgp\.badKey: /);
    });
  });

  it('are listed with their ID, user IDs and expiry', async () => {
    const days = await generate('days', { keyExpirationTime: 86_400 });
    const [first, second] = await readPublicKeys(ann.publicKey + days.publicKey);
    assert.deepEqual(first, {
      keyId: ann.keyId,
      userIds: ['ann <ann@example.org>'],
      expires: undefined,
    });
    const left = (second?.expires?.getTime() ?? 0) - Date.now();
    assert.ok(left > 86_000_000 && left <= 86_400_000);
    await assert.rejects(readPublicKeys(ann.privateKey), { code: 'openpgp.badKey' });
  });
});
