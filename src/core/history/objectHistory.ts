import type { IndexedBackup, Span } from '../index/table';
import type { ContentsObject } from '../ports';
import type { ShownVersion } from '../contents/changeTexts';
import { isCovered } from '../contents/compare';
import { type Fingerprints, isSameVersion, lacksValue } from '../contents/fingerprint';
import type { DatedBackup } from '../backups/datedBackup';

/** The state of one object in one backup. */
export interface ObjectInBackup extends DatedBackup {
  /** The backup covers the path, so an object that it lacks did not exist. */
  isCovered: boolean;
  object: (Pick<ContentsObject, 'kind' | 'size'> & Fingerprints) | undefined;
}

/** A version of an object, with the first backup that contains it. */
export interface ObjectVersion extends ObjectChange {
  /** Absent if the object was removed. */
  kind?: string;
  size?: number;
  /** Absent if it was not requested, or its backup could not be read. */
  shown?: ShownVersion;
}

/** Builds the history of an object from its backups, which are added oldest first. */
export class ObjectHistory {
  readonly versions: ObjectVersion[] = [];
  #last: ObjectInBackup | undefined;
  /** The last backup since the last change that does not lack the value. */
  #lastWithValue: ObjectInBackup | undefined;

  add(state: ObjectInBackup): void {
    const { object } = state;
    if (state.undated) {
      if (object !== undefined) this.#addVersion(state, undefined);
      return;
    }
    if (object === undefined && !state.isCovered) return;
    const last = this.#last;
    const withValue = this.#lastWithValue;
    if (!isSame(last, state)) this.#addVersion(state, last);
    else if (withValue && !isSame(withValue, state)) this.#addVersion(state, withValue);
    this.#last = state;
    if (object === undefined || !lacksValue(object)) this.#lastWithValue = state;
    else if (!isSame(last, state)) this.#lastWithValue = undefined;
  }

  #addVersion(
    { id, created, undated, object }: ObjectInBackup,
    before: ObjectInBackup | undefined,
  ): void {
    this.versions.push({
      change: object === undefined ? 'removed' : before?.object === undefined ? 'added' : 'changed',
      id,
      created,
      ...(undated && { undated }),
      ...(before !== undefined && { after: { id: before.id, created: before.created } }),
      ...(object !== undefined && { kind: object.kind, size: object.size }),
    });
  }
}

function isSame(before: ObjectInBackup | undefined, { object }: ObjectInBackup): boolean {
  const earlier = before?.object;
  return earlier && object ? isSameVersion(earlier, object) : earlier === object;
}

/**
 * Returns the versions of an object in the index, oldest first. A search asks this for every match, so the backups
 * inside a span or a gap are skipped: only the first and the last can be next to a change.
 */
export function versionsOf(
  backups: readonly IndexedBackup[],
  path: string,
  spans: readonly Span[],
): ObjectVersion[] {
  const history = new ObjectHistory();
  const addEnds = (first: number, last: number, object?: Span) => {
    const add = (at: number) => {
      const backup = backups[at];
      if (backup === undefined || !(object ?? isCovered(backup.coverage, path))) return false;
      history.add({ ...backup, isCovered: true, object });
      return !backup.undated;
    };
    let start = first;
    let end = last;
    while (start <= end && !add(start)) start++;
    while (end > start && !add(end)) end--;
  };
  let next = 0;
  for (const span of spans) {
    addEnds(next, span.first - 1);
    addEnds(span.first, span.last, span);
    next = span.last + 1;
  }
  addEnds(next, backups.length - 1);
  return history.versions;
}

/** Returns the version that the one at this position has replaced. */
export function versionBefore(
  versions: readonly ObjectVersion[],
  at: number,
): ObjectVersion | undefined {
  const before = versions[at - 1];
  return before?.undated ? undefined : before;
}

/** A change of an object, with the first backup that shows it. */
export interface ObjectChange extends DatedBackup {
  change: 'added' | 'changed' | 'removed';
  /** The last backup before the change. Absent for the version in the oldest backup, and in an undated one. */
  after?: { id: string; created: string };
}
