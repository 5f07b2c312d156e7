import { defined } from '../../util/defined';
import { readManifests } from '../../mountedFolders/knownFolders';
import type { BackupFile, HostedBackup, MadeBackup, Manifest } from '../../model/model';
import { isHostedMode } from '../../backups/hostedPolicy';
import type { RunContext, BackupRequest, ClusterDependencies } from '../../ports';
import { hostedBackupsOf } from '../backupStorage';
import { awaitingSafetyBackup, recordNewBackup } from '../platformRecord';
import { recordRun } from '../prune/runTimes';
import { lockAfterBackup } from '../runningBackup';
import { guardClusterChange } from './clusterCheck';
import {
  assertPassphraseFollowsRule,
  assertPassphraseOpensNewest,
  assertPassphraseOpensRecovered,
} from './passphraseCheck';
import { cleanUpKilledBackup, finishInterrupted } from '../interruptedRuns';
import { runWithLock, lockIfPossible } from '../optionalWrite';
import { isUnfinished } from '../../model/recordedRestore';
import { earlierFacts } from './earlierFacts';
import { isCompared } from '../../protection/nextInventory';
import { type BackupOptions, toBackupRequest } from './backupRequest';
import { MissedPause, storeBackup, type StoreOptions } from './storeBackup';

/**
 * Backs up a cluster into its backup folder. The bytes stream once from the cluster through hashing, verification and
 * encryption to the disk, and become a backup only if all steps succeed. In a `hosted` mode, the platform makes and
 * stores the backup, and this waits for it to finish.
 *
 * @throws `core.badLabel`, `vault.locked`, `config.otherPassphrase`, the adapter's errors, `snapshot.*` if the data is
 *   damaged
 */
export async function backUp(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  const { backupFolder, name } = deps;
  const { mode } = toBackupRequest(deps, options);
  const writesFile = !isHostedMode(deps, mode);
  const usesPassphrase = writesFile || deps.definition.capabilities.mayEncryptItself === true;
  // The lock is a file in the backup folder. A backup on the platform goes on without it if that folder is full.
  const takeLock = () =>
    writesFile
      ? backupFolder.lock(name, 'backup')
      : lockIfPossible(backupFolder, name, 'backup', context.log);
  // A backup that confirms a new cluster waits for any caller, because the agent keeps taking the lock for its own
  // failing attempts until then.
  const waits = context.onWait !== undefined || options.newCluster === true;
  const lock = await (waits ? lockAfterBackup(takeLock, context) : takeLock());
  return runWithLock(lock, context, async (locked) => {
    if (writesFile) await cleanUpKilledBackup(deps, locked);
    await finishInterrupted(deps, locked);
    if (usesPassphrase) await assertPassphraseIsRight(deps, options, locked);
    return backUpLocked(deps, options, locked);
  });
}

/** Refuses a passphrase that seems mistyped, because nobody could open the backup that it encrypts. */
async function assertPassphraseIsRight(
  deps: ClusterDependencies,
  { knownPassphrase = false, isOnlyTyped = false }: BackupOptions,
  context: RunContext,
): Promise<void> {
  // With `knownPassphrase`, the user has just entered it or called it new. So it need not open a backup, but must be strong enough.
  if (knownPassphrase) await assertPassphraseFollowsRule(deps);
  else await assertPassphraseOpensNewest(deps);
  // A cluster that was recovered on a new machine has only copies. The passphrase must open those, unless the user has called it
  // new or the prompt has tried it on them.
  const isConfirmed = knownPassphrase && !isOnlyTyped;
  if (!isConfirmed) await assertPassphraseOpensRecovered(deps, context);
}

/** Like `backUp`, for a caller that already has the cluster's lock. */
export async function backUpLocked(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  const request = toBackupRequest(deps, options);
  if (options.origin?.kind === 'safety') request.purpose = 'safety';
  const made: MadeBackup = isHostedMode(deps, request.mode)
    ? { hosted: await backUpOnPlatform(deps, request, options, context) }
    : { backup: await backUpIntoFolder(deps, request, options, context) };

  // Pruning compares the times of runs, to notice a clock that has jumped.
  const backupId = made.hosted === undefined ? made.backup.manifest.id : made.hosted.id;
  const interval = options.origin?.kind === 'schedule' ? options.origin.schedule : undefined;
  const schedules = interval === undefined ? [] : [{ interval, count: 1 }];
  const folder = { backupFolder: deps.backupFolder, cluster: deps.name };
  await recordRun(folder, { backupId, schedules }, context);
  return made;
}

async function backUpOnPlatform(
  deps: ClusterDependencies,
  request: BackupRequest,
  options: BackupOptions,
  context: RunContext,
): Promise<HostedBackup> {
  const { restoring, listedBefore } = options;
  const at = context.clock.now().getTime();
  const kind = options.origin?.kind;
  const origin = kind === 'safety' || kind === 'schedule' ? kind : 'manual';
  const wanted = { ...request, ...defined({ restoring }) };
  const make = async () => {
    const made = await hostedBackupsOf(deps).create(deps.adapter.connections, wanted, context);
    return recordNewBackup(deps, made, { origin, at, listedBefore }, context);
  };
  return origin === 'safety' ? awaitingSafetyBackup(deps, request.on, context, make) : make();
}

async function backUpIntoFolder(
  deps: ClusterDependencies,
  request: BackupRequest,
  options: BackupOptions,
  context: RunContext,
): Promise<BackupFile> {
  const earlier = await readManifests(deps, context);
  // Going back from another restore must not be blocked, so a safety backup is not marked.
  const isMixed = request.purpose !== 'safety' && (await hasHalfRestoredObjects(deps));
  // The check runs once: when the adapter asks for it, or else before the backup is stored.
  let clusterCheck: Promise<void> | undefined;
  const checkCluster: StoreOptions['checkCluster'] = (isSame) => {
    clusterCheck ??= guardClusterChange(deps, isSame, options, context);
    return clusterCheck;
  };
  // The first attempt may find a new database whose files can only be read in a short pause. It then throws `MissedPause`, and
  // the second attempt gets the `foundDatabases`.
  const attempt = (foundDatabases?: BackupRequest['knownDatabases']) => {
    const facts = defined({
      ...earlierFacts(deps, earlier, context.clock, foundDatabases),
      isScheduled: options.origin?.kind === 'schedule' || undefined,
      newestComplete: () => newestCompleteManifest(deps),
      standstill: options.standstill,
      countedTables: options.countedTables,
    });
    const openSource = () => deps.adapter.backup?.({ ...request, checkCluster, ...facts }, context);
    const isRepeated = foundDatabases !== undefined;
    const storeOptions = { ...options, mode: request.mode, checkCluster, isRepeated, isMixed };
    return storeBackup(deps, storeOptions, openSource, context);
  };

  let backup: BackupFile;
  try {
    backup = await attempt().catch((error: unknown) => {
      if (!(error instanceof MissedPause)) throw error;
      context.log.info(error.message);
      return attempt(error.databases);
    });
  } catch (error) {
    // The repositories of an incremental backup may have got data that no backup refers to.
    await deps.repositories?.finish({ error }, context);
    throw error;
  }
  await deps.repositories?.finish({ made: backup.manifest }, context);
  return backup;
}

/** Half-restored files and a platform's environments have marks in the cluster instead. */
async function hasHalfRestoredObjects({ backupFolder, name }: ClusterDependencies) {
  const records = await backupFolder.records.restores.read(name).catch(() => []);
  return records.some((record) => isUnfinished(record) && record.platform === undefined);
}

/** Returns the newest backup that was meant to have the whole cluster, and lacks nothing. */
async function newestCompleteManifest({
  backupFolder,
  name,
}: ClusterDependencies): Promise<Manifest | undefined> {
  const manifests = (await backupFolder.list(name)).map(({ manifest }) => manifest);
  return manifests.find((manifest) => isCompared(manifest) && !manifest.incomplete);
}
