import type {
  HostedBackup,
  HostedListing,
  HostedRef,
  RestoreChoices,
  BackupChoices,
} from '../model';
import type { PlanLine, RemovePlan } from '../plan';
import type { RetentionChange, RetentionPlan, RetentionSettings } from '../retention/settings';
import type { BackupRequest, BackupSource } from './backup';
import type { RunContext } from './run';

/** Backups that lie on the platform. */
export interface HostedBackups {
  list(context: RunContext): Promise<HostedListing>;
  /**
   * Makes one and follows it to its end.
   * @throws with the platform's own reason where it failed
   */
  create(request: BackupRequest, context: RunContext): Promise<HostedBackup>;
  /** Its bytes; capability `hosted.fetch`. */
  fetch?(id: string, context: RunContext): Promise<BackupSource>;
  /** What a restore of it would do, asked of the platform and changing nothing; capability `hosted.restore`. */
  planRestore?(request: HostedRestoreRequest, context: RunContext): Promise<HostedRestoreLines>;
  /**
   * Restores it and follows that to its end. Asked for once, never repeated by itself.
   * @returns the backup as the platform tells it afterwards
   * @throws with the platform's own reason where it failed
   */
  restore?(request: HostedRestoreRequest, context: RunContext): Promise<HostedBackup>;
  /**
   * Where a restore can be rehearsed, beside all that is there; capability `hosted.rehearse`. Nothing is made yet.
   * @param ref left out: the backup that a rehearsal is about as a rule
   */
  rehearsal?(ref: HostedRef | undefined, context: RunContext): Promise<HostedRehearsal>;
  /** Removes such a place with all that is in it, and nothing else. */
  removeRehearsal?(place: string, context: RunContext): Promise<void>;
  /** What has to be known before it is deleted; capability `hosted.remove`. */
  planRemove?(ref: HostedRef, context: RunContext): Promise<RemovePlan<HostedBackup>>;
  /** Deletes it and follows that to its end; capability `hosted.remove`. */
  remove?(ref: HostedRef, context: RunContext): Promise<void>;
}

/** A place of its own for a rehearsal. */
export interface HostedRehearsal {
  ref: HostedRef;
  /** As the platform calls it: the name of an environment. */
  place: string;
  /** Lead a restore there (`HostedRestoreRequest.choices`). */
  answers: Readonly<Record<string, string>>;
}

/** What a restore on the platform works with. */
export interface HostedRestoreRequest {
  ref: HostedRef;
  choices: Pick<RestoreChoices, 'accept' | 'answers'>;
  /** The person wants a backup of the present state first; the operation makes it. */
  safetyBackup: boolean;
}

/** The platform's own part of such a plan. */
export interface HostedRestoreLines {
  backup: HostedBackup;
  items: PlanLine[];
  /** How the safety backup is made (`HostedBackups.create`). */
  safety?: BackupChoices;
  /** Why no safety backup can be made; then none is. */
  noSafetyBackup?: string;
}

/** How long a platform keeps backups, as it says itself. */
export interface HostedRetention {
  read(context: RunContext): Promise<RetentionSettings>;
  /** What a change would send, and what will be there then. @throws where it can't be asked for */
  plan(change: RetentionChange, context: RunContext): Promise<RetentionPlan>;
  /** Sends it. @throws `core.planChanged` where the settings are others than in the plan */
  write(plan: RetentionPlan, context: RunContext): Promise<RetentionSettings>;
}
