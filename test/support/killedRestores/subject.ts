import type { StepProxy } from './stepProxy';

/**
 * The objects of each test. The backup has all but `added`, and the restore chooses all but `other`. Since the backup,
 * `lost` may be deleted, and only `steady` is unchanged.
 */
export const NAMES = ['first', 'second', 'lost', 'steady', 'added', 'other'] as const;
export type Name = (typeof NAMES)[number];

/** The value of each object. Undefined if it does not exist. */
export type State = Record<Name, string | undefined>;

/** A running cluster. It is read and written with the vendor's programs or API, and not through the proxy. */
export interface Subject {
  /** Its entry in the configuration, with the address of the proxy. */
  entry: Record<string, unknown>;
  env?: Record<string, string>;
  proxy: StepProxy;
  /** The ID of a process in whose network the commands must run. */
  network?: number;
  read: (name: Name) => Promise<string | undefined>;
  write: (name: Name, value: string) => Promise<unknown>;
  /** The object exists. */
  remove: (name: Name) => Promise<unknown>;
  /** Waits for what the cluster goes on with after the kill. */
  settle?: () => Promise<unknown>;
  /** For a platform: whether the restores that start from now on fail. */
  failRestores?: (fails: boolean) => void;
  stop: () => Promise<unknown>;
}

export const WAYS_OUT = [
  'repair --finish',
  'repair --go-back',
  'the same restore',
  'restore --go-back',
  'repair --keep',
] as const;
export type WayOut = (typeof WAYS_OUT)[number];

export interface RestoreKind {
  /** What a restore writes: the chosen objects, or the whole state, by itself or by a platform. */
  replaces: 'objects' | 'everything' | 'onPlatform';
  /** The arguments that choose the objects, or that answer the plan's questions. */
  args?: readonly string[];
  /** Further arguments of each command that restores. */
  wayOutArgs?: readonly string[];
  /** A request of the safety backup. Default: the first request after the record is written. */
  saves?: RegExp;
  /** The requests that restore something, among those after the safety backup. */
  writes: RegExp;
  /** The body of a successful response to these. Absent if the restore writes with more than one request. */
  acknowledgement?: Buffer | string;
  /** The comparison can't tell a program's later write from a write that has failed. */
  missesLaterWrites?: boolean;
  /** Without `--conflict`, it replaces what differs. */
  replacesByDefault?: boolean;
  /** The type has no undo, so going back keeps what the restore has created. */
  keepsCreated?: boolean;
  /** An object that it has begun to create stays half restored after going back, so those tests create none. */
  leavesCreatedUnfinished?: boolean;
  /** Whether a backup is made of the half-restored state. Marked files and platforms have tests of their own for that. */
  testsMixedBackup?: boolean;
  /** The ways out that run by default, for a type whose restores are slow. Default: all. */
  sample?: readonly WayOut[];
}

/** Returns the arguments that choose each object of the backup but `other`. */
export function choosing(pathOf: (name: Name) => string): string[] {
  return (['first', 'second', 'lost', 'steady'] as const).flatMap((name) => [
    '--only',
    pathOf(name),
  ]);
}
