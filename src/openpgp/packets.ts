import { readLimited } from '../core/util/chunks';
import { openpgpErrors } from './errors';
import { type ByteSource, endsEarlyError } from './byteSource';

/** Packet tags, RFC 4880 section 4.3, and 20 of draft-ietf-openpgp-rfc4880bis. */
export const Tag = {
  publicKeySession: 1,
  signature: 2,
  passphraseSession: 3,
  onePassSignature: 4,
  compressed: 8,
  unprotected: 9,
  marker: 10,
  literal: 11,
  protected: 18,
  aeadProtected: 20,
} as const;

/** Packets that may have partial lengths, because their length is unknown at the start. */
const STREAMED_TAGS: readonly number[] = [
  Tag.compressed,
  Tag.unprotected,
  Tag.literal,
  Tag.protected,
  Tag.aeadProtected,
];

export interface Packet {
  tag: number;
  /** Must be read to its end before the next packet. */
  body: AsyncGenerator<Buffer, void, undefined>;
}

/**
 * Reads a packet's header, RFC 4880 section 4.2, old format or new.
 *
 * @returns undefined at the end of the input
 * @throws `openpgp.damaged`
 */
export async function readPacket(source: ByteSource): Promise<Packet | undefined> {
  if ((await source.peek(1)).length === 0) return undefined;
  const header = await source.readByte();
  if ((header & 0x80) === 0) throw invalidPacketError();
  const isNew = (header & 0x40) !== 0;
  const tag = isNew ? header & 0x3f : (header & 0x3c) >> 2;
  // The length is read here, so that a damaged header fails at once.
  const length = isNew
    ? await readNewLength(source, tag)
    : await readOldLength(source, header & 3, tag);
  return { tag, body: readBody(source, tag, length) };
}

/** Reads a packet's whole body into memory. @throws `openpgp.damaged` above `limit` bytes */
export function readWholeBody({ body }: Packet, limit = 1 << 16): Promise<Buffer> {
  return readLimited(body, limit, invalidPacketError);
}

interface Length {
  bytes: number;
  more: boolean;
}

async function* readBody(source: ByteSource, tag: number, length: Length): Packet['body'] {
  for (let part = length; ; part = await readNewLength(source, tag)) {
    for (let left = part.bytes; left > 0;) {
      const chunk = await source.readSome(left);
      if (chunk === undefined) {
        if (left === Infinity) return;
        throw endsEarlyError();
      }
      left -= chunk.length;
      yield chunk;
    }
    if (!part.more) return;
  }
}

async function readNewLength(source: ByteSource, tag: number): Promise<Length> {
  const first = await source.readByte();
  if (first < 192) return { bytes: first, more: false };
  if (first < 224)
    return { bytes: ((first - 192) << 8) + (await source.readByte()) + 192, more: false };
  if (first === 255) return { bytes: (await source.readExactly(4)).readUInt32BE(), more: false };
  if (!STREAMED_TAGS.includes(tag)) throw invalidPacketError();
  return { bytes: 2 ** (first & 0x1f), more: true };
}

async function readOldLength(source: ByteSource, type: number, tag: number): Promise<Length> {
  if (type < 3)
    return { bytes: (await source.readExactly(2 ** type)).readUIntBE(0, 2 ** type), more: false };
  if (!STREAMED_TAGS.includes(tag)) throw invalidPacketError();
  return { bytes: Infinity, more: false };
}

function invalidPacketError() {
  return openpgpErrors.damaged({
    message: 'The encrypted file is damaged: it contains an invalid OpenPGP packet.',
  });
}

/** The size of each part of a written packet. The format requires a power of two. */
const PART_BITS = 20;
export const PART_BYTES = 1 << PART_BITS;

/**
 * Writes a packet of unknown length in parts (RFC 4880 section 4.2.2.4). Each part is yielded as a list of chunks, so
 * nothing is copied.
 */
export async function* streamPacket(
  tag: number,
  head: Uint8Array,
  content: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array[], void, undefined> {
  let part: Uint8Array[] = [head];
  let filled = head.length;
  yield [Uint8Array.of(0xc0 | tag)];
  for await (const chunk of content) {
    for (let from = 0; from < chunk.length;) {
      const slice = chunk.subarray(from, from + PART_BYTES - filled);
      part.push(slice);
      filled += slice.length;
      from += slice.length;
      if (filled < PART_BYTES) continue;
      yield [Uint8Array.of(224 + PART_BITS), ...part];
      part = [];
      filled = 0;
    }
  }
  yield [encodeLength(filled), ...part];
}

/** Returns a complete packet with its header. */
export function writePacket(tag: number, body: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from([0xc0 | tag]), encodeLength(body.length), body]);
}

export function encodeLength(bytes: number): Buffer {
  const length = Buffer.alloc(5, 0xff);
  length.writeUInt32BE(bytes, 1);
  return length;
}
