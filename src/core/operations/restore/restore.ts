import { Readable } from 'node:stream';
import { adviceOf, advise, perCaller } from '../../advice';
import { defined } from '../../util/defined';
import {
  type ClusterBackupError,
  coreErrors,
  isCancellation,
  rewordError,
  throwIfCancelled,
  toErrorInfo,
} from '../../errors';
import {
  type BackupFile,
  type HostedRef,
  type MadeBackup,
  missingObjectsText,
} from '../../model/model';
import { isHostedPlan, type RestorePlan } from '../../model/plan';
import {
  type BackupFolder,
  type ClusterDependencies,
  isItemised,
  type Progress,
  restoresFromBackupFolder,
  type RunContext,
  type WholeAdapter,
  type WholeRestoreRequest,
} from '../../ports';
import { backUpLocked, type BackupOptions } from '../backup/backup';
import { liveEntryDifferences } from './entryDifferences';
import { prepareHostedRestore } from './hostedRestore';
import {
  type MakeSafetyBackup,
  type PreparedRestore,
  prepareItemisedRestore,
  type RestoreOptions,
  type RestoreResult,
  type SafetyBackup,
  type VerifiedStream,
} from './itemisedRestore';
import {
  assertRestorable,
  assertSameCluster,
  assertPlanUnchanged,
  outdatedPlanError,
} from '../planGuards';
import { notRestorableFromBackupFolderError, planFingerprint } from './planRestore';
import { withClusterLock } from '../interruptedRuns';
import { openPlain, type StoredSource } from '../storedSource';
import { hashStored } from '../verifySource';
import { writeIfPossible } from '../optionalWrite';
import { type CompareWithSource, summarize, unplannedLosses } from './replaced';
import { withRestoringAdapter } from './restoringAdapter';
import { withSafetyEncryption } from './safetyEncryption';
import { assertSafetyAsPlanned } from './unloadableSafety';
import { isDumpId } from '../../model/dumpId';

const SKIP_FLAG = perCaller(' For that, add --no-safety-backup.');

interface Comparing {
  compare?: CompareWithSource;
}

/**
 * Carries out a confirmed plan under the cluster's lock: plans again, makes the safety backup, and restores.
 *
 * @throws `core.planChanged` if the backup or the cluster has changed; `core.notRestorable` if the plan has blockers;
 *   `core.checkAfterRestore` if the cluster differs from the backup afterwards
 */
export async function restore(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  options: RestoreOptions & Comparing,
  context: RunContext,
): Promise<RestoreResult> {
  const { plan } = options;
  assertSameCluster(plan, deps.name);
  assertRestorable(plan);
  return withClusterLock(deps, 'restore', context, async (locked) => {
    locked.progress({ phase: 'Checking the plan' });
    const encrypting =
      plan.safetyBackup && 'open' in source ? await withSafetyEncryption(deps, source) : deps;
    const cluster =
      'open' in source && !isHostedPlan(plan)
        ? await withRestoringAdapter(encrypting, source, plan, locked)
        : encrypting;
    const prepared = await prepareRestore(source, cluster, options, locked);
    let made: SafetyBackup | undefined;
    const save: MakeSafetyBackup = async (standstill) => {
      const superseded = made;
      made = await makeSafetyBackupOrFail(cluster, { ...prepared.safety, standstill }, locked);
      if (superseded) {
        const removing = cluster.backupFolder.remove(superseded.id);
        await removing.catch((error: unknown) => locked.log.warn(toErrorInfo(error).message));
      }
      return made;
    };
    try {
      const result = await prepared.run(plan.safetyBackup ? save : undefined);
      return { ...result, ...defined({ safetyBackup: made?.id }) };
    } catch (error) {
      const safetyBackup = made?.id;
      throw safetyBackup === undefined ? error : rewordError(error, () => ({ safetyBackup }));
    }
  });
}

/** Plans again for the kind of restore: on the platform, object by object, or as a whole. */
async function prepareRestore(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  { plan, ...given }: RestoreOptions & Comparing,
  context: RunContext,
): Promise<PreparedRestore> {
  if (isHostedPlan(plan)) return prepareHostedRestore(deps, plan, context);
  const { adapter } = deps;
  if (!('open' in source) || !restoresFromBackupFolder(adapter))
    throw notRestorableFromBackupFolderError(deps);
  if ((await source.version?.()) !== plan.sourceVersion)
    await assertSourceUnchanged(source, deps, plan, context);
  const options = { ...given, plan };
  if (!isItemised(adapter, plan.choices))
    return prepareWholeRestore(source, { ...deps, adapter }, options, context);
  return prepareItemisedRestore(source, { ...deps, adapter }, options, context, () =>
    adapter.comparesContent === true
      ? openPlainStream(source, deps, context)
      : openVerifiedStream(source, deps, plan, context),
  );
}

/**
 * Prepares the restore of a whole snapshot. The snapshot is verified again while it is sent, and its last bytes are
 * sent only after that, so the cluster never gets a complete message with damaged content. Afterwards the cluster must
 * match the snapshot.
 */
async function prepareWholeRestore(
  source: StoredSource,
  deps: ClusterDependencies & { adapter: WholeAdapter },
  {
    plan,
    payloads = {},
    checkSecrets = {},
    keepsToPlan,
    compare,
  }: RestoreOptions<RestorePlan> & Comparing,
  context: RunContext,
): Promise<PreparedRestore> {
  const { adapter } = deps;
  const request: WholeRestoreRequest = {
    content: plan.content,
    manifest: source.backup?.manifest ?? source.manifest,
    choices: plan.choices ?? {},
    payloads,
  };
  const { items, removesFirst } = await adapter.planRestore(request, context);
  assertRestorable(plan, items);
  assertPlanUnchanged(plan, items);
  // This comes before the safety backup, because what is written after that is lost for good.
  const current =
    keepsToPlan || !plan.safetyBackup
      ? ((await compare?.()) ?? (await liveEntryDifferences(source, deps, context)))
      : undefined;
  if (keepsToPlan && current && plan.differences) {
    const unplanned = unplannedLosses(plan, current, deps.definition.capabilities.volatileKinds);
    if (unplanned.length > 0) throw outdatedPlanError(plan, unplanned);
  }
  const run: PreparedRestore['run'] = async (save) => {
    const { id: safetyBackup, previous } = (await save?.()) ?? {};
    if (safetyBackup !== undefined) await assertSafetyAsPlanned(safetyBackup, plan, deps);
    if (removesFirst === true) await assertSourceUnchanged(source, deps, plan, context);
    let opened = await openVerifiedStream(source, deps, plan, context);
    const reopen = async () => {
      opened.close();
      opened = await openVerifiedStream(source, deps, plan, context);
      return opened.stream;
    };
    try {
      const size = plan.content.contentBytes;
      await adapter.restore({ ...request, stream: opened.stream, size, reopen }, context);
    } finally {
      opened.close();
    }
    context.progress({ phase: 'Checking the cluster' });
    const checks = await adapter.checkRestored(request, checkSecrets, context);
    const wrong = checks.filter((c) => c.found !== undefined && c.found !== c.expected);
    if (wrong.length === 0) {
      const replaced = (safetyBackup ? await compare?.(safetyBackup) : undefined) ?? current;
      const reported = await adapter.describeRestored?.(context);
      return { checks, ...defined({ replaced: replaced && summarize(replaced), reported }) };
    }
    const list = wrong.map((c) => `${c.name}: ${c.expected} expected, ${c.found ?? '?'} found`);
    throw coreErrors.checkAfterRestore({
      message: `Cluster "${deps.name}" accepted the snapshot, but its contents differ from it (${list.join('; ')}).`,
      ...defined({ next: previous && `Check the differences. ${previous}` }),
    });
  };
  return { safety: { scope: plan.safetyScope }, run };
}

export async function makeSafetyBackupOrFail(
  deps: ClusterDependencies,
  choices: BackupOptions,
  context: RunContext,
): Promise<SafetyBackup> {
  const { backup, hosted } = await backUpWithFallback(deps, choices, context).catch(
    (error: unknown) => {
      throw isCancellation(error) ? error : safetyBackupError(error);
    },
  );
  const incomplete = backup?.manifest.incomplete;
  // A dump command fails while its database is missing or broken, which is when a dump must be loaded.
  const hasFilesInstead =
    choices.scope?.parts?.includes('volumes') === true &&
    backup?.manifest.gaps === undefined &&
    incomplete?.every((id) => isDumpId(id)) === true;
  if (hasFilesInstead) {
    context.log.warn(
      `The safety backup has files instead of a dump. ${missingObjectsText(incomplete)}`,
    );
  } else if (incomplete !== undefined) {
    // The missing objects may be the ones that are about to be replaced.
    throw coreErrors.notRestorable({
      message: `The safety backup is incomplete, so nothing was changed. ${missingObjectsText(incomplete)}`,
      next: advise`${choices.scope?.writes && !backup?.manifest.gaps ? 'Check that this user may list these objects' : `Fix the reason that "cluster-backup show ${backup?.manifest.id ?? ''}" gives,`} and restore again, or restore without a safety backup.${SKIP_FLAG}`,
    });
  }
  const { id } = hosted ?? backup.manifest;
  const previous = `The previous state is in safety backup ${id}${hosted ? ' on the platform' : ''}.`;
  context.log.info(backup ? `Safety backup ${id} written to ${backup.path}.` : previous);
  return { id, previous };
}

/** Suggests restoring without a safety backup, for users who can't wait. */
function safetyBackupError(cause: unknown): ClusterBackupError {
  return rewordError(cause, ({ message, ...info }) => ({
    message: `The safety backup failed, so nothing was changed. ${message}`,
    next: advise`${adviceOf(info)} Or restore without a safety backup.${SKIP_FLAG} You then cannot get back what the cluster contains now.`,
  }));
}

/** Errors after which the cluster has at least some of the backup's content. */
const PARTIAL_RESTORE_CODES =
  /^core\.(restoreIncomplete|restoreUnfinished|checkAfterRestore)$|\.restoreSealed$/;

/**
 * Runs a restore and records it in the backup's manifest, so that the backup is not pruned. An incomplete restore is
 * recorded too, because the backup is needed again. A failure to record does not fail the restore.
 *
 * @param backupFolder the backup folder that contains the backup
 */
export async function withRestoreRecorded<T>(
  backup: BackupFile | undefined,
  backupFolder: Pick<BackupFolder, 'update'>,
  context: RunContext,
  restoring: () => Promise<T>,
): Promise<T> {
  const record = async (): Promise<void> => {
    if (backup === undefined) return;
    const { id, file } = backup.manifest;
    const restored = context.clock.now().toISOString();
    const consequence = `The restore could not be recorded in the backup folder. To keep ${file}, pin it.`;
    try {
      const saving = backupFolder.update(id, (manifest) => ({ ...manifest, restored }));
      await writeIfPossible(saving, consequence, context.log);
    } catch (error) {
      context.log.warn(`${toErrorInfo(error).message} ${consequence}`);
    }
  };
  try {
    const result = await restoring();
    await record();
    return result;
  } catch (error) {
    if (PARTIAL_RESTORE_CODES.test(toErrorInfo(error).code)) await record();
    throw error;
  }
}

/**
 * Backs up the cluster's current state. If no mode is given and the cluster refuses the default one, that mode's
 * `safetyFallback` is used: a degraded cluster may refuse a backup, and a restore is often its fix.
 */
export async function backUpWithFallback(
  deps: ClusterDependencies,
  choices: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  // A backup on the platform may be lost in the restore.
  const defaultMode = deps.definition.capabilities.modes.find(({ hosted }) => hosted !== true);
  const fallback = choices.mode === undefined ? defaultMode?.safetyFallback : undefined;
  // Expired keys must not block a restore. The plan has warned about them.
  const { encryption: configured } = deps;
  const encryption =
    configured.kind === 'openpgp' ? { ...configured, evenExpired: true } : configured;
  const progress: Progress = (update) => {
    const phase =
      update.unit === 'bytes' ? 'Making a safety backup' : `${update.phase}, for the safety backup`;
    context.progress({ ...update, phase });
  };
  const inMode = (mode: string | undefined) =>
    backUpLocked(
      { ...deps, encryption, repositories: deps.repositories?.forSafetyBackup() },
      { ...choices, mode, origin: { kind: 'safety' } },
      { ...context, progress },
    );
  try {
    return await inMode(choices.mode ?? defaultMode?.id);
  } catch (error) {
    const info = toErrorInfo(error);
    if (info.category !== 'refused' || fallback === undefined) throw error;
    context.log.warn(`${info.message} The safety backup is made in mode "${fallback}" instead.`);
    return inMode(fallback);
  }
}

/** Compares the checksum of the whole backup with the plan, which has verified the rest. */
async function assertSourceUnchanged(
  source: StoredSource,
  deps: ClusterDependencies,
  plan: RestorePlan,
  context: RunContext,
): Promise<void> {
  const { sha256 } = await hashStored(source, 'Verifying', context);
  if (planFingerprint(sha256, plan.content, deps) === plan.fingerprint) return;
  throw coreErrors.planChanged({
    message: `${source.name} has changed since the plan was made. Nothing was changed.`,
    next: 'Restore again, which verifies the backup and makes a new plan.',
  });
}

/**
 * Streams the backup's plain bytes. The stream ends only if they match the plan. Their format was verified when the
 * plan was made.
 */
async function openVerifiedStream(
  source: StoredSource,
  deps: ClusterDependencies,
  plan: RestorePlan,
  context: RunContext,
): Promise<VerifiedStream> {
  const plain = await openPlain(source, deps.encryptor, deps.decryption, context, 'Restoring');

  async function* verifiedChunks(): AsyncGenerator<Uint8Array> {
    // Hold back one chunk, so that the last one is sent only after the comparison.
    let lastChunk: Uint8Array | undefined;
    for await (const chunk of plain.stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      if (lastChunk !== undefined) yield lastChunk;
      lastChunk = chunk;
    }
    if (planFingerprint(await plain.storedSha256(), plan.content, deps) !== plan.fingerprint) {
      throw coreErrors.planChanged({
        message: `${source.name} has changed since the plan was made, so the restore was stopped.`,
      });
    }
    throwIfCancelled(context.signal);
    if (lastChunk !== undefined) yield lastChunk;
  }

  // Keep the buffer small: long-lived buffers cause full collections in V8.
  const stream = Readable.from(verifiedChunks(), { objectMode: false, highWaterMark: 1 << 18 });
  const close = (): void => {
    stream.destroy();
    plain.stream.destroy();
  };
  return { stream, close };
}

/** For an adapter that compares the content itself. */
async function openPlainStream(
  source: StoredSource,
  { encryptor, decryption }: ClusterDependencies,
  context: RunContext,
): Promise<VerifiedStream> {
  const { stream } = await openPlain(source, encryptor, decryption, context, 'Restoring', false);
  return { stream, close: () => stream.destroy() };
}
