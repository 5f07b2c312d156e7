import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto';
import {
  closeSync,
  mkdirSync,
  openSync,
  readSync,
  readdirSync,
  rmSync,
  writeSync,
  writev,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { contentsErrors } from '../../core/contents/errors';
import type { EncryptedTempFile } from '../../core/ports';

const CIPHER = 'aes-256-ctr';
const CIPHER_BLOCK_BYTES = 16;
const PAGE_BYTES = 64 * 1024;
/** Pages kept in memory: 8 MB. */
const MAX_CACHED_PAGES = 128;
/** A larger snapshot could not be restored either. */
export const MAX_FILE_BYTES = 32 * 1024 ** 3;

/** The limit for encrypted bytes that are queued for the disk. */
const MAX_QUEUED_BYTES = 4 << 20;

const MAX_CHUNKS_PER_WRITE = 32;

const writevAsync = promisify(writev);

/**
 * Opens a temporary file with random access, encrypted with a key that exists only in memory. It is unlinked at once
 * (on Windows, when it is closed), so the operating system deletes it however the process ends.
 *
 * @param folder files that a crash left in it are deleted
 * @throws `contents.noScratch`
 */
export function openEncryptedTempFile(folder: string): EncryptedTempFile {
  return new EncryptedFile(folder);
}

class EncryptedFile implements EncryptedTempFile {
  readonly #file: number;
  readonly #key = randomBytes(32);
  readonly #start = randomBytes(CIPHER_BLOCK_BYTES).fill(0, 8);
  readonly #cipher = createCipheriv(CIPHER, this.#key, this.#start);
  /** A cache of decrypted pages, by page number. */
  readonly #pages = new Map<number, Buffer>();
  readonly #encryptedPage = Buffer.allocUnsafe(PAGE_BYTES);
  #lastLoaded = -1;
  #size = 0;
  /** The bytes that are on the disk. The rest is queued. */
  #written = 0;
  readonly #waiting: Buffer[] = [];
  #writing: Promise<void> | undefined;
  /** The write in progress. */
  #batch: Promise<unknown> | undefined;
  #failure: Error | undefined;
  #isClosed = false;

  constructor(private readonly folder: string) {
    this.#file = withTempFileError(folder, () => openUnlinkedFile(folder));
  }

  write(bytes: Buffer): void {
    const chunks = this.#encrypt(bytes);
    for (const chunk of chunks) {
      for (let at = 0; at < chunk.length;) {
        const left = chunk.length - at;
        at += withTempFileError(this.folder, () =>
          writeSync(this.#file, chunk, at, left, this.#written + at),
        );
      }
      this.#written += chunk.length;
    }
  }

  async append(bytes: Buffer): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#waiting.push(...this.#encrypt(bytes));
    this.#writing ??= this.#writeWaiting().finally(() => (this.#writing = undefined));
    if (this.#size - this.#written > MAX_QUEUED_BYTES) await this.#batch;
  }

  read(offset: number, length: number): Buffer {
    let number = Math.floor(offset / PAGE_BYTES);
    let at = offset - number * PAGE_BYTES;
    const all = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length; at = 0) {
      filled += this.#page(number++).copy(all, filled, at);
    }
    return all;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#pages.clear();
    const close = () => closeSync(this.#file);
    if (this.#writing === undefined) close();
    else void this.#writing.then(close);
  }

  /** Encrypts in small chunks, because allocating large buffers costs more than the cipher. */
  #encrypt(bytes: Buffer): Buffer[] {
    if (this.#size + bytes.length > MAX_FILE_BYTES) {
      throw contentsErrors.noScratch({
        message: `This is larger than ${MAX_FILE_BYTES / 1024 ** 3} GiB, the limit for showing contents.`,
        next: 'To see the contents, restore the backup into a test cluster.',
      });
    }
    const chunks: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
      chunks.push(this.#cipher.update(bytes.subarray(at, at + PAGE_BYTES)));
    }
    this.#pages.delete(Math.floor(this.#size / PAGE_BYTES));
    this.#size += bytes.length;
    return chunks;
  }

  async #writeWaiting(): Promise<void> {
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.slice(0, MAX_CHUNKS_PER_WRITE);
      const writing = writevAsync(this.#file, batch, this.#written);
      this.#batch = writing.catch(() => undefined);
      try {
        let { bytesWritten } = await writing;
        this.#written += bytesWritten;
        for (const chunk of batch) {
          if (bytesWritten < chunk.length) {
            this.#waiting[0] = chunk.subarray(bytesWritten);
            break;
          }
          bytesWritten -= chunk.length;
          this.#waiting.shift();
        }
      } catch (error) {
        this.#failure = tempFileError(this.folder, error);
        return;
      }
    }
  }

  #page(number: number): Buffer {
    const cached = this.#pages.get(number);
    if (cached !== undefined) return cached;
    const begin = number * PAGE_BYTES;
    const encrypted = this.#encryptedPage.subarray(0, Math.min(PAGE_BYTES, this.#size - begin));
    const stored = Math.max(0, Math.min(encrypted.length, this.#written - begin));
    withTempFileError(this.folder, () =>
      readFully(this.#file, encrypted.subarray(0, stored), begin),
    );
    let from = this.#written;
    for (const chunk of this.#waiting) {
      if (from >= begin + encrypted.length) break;
      if (from + chunk.length > begin) {
        chunk.copy(encrypted, Math.max(0, from - begin), Math.max(0, begin - from));
      }
      from += chunk.length;
    }
    const counter = Buffer.from(this.#start);
    counter.writeBigUInt64BE(BigInt(begin / CIPHER_BLOCK_BYTES), 8);
    const plain = createDecipheriv(CIPHER, this.#key, counter).update(encrypted);
    const page = this.#bufferFor(number);
    plain.copy(page);
    this.#pages.set(number, page);
    return page;
  }

  /**
   * Reuses the buffer of another page, which only a full garbage collection would free. That is the oldest one, or one
   * that a reader in order has left behind.
   */
  #bufferFor(number: number): Buffer {
    const isInOrder = number === this.#lastLoaded + 1 && this.#pages.has(number - 2);
    this.#lastLoaded = number;
    const isFull = this.#pages.size >= MAX_CACHED_PAGES;
    const [oldest = -1] = isFull ? this.#pages.keys() : [];
    const replaced = isInOrder ? number - 2 : oldest;
    const buffer = this.#pages.get(replaced) ?? Buffer.alloc(PAGE_BYTES);
    this.#pages.delete(replaced);
    return buffer;
  }
}

function openUnlinkedFile(folder: string): number {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const leftover of readdirSync(folder)) {
    try {
      rmSync(join(folder, leftover), { force: true });
    } catch {
      // On Windows another process may still have it open.
    }
  }
  const path = join(folder, randomUUID());
  const file = openSync(path, 'wx+', 0o600);
  rmSync(path, { force: true });
  return file;
}

function readFully(file: number, into: Buffer, position: number): void {
  for (let at = 0; at < into.length;) {
    const read = readSync(file, into, at, into.length - at, position + at);
    if (read === 0) throw new Error('The file is incomplete.');
    at += read;
  }
}

function withTempFileError<T>(folder: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw tempFileError(folder, error);
  }
}

function tempFileError(folder: string, cause: unknown) {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return contentsErrors.noScratch({
    message: `Temporary data can't be stored in ${folder}: ${reason}.`,
    cause,
  });
}

/** Opens temporary files on demand, and closes them together. */
export function createTempFileSet(folder: string) {
  const opened: EncryptedTempFile[] = [];
  return {
    openTempFile: (): EncryptedTempFile => {
      const file = openEncryptedTempFile(folder);
      opened.push(file);
      return file;
    },
    close: (): void => {
      for (const file of opened.splice(0)) file.close();
    },
  };
}
