import * as z from 'zod';
import { isClusterBackupError, messageOf } from '../../core/errors';
import type { FileListings } from '../../core/model/plan';
import { readSealed, SealedFolders, sealSchema, writeSealed } from '../../host/state/sealedFiles';
import { databaseErrors } from '../errors';
import type { Extract, PresentDatabase, Selection, StorePiece } from '../liveEngine';

const LISTING = 'extracts';
const IN_USE_INTERVAL_MS = 60_000;

const pieceSchema = sealSchema.extend({ name: z.string() });
const storedSchema = z.object({
  folder: z.uuid(),
  dump: z.string(),
  database: z.string(),
  tables: z.array(z.string()).readonly().optional(),
  /** The errors that the load of the dump has ignored. */
  ignored: z.string(),
  /** As in `SavedServer`. */
  caveat: z.string().optional(),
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
  Pick<Stored, 'dump' | 'ignored' | 'caveat' | 'hasAllRows' | 'related'>;

/** Keeps extracts from a plan until its restore, in sealed files. */
export class ExtractStore {
  readonly #folders: SealedFolders;
  #stored: Stored[] = [];

  /** @param state the user's state folder */
  constructor(private readonly state: string) {
    this.#folders = new SealedFolders(state);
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
    about: Selection & Pick<Stored, 'dump' | 'ignored' | 'caveat' | 'related'>,
    fill: (store: StorePiece) => Promise<unknown>,
  ): Promise<StoredExtract> {
    let stored: Stored | undefined;
    try {
      const added: Stored = { ...about, folder: await this.#folders.create(), pieces: [] };
      stored = added;
      this.#stored.push(added);
      const result = await fill((name, chunks) => this.#write(added, name, chunks));
      if (result === true) added.hasAllRows = true;
      return this.#extractOf(added);
    } catch (error) {
      this.#stored = this.#stored.filter((other) => other !== stored);
      if (stored !== undefined) await this.#folders.delete(stored.folder);
      if (isClusterBackupError(error) || !(error instanceof Error && 'syscall' in error))
        throw error;
      throw databaseErrors.noSpace({
        message: `The rows can't be stored in ${this.#folders.root}: ${messageOf(error)}`,
        next: 'Make that folder writable, or free space on its disk.',
      });
    }
  }

  /** Runs work that keeps output for a while, as `PresentDatabase` describes. */
  async withScratch<T>(work: (keep: PresentDatabase['keep']) => Promise<T>): Promise<T> {
    const scratch = new ExtractStore(this.state);
    const keep: PresentDatabase['keep'] = async (chunks) => {
      const about = { dump: '', database: '', ignored: '' };
      const kept = await scratch.add(about, (put) => put('output', chunks));
      return () => kept.read('output');
    };
    return scratch.whileInUse(() => work(keep)).finally(() => scratch.deleteAll());
  }

  async deleteAll(): Promise<void> {
    for (const { folder } of this.#stored.splice(0)) await this.#folders.delete(folder);
  }

  async #write({ folder, pieces }: Stored, ...[name, chunks]: Parameters<StorePiece>) {
    const path = this.#folders.pathOf(folder, String(pieces.length));
    // The next piece may begin before this one is complete.
    const piece = { name, bytes: 0, key: '', tag: '' };
    pieces.push(piece);
    Object.assign(piece, await writeSealed(path, chunks));
  }

  #extractOf({ folder, pieces, ...about }: Stored): StoredExtract {
    const names = pieces.map(({ name }) => name);
    const read = (name: string) => {
      const at = names.indexOf(name);
      const piece = pieces[at];
      if (!piece) throw databaseErrors.dumpCut({ message: `The stored rows lack "${name}".` });
      const path = this.#folders.pathOf(folder, String(at));
      return { bytes: piece.bytes, chunks: readPiece(path, piece) };
    };
    return { ...about, pieces: names, read };
  }

  #markAsUsed({ folder }: Stored): Promise<boolean> {
    return this.#folders.markAsUsed(folder);
  }
}

async function* readPiece(path: string, piece: Piece): AsyncGenerator<Buffer> {
  try {
    yield* readSealed(path, piece);
  } catch (cause) {
    const message = `The temporary file ${path} is missing or damaged.`;
    throw databaseErrors.failed({ message, next: 'Start the restore again.', cause });
  }
}
