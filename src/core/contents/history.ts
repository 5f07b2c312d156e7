import type { Content, ContentsObject } from '../ports';

/** The state of one object in one backup. */
export interface ObjectInBackup {
  /** The ID of the backup. */
  id: string;
  /** When the backup was made, in ISO 8601. */
  created: string;
  /** The backup covers the whole cluster, so an object that it lacks did not exist. */
  isComplete: boolean;
  object: Pick<ContentsObject, 'kind' | 'size' | 'fingerprint'> | undefined;
}

/** A version of an object, with the first backup that contains it. */
export interface ObjectVersion {
  change: 'added' | 'changed' | 'removed';
  id: string;
  created: string;
  /** The last backup before the change. Absent for the version in the oldest backup. */
  after?: { id: string; created: string };
  /** Absent if the object was removed. */
  kind?: string;
  size?: number;
  /** Secrets are masked. Absent if it was not requested, or is too long to show as text. */
  content?: Content;
}

/** Builds the history of an object from its backups, which are added oldest first. */
export class ObjectHistory {
  readonly versions: ObjectVersion[] = [];
  #last: ObjectInBackup | undefined;

  /** @returns the version that starts with this backup, if the object has changed */
  add(state: ObjectInBackup): ObjectVersion | undefined {
    const { id, created, isComplete, object } = state;
    if (object === undefined && !isComplete) return undefined;
    const before = this.#last;
    this.#last = state;
    if (object?.fingerprint === before?.object?.fingerprint) return undefined;
    const version: ObjectVersion = {
      change: object === undefined ? 'removed' : before?.object === undefined ? 'added' : 'changed',
      id,
      created,
      ...(before !== undefined && { after: { id: before.id, created: before.created } }),
      ...(object !== undefined && { kind: object.kind, size: object.size }),
    };
    this.versions.push(version);
    return version;
  }
}
