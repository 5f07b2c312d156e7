import assert from 'node:assert/strict';
import * as openpgp from 'openpgp';
import { readPublicKeys } from '../../../src/openpgp/encryptor';
import { decryptBytes, encryptor, readAll, streamOf } from './fixtures';

const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le');
/** The forms in which users' key files occur. */
const variants: Readonly<Record<string, (armored: string) => Buffer>> = {
  'as they are': (text) => Buffer.from(text),
  'with a byte-order mark': (text) => Buffer.from(`\uFEFF${text}`),
  'with the line ends of Windows': (text) => Buffer.from(text.replace(/\r?\n/g, '\r\n')),
  'with those of old Macs': (text) => Buffer.from(text.replace(/\r?\n/g, '\r')),
  'in UTF-16, as PowerShell saves them': (text) => utf16(text.replace(/\r?\n/g, '\r\n')),
  'in UTF-16 of the other order': (text) => utf16(text).swap16(),
  'in a mail': (text) => Buffer.from(`Hello Ann,\n\nhere: it is\n\n${text}\n\n-- \nBob\n`),
  'quoted in a mail': (text) => Buffer.from(text.replace(/^/gm, '> ')),
  'indented, and without a newline at the end': (text) =>
    Buffer.from(text.trimEnd().replace(/^/gm, '    ')),
  'with headers': (text) => Buffer.from(text.replace('\n', '\nVersion: GnuPG v1\nComment: a=b\n')),
};

describe('OpenPGP key files', function () {
  this.timeout(30_000);
  const userIDs = [{ name: 'ann' }];
  let pair: { publicKey: string; privateKey: string };
  let keyId: string;
  let binary: Buffer;
  before(async () => {
    pair = await openpgp.generateKey({ type: 'ecc', curve: 'curve25519Legacy', userIDs });
    const key = await openpgp.readKey({ armoredKey: pair.publicKey });
    keyId = key.getKeyID().toHex().toUpperCase();
    binary = Buffer.from(key.write());
  });

  for (const [name, write] of Object.entries(variants)) {
    it(`are read ${name}`, async () => {
      const file = { path: 'ann.asc', bytes: write(pair.publicKey) };
      assert.deepEqual(
        (await readPublicKeys(file)).map((key) => key.keyId),
        [keyId],
      );
      const { stream } = await encryptor.encrypt(streamOf(Buffer.from('x')), {
        kind: 'openpgp',
        publicKeys: [file],
      });
      const privateKeys = [{ path: 'ann.sec.asc', bytes: write(pair.privateKey) }];
      assert.equal(String(await decryptBytes(await readAll(stream), { privateKeys })), 'x');
    });
  }

  it('may be binary, with several keys in one', async () => {
    const other = await openpgp.generateKey({ type: 'ecc', userIDs, format: 'binary' });
    const bytes = Buffer.concat([binary, other.publicKey]);
    const keys = await readPublicKeys({ path: 'both.gpg', bytes });
    assert.equal(keys.length, 2);
    assert.equal(keys[0]?.keyId, keyId);
  });

  it('are named in the error if they contain no key or a truncated one', async () => {
    const read = (bytes: Buffer) => readPublicKeys({ path: '/keys/ann.gpg', bytes });
    const named = {
      code: 'openpgp.badKey',
      message: /^The file \/keys\/ann\.gpg (does not )?contain/,
    };
    await assert.rejects(read(Buffer.from('ssh-ed25519 AAAA ann')), named);
    await assert.rejects(read(Buffer.alloc(0)), named);
    await assert.rejects(read(binary.subarray(0, 100)), named);
  });
});
