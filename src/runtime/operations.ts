import { ulid } from 'ulid';
import { throwIfCancelled } from '../core/errors';
import { planUndecidedFolders, surveyFolders } from '../core/operations/backup/surveyFolders';
import type { BackupChoices, HostedRef } from '../core/model/model';
import { backUp } from '../core/operations/backup/backup';
import { downloadHosted } from '../core/operations/backup/downloadHosted';
import { planBackup } from '../core/operations/backup/planBackup';
import type { BackupOptions } from '../core/operations/backup/backupRequest';
import { hostedAction } from '../core/operations/backupStorage';
import { planRestore } from '../core/operations/restore/planRestore';
import { isInBackupFolder, deleteBackup } from '../core/operations/prune/deleteBackup';
import { restore } from '../core/operations/restore/restore';
import { withLastRestored } from '../core/operations/restore/lastRestored';
import type { StoredSource } from '../core/operations/storedSource';
import { reportDamageBehind } from '../core/operations/verify/recordDamage';
import { isDamageCode } from '../core/operations/verifySource';
import { defined } from '../core/util/defined';
import { type AnyRestorePlan, isHostedPlan, type RemovePlan } from '../core/model/plan';
import { isHostedMode } from '../core/backups/hostedPolicy';
import type { DecryptionSecrets, RunContext, ClusterDependencies } from '../core/ports';
import { openBackupFolder } from '../backupFolder/backupFolder';
import { createActivityOperations } from './calls/activityOperations';
import { createConfigurationOperations } from './calls/configurationOperations';
import { type CopyHandOver, copyIfCallerIsGone } from './calls/copyHandOver';
import { createReadinessOperations } from './calls/readinessOperations';
import { SourceComparison } from './calls/sourceComparison';
import { createWatchOperations } from './calls/watchOperations';
import { openFolder } from './storage/openFolderOrCopies';
import { createClusterOperations } from './calls/clusterOperations';
import { createContentsOperations } from './calls/contentsOperations';
import { createDatabaseOperations } from './calls/databaseOperations';
import { createHistoryOperations } from './calls/historyOperations';
import { createIndexOperations } from './calls/indexOperations';
import { forgetDeletedBackups } from '../core/index/updateIndex';
import { reportLostData } from './reading/lostData';
import { readSource } from './reading/readSource';
import { createVerifyCopiesOperation } from './calls/verifyCopiesOperation';
import { createVerifyOperation } from './calls/verifyOperation';
import { createCopyOperations } from './calls/copyOperations';
import { inspectOperations } from './calls/inspectOperations';
import type { OperationsOptions } from './messages/workerMessages';
import { loadEncryptor, withClusterDependencies } from './cluster/createClusterDependencies';
import type { SourceRef } from './storage/sourceRef';
import { formatToRestore } from './cluster/sourceFormat';
import { createEncryptionOperations } from './calls/encryptionOperations';
import { createPassphraseOperations } from './calls/passphraseOperations';
import {
  type ComparingPlanOptions,
  planWithDifferences,
} from '../core/operations/restore/planWithDifferences';
import { deleteCaches, withCachesLoaded, withCachesStored } from './calls/planCaches';
import { createPolicyOperations } from './calls/policyOperations';
import { createRefillOperations } from './calls/refillOperations';
import { createRehearsalOperations } from './calls/rehearsalOperations';
import type { ResolvedCluster } from './cluster/resolvedCluster';
import { type ActivityParams, createRuntime } from './calls/runtime';
import { createUndoOperations } from './calls/undoOperations';
import { createVerdictOperations } from './calls/verdictOperations';
import { createSearchOperations } from './calls/searchOperations';
import { createBackupFolderOperations } from './calls/backupFolderOperations';
import { backupFolderOptions } from './storage/backupFolderOptions';
import { createDatabaseSetupOperations } from './calls/databaseSetupOperations';
import { createIncrementalSetupOperations } from './calls/incrementalSetupOperations';
import { claimData, freeUnusedData, keepDataForTrash } from './storage/unusedData';
import { warning } from '../core/model/planLines';
import { stopAwaitingRestore } from './newMachine/awaitedRestore';
import { findClustersAt, openClusterAt } from './newMachine/findClusters';
import { prepareRecoveredCluster } from './newMachine/prepareFolder';
import { storeConfiguration } from './newMachine/storeConfiguration';
import type { RestoreOptions, RestoreResult } from '../core/operations/restore/preparedRestore';
import { notWorkingError } from '../core/operations/restore/changeResults';
import { continueLine } from './newMachine/continueLine';

export type { ActivityParams } from './calls/runtime';
export type { OperationsOptions } from './messages/workerMessages';

/** All operations that a caller can request. Each can run in any process. */
export type Operations = ReturnType<typeof createOperations>;

interface BackupParams extends BackupOptions {
  cluster: ResolvedCluster;
  /** The answer to `vault.notMounted`: start a backup folder in this folder, or accept the one that is there. */
  newBackupFolder?: boolean | undefined;
}

interface RestoreSource {
  source: SourceRef;
  cluster: ResolvedCluster;
  /** Set if the source is encrypted differently from the target cluster's own backups. */
  decryption?: DecryptionSecrets | undefined;
}

type PlanParams = RestoreSource &
  Omit<ComparingPlanOptions, 'known'> & { known?: AnyRestorePlan | undefined };
type RestoreParams = ActivityParams & RestoreSource & RestoreOptions & CopyHandOver;
type DownloadParams = Pick<RestoreSource, 'decryption'> & {
  id: string;
  label?: string | undefined;
};

interface RemoveParams extends ActivityParams {
  plans: readonly RemovePlan[];
  /** For backups on a platform. */
  cluster?: ResolvedCluster | undefined;
  /** For all others. */
  backupFolder: string;
  /** To free the space of incremental backups. */
  decryption?: DecryptionSecrets | undefined;
  /** Disposes of a backup folder file, for example into the trash. By default, it is deleted permanently. */
  discard?: ((path: string) => Promise<void>) | undefined;
}

/** Puts adapters, formats, encryption and backup folders together behind one table of operations. */
export function createOperations(options: OperationsOptions) {
  const runtime = createRuntime(options);
  const { record, onCluster, asActivity, threaded } = runtime;
  const makeBackup = asActivity(
    async (deps, { cluster, newBackupFolder, ...of }: BackupParams, c) => {
      if (newBackupFolder && !isHostedMode(deps, of.mode))
        await openBackupFolder(backupFolderOptions(cluster.backupFolder, c.log)).begin();
      // For the backup and its stored configuration.
      if (!isHostedMode(deps, of.mode)) deps.encryptor.prepare?.(deps.encryption, 2);
      const made = await backUp(threaded(deps), of, c);
      if (made.backup === undefined) return made;
      await stopAwaitingRestore(cluster, c);
      await storeConfiguration(cluster, c);
      return made;
    },
    ({ label, on }) => ({ kind: 'backup', subject: label ?? on }),
    ({ backup }) => backup?.manifest.id,
  );
  return {
    ...createClusterOperations(runtime),
    ...createBackupFolderOperations(runtime),
    ...inspectOperations,
    ...createContentsOperations(runtime),
    ...createIndexOperations(runtime),
    ...createHistoryOperations(runtime),
    ...createSearchOperations(runtime),
    ...createCopyOperations(runtime),
    ...createRefillOperations(runtime),
    ...createRehearsalOperations(runtime),
    ...createDatabaseOperations(runtime),
    ...createPassphraseOperations(),
    ...createEncryptionOperations(),
    ...createIncrementalSetupOperations(runtime),
    ...createDatabaseSetupOperations(runtime),
    ...createPolicyOperations(runtime),
    ...createUndoOperations(runtime),
    ...createVerdictOperations(runtime),
    ...createActivityOperations(runtime),
    ...createWatchOperations(runtime),
    ...createConfigurationOperations(runtime),
    ...createReadinessOperations(runtime),
    findClustersAt,
    openClusterAt,
    prepareRecoveredCluster,

    /** Returns what a backup would do to the cluster, if its system has anything to report. */
    planBackup: onCluster(planBackup),

    /** The plan of a mode that needs none: only the folders that wait for a decision. */
    planUndecidedFolders: onCluster((deps, p: BackupChoices & { cluster: ResolvedCluster }, c) =>
      planUndecidedFolders(deps, p, p.cluster.connected.connection, c),
    ),

    surveyFolders: onCluster((deps, _, c) => surveyFolders(deps, c)),

    /** Backs up into the backup folder, or on the platform if the mode is `hosted`. */
    async backup(params: BackupParams & ActivityParams & CopyHandOver, context: RunContext) {
      const { handOverCopying: _, ...request } = params;
      const made = await makeBackup(request, context);
      if (made.backup !== undefined) await copyIfCallerIsGone(runtime, params, context);
      return made;
    },

    /** The answer to `vault.notMounted` before a restore, whose safety backup needs a backup folder. */
    beginBackupFolder: (p: { backupFolder: string }, c: RunContext) =>
      openBackupFolder(backupFolderOptions(p.backupFolder, c.log)).begin(),

    /** Downloads a backup from the platform to the backup folder. */
    fetchHosted: asActivity(
      (deps, { id, label, decryption }: DownloadParams, c) =>
        downloadHosted(threaded(deps, decryption), { id, label }, c),
      ({ id }) => ({ kind: 'fetch', subject: id }),
      ({ manifest }) => manifest.id,
    ),

    /** Plans the deletion of a backup on the platform. */
    planHostedRemove: onCluster((deps, p: { ref: HostedRef }, c) =>
      hostedAction(deps, 'remove').plan(deps.adapter.connections, p.ref, c),
    ),

    verify: createVerifyOperation(runtime),
    verifyCopies: createVerifyCopiesOperation(runtime),

    /** Plans the restore of a backup in the backup folder, of a file, or of a backup on the platform. */
    async planRestore(params: PlanParams, context: RunContext): Promise<AnyRestorePlan> {
      const { source, cluster, decryption = cluster.decryption, known, ...planOptions } = params;
      if (source.kind === 'hosted') {
        const { kind: _, ...ref } = source;
        return withClusterDependencies(cluster, options, context.log, (deps) =>
          planRestore(ref, deps, planOptions, context),
        );
      }
      const earlier =
        known && !isHostedPlan(known) ? await withCachesLoaded(known, options.state) : undefined;
      const plan = { ...planOptions, known: earlier };
      const namedId = source.kind === 'backup' ? source.id : undefined;
      const read = async (stored: StoredSource) => {
        const made = await withClusterDependencies(cluster, options, context.log, async (own) => {
          const reading = { ...own, ...defined({ decryption }) };
          const format = await formatToRestore(stored, reading, context);
          const deps = threaded({ ...reading, format });
          const comparison = new SourceComparison(stored, deps, options, context);
          return planWithDifferences(stored, deps, plan, comparison, context);
        });
        await reportLostData(made, stored, decryption, context);
        if (stored.rivals !== undefined)
          made.items.push(
            warning('core.severalFolders', 'Check that this is the right backup', stored.rivals),
          );
        const isNamedFile = stored.copy === undefined && stored.backup?.manifest.id === namedId;
        const isDamaged = made.items.some(({ code }) => isDamageCode(code));
        return isNamedFile || isDamaged
          ? made
          : { ...made, ...defined({ readFrom: stored.backup?.path }) };
      };
      const made = await readSource(source, context, read, { only: earlier?.readFrom });
      return withCachesStored(made, options.state);
    },

    /**
     * Deletes the planned backups one by one. Each deletion is an activity, and `activityId` is the ID of the first.
     */
    async remove(params: RemoveParams, context: RunContext) {
      const { plans, cluster, backupFolder: location, discard, decryption = {} } = params;
      const backupFolder = openFolder(location, context.log);
      const names = plans.flatMap(({ backup }) =>
        isInBackupFolder(backup) ? backup.manifest.cluster : [],
      );
      for (const name of new Set(names)) await claimData({ backupFolder, name }, context);
      for (const [done, plan] of plans.entries()) {
        throwIfCancelled(context.signal);
        context.progress({ phase: 'Deleting', done, total: plans.length });
        const { backup } = plan;
        const [of, subject, backupId] = isInBackupFolder(backup)
          ? [backup.manifest.cluster, backup.manifest.file, backup.manifest.id]
          : [cluster, backup.name];
        if (of === undefined) throw new Error(`Whose platform keeps ${subject}?`);
        const run = (c: RunContext) =>
          typeof of === 'string'
            ? deleteBackup({ backupFolder, cluster: of }, plan, c, discard)
            : withClusterDependencies(of, options, c.log, (platform) =>
                deleteBackup(
                  { backupFolder: platform.backupFolder, cluster: platform.name, platform },
                  plan,
                  c,
                ),
              );
        if (discard && isInBackupFolder(backup))
          await keepDataForTrash(backup, backupFolder, context);
        const id = done === 0 ? params.activityId : undefined;
        await record({ kind: 'delete', id, cluster: of, subject }, context, run, () => backupId);
      }
      const deps = { backupFolder, encryptor: await loadEncryptor(), decryption: {} };
      for (const name of new Set(names)) {
        await forgetDeletedBackups({ ...deps, name }, context.log);
        const keys = { encryptor: deps.encryptor, decryption, state: options.state };
        await freeUnusedData({ backupFolder, name }, () => Promise.resolve(keys), context);
      }
    },

    async restore({ source, decryption, ...params }: RestoreParams, context: RunContext) {
      const { plan, activityId = ulid() } = params;
      const isRehearsal = isHostedPlan(plan) && plan.rehearsedIn !== undefined;
      const restoreOptions = {
        ...params,
        activityId,
        recordId: isRehearsal ? undefined : activityId,
      };
      const run = (
        subject: string,
        work: (deps: ClusterDependencies, c: RunContext) => Promise<RestoreResult>,
      ) =>
        asActivity(
          (deps, _, c) => work(threaded(deps, decryption), c),
          () => ({ kind: isRehearsal ? 'rehearse' : 'restore', subject }),
          // The activity log links only to backups in a backup folder.
          ({ hosted, safetyBackup }) => (hosted ? undefined : safetyBackup),
          notWorkingError,
        )(restoreOptions, context);
      if (isHostedPlan(plan))
        return run(plan.backup.name, (deps, c) => restore(plan.backup, deps, restoreOptions, c));
      const read = (stored: StoredSource) =>
        run(stored.name, async (deps, c) => {
          const backupFolder =
            source.kind === 'backup' && stored.inFolder !== undefined
              ? openBackupFolder(backupFolderOptions(source.backupFolder, c.log))
              : deps.backupFolder;
          const comparer = new SourceComparison(stored, deps, options, c);
          const confirmed = {
            ...restoreOptions,
            plan: await withCachesLoaded(plan, options.state),
          };
          const restored = await withLastRestored(stored.inFolder, backupFolder, c, () =>
            restore(stored, deps, { ...confirmed, comparer }, c).catch(async (error: unknown) => {
              await reportDamageBehind(error, stored, c);
              throw error;
            }),
          );
          if (plan.choices?.only === undefined) await continueLine(deps, stored, c.log);
          return restored;
        });
      // Another file needs another plan, so a restore never starts again by itself.
      const reading = { only: plan.readFrom, hasOutput: () => true };
      const result = await readSource(source, context, read, reading);
      await deleteCaches(plan, options.state);
      if (plan.choices?.only === undefined)
        await stopAwaitingRestore(restoreOptions.cluster, context, plan.backupId);
      if (result.safetyBackup !== undefined)
        await copyIfCallerIsGone(runtime, restoreOptions, context);
      return result;
    },
  };
}
