import { stat } from 'node:fs/promises';
import { snapshotErrors } from '../../archives/snapshotErrors';
import type { DecryptionSecrets, SeekableBytes } from '../../core/ports';
import { open } from '../../host/fs/retryingFs';
import { loadEncryptor } from '../cluster/createClusterDependencies';

/** Enough to recognize an encrypted file. */
const HEAD_BYTES = 4096;

/** A backup's file on this machine, whose plain bytes are read at any position. */
export class SeekableBackupFile {
  #opened: { version: string; plain: SeekableBytes | undefined } | undefined;

  constructor(
    private readonly path: string,
    private readonly decryption: DecryptionSecrets,
  ) {}

  /** Returns undefined if the file can only be streamed. */
  async plainBytes(): Promise<SeekableBytes | undefined> {
    // Its stream reports what is wrong with a missing file.
    const found = await stat(this.path).catch(() => undefined);
    if (found === undefined) return undefined;
    const { ino, size, mtimeMs } = found;
    // A file that was encrypted again has another key.
    const version = [ino, size, mtimeMs].join();
    if (this.#opened?.version !== version)
      this.#opened = { version, plain: await this.#open(size) };
    return this.#opened.plain;
  }

  async #open(size: number): Promise<SeekableBytes | undefined> {
    const stored: SeekableBytes = { size, read: (at, length) => this.#read(at, length) };
    const encryptor = await loadEncryptor();
    const { kind } = await encryptor.detect(await stored.read(0, Math.min(size, HEAD_BYTES)));
    return kind === 'none' ? stored : encryptor.decryptRanges?.(stored, this.decryption);
  }

  /** The file does not stay open, because Windows could then not delete it. */
  async #read(at: number, length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    const file = await open(this.path);
    try {
      for (let done = 0; done < length;) {
        const { bytesRead } = await file.read(bytes, done, length - done, at + done);
        if (bytesRead === 0) throw shorterBackupError();
        done += bytesRead;
      }
      return bytes;
    } finally {
      await file.close();
    }
  }
}

export function shorterBackupError(): Error {
  return snapshotErrors.truncated({ message: 'The backup has become shorter since it was read.' });
}
