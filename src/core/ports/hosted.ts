import type {
  HostedBackup,
  HostedListing,
  HostedRef,
  RestoreChoices,
  BackupChoices,
} from '../model/model';
import type { PlanLine, RemovePlan } from '../model/plan';
import type { BackupRequest, BackupSource } from './backup';
import type { RunContext } from '../model/run';
import type { RetentionChange, RetentionPlan, RetentionSettings } from './retention';

/** The backups that are stored on the platform. As in `Capabilities`, an action is offered if it is implemented. */
export interface HostedBackups {
  /** Heading in the tree: "On the managers". */
  title: string;
  /** The name for `HostedBackup.group`: "Environment". */
  group?: string;
  /** What a restore of such a backup replaces and what it does not touch, in a sentence, for the tree and the pages. */
  covers?: string;
  /** The names of the `HostedBackup.facts` that say something new to people. The others are for `--json` and `--wide`. */
  shownFacts?: readonly string[];
  list(connections: unknown, context: RunContext): Promise<HostedListing>;
  /**
   * Makes a backup and waits until it has finished.
   * @throws the platform's error
   */
  create(connections: unknown, request: BackupRequest, context: RunContext): Promise<HostedBackup>;
  /** Stores a pin on the platform. Without it, only the machines that share the backup folder respect a pin. */
  pin?(
    connections: unknown,
    change: { id: string; pin: boolean },
    context: RunContext,
  ): Promise<void>;
  /** Downloads a backup to the backup folder. */
  download?: {
    open(connections: unknown, id: string, context: RunContext): Promise<BackupSource>;
  };
  restore?: {
    /** Asks the platform what a restore would do, and changes nothing. */
    plan(
      connections: unknown,
      request: HostedRestoreRequest,
      context: RunContext,
    ): Promise<HostedRestoreLines>;
    /**
     * Restores a backup and waits until that has finished. It is never retried automatically.
     * @returns the backup as the platform reports it afterwards
     * @throws the platform's error
     */
    run(
      connections: unknown,
      request: HostedRestoreRequest,
      context: RunContext,
    ): Promise<HostedBackup>;
    /** Lists the restores of a backup, newest first. The platform goes on with one whose caller was killed. */
    list(connections: unknown, ref: HostedRef, context: RunContext): Promise<PlatformRestore[]>;
  };
  remove?: {
    plan(
      connections: unknown,
      ref: HostedRef,
      context: RunContext,
    ): Promise<RemovePlan<HostedBackup>>;
    /** Deletes a backup and waits until that has finished. */
    run(connections: unknown, ref: HostedRef, context: RunContext): Promise<void>;
  };
  /** A restore can be rehearsed manually in a separate environment. */
  rehearse?: {
    /**
     * Chooses the environment, without creating it yet.
     * @param ref default: the backup that is normally rehearsed
     */
    prepare(
      connections: unknown,
      ref: HostedRef | undefined,
      context: RunContext,
    ): Promise<HostedRehearsal>;
    /**
     * Returns an acceptable blocker for each effect outside the environment that the platform can't prevent.
     * @param group that of the backup, or the `environment` in the origin of a file
     */
    risks?(
      connections: unknown,
      group: string | undefined,
      context: RunContext,
    ): Promise<PlanLine[]>;
    /** Deletes a rehearsal's environment with its contents, and nothing else. */
    cleanUp(connections: unknown, environment: string, context: RunContext): Promise<void>;
  };
}

export interface PlatformRestore {
  id: string;
  state: 'running' | 'done' | 'failed';
}

/** The separate environment of a rehearsal. */
export interface HostedRehearsal {
  ref: HostedRef;
  /** The environment's name on the platform. */
  place: string;
  /** The answers that direct a restore to this environment (`HostedRestoreRequest.choices`). */
  answers: Readonly<Record<string, string>>;
}

/** The input for a restore on the platform. */
export interface HostedRestoreRequest {
  ref: HostedRef;
  choices: Pick<RestoreChoices, 'accept' | 'answers'>;
  /** The user wants a safety backup. The core makes it, not the adapter. */
  safetyBackup: boolean;
}

/** The platform's part of a restore plan. */
export interface HostedRestoreLines {
  backup: HostedBackup;
  items: PlanLine[];
  /** How the safety backup is made (`HostedBackups.create`). */
  safety?: BackupChoices;
  /** Why no safety backup can be made. The restore is then refused, unless the user wants none. */
  noSafetyBackup?: string;
  /** The target has no data that a safety backup could save. */
  needsNoSafetyBackup?: true;
  /** The IDs of the records whose half-restored places all get good data. */
  endsRecords?: string[];
}

/** The platform's own retention settings. */
export interface HostedRetention {
  read(context: RunContext): Promise<RetentionSettings>;
  /**
   * Returns the request that a change would send, and its effect.
   * @throws if the change can't be requested
   */
  plan(change: RetentionChange, context: RunContext): Promise<RetentionPlan>;
  /**
   * Sends the change.
   * @throws `core.planChanged` if the settings differ from those in the plan
   */
  write(plan: RetentionPlan, context: RunContext): Promise<RetentionSettings>;
}
