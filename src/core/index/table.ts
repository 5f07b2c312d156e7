import { createCipheriv, randomBytes } from 'node:crypto';
import { isCovered } from '../contents/compare';
import type { Difference } from '../contents/compare';
import { indexedContents } from '../contents/indexedContents';
import { PathIndex } from '../contents/pathIndex';
import type { Contents, CoverageRule, Listing } from '../ports';
import { BlockMerge, NO_BLOCK } from './blocks';
import { compareBytes, DIGEST_BYTES, FACTS, inPathOrder, pathEnd, pathStart } from './listing';
import { ABSENT, isSameContent, isSameState, NO_OBJECT, RowReader, RowWriter, runOf } from './rows';
import type { Run, State } from './rows';

/** A backup in the index. */
export interface IndexedBackup {
  id: string;
  /** In ISO 8601. */
  created: string;
  /** Of the stored file, so that the index is never used for other bytes. */
  sha256: string;
  coverage?: readonly CoverageRule[] | undefined;
}

/** One version of an object, and the backups that contain it. */
export interface Span {
  /** Positions in `IndexTable.backups`. Both are included. */
  first: number;
  last: number;
  kind: string;
  size: number;
  /** Comparable within one table. */
  fingerprint: string;
}

/** Every path of a cluster's backups, with the versions of its object. A table never changes. */
export class IndexTable {
  /**
   * @param backups oldest first
   * @param key the secret key of the fingerprints
   * @param blocks those of the newest backup, packed by `packBlocks`
   */
  constructor(
    readonly backups: readonly IndexedBackup[] = [],
    readonly kinds: readonly string[] = [],
    readonly rows: Buffer = Buffer.alloc(0),
    readonly key: Buffer = randomBytes(32),
    readonly blocks: Buffer = Buffer.alloc(0),
  ) {}

  has(id: string): boolean {
    return this.backups.some((backup) => backup.id === id);
  }

  /**
   * Returns a table with one more backup, at its place in time.
   *
   * @throws if the listing has skipped a block that this table does not have
   */
  with(backup: Omit<IndexedBackup, 'coverage'>, listing: Listing): IndexTable {
    if (this.has(backup.id)) return this.without([backup.id]).with(backup, listing);
    const position = this.backups.findLastIndex((other) => isOlder(other, backup)) + 1;
    const backups = this.backups.toSpliced(position, 0, { ...backup, coverage: listing.coverage });
    const kinds = [...new Set([...this.kinds, ...listing.kinds])];
    const stateOf = this.#statesOf(listing, kinds);
    const { paths, digests } = listing;
    const writer = new RowWriter(backups.length, this.rows.length + digests.length);
    const blocks = new BlockMerge(
      listing,
      digests.length / DIGEST_BYTES,
      this.blocks,
      this.rows.length,
    );
    const isNewest = position === this.backups.length;
    const row = new RowReader(this.rows);
    let hasRow = row.next();
    let notedObjects = 0;
    const copyRow = (object?: number) => {
      const listedIn = object === undefined ? NO_BLOCK : blocks.ofListed(object);
      const skippedIn = row.newest.type === ABSENT ? NO_BLOCK : blocks.ofNoted(notedObjects++);
      // Of two objects with the same path, the later one counts.
      const listed = object === undefined ? NO_OBJECT : stateOf(object);
      const state = skippedIn > listedIn ? row.newest : listed;
      if (state.type !== ABSENT) blocks.place(Math.max(listedIn, skippedIn));
      if (isNewest && isSameState(row.newest, state)) writer.copy(row);
      else writer.add(row.path, 0, row.length, inserted(row.runs(), position, state));
      hasRow = row.next();
    };
    const compareRow = (start: number, end: number) =>
      hasRow ? compareBytes(row.path, 0, row.length, paths, start, end) : 1;
    for (const object of inPathOrder(listing)) {
      const start = pathStart(listing, object);
      const end = pathEnd(listing, object);
      let order = compareRow(start, end);
      for (; order < 0; order = compareRow(start, end)) copyRow();
      if (order === 0) copyRow(object);
      else {
        blocks.place(blocks.ofListed(object));
        writer.add(paths, start, end, inserted([], position, stateOf(object)));
      }
    }
    while (hasRow) copyRow();
    const ofNewest = isNewest ? blocks.finish() : this.blocks;
    return new IndexTable(backups, kinds, writer.finish(), this.key, ofNewest);
  }

  /** Adds a file or a live cluster, to compare with. */
  withTemporary(id: string, listing: Listing): IndexTable {
    return this.with({ id, created: '9999-01-01T00:00:00Z', sha256: '' }, listing);
  }

  /** Returns a table in which nothing remains of these backups. */
  without(ids: Iterable<string>): IndexTable {
    const gone = new Set(ids);
    const backups: IndexedBackup[] = [];
    // A run that began with a backup that is gone begins with the next.
    const positions = this.backups.map((one) =>
      gone.has(one.id) ? backups.length : backups.push(one) - 1,
    );
    if (backups.length === this.backups.length) return this;
    const writer = new RowWriter(backups.length, this.rows.length);
    for (const row = new RowReader(this.rows); row.next();) {
      const runs = row.runs();
      for (const run of runs) run.from = positions[run.from] ?? Infinity;
      writer.add(row.path, 0, row.length, runs);
    }
    const blocks = backups.at(-1) === this.backups.at(-1) ? this.blocks : undefined;
    return new IndexTable(backups, this.kinds, writer.finish(), this.key, blocks);
  }

  /** Iterates over the objects of all backups, in path order. */
  *objects(
    matchesPath: (path: string) => boolean = () => true,
  ): Generator<{ path: string; spans: Span[] }, undefined> {
    for (const row = new RowReader(this.rows); row.next();) {
      const path = row.text();
      if (matchesPath(path)) yield { path, spans: this.#spansOf(row.runs()) };
    }
  }

  /** Returns the versions of one object, oldest first. */
  spans(path: string): Span[] {
    const wanted = Buffer.from(path);
    for (const row = new RowReader(this.rows); row.next();) {
      const order = compareBytes(row.path, 0, row.length, wanted, 0, wanted.length);
      if (order === 0) return this.#spansOf(row.runs());
      if (order > 0) break;
    }
    return [];
  }

  /** Returns the differences between two of the backups, like `compareContents`. */
  compare(beforeId: string, afterId: string): { differences: Difference[]; notCompared: number } {
    const before = this.#positionOf(beforeId);
    const after = this.#positionOf(afterId);
    const differences: Difference[] = [];
    let notCompared = 0;
    for (const row = new RowReader(this.rows); row.next();) {
      const was = row.stateAt(before);
      const is = row.stateAt(after);
      if (isSameContent(was, is)) continue;
      const path = row.text();
      const change = is.type === ABSENT ? 'removed' : was.type === ABSENT ? 'added' : 'changed';
      const lacking = this.backups[change === 'removed' ? after : before];
      if (change !== 'changed' && !isCovered(lacking?.coverage, path)) notCompared++;
      else differences.push({ change, path, kind: this.#kindOf(change === 'added' ? is : was) });
    }
    return { differences, notCompared };
  }

  /** Returns the folders of one backup. Their entries have no facts. */
  tree(id: string): Pick<Contents, 'list'> {
    const position = this.#positionOf(id);
    const index = new PathIndex();
    for (const row = new RowReader(this.rows); row.next();) {
      const { type, size } = row.stateAt(position);
      if (type !== ABSENT) index.add(row.path, row.length, { offset: type, length: size });
    }
    return indexedContents(index, (path, { offset: type, length: size }) => ({
      path,
      size,
      kind: this.#kindOf({ type }),
      secret: type % 2 === 0,
      facts: {},
      changed: undefined,
    }));
  }

  /** A fingerprint is the object's digest, encrypted with the key: without it, no guess can be tested. */
  #statesOf(listing: Listing, kinds: readonly string[]): (object: number) => State {
    const keyed = createCipheriv('aes-256-ecb', this.key, null).update(listing.digests);
    const types = listing.kinds.flatMap((kind) => [1, 2].map((n) => kinds.indexOf(kind) * 2 + n));
    return (object) => ({
      type: types[listing.facts[object * FACTS + 1] as number] as number,
      size: listing.facts[object * FACTS + 2] as number,
      high: keyed.readInt32BE(object * DIGEST_BYTES),
      low: keyed.readInt32BE(object * DIGEST_BYTES + 4),
    });
  }

  #spansOf(runs: readonly Run[]): Span[] {
    return runs.flatMap((run, at) => {
      if (run.type === ABSENT) return [];
      const { from: first, size, high, low } = run;
      const last = (runs[at + 1]?.from ?? this.backups.length) - 1;
      return { first, last, kind: this.#kindOf(run), size, fingerprint: `${high} ${low}` };
    });
  }

  #kindOf({ type }: Pick<State, 'type'>): string {
    return this.kinds[(type - 1) >> 1] ?? '';
  }

  #positionOf(id: string): number {
    const position = this.backups.findIndex((backup) => backup.id === id);
    if (position < 0) throw new Error(`The backup ${id} is not in the index.`);
    return position;
  }
}

/** The order of `Vault.list`, reversed. */
function isOlder(a: IndexedBackup, b: IndexedBackup): boolean {
  const order = Date.parse(a.created) - Date.parse(b.created);
  return order < 0 || (order === 0 && a.id < b.id);
}

/** Returns the runs with a new backup at a position. Later backups move up by one. */
function inserted(runs: readonly Run[], position: number, state: State): Run[] {
  const all = runs.filter(({ from }) => from < position);
  const earlier = all.length;
  all.push(runOf(position, state), runOf(position + 1, all[earlier - 1] ?? NO_OBJECT));
  for (let i = earlier; i < runs.length; i++) {
    const run = runs[i] as Run;
    all.push(runOf(run.from + 1, run));
  }
  return all;
}
