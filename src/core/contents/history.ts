import type { Content, Thing } from '../ports';

/** What a backup says of one thing. */
export interface Look {
  /** Id of the backup. */
  id: string;
  /** When it was made, ISO 8601. */
  created: string;
  /** All of the cluster is in it: what it lacks was not there. */
  isWhole: boolean;
  thing: Pick<Thing, 'kind' | 'size' | 'fingerprint'> | undefined;
}

/** A state of a thing, from the backup on in which it was first seen. */
export interface Version {
  change: 'added' | 'changed' | 'removed';
  id: string;
  created: string;
  /** The last backup without it: the change came after that one. Left out for the state in the oldest. */
  after?: { id: string; created: string };
  /** Of what was not removed. */
  kind?: string;
  size?: number;
  /** With its secrets masked; left out where nobody asked, and of what is too long to be read as a text. */
  content?: Content;
}

/** Puts a thing's history together, one backup after the other, the oldest first. */
export class History {
  readonly versions: Version[] = [];
  #last: Look | undefined;

  /** @returns the version that begins with this backup */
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
