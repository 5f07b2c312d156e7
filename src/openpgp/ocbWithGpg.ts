// Desktop VS Code has no OCB. There, OpenPGP.js is about 100 times slower than gpg: a file of 1 GB from gpg 2.4 would
// take 20 minutes to open, instead of 10 seconds.
import { spawn } from 'node:child_process';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { aeadDamagedError, OCB, OCB_NONCE_BYTES, TAG_BYTES, type AeadPacket } from './aeadPacket';
import { MAX_DECRYPT_CHUNK_BYTES } from './byteSource';
import { openpgpErrors } from './errors';
import { streamPacket, Tag } from './packets';

/** gpg only removes the encryption. It uses no settings, keys or agent, and reads the session key from its input. */
const ARGUMENTS = [
  ...['--no-options', '--no-keyring', '--no-autostart', '--no-random-seed-file', '--batch'],
  ...['--status-fd', '2', '--override-session-key-fd', '0', '--no-armor', '--unwrap', '--decrypt'],
];
/**
 * gpg writes a chunk before it verifies the tag, and stops at a wrong one, after it has overwritten its buffer of 64 KiB
 * with zeros. So a chunk is authentic once this much more has followed it.
 */
const HELD_BYTES = 1 << 20;
const PROBE_MS = 10_000;
const MAX_STATUS_LENGTH = 4096;

/** The text "ok" in AES-128, with a key whose bytes are all 1. */
const SAMPLE = Buffer.from(
  'AAAAAAAAAAAAAAAAAAAAkAPQp564hifVyNHMwlaW6EG8a2l+wqpI/IeUtvXenFGepQ==',
  'base64',
);

/** Whether the `gpg` on the PATH opens a sample, and refuses it with a wrong last tag. It reads OCB since 2.2.21. */
export async function hasGpgOcb(): Promise<boolean> {
  const open = (body: Buffer) => {
    const head = Buffer.of(1, 7, OCB, 0);
    const packet = { head, body: Readable.from([body]), key: Buffer.alloc(16, 1), chunkBytes: 64 };
    return buffer(decryptOcbWithGpg(packet, PROBE_MS)).then(String, () => undefined);
  };
  const changed = Buffer.from(SAMPLE).fill(0, SAMPLE.length - 1);
  const [good, bad] = await Promise.all([open(SAMPLE), open(changed)]);
  return good === 'ok' && bad === undefined;
}

/**
 * Yields the packets inside an AEAD packet of gpg, each chunk only after its tag was verified.
 *
 * @throws `openpgp.damaged`, `openpgp.gpgFailed`, or what reading the body throws
 */
export async function* decryptOcbWithGpg(
  { head, body, key, chunkBytes }: Omit<AeadPacket, 'tag'>,
  timeout?: number,
): AsyncGenerator<Buffer> {
  // Windows looks for a program in the working folder first, which may be anyone's.
  const gpg = spawn('gpg', ARGUMENTS, {
    cwd: dirname(process.execPath),
    windowsHide: true,
    timeout,
  });
  const ended = new Promise<number | null>((resolve) => {
    gpg.on('error', () => resolve(null)).on('close', resolve);
  });
  // gpg prints the session key here, so this text must never be shown.
  let status = '';
  gpg.stderr.on('data', (text) => (status = (status + String(text)).slice(-MAX_STATUS_LENGTH)));
  let readError: unknown;
  let bodyBytes = 0;
  async function* counted() {
    for await (const part of body) {
      bodyBytes += part.length;
      yield part;
    }
  }
  async function* input() {
    yield `${head.readUInt8(1)}:${Buffer.from(key).toString('hex')}\n`;
    const packet = streamPacket(Tag.aeadProtected, head, counted());
    const next = () => packet.next().catch((error: unknown) => void (readError = error));
    for (let part = await next(); part?.value; part = await next()) yield Buffer.concat(part.value);
  }
  // gpg closes its input when it finds damage.
  const isSent = pipeline(input, gpg.stdin).then(
    () => true,
    () => false,
  );
  try {
    const held: Buffer[] = [];
    let received = 0;
    let released = 0;
    for await (const part of gpg.stdout as AsyncIterable<Buffer>) {
      held.push(part);
      received += part.length;
      const authentic = Math.floor((received - HELD_BYTES) / chunkBytes) * chunkBytes;
      for (; released + MAX_DECRYPT_CHUNK_BYTES <= authentic; released += MAX_DECRYPT_CHUNK_BYTES)
        yield take(held, MAX_DECRYPT_CHUNK_BYTES);
    }
    const code = await ended;
    if (readError instanceof Error) throw readError;
    if (code === null)
      throw openpgpErrors.gpgFailed({ message: 'gpg was stopped while it decrypted the file.' });
    const tags = Math.ceil(received / chunkBytes) + 1;
    const isAuthentic = code === 0 && status.includes('[GNUPG:] DECRYPTION_OKAY') && (await isSent);
    if (!isAuthentic || bodyBytes !== OCB_NONCE_BYTES + received + tags * TAG_BYTES)
      throw aeadDamagedError();
    yield* held;
  } finally {
    gpg.kill();
  }
}

/** Removes the first bytes. gpg writes small pieces, and each later step has a cost for each piece. */
function take(parts: Buffer[], count: number): Buffer {
  let bytes = 0;
  const taken = parts.splice(0, parts.findIndex(({ length }) => (bytes += length) >= count) + 1);
  const last = taken.at(-1);
  if (last !== undefined && bytes > count) parts.unshift(last.subarray(count - bytes));
  return Buffer.concat(taken, count);
}
