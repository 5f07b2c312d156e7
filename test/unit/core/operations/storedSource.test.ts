import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { openPlain } from '../../../../src/core/operations/storedSource';
import { testContext } from '../../systems/shared/context';
import { encryptBytes, encryptor, withTimeout, passphrase } from '../../openpgp/fixtures';

describe('The decrypted stream of a stored backup', () => {
  const plain = Buffer.alloc(300_000, 'not random ');

  for (const isEncrypted of [false, true]) {
    it(`closes its file when it is destroyed unread (${isEncrypted ? 'encrypted' : 'plain'})`, async () => {
      const bytes = isEncrypted ? await encryptBytes(plain) : plain;
      const stored = Readable.from(pieces(bytes));
      const source = { name: 'a', size: bytes.length, open: () => Promise.resolve(stored) };
      const secrets = isEncrypted ? { passphrase } : {};
      const { stream } = await openPlain(source, encryptor, secrets, testContext(), 'Reading');
      const closed = once(stored, 'close');
      stream.destroy();
      await withTimeout(closed, 1000);
      assert.equal(stored.destroyed, true);
    });
  }
});

function* pieces(bytes: Buffer): Generator<Buffer> {
  for (let from = 0; from < bytes.length; from += 10_000) yield bytes.subarray(from, from + 10_000);
}
