import { isCovered } from '../contents/compare';
import type { IndexedBackup, Span } from '../index/table';
import type { SearchOutcome } from './search';
import type { HistoryMatch, Period } from './searchResults';
import type { DatedBackup } from '../backups/datedBackup';

/** A backup that is searched. */
export interface SearchedBackup extends DatedBackup {
  /** As far as its manifest tells. */
  covers(path: string): boolean;
}

/** The versions of one object, and what the search has found in each. */
export interface SearchedVersions {
  path: string;
  spans: readonly Span[];
  outcomeOf(span: Span): SearchOutcome | undefined;
}

/** Turns the matching versions of an object into times. A backup that does not cover a path says nothing about it. */
export class Timeline {
  readonly #dated: DatedBackup[];
  readonly #positions: Map<string, number>;
  /** The backups without a known time come first. */
  readonly #undatedCount: number;

  /**
   * @param all oldest first
   * @param indexed those of them that the spans refer to
   */
  constructor(
    private readonly all: readonly SearchedBackup[],
    private readonly indexed: readonly IndexedBackup[],
  ) {
    this.#dated = indexed.map(({ sha256: _, coverage: __, ...backup }) => backup);
    this.#positions = new Map(indexed.map(({ id }, at) => [id, at]));
    this.#undatedCount = indexed.filter(({ undated }) => undated).length;
  }

  periods(versions: SearchedVersions): Period[] {
    const periods: Period[] = [];
    let open: Period | undefined;
    let next = this.#undatedCount;
    for (const span of versions.spans) {
      const outcome = versions.outcomeOf(span);
      const from = Math.min(Math.max(span.first, this.#undatedCount), span.last + 1);
      if (outcome === 'match') {
        for (const one of this.#dated.slice(span.first, from))
          periods.push({ first: one, last: one });
      }
      const first = this.#dated[from];
      const last = this.#dated[span.last];
      if (from > span.last || first === undefined || last === undefined) continue;
      const between = this.indexed.slice(next, from);
      if (between.some(({ coverage }) => isCovered(coverage, versions.path))) open = undefined;
      next = span.last + 1;
      if (outcome === 'noValue') continue;
      if (outcome !== 'match') open = undefined;
      else if (open === undefined) periods.push((open = { first, last }));
      else open.last = last;
    }
    return periods;
  }

  inNewest(versions: SearchedVersions): HistoryMatch['inNewest'] {
    const { path, spans } = versions;
    const spanIn = ({ id }: DatedBackup) => {
      const at = this.#positions.get(id) ?? -1;
      return spans.findLast(({ first, last }) => first <= at && at <= last);
    };
    const newest = this.all.findLast((backup) => {
      if (backup.undated) return false;
      const indexed = this.indexed[this.#positions.get(backup.id) ?? -1];
      if (indexed === undefined) return backup.covers(path);
      return spanIn(backup) !== undefined || isCovered(indexed.coverage, path);
    });
    if (newest === undefined || !this.#positions.has(newest.id)) return null;
    const span = spanIn(newest);
    const outcome = span === undefined ? 'noMatch' : versions.outcomeOf(span);
    return outcome === 'match' || (outcome === 'noMatch' ? false : null);
  }
}
