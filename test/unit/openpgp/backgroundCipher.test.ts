import assert from 'node:assert/strict';
import { createDecipheriv, hash, randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { Readable } from 'node:stream';
import { encryptWithSha1 } from '../../../src/openpgp/backgroundCipher';

const BATCH_BYTES = 1 << 20;

describe('Encryption on another thread', () => {
  const bytes = randomBytes(4 * BATCH_BYTES + 13);

  function* chunksOf(plain: Buffer, failure?: Error) {
    for (let at = 0; at < plain.length; at += 99_991) yield [plain.subarray(at, at + 99_991)];
    if (failure) throw failure;
  }

  it("is OpenSSL's CFB for streams that run side by side, at each edge of a batch and a block", async () => {
    const edges = [-1, 0, 1, 12, 13, 16].map((more) => BATCH_BYTES + more);
    await Promise.all(
      [0, 1, ...edges, bytes.length].map(async (size) => {
        const [key, plain] = [randomBytes(32), bytes.subarray(0, size)];
        const encrypted = await buffer(encryptWithSha1(key, Readable.from(chunksOf(plain))));
        const decipher = createDecipheriv('aes-256-cfb', key, Buffer.alloc(16));
        const expected = Buffer.concat([plain, hash('sha1', plain, 'buffer')]);
        assert.ok(decipher.update(encrypted).equals(expected), `${size} bytes`);
      }),
    );
  });

  it('does not complete a message whose source has failed', async () => {
    const source = Readable.from(chunksOf(bytes, new Error('cut off')));
    let length = 0;
    await assert.rejects(async () => {
      for await (const chunk of encryptWithSha1(randomBytes(32), source)) length += chunk.length;
    }, /cut off/);
    assert.equal(length, 2 * BATCH_BYTES);
  });
});
