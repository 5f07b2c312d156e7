import { Readable } from 'node:stream';
import * as openpgp from 'openpgp';
import type { DecryptionSecrets } from '../../../src/core/ports';
import { createEncryptor } from '../../../src/openpgp/encryptor';

export const encryptor = createEncryptor({ s2kCount: 96 });
export const passphrase = 'correct horse ✓';

/** A stream of the bytes, in chunks of the given sizes, over and over. */
export function streamOf(bytes: Uint8Array, sizes: readonly number[] = [65_536]): Readable {
  const chunks: Uint8Array[] = [];
  for (let from = 0, i = 0; from < bytes.length; i++) {
    const size = Math.max(1, sizes[i % sizes.length] ?? 1);
    chunks.push(bytes.slice(from, from + size));
    from += size;
  }
  return Readable.from(chunks, { objectMode: false });
}

export async function readAll(stream: AsyncIterable<unknown>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of stream) chunks.push(chunk as Uint8Array);
  return Buffer.concat(chunks);
}

export async function encryptBytes(plain: Uint8Array, sizes?: readonly number[]): Promise<Buffer> {
  const source = streamOf(plain, sizes);
  const { stream } = await encryptor.encrypt(source, { kind: 'passphrase', passphrase });
  return readAll(stream);
}

export async function decryptBytes(
  encrypted: Uint8Array,
  secrets: DecryptionSecrets = { passphrase },
  sizes?: readonly number[],
): Promise<Buffer> {
  return readAll(await encryptor.decrypt(streamOf(encrypted, sizes), secrets));
}

/** Rejects if the work has not settled in time. */
export async function withTimeout<T>(work: Promise<T>, ms = 5_000): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`Not done after ${ms} ms: it hangs`)), ms);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Encrypts with openpgp.js and a passphrase. Its types do not show that the result is bytes. */
export async function encryptWithOpenpgpJs(
  plain: Uint8Array,
  config: openpgp.PartialConfig,
): Promise<Uint8Array> {
  const message = await openpgp.createMessage({ binary: Uint8Array.from(plain) });
  const encrypted: unknown = await openpgp.encrypt({
    message,
    passwords: [passphrase],
    format: 'binary',
    config,
  });
  return encrypted as Uint8Array;
}

/** Returns the code of one of our errors, or the message of any other. */
export function codeOf(error: unknown): string {
  const { code, message } = error as { code?: string; message: string };
  return code ?? message;
}
