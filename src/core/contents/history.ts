import type { Content, Thing } from '../ports';

/** The state of one object in one backup. */
export interface Look {
  /** The ID of the backup. */
  id: string;
  /** When the backup was made, in ISO 8601. */
  created: string;
  /** The backup covers the whole cluster, so an object that it lacks did not exist. */
  isWhole: boolean;
  thing: Pick<Thing, 'kind' | 'size' | 'fingerprint'> | undefined;
}

/** A version of an object, with the first backup that contains it. */
export interface Version {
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
export class History {
  readonly versions: Version[] = [];
  #last: Look | undefined;

  /** @returns the version that starts with this backup, if the object has changed */
  add(look: Look): Version | undefined {
    const { id, created, isWhole, thing } = look;
    if (thing === undefined && !isWhole) return undefined;
    const before = this.#last;
    this.#last = look;
    if (thing?.fingerprint === before?.thing?.fingerprint) return undefined;
    const version: Version = {
      change: thing === undefined ? 'removed' : before?.thing === undefined ? 'added' : 'changed',
      id,
      created,
      ...(before !== undefined && { after: { id: before.id, created: before.created } }),
      ...(thing !== undefined && { kind: thing.kind, size: thing.size }),
    };
    this.versions.push(version);
    return version;
  }
}
