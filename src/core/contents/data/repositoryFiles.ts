import { concatRaw, rawToBytes } from '../../util/fileName';
import { throwIfCancelled } from '../../errors';
import type {
  ContentsData,
  CoverageRule,
  DataObject,
  DataReader,
  RunContext,
  WalkedContent,
  WalkedData,
} from '../../ports';
import { asError } from '../../util/catchErrors';
import { isWithin, isAtOrBelow } from '../../util/posixPaths';
import { contentsErrors } from '../errors';
import { PathIndex } from '../pathIndex';
import type { FileRecord } from '../storedFile';
import { objectPathOf } from './contentWalk';
import { dataObject, type DataRecord } from './dataObject';
import { DumpPlan } from './dumpPlan';
import { SnapshotFiles } from './snapshotFiles';

type Context = Pick<RunContext, 'signal' | 'progress'>;

/** Opens the repositories that have these contents. */
export type OpenDataReader = (contents: readonly WalkedContent[]) => Promise<DataReader>;

/** The tree that the files become a part of. */
interface RecordStore {
  add: (record: FileRecord | DataRecord) => void;
  /** Makes the added records readable. */
  commit(): void;
  find(path: string): DataRecord | undefined;
}

/** One start of restic. */
interface Dump {
  snapshot: SnapshotFiles;
  path: string;
  /** The first of the wanted files in it, and their number. */
  first: DataRecord;
  count: number;
}

const BYTES_PER_PROGRESS = 8e6;
/** The reader of a single file ends restic by leaving its stream. */
const UNWATCHED: Context = { signal: new AbortController().signal, progress: () => undefined };

/** The files that an incremental backup has in repositories. */
export class RepositoryFiles implements ContentsData {
  readonly contents: readonly WalkedContent[];
  /** By the ID of each content. */
  readonly #snapshots = new Map<string, SnapshotFiles>();
  readonly #listed = new Set<WalkedContent>();
  #listing: Promise<unknown> = Promise.resolve();
  #reader: DataReader | undefined;

  constructor(
    private readonly walked: WalkedData,
    private readonly store: RecordStore,
    private readonly openReader: OpenDataReader,
  ) {
    this.contents = walked.contents;
    const byId = new Map<string, SnapshotFiles>();
    for (const content of this.contents) {
      const { id, repository, snapshot } = content.stored;
      const files = byId.get(snapshot) ?? new SnapshotFiles({ repository, snapshot });
      files.add(content);
      byId.set(snapshot, files);
      this.#snapshots.set(id, files);
    }
  }

  get size(): number {
    return this.contents.reduce((sum, { stored }) => sum + stored.bytes, 0);
  }

  /** Files that were not listed must not look deleted. */
  get coverage(): CoverageRule[] {
    return this.unlisted('').map(({ name, form }) => ({
      prefix: form === 'folder' ? `${name}/` : name,
      depth: 0,
      isCovered: false,
    }));
  }

  async reader(): Promise<DataReader> {
    return (this.#reader ??= await this.openReader(this.contents));
  }

  unlisted(path: string): WalkedContent[] {
    const top = path.replace(/\/$/, '');
    return this.contents.filter(
      (one) => !this.#listed.has(one) && (isAtOrBelow(one.name, top) || isWithin(top, one.name)),
    );
  }

  async list(path: string, context: Context): Promise<void> {
    if (this.unlisted(path).length === 0) return;
    // One after the other, so that no content is listed twice.
    const listing = this.#listing.then(() => this.#list(this.unlisted(path), context));
    this.#listing = listing.catch(() => undefined);
    await listing;
  }

  /** Returns an object that starts restic each time it is read. */
  objectOf(record: DataRecord): DataObject {
    return dataObject(record, () => this.#bytesOf(record.path));
  }

  async *read(
    paths: Iterable<string> | AsyncIterable<string>,
    { signal, progress }: Context,
  ): AsyncGenerator<DataObject> {
    const wanted = new PathIndex();
    for await (const path of paths) wanted.add(Buffer.from(path), { offset: 0, size: 0 });
    wanted.sort();
    const { dumps, total } = this.#plan(wanted);
    let done = 0;
    let nextReport = 0;
    async function* withProgress(bytes: AsyncIterable<Buffer>) {
      let read = done;
      for await (const block of bytes) {
        read += block.length;
        if (read >= nextReport) {
          progress({ phase: 'Reading the files', done: read, total, unit: 'bytes' });
          nextReport = read + BYTES_PER_PROGRESS;
        }
        yield block;
      }
    }
    for (const dump of dumps) {
      for await (const { record, bytes } of this.#filesIn(dump, wanted, signal)) {
        throwIfCancelled(signal);
        yield dataObject(record, () => withProgress(bytes));
        done += record.size;
      }
    }
  }

  /** A snapshot that can't be read does not stop the others. */
  async #list(contents: readonly WalkedContent[], context: Context): Promise<void> {
    let failure: Error | undefined;
    for (const snapshot of new Set(this.#snapshots.values())) {
      const own = contents.filter(({ stored }) => this.#snapshots.get(stored.id) === snapshot);
      if (own.length === 0) continue;
      try {
        await snapshot.list(own, await this.reader(), this.store.add, context);
        this.store.commit();
        for (const content of own) this.#listed.add(content);
      } catch (error) {
        throwIfCancelled(context.signal);
        failure ??= asError(error);
      }
    }
    if (failure !== undefined) throw failure;
  }

  async *#bytesOf(path: string): AsyncGenerator<Buffer> {
    for await (const object of this.read([path], UNWATCHED)) yield* object.bytes();
  }

  #plan(wanted: PathIndex): { dumps: Dump[]; total: number } {
    const plans = new Map<SnapshotFiles, DumpPlan>();
    let total = 0;
    for (const { record, snapshot } of this.#recordsOf(wanted)) {
      const plan = plans.get(snapshot) ?? new DumpPlan(snapshot.folderBytes);
      plans.set(snapshot, plan);
      plan.add(record.source.path, record.size);
      total += record.size;
    }
    const dumps = new Map<string, Dump>();
    for (const { record, snapshot } of this.#recordsOf(wanted)) {
      const path = (plans.get(snapshot) as DumpPlan).dumpFor(record.source.path);
      const key = snapshot.at.snapshot + path;
      const dump = dumps.get(key) ?? { snapshot, path, first: record, count: 0 };
      dumps.set(key, dump);
      dump.count++;
    }
    return { dumps: [...dumps.values()], total };
  }

  *#recordsOf(paths: PathIndex): Generator<{ record: DataRecord; snapshot: SnapshotFiles }> {
    const cursor = paths.at(0);
    while (cursor.isValid) {
      const record = this.store.find(cursor.text());
      const snapshot = record && this.#snapshots.get(record.source.content);
      if (!record || !snapshot) throw new Error(`${cursor.text()} is not in a repository.`);
      yield { record, snapshot };
      cursor.next();
    }
  }

  async *#filesIn({ snapshot, path, first, count }: Dump, wanted: PathIndex, signal: AbortSignal) {
    const output = (await this.reader()).dump({ ...snapshot.at, path }, signal);
    if (path === first.source.path) {
      yield { record: first, bytes: output };
      return;
    }
    let missing = count;
    for await (const { rawPath, bytes } of this.walked.filesOfTar(output)) {
      const name = rawToBytes(concatRaw('/', rawPath));
      const content = snapshot.contentAt(name.toString());
      if (content === undefined) continue;
      const objectPath = objectPathOf(content, name);
      const record = wanted.find(objectPath) && this.store.find(objectPath);
      if (record?.source.content !== content.stored.id) continue;
      yield { record, bytes };
      if (--missing === 0) return;
    }
    throw contentsErrors.changed({
      message: `The repository of ${first.source.content} returned only ${count - missing} of ${count} files.`,
    });
  }
}
