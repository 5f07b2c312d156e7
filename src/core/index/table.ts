import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import {
  changeOf,
  compareContents,
  type ComparedObject,
  type ComparedTree,
} from '../contents/compare';
import type { Fingerprints } from '../contents/fingerprint';
import { indexedContents } from '../contents/indexedContents';
import { listWithShares } from '../contents/listWithShares';
import { PathIndex } from '../contents/pathIndex';
import { renamedTree } from '../contents/renamedTree';
import type { NodeNaming } from '../model/nodeRenames';
import { withPauses } from '../contents/withPauses';
import type { Differences } from '../model/model';
import type { Contents, ContentsQuery, CoverageRule } from '../ports';
import { compareBytes } from '../util/compareBytes';
import { DIGEST_BYTES, FACTS, inPathOrder, type Listing, pathEnd, pathStart } from './listing';
import { ABSENT, NO_OBJECT, RowReader, RowWriter, type Run, runOf, type State } from './rows';
import type { DatedBackup } from '../backups/datedBackup';

/** A backup in the index. */
export interface IndexedBackup extends DatedBackup, Pick<Listing, 'snapshots'> {
  /** Of the stored file, so that the index is never used for other bytes. */
  sha256: string;
  coverage?: readonly CoverageRule[] | undefined;
}

/** One version of an object, and the backups that contain it. Its fingerprints are comparable within one table. */
export interface Span extends Fingerprints {
  /** Positions in `IndexTable.backups`. Both are included. */
  first: number;
  last: number;
  kind: string;
  size: number;
}

/** Every path of a cluster's backups, with the versions of its object. A table never changes. */
export class IndexTable {
  /**
   * @param backups those without a known time, then the others, oldest first
   * @param key the secret key of the fingerprints
   */
  constructor(
    readonly backups: readonly IndexedBackup[] = [],
    readonly kinds: readonly string[] = [],
    readonly rows: Buffer = Buffer.alloc(0),
    readonly key: Buffer = randomBytes(32),
  ) {}

  has(id: string): boolean {
    return this.backups.some((backup) => backup.id === id);
  }

  /** Returns a table with one more backup, at its place in time. */
  with(backup: Omit<IndexedBackup, 'coverage'>, listing: Listing): IndexTable {
    if (this.has(backup.id)) return this.without([backup.id]).with(backup, listing);
    const position = this.backups.findLastIndex((other) => isOlder(other, backup)) + 1;
    const { coverage, snapshots } = listing;
    const added = { ...backup, coverage, ...(snapshots && { snapshots }) };
    const backups = this.backups.toSpliced(position, 0, added);
    const kinds = [...new Set([...this.kinds, ...listing.kinds])];
    const stateOf = this.#statesOf(listing, kinds);
    const { paths, digests } = listing;
    const writer = new RowWriter(backups.length, this.rows.length + digests.length);
    const row = new RowReader(this.rows);
    let hasRow = row.next();
    const copyRow = (object?: number) => {
      const state = object === undefined ? NO_OBJECT : stateOf(object);
      writer.add(row.path, 0, row.length, inserted(row.runs, position, state));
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
      else writer.add(paths, start, end, inserted([], position, stateOf(object)));
    }
    while (hasRow) copyRow();
    return new IndexTable(backups, kinds, writer.finish(), this.key);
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
      const { runs } = row;
      for (const run of runs) run.from = positions[run.from] ?? Infinity;
      writer.add(row.path, 0, row.length, runs);
    }
    return new IndexTable(backups, this.kinds, writer.finish(), this.key);
  }

  /** Iterates over the objects of all backups, in path order. */
  *objects(
    matchesPath: (path: string) => boolean = () => true,
  ): Generator<{ path: string; spans: Span[] }, undefined> {
    for (const row = new RowReader(this.rows); row.next();) {
      const path = row.text();
      if (matchesPath(path)) yield { path, spans: this.#spansOf(row.runs) };
    }
  }

  /** Returns the versions of one object, oldest first. */
  spans(path: string): Span[] {
    const wanted = Buffer.from(path);
    for (const row = new RowReader(this.rows); row.next();) {
      const order = compareBytes(row.path, 0, row.length, wanted, 0, wanted.length);
      if (order === 0) return this.#spansOf(row.runs);
      if (order > 0) break;
    }
    return [];
  }

  /**
   * Returns a function that gets paths in order, each with the position of a backup. Its result is not the object's
   * fingerprint, of which only a part is stored, but has the same effect in a listing for this table.
   */
  fingerprintReader(): (path: string, position: number) => string | undefined {
    const decipher = createDecipheriv('aes-256-ecb', this.key, null).setAutoPadding(false);
    const keyed = Buffer.alloc(DIGEST_BYTES);
    const row = new RowReader(this.rows);
    let hasRow = row.next();
    return (path, position) => {
      const wanted = Buffer.from(path);
      const order = () =>
        hasRow ? compareBytes(row.path, 0, row.length, wanted, 0, wanted.length) : 1;
      while (order() < 0) hasRow = row.next();
      const { type, high, low } = order() === 0 ? row.stateAt(position) : NO_OBJECT;
      if (type === ABSENT) return undefined;
      keyed.writeInt32BE(low, keyed.writeInt32BE(high));
      return decipher.update(keyed).toString('base64');
    };
  }

  /** Returns the differences between two of the backups. @param naming from the first to the second */
  compare(
    beforeId: string,
    afterId: string,
    signal: AbortSignal,
    query: ContentsQuery = { limit: Infinity },
    naming?: NodeNaming,
  ) {
    const treeOf = (id: string): ComparedTree => {
      const position = this.#positionOf(id);
      const coverage = this.backups[position]?.coverage;
      return {
        walk: (from = '') => withPauses(this.#objectsAt(position, Buffer.from(from))),
        coverage,
      };
    };
    const after = treeOf(afterId);
    return compareContents(renamedTree(treeOf(beforeId), after, naming), after, query, signal);
  }

  /**
   * Counts the differences of many pairs of backups in one pass. A row is compared only for the pairs between which one
   * of its runs begins, so the work grows with the changes, not with the number of pairs.
   *
   * @returns undefined for a pair with a backup that is not in the index
   */
  countChanges(pairs: readonly { before: string; after: string }[]): (Differences | undefined)[] {
    const byId = new Map(this.backups.map((one, position) => [one.id, { ...one, position }]));
    const counted = pairs.map((pair) => {
      const before = byId.get(pair.before);
      const after = byId.get(pair.after);
      // Without a dump, nothing shows that a database is unchanged.
      const changed =
        after?.coverage?.filter(({ server }) => server?.part === 'dump' && !server.hasDump)
          .length ?? 0;
      return before && after && { before, after, counts: { added: 0, removed: 0, changed } };
    });
    const spanning = this.backups.map((): NonNullable<(typeof counted)[number]>[] => []);
    for (const pair of counted) {
      if (pair === undefined) continue;
      const ends = [pair.before.position, pair.after.position];
      for (let at = Math.min(...ends) + 1; at <= Math.max(...ends); at++) spanning[at]?.push(pair);
    }
    for (const row = new RowReader(this.rows); row.next();) {
      if (row.runs.every(({ from }) => spanning[from]?.length === 0)) continue;
      const path = row.text();
      const versionIn = ({ position }: { position: number }) => {
        const state = row.stateAt(position);
        return state.type === ABSENT ? undefined : fingerprintsOf(state);
      };
      for (const pair of new Set(row.runs.flatMap(({ from }) => spanning[from] ?? []))) {
        const { before, after, counts } = pair;
        const known = row.stateAt((versionIn(before) ? before : after).position);
        const change = changeOf(
          { path, kind: this.#kindOf(known) },
          [versionIn(before), versionIn(after)],
          [before, after],
        );
        if (change !== 'same' && change !== 'notCovered') counts[change]++;
      }
    }
    return counted.map((pair) => pair?.counts);
  }

  /** Returns the folders of one backup. Their entries have no facts. */
  tree(id: string): Pick<Contents, 'list'> {
    const position = this.#positionOf(id);
    const index = new PathIndex();
    for (const row = new RowReader(this.rows); row.next();) {
      const { type, size } = row.stateAt(position);
      if (type !== ABSENT) index.add(row.path.subarray(0, row.length), { offset: type, size });
    }
    const saved = indexedContents(index, (path, { offset: type, size }) => ({
      path,
      size,
      kind: this.#kindOf({ type }),
      secret: type % 2 === 0,
      facts: {},
      changed: undefined,
    }));
    const tree = { ...saved, coverage: this.backups[position]?.coverage };
    return { list: (path, query) => listWithShares(tree, path, query) };
  }

  *#objectsAt(position: number, from: Buffer): Generator<ComparedObject> {
    for (const row = new RowReader(this.rows); row.next();) {
      const state = row.stateAt(position);
      if (state.type === ABSENT) continue;
      if (compareBytes(row.path, 0, row.length, from, 0, from.length) < 0) continue;
      yield { path: row.text(), kind: this.#kindOf(state), ...fingerprintsOf(state) };
    }
  }

  /** A fingerprint is the object's digest, encrypted with the key: without it, no guess can be tested. */
  #statesOf(listing: Listing, kinds: readonly string[]): (object: number) => State {
    const cipher = createCipheriv('aes-256-ecb', this.key, null);
    const keyed = cipher.update(listing.digests);
    const baseOf = (digest: Uint8Array | undefined): State['base'] => {
      const base = digest && cipher.update(digest);
      return base && [base.readInt32BE(0), base.readInt32BE(4)];
    };
    const types = listing.kinds.flatMap((kind) => [1, 2].map((n) => kinds.indexOf(kind) * 2 + n));
    return (object) => ({
      type: types[listing.facts[object * FACTS + 1] as number] as number,
      size: listing.facts[object * FACTS + 2] as number,
      high: keyed.readInt32BE(object * DIGEST_BYTES),
      low: keyed.readInt32BE(object * DIGEST_BYTES + 4),
      base: baseOf(listing.bases.get(object)),
    });
  }

  #spansOf(runs: readonly Run[]): Span[] {
    return runs.flatMap((run, at) => {
      if (run.type === ABSENT) return [];
      const { from: first, size } = run;
      const last = (runs[at + 1]?.from ?? this.backups.length) - 1;
      return { first, last, kind: this.#kindOf(run), size, ...fingerprintsOf(run) };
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

function fingerprintsOf({ high, low, base }: State): Fingerprints {
  const fingerprint = `${high} ${low}`;
  return base === undefined ? { fingerprint } : { fingerprint, baseFingerprint: base.join(' ') };
}

/** The order of `backupsOf`, reversed. */
function isOlder(a: IndexedBackup, b: IndexedBackup): boolean {
  if (a.undated !== b.undated) return a.undated === true;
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
