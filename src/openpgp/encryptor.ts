import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { coreErrors, isClusterBackupError } from '../core/errors';
import type { DecryptionSecrets, EncryptionRequest, Encryptor } from '../core/ports';
import { openpgpErrors } from './errors';
import { dearmor, isArmored } from './armor';
import { openChunks } from './aead';
import { ByteSource, endsEarly } from './byteSource';
import { LITERAL_HEAD, readContent } from './content';
import { streamPacket, Tag } from './packets';
import { byPassphrase, passphrasePacket } from './passphrasePacket';
import { byPrivateKeys, needsKey } from './privateKeys';
import { protect, unlock, unprotect, VERSION, type SessionKey } from './protectedData';
import { keyWarnings, lockForKeys } from './recipients';
import { beginsMessage, emptyHead, readHead, type MessageHead } from './session';

export { readPublicKeys, type PublicKeyInfo } from './recipients';

/** Hashes 65,011,712 bytes for a passphrase: the format's maximum, and gpg's default. */
const S2K_COUNT = 255;
/** Each attempt takes up to a third of a second. gpg writes only one passphrase packet. */
const MOST_PASSPHRASES = 16;

export interface EncryptorOptions {
  /** For the validity of keys. */
  now?: () => Date;
  /** The S2K count in its coded form (RFC 4880 section 3.7.1.3). For tests. */
  s2kCount?: number;
}

/**
 * Creates an encryptor for OpenPGP as gpg 2.2 reads and writes it: AES-256, iterated and salted S2K, an MDC, no
 * compression. It uses constant memory. The output of `decrypt` is authenticated only when its stream ends without an
 * error.
 */
export function createEncryptor(options: EncryptorOptions = {}): Encryptor {
  const { now = () => new Date(), s2kCount = S2K_COUNT } = options;
  return {
    encrypt: async (plain, request) => {
      holdErrors(plain);
      const sessionKey = randomBytes(32);
      const { packets, keyIds } = await lockSessionKey(sessionKey, request, now(), s2kCount);
      return { stream: streamOf(encrypted(plain, sessionKey, packets), plain), keyIds };
    },
    decrypt: async (input, secrets) => {
      holdErrors(input);
      try {
        return streamOf(await decrypted(input, secrets), input);
      } catch (error) {
        input.destroy();
        throw error;
      }
    },
    detect,
    warnings: async (request) => (request.kind === 'openpgp' ? keyWarnings(request, now()) : []),
  };
}

async function* encrypted(plain: Readable, sessionKey: Buffer, packets: Uint8Array) {
  yield Buffer.from(packets);
  const literal = streamPacket(Tag.literal, LITERAL_HEAD, chunksOf(plain));
  const packet = streamPacket(Tag.protected, Uint8Array.of(VERSION), protect(sessionKey, literal));
  for await (const pieces of packet) yield* pieces;
}

type LockRequest = Exclude<EncryptionRequest, { kind: 'none' }>;

async function lockSessionKey(data: Uint8Array, request: LockRequest, date: Date, s2k: number) {
  if (request.kind === 'passphrase') {
    if (request.passphrase === '') {
      throw coreErrors.needsPassphrase({
        message: 'The passphrase is empty.',
        next: 'Enter a passphrase.',
      });
    }
    return { packets: passphrasePacket(data, request.passphrase, s2k), keyIds: [] };
  }
  return lockForKeys(data, request, date);
}

async function decrypted(
  input: Readable,
  secrets: DecryptionSecrets,
): Promise<AsyncIterable<Buffer>> {
  const raw = new ByteSource(chunksOf(input));
  const source = isArmored(await raw.peek(64)) ? new ByteSource(dearmor(raw.rest())) : raw;
  const head = await readHead(source);
  const { data } = head;
  if (data === undefined) throw endsEarly();
  if (data.tag !== Tag.protected && data.tag !== Tag.aeadProtected) throw noProtection(data.tag);
  const keys = await sessionKeys(head, secrets);
  const body = new ByteSource(data.body);
  return toItsEnd(readContent(await opened(body, data.tag, keys)), source);
}

/** @throws `openpgp.wrongPassphrase`, `openpgp.damaged`, `openpgp.unsupported` */
async function opened(
  body: ByteSource,
  tag: number,
  { keys, by }: SessionKeys,
): Promise<AsyncIterable<Buffer>> {
  const version = (await body.peek(1))[0];
  if (tag === Tag.aeadProtected || version !== VERSION) return openChunks(body, tag, keys);
  await body.byte();
  const unlocked = await unlock(body, keys);
  if (unlocked !== undefined) return unprotect(body, unlocked);
  if (by === 'passphrase') throw wrongPassphrase();
  throw openpgpErrors.damaged({
    message: 'The encrypted file is damaged: the private key fits, but its session key does not.',
  });
}

/** Rejects data after the message, because no integrity check covers it. */
async function* toItsEnd(content: AsyncIterable<Buffer>, source: ByteSource) {
  yield* content;
  if ((await source.peek(1)).length === 0) return;
  throw openpgpErrors.damaged({
    message: 'There is extra data after the end of the encrypted message.',
  });
}

interface SessionKeys {
  /** The candidates. One of them decrypts the data. */
  keys: SessionKey[];
  by: 'passphrase' | 'key';
}

/** Returns the session keys that the secrets give. Private keys are tried before the passphrase. */
async function sessionKeys(head: MessageHead, secrets: DecryptionSecrets): Promise<SessionKeys> {
  const { passphrase, privateKeys = [] } = secrets;
  const { forKeys, forPassphrases } = head;
  const byItsPassphrase = forPassphrases.length > 0 && passphrase ? passphrase : undefined;
  if (forKeys.length > 0 && privateKeys.length > 0) {
    try {
      return { keys: [await byPrivateKeys(head, secrets)], by: 'key' };
    } catch (error) {
      // The passphrase may still work.
      if (byItsPassphrase === undefined) throw error;
    }
  }
  if (byItsPassphrase !== undefined) {
    if (forPassphrases.length > MOST_PASSPHRASES) {
      throw openpgpErrors.unsupported({
        message: `The file is encrypted with more than ${MOST_PASSPHRASES} passphrases.`,
      });
    }
    const found = forPassphrases.map((body) => byPassphrase(body, byItsPassphrase));
    const keys = (await Promise.all(found)).filter((key) => key !== undefined);
    if (keys.length === 0) throw wrongPassphrase();
    return { keys, by: 'passphrase' };
  }
  if (forPassphrases.length === 0) throw needsKey(forKeys.map(({ keyId }) => keyId));
  throw coreErrors.needsPassphrase({ message: 'The backup is encrypted with a passphrase.' });
}

function wrongPassphrase() {
  return openpgpErrors.wrongPassphrase({ message: 'The passphrase does not open the backup.' });
}

function noProtection(tag: number) {
  if (tag !== Tag.unprotected) {
    return openpgpErrors.damaged({
      message: 'The encrypted file is damaged: no encrypted data follows its session keys.',
    });
  }
  return openpgpErrors.unsupported({
    message:
      'The file is encrypted without integrity protection, so changes could not be detected.',
  });
}

async function detect(bytes: Uint8Array): ReturnType<Encryptor['detect']> {
  const chunks = isArmored(bytes) ? dearmor(chunksOf([bytes])) : chunksOf([bytes]);
  const source = new ByteSource(chunks);
  const head = emptyHead();
  try {
    if (beginsMessage(await source.peek(1))) await readHead(source, head);
  } catch (error) {
    // If the bytes end early, the packets read so far are used.
    if (!isClusterBackupError(error)) throw error;
  }
  const keyIds = head.forKeys.map(({ keyId }) => keyId);
  if (keyIds.length > 0) return { kind: 'openpgp', keyIds };
  return { kind: head.forPassphrases.length > 0 ? 'passphrase' : 'none', keyIds };
}

async function* chunksOf(
  chunks: Iterable<unknown> | AsyncIterable<unknown>,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    if (!(chunk instanceof Uint8Array)) throw new TypeError('The stream does not contain bytes.');
    yield chunk;
  }
}

/** Returns a stream of the generator's bytes. Closing it destroys the source. */
function streamOf(bytes: AsyncIterable<Uint8Array>, from: Readable): Readable {
  // Object mode: a byte stream would concatenate, and so copy, the buffered chunks.
  const stream = Readable.from(bytes);
  return stream.once('close', () => from.destroy());
}

/** Keeps an error before the first read from crashing the process. The read still throws it. */
function holdErrors(stream: Readable): void {
  stream.on('error', () => undefined);
}
