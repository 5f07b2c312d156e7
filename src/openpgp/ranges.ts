/*
 * Reads any part of a message that `createEncryptor` has written, without the bytes before it. That is possible because
 * its packets have parts of one size, and because CFB needs only the previous block to decrypt a block.
 *
 * The message's integrity check covers only the whole. So read ranges only of a file that was read to its end before.
 */
import type { SeekableBytes } from '../core/ports';
import { AesCfbDecipher } from './aesCfb';
import { AES256 } from './ciphers';
import { LITERAL_HEAD } from './content';
import { encodeLength, PART_BYTES, Tag } from './packets';
import { MDC_BYTES, PREFIX_BYTES, type SessionKey } from './protectedData';

const BLOCK_BYTES = 16;
const PART_LENGTH_BYTES = 1;
const LAST_LENGTH_BYTES = encodeLength(0).length;
const VERSION_BYTES = 1;

/**
 * Returns the content of a message, or undefined if another program has laid it out differently.
 *
 * @param packetAt the position of the packet with the encrypted data
 */
export async function seekableContent(
  message: SeekableBytes,
  packetAt: number,
  keys: readonly SessionKey[],
): Promise<SeekableBytes | undefined> {
  const body = await packetBody(slice(message, packetAt), Tag.protected);
  if (body === undefined) return undefined;
  for (const { data } of keys.filter(({ cipher }) => cipher === AES256)) {
    const plain = decrypted(slice(body, VERSION_BYTES), data);
    const literal = await packetBody(slice(plain, PREFIX_BYTES, MDC_BYTES), Tag.literal);
    const head = await literal?.read(0, LITERAL_HEAD.length);
    if (literal && head?.equals(LITERAL_HEAD)) return slice(literal, LITERAL_HEAD.length);
  }
  return undefined;
}

function slice(bytes: SeekableBytes, start: number, trailingBytes = 0): SeekableBytes {
  return {
    size: bytes.size - start - trailingBytes,
    read: (at, length) => bytes.read(start + at, length),
  };
}

/** Returns the body of a packet as `streamPacket` writes it. The length of its last part must be at its exact place. */
async function packetBody(packet: SeekableBytes, tag: number): Promise<SeekableBytes | undefined> {
  const parts = slice(packet, 1);
  const storedPartBytes = PART_LENGTH_BYTES + PART_BYTES;
  if (parts.size < LAST_LENGTH_BYTES) return undefined;
  const fullParts = Math.floor((parts.size - LAST_LENGTH_BYTES) / storedPartBytes);
  const lastPartAt = fullParts * storedPartBytes;
  const lastPartBytes = parts.size - lastPartAt - LAST_LENGTH_BYTES;
  const [header] = await packet.read(0, 1);
  const lastLength = await parts.read(lastPartAt, LAST_LENGTH_BYTES);
  if (header !== (0xc0 | tag) || !lastLength.equals(encodeLength(lastPartBytes))) return undefined;
  return {
    size: fullParts * PART_BYTES + lastPartBytes,
    async read(start, length) {
      const chunks: Buffer[] = [];
      for (let at = start; at < start + length;) {
        const part = Math.floor(at / PART_BYTES);
        const offset = at % PART_BYTES;
        const lengthBytes = part < fullParts ? PART_LENGTH_BYTES : LAST_LENGTH_BYTES;
        const count = Math.min(PART_BYTES - offset, start + length - at);
        chunks.push(await parts.read(part * storedPartBytes + lengthBytes + offset, count));
        at += count;
      }
      return Buffer.concat(chunks);
    },
  };
}

function decrypted(encrypted: SeekableBytes, key: Uint8Array): SeekableBytes {
  return {
    size: encrypted.size,
    async read(at, length) {
      // The first block of the result is wrong, unless it begins the message. So one more block is read.
      const start = Math.max(0, at - (at % BLOCK_BYTES) - BLOCK_BYTES);
      const blocks = await encrypted.read(start, at + length - start);
      return new AesCfbDecipher(key).update(blocks).subarray(at - start);
    },
  };
}
