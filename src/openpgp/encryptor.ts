import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import type { Key } from 'openpgp';
import { advise, perCaller } from '../core/advice';
import { coreErrors, isClusterBackupError } from '../core/errors';
import type { DecryptionSecrets, EncryptionRequest, Encryptor, SeekableBytes } from '../core/ports';
import { openpgpErrors } from './errors';
import { dearmor, isArmored } from './armor';
import { readAeadContent } from './aeadMessage';
import { ByteSource, endsEarlyError } from './byteSource';
import { LITERAL_HEAD, readContent } from './content';
import { PART_BYTES, streamPacket, Tag } from './packets';
import { sessionKeyFromPassphrase, writePassphrasePacket } from './passphrasePacket';
import { prepareKeys, takePreparedKey } from './preparedKeys';
import { sessionKeyFromPrivateKeys, needsKeyError } from './privateKeys';
import {
  encryptProtectedData,
  findMatchingKey,
  decryptProtectedData,
  PROTECTED_DATA_VERSION,
  type SessionKey,
} from './protectedData';
import { seekableContent } from './ranges';
import { keyWarnings, encryptSessionKeyForRecipients } from './recipients';
import {
  startsEncryptedMessage,
  emptyHead,
  readMessageHead,
  type MessageHead,
} from './messageHead';

export { readPublicKeys } from './recipients';

/** Hashes 65,011,712 bytes for a passphrase: the format's maximum, and gpg's default. */
const S2K_COUNT = 255;
/** Each attempt takes up to a third of a second. gpg writes only one passphrase packet. */
const MAX_PASSPHRASE_PACKETS = 16;
/** Enough for the packets before the encrypted data. */
const HEAD_BYTES = 64 << 10;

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
      deferErrors(plain);
      const sessionKey = randomBytes(32);
      const { packets, keyIds } = await encryptSessionKey(sessionKey, request, now(), s2kCount);
      return { stream: streamOf(encryptMessage(plain, sessionKey, packets), plain), keyIds };
    },
    prepare: (request, messages) => {
      if (request.kind === 'passphrase') prepareKeys(request.passphrase, s2kCount, messages);
    },
    decrypt: async (input, secrets) => {
      deferErrors(input);
      try {
        return streamOf((await openMessage(input, secrets)).content, input);
      } catch (error) {
        input.destroy();
        throw error;
      }
    },
    decryptRanges,
    sessionKey: async (input, secrets) => {
      deferErrors(input);
      const { keys } = await openMessage(input, secrets).finally(() => input.destroy());
      return Buffer.concat(keys.map(({ data }) => data));
    },
    encryptionOf: (input, secrets) => {
      deferErrors(input);
      return findEncryption(input, secrets).finally(() => input.destroy());
    },
    detect: detectEncryption,
    warnings: async (request) => (request.kind === 'openpgp' ? keyWarnings(request, now()) : []),
  };
}

async function* encryptMessage(plain: Readable, sessionKey: Buffer, packets: Uint8Array) {
  yield Buffer.from(packets);
  const literal = streamPacket(Tag.literal, LITERAL_HEAD, chunksOf(plain));
  const packet = streamPacket(
    Tag.protected,
    Uint8Array.of(PROTECTED_DATA_VERSION),
    encryptProtectedData(sessionKey, literal),
  );
  for await (const chunks of packet) yield* chunks;
}

type EncryptRequest = Exclude<EncryptionRequest, { kind: 'none' }>;

async function encryptSessionKey(
  data: Uint8Array,
  request: EncryptRequest,
  date: Date,
  s2k: number,
) {
  if (request.kind === 'passphrase') {
    if (request.passphrase === '') {
      throw coreErrors.needsPassphrase({
        message: 'The passphrase is empty.',
        next: 'Enter a passphrase.',
      });
    }
    const prepared = await takePreparedKey(request.passphrase, s2k);
    return { packets: writePassphrasePacket(data, request.passphrase, s2k, prepared), keyIds: [] };
  }
  return encryptSessionKeyForRecipients(data, request, date);
}

async function findEncryption(
  input: Readable,
  secrets: DecryptionSecrets,
): Promise<EncryptionRequest> {
  const raw = new ByteSource(chunksOf(input));
  if ((await detectEncryption(await raw.peek(4096))).kind === 'none') return { kind: 'none' };
  const { owner } = await openMessage(raw.readRest(), secrets);
  return owner === undefined
    ? { kind: 'passphrase', passphrase: secrets.passphrase ?? '' }
    : { kind: 'openpgp', publicKeys: [owner.toPublic().armor()] };
}

async function decryptRanges(message: SeekableBytes, secrets: DecryptionSecrets) {
  // A smaller message has only one part, and is read at once.
  if (message.size <= PART_BYTES) return undefined;
  const start = await message.read(0, HEAD_BYTES);
  if (isArmored(start)) return undefined;
  const source = new ByteSource(chunksOf([start]));
  const head = await readMessageHead(source);
  const unread = await source.peek(HEAD_BYTES);
  // The packet's tag and the length of its first part have been read.
  const packetAt = HEAD_BYTES - unread.length - 2;
  const { keys } = await findSessionKeys(head, secrets);
  return seekableContent(message, packetAt, keys);
}

async function openMessage(
  input: AsyncIterable<unknown>,
  secrets: DecryptionSecrets,
): Promise<SessionKeys & { content: AsyncIterable<Buffer> }> {
  const raw = new ByteSource(chunksOf(input));
  const source = isArmored(await raw.peek(64)) ? new ByteSource(dearmor(raw.readRest())) : raw;
  const head = await readMessageHead(source);
  const { data } = head;
  if (data === undefined) throw endsEarlyError();
  if (data.tag !== Tag.protected && data.tag !== Tag.aeadProtected)
    throw noProtectionError(data.tag);
  const keys = await findSessionKeys(head, secrets);
  const body = new ByteSource(data.body);
  const content = rejectTrailingData(await decryptContent(body, data.tag, keys), source);
  return { ...keys, content };
}

/** @throws `openpgp.wrongPassphrase`, `openpgp.damaged`, `openpgp.unsupported` */
async function decryptContent(
  body: ByteSource,
  tag: number,
  { keys, owner }: SessionKeys,
): Promise<AsyncIterable<Buffer>> {
  const version = (await body.peek(1))[0];
  if (tag === Tag.aeadProtected || version !== PROTECTED_DATA_VERSION)
    return readAeadContent(body, tag, keys);
  await body.readByte();
  const unlocked = await findMatchingKey(body, keys);
  if (unlocked !== undefined) return readContent(decryptProtectedData(body, unlocked));
  if (owner === undefined) throw wrongPassphraseError();
  throw openpgpErrors.damaged({
    message: 'The encrypted file is damaged: the private key fits, but its session key does not.',
  });
}

/** Rejects data after the message, because no integrity check covers it. */
async function* rejectTrailingData(content: AsyncIterable<Buffer>, source: ByteSource) {
  yield* content;
  if ((await source.peek(1)).length === 0) return;
  throw openpgpErrors.damaged({
    message: 'There is extra data after the end of the encrypted message.',
  });
}

interface SessionKeys {
  /** The candidates. One of them decrypts the data. */
  keys: SessionKey[];
  /** The private key that gave them. Absent for a passphrase. */
  owner?: Key;
}

/** Returns the session keys that the secrets give. Private keys are tried before the passphrase. */
async function findSessionKeys(
  head: MessageHead,
  secrets: DecryptionSecrets,
): Promise<SessionKeys> {
  const { passphrase, privateKeys = [] } = secrets;
  const { forKeys, forPassphrases } = head;
  const usablePassphrase = forPassphrases.length > 0 && passphrase ? passphrase : undefined;
  if (forKeys.length > 0 && privateKeys.length > 0) {
    try {
      const { owner, ...key } = await sessionKeyFromPrivateKeys(head, secrets);
      return { keys: [key], owner };
    } catch (error) {
      // The passphrase may still work.
      if (usablePassphrase === undefined) throw error;
    }
  }
  if (usablePassphrase !== undefined) {
    if (forPassphrases.length > MAX_PASSPHRASE_PACKETS) {
      throw openpgpErrors.unsupported({
        message: `The file is encrypted with more than ${MAX_PASSPHRASE_PACKETS} passphrases.`,
      });
    }
    const found = forPassphrases.map((body) => sessionKeyFromPassphrase(body, usablePassphrase));
    const keys = (await Promise.all(found)).filter((key) => key !== undefined);
    if (keys.length === 0) throw wrongPassphraseError();
    return { keys };
  }
  if (forPassphrases.length === 0) throw needsKeyError(forKeys.map(({ keyId }) => keyId));
  throw coreErrors.needsPassphrase({ message: 'The backup is encrypted with a passphrase.' });
}

function wrongPassphraseError() {
  return openpgpErrors.wrongPassphrase({
    message: 'The passphrase does not open the backup.',
    next: advise`Try again with the right passphrase. A backup from before a change of the passphrase needs the previous one.${perCaller(' Put that into the variable of the passphrase with _FORMER at the end of its name.')}`,
  });
}

function noProtectionError(tag: number) {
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

async function detectEncryption(bytes: Uint8Array): ReturnType<Encryptor['detect']> {
  const chunks = isArmored(bytes) ? dearmor(chunksOf([bytes])) : chunksOf([bytes]);
  const source = new ByteSource(chunks);
  const head = emptyHead();
  try {
    if (startsEncryptedMessage(await source.peek(1))) await readMessageHead(source, head);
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
function deferErrors(stream: Readable): void {
  stream.on('error', () => undefined);
}
