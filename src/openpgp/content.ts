import { pipeline, Readable } from 'node:stream';
import { createInflate, createInflateRaw } from 'node:zlib';
import { isClusterBackupError } from '../core/errors';
import { openpgpErrors } from './errors';
import { ByteSource } from './byteSource';
import { readPacket, Tag, readWholeBody, type Packet } from './packets';

/** The header of the literal packet: binary, without a name or a time (RFC 4880 section 5.9). */
export const LITERAL_HEAD = Buffer.from([0x62, 0, 0, 0, 0, 0]);

const INFLATE_CHUNK_BYTES = 1 << 17;
/** The limit for signature packets before the content. */
const MAX_LEADING_PACKETS = 1000;
/** The limit for signatures and padding after the content. */
const MAX_TRAILING_BYTES = 64 << 20;

/**
 * Yields the literal data of a decrypted message, decompressed if necessary. Signatures are skipped. The whole message
 * is read, so that its integrity check runs.
 *
 * @throws `openpgp.damaged`, `openpgp.unsupported`
 */
export async function* readContent(
  message: AsyncIterable<Uint8Array>,
  depth = 0,
): AsyncGenerator<Buffer, void, undefined> {
  const source = new ByteSource(message);
  try {
    const packet = await findDataPacket(source);
    if (packet.tag === Tag.literal) yield* readLiteralData(packet);
    else if (depth < 2) yield* readContent(decompress(packet.body), depth + 1);
    else throw noContentError();
    await skipRest(source);
  } finally {
    await source.close();
  }
}

async function findDataPacket(source: ByteSource): Promise<Packet> {
  for (let count = 0; count < MAX_LEADING_PACKETS; count++) {
    const packet = await readPacket(source);
    if (packet?.tag === Tag.literal || packet?.tag === Tag.compressed) return packet;
    const skippedTags: unknown[] = [Tag.marker, Tag.onePassSignature, Tag.signature];
    if (packet === undefined || !skippedTags.includes(packet.tag)) throw noContentError();
    await readWholeBody(packet);
  }
  throw noContentError();
}

async function skipRest(source: ByteSource): Promise<void> {
  let bytes = 0;
  for await (const { length } of source.readRest()) {
    bytes += length;
    if (bytes <= MAX_TRAILING_BYTES) continue;
    throw openpgpErrors.damaged({
      message: `The encrypted file is damaged: more than ${MAX_TRAILING_BYTES >> 20} MiB follow its content.`,
    });
  }
}

async function* readLiteralData({ body }: Packet): AsyncGenerator<Buffer, void, undefined> {
  const source = new ByteSource(body);
  const nameLength = (await source.readExactly(2)).readUInt8(1);
  await source.readExactly(nameLength + 4);
  yield* source.readRest();
}

/** @throws `openpgp.damaged`, `openpgp.unsupported` */
export async function* decompress(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer, void, undefined> {
  const source = new ByteSource(body);
  const algorithm = await source.readByte();
  if (algorithm === 0) return yield* source.readRest();
  if (algorithm > 2) {
    throw openpgpErrors.unsupported({
      message: 'The encrypted file is compressed with bzip2, which is not supported.',
    });
  }
  const options = { chunkSize: INFLATE_CHUNK_BYTES };
  const unzip = algorithm === 1 ? createInflateRaw(options) : createInflate(options);
  const input = Readable.from(source.readRest(INFLATE_CHUNK_BYTES));
  pipeline(input, unzip, () => undefined);
  try {
    for await (const chunk of unzip) yield chunk as Buffer;
  } catch (cause) {
    if (isClusterBackupError(cause) || !isZlibError(cause)) throw cause;
    throw openpgpErrors.damaged({
      message: "The encrypted file is damaged: its compressed data can't be unpacked.",
      cause,
    });
  }
}

function isZlibError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && /^Z_/.test(String(error.code));
}

function noContentError() {
  return openpgpErrors.damaged({
    message: 'The encrypted file is damaged: it has no readable content.',
  });
}
