import { Readable } from 'node:stream';
import { readSecret } from '../../core/config/secrets';
import { toErrorInfo } from '../../core/errors';
import type { DecryptionSecrets, Encryptor } from '../../core/ports';

/** Enough for the packets before the encrypted data, with any number of recipients, and the start of the data. */
const HEAD_BYTES = 64 * 1024;

/**
 * Wraps an encryptor so that it also tries previous passphrases, and the given one without the extra characters that a
 * Windows file leaves in it.
 */
export function withPreviousPassphrases(encryptor: Encryptor): Encryptor {
  async function choose(
    encrypted: Readable,
    { previousPassphrases = [], ...secrets }: DecryptionSecrets,
  ): Promise<[Readable, DecryptionSecrets]> {
    const { passphrase: given } = secrets;
    const current = given === undefined ? [] : [given, readSecret(given).value];
    const candidates = new Set([...current, ...previousPassphrases]);
    if (candidates.size < 2 && previousPassphrases.length === 0) return [encrypted, secrets];
    const { head, whole } = await peekHead(encrypted);
    for (const passphrase of candidates) {
      const tried = { ...secrets, passphrase };
      if (await canDecryptHead(encryptor, head, tried)) return [whole, tried];
    }
    return [whole, secrets];
  }
  return {
    ...encryptor,
    decrypt: async (...given) => encryptor.decrypt(...(await choose(...given))),
    async decryptRanges(encrypted, given) {
      const head = await encrypted.read(0, Math.min(HEAD_BYTES, encrypted.size));
      const [, secrets] = await choose(Readable.from([head]), given);
      return encryptor.decryptRanges?.(encrypted, secrets);
    },
    encryptionOf: async (...given) => encryptor.encryptionOf(...(await choose(...given))),
  };
}

/**
 * Whether the secrets can decrypt a message, judged by its beginning.
 *
 * @param head the first 64 kB or more
 */
export async function canDecryptHead(
  encryptor: Encryptor,
  head: Uint8Array,
  secrets: DecryptionSecrets,
): Promise<boolean> {
  try {
    const plain = await encryptor.decrypt(Readable.from([head]), secrets);
    // The message is truncated here, so an error is expected.
    plain.on('error', () => undefined).destroy();
    return true;
  } catch (error) {
    const { code } = toErrorInfo(error);
    // Other errors are reported when the whole message is read.
    return code !== 'openpgp.wrongPassphrase' && !code.startsWith('core.needs');
  }
}

async function peekHead(stream: Readable): Promise<{ head: Buffer; whole: Readable }> {
  const chunks = (stream as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]();
  const headChunks: Uint8Array[] = [];
  for (let bytes = 0; bytes < HEAD_BYTES;) {
    const next = await chunks.next();
    if (next.done === true) break;
    headChunks.push(next.value);
    bytes += next.value.length;
  }
  async function* replayAll() {
    yield* headChunks;
    for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) {
      yield next.value;
    }
  }
  const whole = Readable.from(replayAll());
  whole.once('close', () => stream.destroy());
  return { head: Buffer.concat(headChunks), whole };
}
