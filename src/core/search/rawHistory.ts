import { RAW_KIND } from '../contents/rawRecords';
import type { IndexedBackup, Span } from '../index/table';
import type { Contents } from '../ports';
import type { Timeline } from './periods';
import { type SearchQuery, searchRaw } from './search';
import type { HistoryMatch } from './searchResults';

/** Searches the raw records of a cluster's backups. They are not in the index, so each backup has to be read. */
export class RawHistory {
  /** The records with secrets that were not searched. */
  readonly masked = new Set<string>();
  readonly undecoded = new Set<string>();
  /** The paths of the matching records, by the backup's ID. */
  readonly #matching = new Map<string, Set<string>>();
  /** The records that were searched only in part, in any backup. */
  readonly #hasSecrets = new Set<string>();
  /** The records that have the text in a backup in which their object has not. */
  readonly #found = new Set<string>();

  constructor(
    private readonly text: string,
    private readonly query: Pick<SearchQuery, 'by' | 'secrets'>,
  ) {}

  /** @returns the records that match for the first time */
  async search(id: string, contents: Contents, signal: AbortSignal): Promise<string[]> {
    const known = this.#found.size;
    const matching = new Set<string>();
    for await (const { path, outcome, isNew } of searchRaw(
      contents,
      this.text,
      this.query,
      signal,
    )) {
      if (outcome === 'match') matching.add(path);
      else this.#hasSecrets.add(path);
      if (isNew) (outcome === 'match' ? this.#found : this.masked).add(path);
    }
    this.#matching.set(id, matching);
    for (const path of contents.undecoded ?? []) this.undecoded.add(path);
    return [...this.#found].slice(known);
  }

  matches(
    indexed: readonly IndexedBackup[],
    timeline: Timeline,
    paths = [...this.#found],
  ): HistoryMatch[] {
    return paths.map((path) => {
      const searched = (at: number) => this.#matching.get(indexed[at]?.id ?? '');
      // A version without an outcome is not known: its backup could not be read, or its secrets were not searched.
      const spans = indexed.flatMap((_, at): Span[] =>
        searched(at)?.has(path) === false && !this.#hasSecrets.has(path)
          ? []
          : [{ first: at, last: at, kind: RAW_KIND, size: 0, fingerprint: '' }],
      );
      const outcomeOf = ({ first }: Span) => (searched(first)?.has(path) ? 'match' : undefined);
      const versions = { path, spans, outcomeOf };
      return {
        path,
        kind: RAW_KIND,
        by: 'value',
        periods: timeline.periods(versions),
        inNewest: timeline.inNewest(versions),
      };
    });
  }
}
