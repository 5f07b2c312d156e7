import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createPlainBytesReader } from '../../../../src/runtime/reading/decryptedBytes';
import { contentsErrors } from '../../../../src/core/contents/errors';
import { memoryTempFile } from '../../../support/snapshots/reading';
import { coreContext } from '../../core/mocks';
import { encryptBytes, passphrase, streamOf } from '../../openpgp/fixtures';

describe('the files of an encrypted backup that can only be streamed', () => {
  const plain = randomBytes(300_000);

  /** Reads four ranges, one request each, and counts what that took. */
  async function readWithLimit(limit: number, statedSize?: number) {
    const encrypted = await encryptBytes(plain);
    const counts = { reads: 0, copies: 0, closed: 0 };
    const open = () => {
      counts.reads++;
      return Promise.resolve(streamOf(encrypted));
    };
    const createTempFile = () => {
      counts.copies++;
      const file = memoryTempFile();
      let size = 0;
      const write = (bytes: Buffer) => {
        size += bytes.length;
        if (size > limit) throw contentsErrors.noScratch({ message: 'Too large.' });
        file.write(bytes);
      };
      return { ...file, write, close: () => void counts.closed++ };
    };
    const stored = { name: 'a.gpg', size: statedSize ?? encrypted.length, open };
    const source = { kind: 'file', path: 'a.gpg' } as const;
    const read = createPlainBytesReader(
      stored,
      source,
      { passphrase },
      createTempFile,
      coreContext(),
    );
    for (const from of [250_000, 0, 120_000, 299_000]) {
      const into = Buffer.alloc(1000);
      await read([{ from, into }]);
      assert.deepEqual(into, plain.subarray(from, from + 1000));
    }
    return counts;
  }

  it('are read from a temporary copy after the first one', async () => {
    assert.deepEqual(await readWithLimit(Infinity), { reads: 2, copies: 1, closed: 0 });
  });

  it('all open if that copy does not fit, which is tried once and deleted', async () => {
    assert.deepEqual(await readWithLimit(100_000), { reads: 5, copies: 1, closed: 1 });
  });

  it('are not copied if the backup is known to be too large', async () => {
    assert.deepEqual(await readWithLimit(Infinity, 33 * 2 ** 30), {
      reads: 4,
      copies: 0,
      closed: 0,
    });
  });
});
