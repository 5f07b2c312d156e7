import assert from 'node:assert/strict';
import { createCipheriv, randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { AesCfbDecipher } from '../../../src/openpgp/aesCfb';
import { PART_BYTES } from '../../../src/openpgp/packets';
import { encryptBytes, encryptor, encryptWithOpenpgpJs, passphrase } from './fixtures';

function openRanges(message: Buffer, given = passphrase) {
  const read = (at: number, length: number) => Promise.resolve(message.subarray(at, at + length));
  const opening = encryptor.decryptRanges?.({ size: message.length, read }, { passphrase: given });
  return opening ?? assert.fail();
}

describe('Decrypting AES in CFB mode', () => {
  it("reverses OpenSSL's encryption, for each key size and however the input is divided", async () => {
    const chunks = fc.array(fc.uint8Array({ maxLength: 70, size: 'max' }));
    const property = fc.property(fc.constantFrom(16, 24, 32), chunks, (keyBytes, plain) => {
      const key = Buffer.alloc(keyBytes, 'key');
      const cipher = createCipheriv(`aes-${keyBytes * 8}-cfb`, key, Buffer.alloc(16));
      const decipher = new AesCfbDecipher(key);
      const decrypted = plain.map((chunk) => decipher.update(cipher.update(chunk)));
      assert.deepEqual(Buffer.concat(decrypted), Buffer.concat(plain));
    });
    await fc.assert(property, { seed: 1 });
  });
});

describe('Ranges of an encrypted message', () => {
  // Near the end of a part, the two packets differ in their number of parts.
  for (const extra of [-60, -53, -47, -7, -6, -5, 0, 1, 70_000]) {
    it(`are those of its content of two parts and ${extra} bytes`, async () => {
      const plain = randomBytes(2 * PART_BYTES + extra);
      const content = (await openRanges(await encryptBytes(plain))) ?? assert.fail();
      assert.equal(content.size, plain.length);
      assert.ok(plain.equals(await content.read(0, plain.length)));
      for (const at of [1, 16, PART_BYTES - 33, PART_BYTES - 6, PART_BYTES, plain.length - 40])
        assert.deepEqual(await content.read(at, 40), plain.subarray(at, at + 40));
    });
  }

  it('are not offered if another program has written it, or if it is cut off', async () => {
    const plain = randomBytes(2 * PART_BYTES);
    assert.equal(await openRanges(Buffer.from(await encryptWithOpenpgpJs(plain, {}))), undefined);
    assert.equal(await openRanges((await encryptBytes(plain)).subarray(0, -1)), undefined);
  });

  it('are not offered for another passphrase', async () => {
    const message = await encryptBytes(randomBytes(2 * PART_BYTES));
    assert.equal(await openRanges(message, 'another').catch(() => undefined), undefined);
  });
});
