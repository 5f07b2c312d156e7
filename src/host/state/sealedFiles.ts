/*
 * Keeps data from a plan until its restore, which may run in another process. Each file is encrypted with a key that
 * only the plan has, so nobody can read what is left of a plan that was not confirmed.
 */
import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import * as z from 'zod';
import { rm } from '../fs/retryingFs';

const CIPHER = 'aes-256-gcm';
/** Each file has a key of its own. */
const NONCE = Buffer.alloc(12);
/** A plan that is confirmed later reads its backup again. */
const KEPT_MS = 3600_000;

export const sealSchema = z.object({ bytes: z.number(), key: z.string(), tag: z.string() });
/** What is needed to read a file. */
export type Seal = z.infer<typeof sealSchema>;

/** The folders of sealed files. A folder expires an hour after its last use. */
export class SealedFolders {
  readonly root: string;

  /** @param state the user's state folder */
  constructor(state: string) {
    this.root = join(state, 'extracts');
  }

  /** @returns the name of the new folder */
  async create(): Promise<string> {
    const folder = randomUUID();
    await mkdir(join(this.root, folder), { recursive: true, mode: 0o700 });
    return folder;
  }

  pathOf(folder: string, file: string): string {
    return join(this.root, folder, file);
  }

  /** @returns whether it exists */
  markAsUsed(folder: string): Promise<boolean> {
    const now = new Date();
    return utimes(join(this.root, folder), now, now).then(
      () => true,
      () => false,
    );
  }

  /** What is left now expires later. */
  delete(folder: string): Promise<void> {
    return rm(join(this.root, folder), { recursive: true, force: true }).catch(() => undefined);
  }

  /** Deletes what any plan has left. */
  async deleteExpired(): Promise<void> {
    for (const folder of await readdir(this.root).catch(() => [])) {
      const used = await stat(join(this.root, folder)).catch(() => undefined);
      if (used && Date.now() - used.mtimeMs > KEPT_MS) await this.delete(folder);
    }
  }
}

export async function writeSealed(
  path: string,
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<Seal> {
  const key = randomBytes(32);
  const cipher = createCipheriv(CIPHER, key, NONCE);
  const file = createWriteStream(path);
  await pipeline(chunks, cipher, file);
  const tag = cipher.getAuthTag().toString('hex');
  return { bytes: file.bytesWritten, key: key.toString('hex'), tag };
}

/** The last chunk comes only if the whole file is intact, so a reader that counts bytes never ends on damaged ones. */
export async function* readSealed(path: string, { key, tag }: Seal): AsyncGenerator<Buffer> {
  const decipher = createDecipheriv(CIPHER, Buffer.from(key, 'hex'), NONCE);
  decipher.setAuthTag(Buffer.from(tag, 'hex'));
  let held: Buffer | undefined;
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    if (held !== undefined) yield held;
    held = decipher.update(chunk);
  }
  decipher.final();
  if (held !== undefined) yield held;
}
