import type { ComparedObject } from '../../shared/objects/changes';
import type { NomadClient } from '../api/client';

export interface Access {
  client: NomadClient;
  signal: AbortSignal;
}

/** Why an object is not written. With a code, the user may accept that. */
export interface Obstacle {
  reason: string;
  code?: string;
}

export interface LiveObject extends ComparedObject {
  obstacle?: Obstacle | undefined;
  /** The task groups for which Nomad finds no node, each with the cause. */
  unplaced?: string[];
  /** What a write does to the running allocations of a job. */
  interruption?: 'stops' | 'restarts' | undefined;
}

/** An object of a snapshot that can be written on its own. Texts about it never contain its secrets. */
export interface NomadObject {
  /** The namespace that must exist first. */
  namespace?: string;
  /** Its index in the snapshot, as check-and-set uses it. */
  index: number;
  /** Whether it is a job that loses its claims when it is purged. */
  hasStickyVolumes?: boolean;
  /** The paths of the variables that a job reads. */
  variables?: readonly string[];
  /** Changes nothing. @param hasNamespace false if the namespace is yet to be created */
  compare(access: Access, hasNamespace: boolean): Promise<LiveObject>;
  /** @returns false if the object in the cluster does not have this index; 0 means that it must not exist */
  write(access: Access, index: number): Promise<boolean>;
  /** Returns what is missing after a write, besides the differences of `compare`. */
  missingParts?(): string[];
  /** Removes its secrets from a message in which Nomad quotes it. */
  mask?(text: string): string;
  /** What the plan says about deleting it. */
  deletion: Pick<LiveObject, 'reason' | 'obstacle'>;
  /** @returns false if the object in the cluster no longer has the index of the snapshot */
  delete(access: Access): Promise<boolean>;
}

export const MISSING: LiveObject = { index: 0, same: false, differences: [] };
