import assert from 'node:assert/strict';
import { createCipheriv, randomBytes } from 'node:crypto';
import fc from 'fast-check';
import * as openpgp from 'openpgp';
import { ocbDecryptors } from '../../../src/openpgp/ocb';
import { encryptWithOpenpgpJs, decryptBytes } from './fixtures';

const AES = { 16: 7, 24: 8, 32: 9 } as const;

describe('OpenPGP messages of newer programs', function () {
  this.timeout(30_000);

  it('OCB is what Node’s own is, for any lengths and pieces', () => {
    const bytes = (max: number) => fc.uint8Array({ maxLength: max });
    const keyBytes = fc.constantFrom(16 as const, 24 as const, 32 as const);
    fc.assert(
      fc.property(keyBytes, bytes(700), bytes(60), fc.nat(700), (length, plain, data, at) => {
        const [key, nonce] = [randomBytes(length), randomBytes(15)];
        const cipher = createCipheriv(`aes-${length * 8}-ocb` as 'aes-256-ocb', key, nonce, {
          authTagLength: 16,
        });
        cipher.setAAD(Buffer.from(data), { plaintextLength: plain.length });
        const encrypted = Buffer.concat([cipher.update(plain), cipher.final()]);
        const tag = cipher.getAuthTag();
        const open = (right: Buffer) => {
          const opener = ocbDecryptors(AES[length], key)(nonce, Buffer.from(data));
          const pieces = [encrypted.subarray(0, at), encrypted.subarray(at)];
          const opened = pieces.map((piece) => opener.update(piece));
          const last = opener.end(right);
          return last && Buffer.concat([...opened, last]);
        };
        assert.deepEqual(open(tag), Buffer.from(plain));
        assert.equal(
          open(Buffer.from(tag.map((byte, i) => (i === at % 16 ? byte ^ 1 : byte)))),
          undefined,
        );
      }),
    );
  });

  for (const mode of ['eax', 'ocb', 'gcm'] as const) {
    it(`come back from ${mode.toUpperCase()}, over several chunks, and not when cut or changed`, async () => {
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
});
