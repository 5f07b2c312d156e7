import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, stat, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import * as z from 'zod';
import { isClusterBackupError, messageOf } from '../../core/errors';
import type { FileListings } from '../../core/model/plan';
import { rm } from '../../host/fs/retryingFs';
import { databaseErrors } from '../errors';
import type { Extract, PresentDatabase, Selection, StorePiece } from '../liveEngine';

const CIPHER = 'aes-256-gcm';
/** Each piece has a key of its own. */
const NONCE = Buffer.alloc(12);
const LISTING = 'extracts';
/** A plan that is confirmed later reads its backup again. */
const KEPT_MS = 3600_000;
const IN_USE_INTERVAL_MS = 60_000;

const pieceSchema = z.object({
  name: z.string(),
  bytes: z.number(),
  key: z.string(),
  tag: z.string(),
});
const storedSchema = z.object({
  folder: z.uuid(),
  dump: z.string(),
  database: z.string(),
  tables: z.array(z.string()).readonly().optional(),
  /** The errors that the load of the dump has ignored. */
  ignored: z.string(),
  /** The unlogged tables whose rows the backup lacks. */
  emptied: z.array(z.string()).optional(),
  /** Each selected table has as many rows as were counted in the dump. */
  hasAllRows: z.boolean().optional(),
  /** The tables of which it also has `RelatedRows`, or why that is not known. `target` is the database that was asked. */
  related: z
    .object({
      target: z.string(),
      tables: z.array(z.string()),
      elsewhere: z.array(z.string()).optional(),
      unknown: z.string().optional(),
    })
    .optional(),
  pieces: z.array(pieceSchema),
});
type Piece = z.infer<typeof pieceSchema>;
type Stored = z.infer<typeof storedSchema>;

export type StoredExtract = Extract &
  Pick<Stored, 'dump' | 'ignored' | 'emptied' | 'hasAllRows' | 'related'>;

/**
 * Keeps extracts from a plan until its restore, which may run in another process. They are encrypted, and only the plan
 * has their keys, so nobody can read what is left of a plan that was not confirmed.
 */
export class ExtractStore {
  readonly #root: string;
  #stored: Stored[] = [];

  /** @param state the user's state folder */
  constructor(state: string) {
    this.#root = join(state, 'extracts');
  }

  get listings(): FileListings {
    return { [LISTING]: this.#stored.map((stored) => JSON.stringify(stored)) };
  }

  /** Takes over what an earlier plan has stored, as far as it is still there. */
  async takeOver(listings: FileListings | undefined): Promise<void> {
    const listed = (listings?.[LISTING] ?? []).map((text) => storedSchema.parse(JSON.parse(text)));
    for (const stored of listed) if (await this.#markAsUsed(stored)) this.#stored.push(stored);
  }

  /** Keeps the extracts from expiring during long work. */
  async whileInUse<T>(work: () => Promise<T>): Promise<T> {
    const markAll = () => void Promise.all(this.#stored.map((stored) => this.#markAsUsed(stored)));
    const timer = setInterval(markAll, IN_USE_INTERVAL_MS);
    return work().finally(() => clearInterval(timer));
  }

  /** @param target as in `StoredExtract.related`, whose rows belong to that database and to exactly these tables */
  find(dump: string, { database, tables }: Selection, target?: string): StoredExtract | undefined {
    const fitsRelated = ({ related, tables: own }: Stored) =>
      related === undefined || (related.target === target && own?.length === tables?.length);
    const found = this.#stored
      .filter((stored) => stored.dump === dump && stored.database === database)
      .filter(fitsRelated)
      .findLast(
        (stored) => tables?.every((name) => stored.tables?.includes(name)) ?? !stored.tables,
      );
    return found && this.#extractOf(found);
  }

  /** @param fill may return `hasAllRows` */
  async add(
    about: Selection & Pick<Stored, 'dump' | 'ignored' | 'emptied' | 'related'>,
    fill: (store: StorePiece) => Promise<unknown>,
  ): Promise<StoredExtract> {
    const stored: Stored = { ...about, folder: randomUUID(), pieces: [] };
    this.#stored.push(stored);
    try {
      await mkdir(join(this.#root, stored.folder), { recursive: true, mode: 0o700 });
      const result = await fill((name, chunks) => this.#write(stored, name, chunks));
      if (result === true) stored.hasAllRows = true;
    } catch (error) {
      this.#stored = this.#stored.filter((other) => other !== stored);
      await this.#delete(stored.folder);
      if (isClusterBackupError(error) || !(error instanceof Error && 'syscall' in error))
        throw error;
      throw databaseErrors.noSpace({
        message: `The rows can't be stored in ${this.#root}: ${messageOf(error)}`,
        next: 'Make that folder writable, or free space on its disk.',
      });
    }
    return this.#extractOf(stored);
  }

  /** Runs work that keeps output for a while, as `PresentDatabase` describes. */
  async withScratch<T>(work: (keep: PresentDatabase['keep']) => Promise<T>): Promise<T> {
    const scratch = new ExtractStore(dirname(this.#root));
    const keep: PresentDatabase['keep'] = async (chunks) => {
      const about = { dump: '', database: '', ignored: '' };
      const kept = await scratch.add(about, (put) => put('output', chunks));
      return () => kept.read('output');
    };
    return scratch.whileInUse(() => work(keep)).finally(() => scratch.deleteAll());
  }

  async deleteAll(): Promise<void> {
    for (const { folder } of this.#stored.splice(0)) await this.#delete(folder);
  }

  /** Deletes what any plan has left. */
  async deleteExpired(): Promise<void> {
    for (const folder of await readdir(this.#root).catch(() => [])) {
      const used = await stat(join(this.#root, folder)).catch(() => undefined);
      if (used && Date.now() - used.mtimeMs > KEPT_MS) await this.#delete(folder);
    }
  }

  async #write({ folder, pieces }: Stored, ...[name, chunks]: Parameters<StorePiece>) {
    const key = randomBytes(32);
    const cipher = createCipheriv(CIPHER, key, NONCE);
    const file = createWriteStream(join(this.#root, folder, String(pieces.length)));
    const piece = { name, key: key.toString('hex'), bytes: 0, tag: '' };
    pieces.push(piece);
    await pipeline(chunks, cipher, file);
    piece.bytes = file.bytesWritten;
    piece.tag = cipher.getAuthTag().toString('hex');
  }

  #extractOf({ folder, pieces, ...about }: Stored): StoredExtract {
    const names = pieces.map(({ name }) => name);
    const read = (name: string) => {
      const at = names.indexOf(name);
      const piece = pieces[at];
      if (!piece) throw databaseErrors.dumpCut({ message: `The stored rows lack "${name}".` });
      return { bytes: piece.bytes, chunks: readPiece(join(this.#root, folder, String(at)), piece) };
    };
    return { ...about, pieces: names, read };
  }

  /** @returns whether it exists */
  #markAsUsed({ folder }: Stored): Promise<boolean> {
    const now = new Date();
    return utimes(join(this.#root, folder), now, now).then(
      () => true,
      () => false,
    );
  }

  /** What is left now expires later. */
  #delete(folder: string): Promise<void> {
    return rm(join(this.#root, folder), { recursive: true, force: true }).catch(() => undefined);
  }
}

/** The last chunk waits for the verdict, because a script counts the bytes of its input. */
async function* readPiece(path: string, { key, tag }: Piece): AsyncGenerator<Buffer> {
  const decipher = createDecipheriv(CIPHER, Buffer.from(key, 'hex'), NONCE);
  decipher.setAuthTag(Buffer.from(tag, 'hex'));
  let held: Buffer | undefined;
  try {
    for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
      if (held !== undefined) yield held;
      held = decipher.update(chunk);
    }
    decipher.final();
  } catch (cause) {
    const message = `The temporary file ${path} is missing or damaged.`;
    throw databaseErrors.failed({ message, next: 'Start the restore again.', cause });
  }
  if (held !== undefined) yield held;
}
