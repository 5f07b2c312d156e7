import { isInRepository } from '../contents/data/lookUp';
import type { RecordOptions } from '../contents/objectRecords';
import { versionsOf } from '../history/objectHistory';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../errors';
import type { IndexedBackup, Span } from '../index/table';
import type { Contents, ContentsObject, Progress } from '../ports';
import { searchDataFile, skipReasonOf, StreamedFilesSearch } from './fileSearch';
import { searchGuarded } from './guardedSearch';
import { type SearchedBackup, Timeline } from './periods';
import { RawHistory } from './rawHistory';
import { type SearchOutcome, type SearchQuery, searchValue } from './search';
import {
  type FoundMatches,
  type HistoryMatch,
  type NotSearched,
  unreadParts,
} from './searchResults';
import type { DatedBackup } from '../backups/datedBackup';

interface IndexedObject {
  path: string;
  spans: readonly Span[];
}

/** The backups of one cluster, with their index. */
export interface SearchableBackups {
  /** Oldest first. */
  readonly backups: readonly SearchedBackup[];
  /** The backups in the index, oldest first. Spans refer to this list. */
  indexed(): readonly IndexedBackup[];
  objects(matchesPath: (path: string) => boolean): Iterable<IndexedObject>;
  /** Reads a backup, and adds it to the index. */
  addToIndex(id: string): Promise<void>;
  /** Reads a backup for its values. It is in the index when `use` is called. */
  read(
    id: string,
    wanted: Pick<RecordOptions, 'files' | 'only'>,
    use: (contents: Contents, progress?: Progress) => Promise<void>,
  ): Promise<void>;
}

export interface HistoryQuery extends Pick<SearchQuery, 'by' | 'secrets'> {
  text: string;
  /** Adds `changes` to the matches in paths. */
  changes?: boolean;
  /** Values are searched by `searchGuarded`. */
  guarded?: boolean;
}

/** Limits the size of a message to another process. */
const MATCHES_PER_REPORT = 1000;
/** For more objects, a walk through the backup is faster, and it can be cancelled. */
const MAX_LOOKUPS = 5000;

/**
 * Searches all backups of a cluster. Paths are looked up in the index. Each version of a value is searched once, and
 * each backup is read at most once. Those with new versions come first.
 */
export class HistorySearch {
  private readonly lowerText: string;
  private readonly needle: Buffer;
  /** By `versionKey`. */
  private readonly outcomes = new Map<string, SearchOutcome>();
  /** The IDs of the backups that were read, or failed. */
  private readonly opened = new Set<string>();
  private readonly unread: { id: string; error: ErrorInfo }[] = [];
  private readonly skipped = {
    binary: [] as string[],
    large: [] as string[],
    masked: [] as string[],
    noValue: [] as string[],
    undecoded: [] as string[],
  };
  /** Undefined if raw records are not searched. */
  private readonly raw: RawHistory | undefined;
  private readonly unindexed: DatedBackup[];

  constructor(
    private readonly source: SearchableBackups,
    private readonly query: HistoryQuery,
    private readonly onFound: (found: FoundMatches) => Promise<void>,
    private readonly signal: AbortSignal,
  ) {
    const { text } = query;
    this.lowerText = text.toLowerCase();
    this.needle = Buffer.from(text);
    this.raw = query.by === 'path' || query.guarded ? undefined : new RawHistory(text, query);
    const indexed = new Set(source.indexed().map(({ id }) => id));
    this.unindexed = source.backups.filter(({ id }) => !indexed.has(id));
  }

  /** Reports the matching paths of the indexed backups. Reads no backup. */
  async searchIndex(): Promise<void> {
    await this.report(this.pathMatches(), this.unindexed.length === 0);
  }

  /** Reads the backups that are needed for the rest. Call it after `searchIndex`. */
  async searchBackups(): Promise<NotSearched[]> {
    for (const { id } of this.unindexed) {
      const matching = await this.read(id, () => this.valueCandidates());
      if (id === this.unindexed.at(-1)?.id) break;
      await this.report([...this.pathMatches(), ...matching], false);
    }
    if (this.unindexed.length > 0) await this.report(this.pathMatches(), true);
    await this.searchValues();
    await this.searchRawRecords();
    const skipped = (['masked', 'noValue', 'undecoded', 'binary', 'large'] as const)
      .map((reason) => ({ reason, paths: this.skipped[reason].sort() }))
      .filter(({ paths }) => paths.length > 0);
    return [...unreadParts(this.unread), ...skipped];
  }

  private async searchRawRecords(): Promise<void> {
    const { raw, skipped } = this;
    if (raw === undefined) return;
    for (const { id } of this.source.backups.toReversed()) {
      if (!this.opened.has(id)) await this.read(id, () => []);
    }
    await this.send(raw.matches(this.source.indexed(), this.timeline()), true);
    skipped.masked = [...skipped.masked, ...raw.masked];
    skipped.undecoded = [...raw.undecoded];
  }

  /** Always reading the backup in which the earliest unsearched version ends needs the fewest backups. */
  private async searchValues(): Promise<void> {
    const indexed = this.source.indexed();
    let open = this.valueCandidates();
    for (;;) {
      const done: IndexedObject[] = [];
      let next = Infinity;
      open = open.filter((object) => {
        const needed = this.nextBackupFor(object, indexed);
        next = Math.min(next, needed);
        if (needed === Infinity) done.push(object);
        return needed !== Infinity;
      });
      for (const object of done) this.recordSkipped(object);
      await this.report(done, true);
      await this.report(open, false);
      const backup = indexed[next];
      if (backup === undefined) return;
      await this.read(backup.id, () => open);
    }
  }

  /** Returns the last chance to read the object's earliest unsearched version, or `Infinity`. */
  private nextBackupFor({ path, spans }: IndexedObject, indexed: readonly DatedBackup[]): number {
    let lastChances: Map<string, number> | undefined;
    for (const span of spans) {
      if (this.outcomes.has(versionKey(path, span))) continue;
      let at = span.last;
      while (at >= span.first && this.opened.has(indexed[at]?.id ?? '')) at--;
      // A value can return, and its later span then replaces this one.
      if (at >= span.first) (lastChances ??= new Map()).set(span.fingerprint, at);
    }
    return Math.min(...(lastChances?.values() ?? []));
  }

  /**
   * Searches the versions in a backup that were not searched yet.
   *
   * @returns the objects that match in this backup for the first time
   */
  private async read(id: string, candidates: () => IndexedObject[]): Promise<IndexedObject[]> {
    const { needle, outcomes, query } = this;
    const files = new StreamedFilesSearch(needle, query.secrets);
    const matching: IndexedObject[] = [];
    // A backup that is not in the index yet needs all its objects for that.
    const isIndexed = this.source.indexed().some((backup) => backup.id === id);
    const known = isIndexed ? this.unsearchedIn(id, candidates()) : undefined;
    let newRaw: string[] | undefined;
    const search = async (contents: Contents, progress: Progress = () => undefined) => {
      const wanted = known ?? this.unsearchedIn(id, candidates());
      const context = { signal: this.signal, progress };
      if (wanted.size > 0) await contents.data?.list('', context);
      const record = (path: string, outcome: SearchOutcome) => {
        const version = wanted.get(path);
        if (version === undefined) return;
        outcomes.set(version.key, outcome);
        if (outcome === 'match') matching.push(version.candidate);
      };
      const toRead: string[] = [];
      const objects =
        wanted.size > MAX_LOOKUPS
          ? contents.walk()
          : [...wanted.keys()].flatMap((path) => contents.find(path) ?? []);
      for await (const object of objects) {
        throwIfCancelled(this.signal);
        if (!wanted.has(object.path)) continue;
        const outcome = await this.searchObject(object, files);
        if (outcome === undefined) toRead.push(object.path);
        else record(object.path, outcome);
      }
      for await (const file of contents.data?.read(toRead, context) ?? [])
        record(file.path, await searchDataFile(file, needle, query.secrets));
      newRaw = await this.raw?.search(id, contents, this.signal);
    };
    throwIfCancelled(this.signal);
    this.opened.add(id);
    try {
      await (query.by === 'path'
        ? this.source.addToIndex(id)
        : this.source.read(id, { files, only: known }, search));
    } catch (error) {
      throwIfCancelled(this.signal);
      this.unread.push({ id, error: toErrorInfo(error) });
    }
    if (this.raw && newRaw?.length)
      await this.send(this.raw.matches(this.source.indexed(), this.timeline(), newRaw), false);
    return matching;
  }

  /** Returns the versions in an indexed backup that were not searched yet, by path. */
  private unsearchedIn(id: string, candidates: readonly IndexedObject[]) {
    const at = this.source.indexed().findIndex((backup) => backup.id === id);
    const versions = new Map<string, { candidate: IndexedObject; key: string }>();
    for (const candidate of candidates) {
      const span = candidate.spans.find(({ first, last }) => first <= at && at <= last);
      const key = span && versionKey(candidate.path, span);
      if (key !== undefined && !this.outcomes.has(key))
        versions.set(candidate.path, { candidate, key });
    }
    return versions;
  }

  /** Returns undefined for a file that has to be read from its repository. */
  private async searchObject(
    object: ContentsObject,
    files: StreamedFilesSearch,
  ): Promise<SearchOutcome | undefined> {
    const { guarded, text, secrets } = this.query;
    if (guarded) return searchGuarded(object, text);
    if (object.stream === undefined) return searchValue(object, this.needle, secrets);
    if (object.contains(this.needle, secrets)) return 'match';
    return isInRepository(object) ? skipReasonOf(object, secrets) : files.outcomeOf(object.path);
  }

  private recordSkipped({ path, spans }: IndexedObject): void {
    for (const span of spans) {
      const outcome = this.outcomes.get(versionKey(path, span));
      if (outcome === undefined || outcome === 'match' || outcome === 'noMatch') continue;
      if (this.skipped[outcome].at(-1) !== path) this.skipped[outcome].push(path);
    }
  }

  private isPathMatch(path: string): boolean {
    return this.query.by !== 'value' && path.toLowerCase().includes(this.lowerText);
  }

  private pathMatches(): IndexedObject[] {
    if (this.query.by === 'value') return [];
    return [...this.source.objects((path) => this.isPathMatch(path))];
  }

  private valueCandidates(): IndexedObject[] {
    if (this.query.by === 'path') return [];
    return [...this.source.objects((path) => !this.isPathMatch(path))];
  }

  /** Reports those of the objects that match. */
  private async report(objects: readonly IndexedObject[], isFinal: boolean): Promise<void> {
    const timeline = this.timeline();
    await this.send(
      objects.flatMap((object) => this.matchOf(object, timeline) ?? []),
      isFinal,
    );
  }

  private timeline(): Timeline {
    return new Timeline(this.source.backups, this.source.indexed());
  }

  private async send(all: HistoryMatch[], isFinal: boolean): Promise<void> {
    for (let from = 0; from < all.length; from += MATCHES_PER_REPORT) {
      throwIfCancelled(this.signal);
      await this.onFound({ matches: all.slice(from, from + MATCHES_PER_REPORT), isFinal });
    }
  }

  private matchOf({ path, spans }: IndexedObject, timeline: Timeline): HistoryMatch | undefined {
    const by = this.isPathMatch(path) ? 'path' : 'value';
    const outcomeOf = (span: Span) =>
      by === 'path' ? 'match' : this.outcomes.get(versionKey(path, span));
    const kind = spans.findLast((span) => outcomeOf(span) === 'match')?.kind;
    if (kind === undefined) return undefined;
    const versions = { path, spans, outcomeOf };
    return {
      path,
      kind,
      by,
      periods: timeline.periods(versions),
      inNewest: timeline.inNewest(versions),
      ...(by === 'path' && this.query.changes === true && this.changesOf({ path, spans })),
    };
  }

  private changesOf({ path, spans }: IndexedObject): Pick<HistoryMatch, 'changes'> {
    const versions = versionsOf(this.source.indexed(), path, spans);
    const last = versions.at(-1);
    return last ? { changes: { count: versions.filter(({ after }) => after).length, last } } : {};
  }
}

function versionKey(path: string, { fingerprint }: Span): string {
  return `${fingerprint} ${path}`;
}
