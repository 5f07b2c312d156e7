import { ReadableStream } from 'node:stream/web';
import { isClusterBackupError } from '../core/errors';
import { aeadDamagedError, OCB, type AeadPacket } from './aeadPacket';
import type { ByteSource } from './byteSource';
import { isAes, keyFitsCipher, unsupportedCipherError } from './ciphers';
import { decompress, LITERAL_HEAD, readContent } from './content';
import { openpgpErrors } from './errors';
import { decryptOcbWithGpg, hasGpgOcb } from './ocbWithGpg';
import { decryptOcbWithNode, hasNodeOcb } from './ocbWithNode';
import { streamPacket, Tag } from './packets';
import type { SessionKey } from './protectedData';

/*
 * Newer programs write two AEAD formats, which we only read because gpg 2.2 can't: the AEAD packet of gpg 2.4 (tag 20,
 * draft-ietf-openpgp-rfc4880bis section 5.16) and version 2 of the protected packet (RFC 9580 section 5.13.2).
 * The OCB of openpgp.js is about 100 times slower than that of Node or gpg, so it is the last choice.
 */

/** EAX, OCB, GCM, and the number that openpgp.js 4 and 5 used for GCM. */
const MODES = [1, OCB, 3, 100];
/** A chunk is decrypted in memory. gpg 2.3 wrote this size; gpg 2.4 and RFC 9580 allow 4 MiB. */
const MAX_CHUNK_BYTES = 128 << 20;

/**
 * Yields the content of an AEAD packet. It is complete only when the generator ends without an error.
 *
 * @param body of the packet
 * @throws `openpgp.damaged`, `openpgp.unsupported`, or what reading the body throws
 */
export async function* readAeadContent(
  body: ByteSource,
  tag: number,
  sessionKeys: readonly SessionKey[],
): AsyncGenerator<Buffer, void, undefined> {
  const head = await body.readExactly(4);
  const [version, cipher = 0, mode = 0, sizeCode = 0] = head;
  if (!MODES.includes(mode)) {
    throw openpgpErrors.unsupported({
      message: `The backup is encrypted in an unknown mode (number ${mode}).`,
    });
  }
  // These session keys are already authenticated, so the first one that fits is right.
  const key = sessionKeys.find(({ data }) => keyFitsCipher(cipher, data));
  if (key === undefined) throw aeadDamagedError();
  if (!isAes(cipher)) throw unsupportedCipherError(cipher);
  const isFromGpg = tag === Tag.aeadProtected;
  if (version !== (isFromGpg ? 1 : 2)) throw aeadDamagedError();

  const chunkBytes = 2 ** (sizeCode + 6);
  const packet = {
    tag,
    head,
    key: key.data,
    chunkBytes,
    body: limitChunks(body.readRest(), chunkBytes),
  };
  if (mode === OCB && hasNodeOcb()) yield* readContent(decryptOcbWithNode(packet));
  else if (mode === OCB && isFromGpg && (await hasGpgOcb()))
    yield* readContent(decryptOcbWithGpg(packet));
  else yield* readWithLibrary(packet);
}

async function* readWithLibrary({ tag, head, body, key }: AeadPacket): AsyncGenerator<Buffer> {
  // The library wraps our errors, but a failing disk must not be reported as a damaged backup.
  let ourError: unknown;
  const remember = (error: unknown) => (ourError ??= error);
  const { CompressedDataPacket, decrypt, readMessage } = await import('openpgp');
  // The library decompresses with DecompressionStream, which in Node buffers up to 16,384 chunks of its input. So we
  // decompress, and hand the content back as if it had not been compressed.
  class Decompressed extends CompressedDataPacket {
    override read(bytes: unknown) {
      // The library's types omit that a packet of a streamed message is read from a stream.
      const parts = withoutCompression(bytes as ReadableStream<Uint8Array>);
      const body = toWebStream(parts, (error) => isClusterBackupError(error) && remember(error));
      return super.read(body as unknown as Uint8Array);
    }
  }
  try {
    const binaryMessage = toWebStream(streamPacket(tag, head, body), remember);
    const message = await readMessage({ binaryMessage });
    const config = { additionalAllowedPackets: [Decompressed] };
    // The library takes the cipher from the packet, and ignores this name.
    const sessionKeys = { data: key, algorithm: 'aes256' } as const;
    const result = await decrypt({ message, sessionKeys, format: 'binary', config });
    for await (const bytes of result.data as ReadableStream<Uint8Array>) {
      yield Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    }
  } catch (cause) {
    throw ourError instanceof Error ? ourError : aeadDamagedError(cause);
  }
}

function toWebStream(packet: AsyncIterable<Uint8Array[]>, onError: (error: unknown) => unknown) {
  async function* joined() {
    try {
      for await (const parts of packet) yield Buffer.concat(parts);
    } catch (error) {
      onError(error);
      throw error;
    }
  }
  return ReadableStream.from(joined());
}

/** Turns the body of a compressed packet into one with the algorithm "uncompressed". */
async function* withoutCompression(body: AsyncIterable<Uint8Array>) {
  yield [Uint8Array.of(0)];
  yield* streamPacket(Tag.literal, LITERAL_HEAD, readContent(decompress(body), 1));
}

async function* limitChunks(body: AsyncIterable<Buffer>, chunkBytes: number) {
  let bytes = 0;
  for await (const part of body) {
    bytes += part.length;
    if (Math.min(bytes, chunkBytes) > MAX_CHUNK_BYTES) {
      throw openpgpErrors.unsupported({
        message: `The backup is encrypted in chunks of more than ${MAX_CHUNK_BYTES >> 20} MiB.`,
      });
    }
    yield part;
  }
}
