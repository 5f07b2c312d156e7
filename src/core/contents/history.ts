import type { ContentsObject } from '../ports';
import type { DatedBackup } from '../search/searchResults';
import type { ShownVersion } from './changeTexts';
import { isSameVersion, lacksValue } from './fingerprint';
import type { Fingerprints } from './fingerprint';

/** The state of one object in one backup. */
export interface ObjectInBackup extends DatedBackup {
  /** The backup covers the path, so an object that it lacks did not exist. */
  isCovered: boolean;
  object: (Pick<ContentsObject, 'kind' | 'size'> & Fingerprints) | undefined;
}

/** A version of an object, with the first backup that contains it. */
export interface ObjectVersion extends DatedBackup {
  change: 'added' | 'changed' | 'removed';
  /** The last backup before the change. Absent for the version in the oldest backup, and in an undated one. */
  after?: { id: string; created: string };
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
    const [last, withValue] = [this.#last, this.#lastWithValue];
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

/** Returns the version that the one at this position has replaced. */
export function versionBefore(
  versions: readonly ObjectVersion[],
  at: number,
): ObjectVersion | undefined {
  const before = versions[at - 1];
  return before?.undated ? undefined : before;
}
