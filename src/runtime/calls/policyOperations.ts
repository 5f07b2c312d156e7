import { isHostedMode } from '../../core/backups/hostedPolicy';
import type { FolderRetention } from '../../core/config/policy';
import { defined } from '../../core/util/defined';
import { toErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import { type BackupStorage, backupStorageOf } from '../../core/operations/backupStorage';
import {
  beginPrune,
  isStoppedByGuard,
  planPrune,
  prune,
  type PrunePlan,
  type PruneResult,
  pruneStoppedError,
  type RecordPrune,
} from '../../core/operations/prune/prune';
import {
  deletedWhileVerified,
  listPolicyBackups,
  type RecordRun,
  scheduledBackup,
  type ScheduledRun,
  scheduledVerification,
  unlessDeleted,
  type VerificationRun,
} from '../../core/operations/scheduledRuns';
import { folderSource } from '../../core/operations/storedSource';
import { throttleSource } from '../../core/operations/streams';
import { type CheckResult, verifyUnattended } from '../../core/operations/verify/verifyBackup';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import type { RetentionStop } from '../../core/retention/guards';
import { formatIntervalText } from '../../core/time/interval';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { loadEncryptor, withClusterDependencies } from '../cluster/createClusterDependencies';
import { formatOfSource } from '../cluster/sourceFormat';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import type { Runtime, ActivityParams } from './runtime';
import { verifyAndIndex } from '../indexing/verifyAndIndex';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { sharedReadingSince } from '../../core/schedule/verificationDue';
import { assertNoRestoreAwaited } from '../newMachine/awaitedRestore';
import { storeConfiguration } from '../newMachine/storeConfiguration';
import { dataVerifier } from '../reading/dataVerifier';
import { claimData, freeUnusedData } from '../storage/unusedData';

/** A cluster's subfolder of a backup folder. Using it needs no connection and no secret. */
export interface BackupFolderLocation {
  /** Absolute path of the backup folder. */
  backupFolder: string;
  /** The cluster's name. */
  cluster: string;
}

/**
 * Where a policy's backups are: a cluster's subfolder of a backup folder, or wherever the policy's mode stores them,
 * which may need a connection to the cluster.
 */
export type PolicyLocation =
  BackupFolderLocation | { cluster: ResolvedCluster; mode?: string | undefined };

type PruneParams = ActivityParams &
  PolicyLocation & {
    policy: FolderRetention;
    plan?: PrunePlan | undefined;
    /** To free the space of incremental backups. */
    decryption?: DecryptionSecrets | undefined;
    known?: RetentionStop['code'] | undefined;
  };

interface CheckParams
  extends ActivityParams, BackupFolderLocation, Pick<VerificationRun, 'id' | 'schedule'> {
  decryption: DecryptionSecrets;
  /** Bytes per second. */
  rate?: number | undefined;
  /** Reads only about so many bytes of each repository. If more is due, there is no result yet. */
  portion?: number | undefined;
}

/** Operations that apply a policy, for a user or for the agent. */
export function createPolicyOperations({ options, record, onCluster, threaded }: Runtime) {
  const backupFolderOf = (
    { backupFolder }: Pick<BackupFolderLocation, 'backupFolder'>,
    { log }: RunContext,
  ) => openBackupFolder(backupFolderOptions(backupFolder, log));

  function onSide<T>(
    location: PolicyLocation,
    context: RunContext,
    run: (side: BackupStorage) => Promise<T>,
  ) {
    if ('backupFolder' in location)
      return run({ backupFolder: backupFolderOf(location, context), cluster: location.cluster });
    return withClusterDependencies(location.cluster, options, context.log, (deps) =>
      run(backupStorageOf(deps, location.mode)),
    );
  }

  const plan = (p: PolicyLocation & { policy: FolderRetention }, context: RunContext) =>
    onSide(p, context, (side) => planPrune({ ...side, policy: p.policy }, context));

  async function freeSpace(
    p: BackupFolderLocation & Pick<PruneParams, 'decryption'>,
    context: RunContext,
  ) {
    const { cluster: name, decryption = {} } = p;
    const keys = async () => ({
      state: options.state,
      encryptor: await loadEncryptor(),
      decryption,
    });
    await freeUnusedData({ backupFolder: backupFolderOf(p, context), name }, keys, context);
  }

  return {
    /** Frees the space of incremental backups that were deleted earlier. */
    freeSpace,

    /** What a policy would delete now, and why. */
    planPrune: plan,

    /**
     * Deletes what the policy does not keep; with `plan`, only backups in that plan. An activity is recorded only if a
     * backup is deleted or pruning is blocked.
     *
     * @param p `known`: the code that blocked pruning before, which is not recorded again
     */
    async prune({ activityId, ...p }: PruneParams, context: RunContext): Promise<PruneResult> {
      const currentPlan = await onSide(p, context, (side) =>
        beginPrune({ ...side, policy: p.policy }, context),
      );
      const deleteCount = currentPlan.items.filter(({ keep }) => !keep).length;
      const { stopped } = currentPlan;
      // Waiting for the time to be confirmed is no failure: a machine that was off does that too.
      const isNewFailure =
        isStoppedByGuard(currentPlan) &&
        stopped?.code !== p.known &&
        stopped?.code !== 'clockJumped';
      if (deleteCount === 0 && !isNewFailure) {
        if ('backupFolder' in p) await freeSpace(p, context);
        return { removed: [], frees: 0, ...defined({ stopped }) };
      }
      const { policy, plan: shownPlan } = p;
      const activity = {
        kind: 'prune' as const,
        id: activityId,
        cluster: p.cluster,
        subject:
          deleteCount === 1 ? '1 backup' : `${deleteCount === 0 ? 'no' : deleteCount} backups`,
        // A plan means that a user started this.
        scheduled: shownPlan === undefined,
      };
      const failure = ({ stopped: by }: PruneResult) => by && toErrorInfo(pruneStoppedError(by));
      const recorded: RecordPrune = (c, run) => record(activity, c, run, undefined, failure);
      if ('backupFolder' in p)
        await claimData({ backupFolder: backupFolderOf(p, context), name: p.cluster }, context);
      const result = await onSide(p, context, (side) =>
        prune({ ...side, policy, plan: shownPlan }, context, recorded),
      );
      if ('backupFolder' in p) await freeSpace(p, context);
      return result;
    },

    /** Pins or unpins a backup. */
    pin: (p: BackupFolderLocation & { id: string; pin: boolean }, context: RunContext) =>
      backupFolderOf(p, context).update(p.id, ({ pin: _, ...manifest }) =>
        p.pin ? { ...manifest, pin: true } : manifest,
      ),

    /**
     * Makes a scheduled backup, into the backup folder or on the platform, and returns its ID. If it finds under the
     * cluster's lock that one was started in the meantime, it returns undefined and records no activity.
     */
    scheduledBackup: onCluster(
      async (deps, run: ActivityParams & ScheduledRun & { cluster: ResolvedCluster }, context) => {
        const { activityId: id, cluster } = run;
        const subject = formatIntervalText(run.schedule);
        const about = { kind: 'backup', id, cluster, subject, scheduled: true } as const;
        const recorded: RecordRun = (c, make) => record(about, c, make, (made) => made.id);
        await assertNoRestoreAwaited(cluster);
        const made = await scheduledBackup(threaded(deps), run, recorded, context);
        if (made !== undefined && !isHostedMode(deps, run.mode))
          await storeConfiguration(cluster, context);
        return made;
      },
    ),

    /**
     * Lists the backups that a policy applies to. With a cluster, its mode decides between backup folder and platform.
     * With a backup folder, no secret is needed.
     */
    policyBackups: (p: PolicyLocation, context: RunContext) =>
      onSide(p, context, (side) => listPolicyBackups(side, context)),

    /**
     * Verifies a backup at a limited rate and saves the result in its manifest. If the private key is not on this
     * machine, only the checksum of the stored file is verified. Returns undefined if another process is already
     * verifying.
     */
    async scheduledCheck({ activityId, decryption, rate, ...p }: CheckParams, context: RunContext) {
      const check = async (backup: BackupFile, c: RunContext) => {
        const { incremental, verification } = backup.manifest;
        const since = sharedReadingSince(p.schedule, verification, c.clock.now());
        const verifier = (inner: RunContext, maxBytes?: number) =>
          dataVerifier(backup.path, decryption, { since, rate, maxBytes }, inner);
        if (incremental !== undefined && p.portion !== undefined) {
          const { dataRead } = await verifier(c, p.portion)(incremental);
          if (dataRead === undefined) return undefined;
        }
        // Never a copy, because the result is that of this file.
        const unthrottled = folderSource(backupFolderOf(p, c), backup);
        const activity = {
          kind: 'verify' as const,
          id: activityId,
          cluster: p.cluster,
          subject: unthrottled.name,
          scheduled: true,
        };
        return record(
          activity,
          c,
          async (inner): Promise<CheckResult | undefined> => {
            const stored =
              rate === undefined
                ? unthrottled
                : { ...unthrottled, ...throttleSource(unthrottled, rate, inner.signal) };
            const backupFolder = backupFolderOf(p, inner);
            const deps = {
              encryptor: await loadEncryptor(),
              decryption,
              format: await formatOfSource(unthrottled),
            };
            const verifying = verifyAndIndex(
              backup,
              { ...threaded(deps), backupFolder },
              inner.log,
              (indexing) =>
                verifyUnattended(
                  { ...stored, backup },
                  { ...indexing, verifyData: verifier(inner) },
                  inner,
                ),
            );
            return unlessDeleted(backupFolder, p.id, verifying, inner);
          },
          (checked) => checked && p.id,
          (checked) => (checked === undefined ? deletedWhileVerified(backup) : checked.error),
        );
      };
      const result = await scheduledVerification(
        { ...p, backupFolder: backupFolderOf(p, context) },
        check,
        context,
      );
      return result?.verification;
    },
  };
}
