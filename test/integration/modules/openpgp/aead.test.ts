import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import * as openpgp from 'openpgp';
import { ByteSource } from '../../../../src/openpgp/byteSource';
import { readMessageHead } from '../../../../src/openpgp/messageHead';
import { streamPacket, Tag, writePacket } from '../../../../src/openpgp/packets';
import {
  decryptBytes,
  encryptor,
  encryptWithOpenpgpJs,
  passphrase,
  readAll,
  streamOf,
  withTimeout,
} from '../../../unit/openpgp/fixtures';

describe('OpenPGP messages of newer programs', function () {
  this.timeout(60_000);

  for (const mode of ['eax', 'ocb', 'gcm'] as const) {
    it(`are decrypted with ${mode.toUpperCase()} over several chunks, and refused if damaged`, async () => {
      const config = {
        aeadProtect: true,
        preferredAEADAlgorithm: openpgp.enums.aead[mode],
        aeadChunkSizeByte: 0,
        s2kIterationCountByte: 0,
      };
      for (const size of [0, 1, 50, 64 * 3, 1000]) {
        const plain = randomBytes(size);
        const encrypted = Buffer.from(await encryptWithOpenpgpJs(plain, config));
        assert.deepEqual(await decryptBytes(encrypted, undefined, [7, 100]), plain);
        const damaged = { code: 'openpgp.damaged' };
        // Cuts off the last 16 bytes, which only the final tag can reveal.
        await assert.rejects(decryptBytes(encrypted.subarray(0, -16)), damaged);
        await assert.rejects(decryptBytes(Buffer.concat([encrypted, encrypted])), damaged);
        await assert.rejects(decryptBytes(Buffer.concat([encrypted, Buffer.from('x')])), damaged);
        const at = encrypted.length - 40;
        encrypted.writeUInt8(encrypted.readUInt8(at) ^ 4, at);
        await assert.rejects(decryptBytes(encrypted), damaged);
      }
    });
  }

  describe('of several megabytes', () => {
    const plain = randomBytes(32 << 20);
    const part = plain.subarray(0, 3 << 20);
    // GCM, because the library's OCB is slow.
    const config = {
      aeadProtect: true,
      preferredAEADAlgorithm: openpgp.enums.aead.gcm,
      aeadChunkSizeByte: 8,
      s2kIterationCountByte: 0,
    };
    let encrypted: Buffer;
    before(async () => (encrypted = Buffer.from(await encryptWithOpenpgpJs(part, config))));

    for (const compression of ['uncompressed', 'zlib'] as const) {
      it(`reads only a little ahead of a reader that waits, and closes the file with it (${compression})`, async () => {
        const preferredCompressionAlgorithm = openpgp.enums.compression[compression];
        const bytes = await encryptWithOpenpgpJs(plain, {
          ...config,
          preferredCompressionAlgorithm,
        });
        let read = 0;
        const file = Readable.from(
          (function* () {
            for (; read < bytes.length; read += 65_536) yield bytes.subarray(read, read + 65_536);
          })(),
          { objectMode: false },
        );
        const content = await encryptor.decrypt(file, { passphrase });
        await once(content, 'readable');
        for (let before = -1; read > before; await sleep(500)) before = read;
        assert.ok(read < bytes.length * 0.75, `${read} bytes were read`);
        await withTimeout(once(content.destroy(), 'close'));
        assert.ok(file.destroyed);
      });
    }

    it('reports a failing disk as it is, not as a damaged backup', async () => {
      const failure = new Error('EIO');
      const file = Readable.from(
        (function* () {
          yield encrypted.subarray(0, 2 << 20);
          throw failure;
        })(),
      );
      const content = await encryptor.decrypt(file, { passphrase });
      await assert.rejects(withTimeout(readAll(content)), (error) => error === failure);
    });

    it('refuses a compressed message that is truncated or changed after its first megabyte', async () => {
      const compressed = await encryptWithOpenpgpJs(part, {
        ...config,
        preferredCompressionAlgorithm: openpgp.enums.compression.zlib,
      });
      assert.ok((await decryptBytes(compressed)).equals(part));
      for (const at of [2 << 20, compressed.length - 20, compressed.length - 1]) {
        const changed = Buffer.from(compressed);
        changed.writeUInt8(changed.readUInt8(at) ^ 1, at);
        for (const damaged of [changed, compressed.subarray(0, at)]) {
          await assert.rejects(withTimeout(decryptBytes(damaged), 20_000), {
            code: 'openpgp.damaged',
          });
        }
      }
    });

    it('refuses a chunk that would fill the memory', async () => {
      const { forPassphrases } = await readMessageHead(new ByteSource(streamOf(encrypted)));
      const megabytes = Readable.from(Array<Buffer>(200).fill(Buffer.alloc(1 << 20)));
      async function* message() {
        for (const body of forPassphrases) yield writePacket(Tag.passphraseSession, body);
        // Version 2, AES-256, GCM, chunks of 64 GiB.
        const head = Uint8Array.of(2, 9, 3, 30);
        for await (const parts of streamPacket(Tag.protected, head, megabytes)) yield* parts;
      }
      const content = await encryptor.decrypt(Readable.from(message()), { passphrase });
      await assert.rejects(readAll(content), { code: 'openpgp.unsupported', message: /128 MiB/ });
    });
  });
});
