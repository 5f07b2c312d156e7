import { Readable } from 'node:stream';
import { defined } from '../defined';
import type { ClusterBackupError } from '../errors';
import { coreErrors, throwIfCancelled, toErrorInfo, reworded } from '../errors';
import { lacksText } from '../model';
import type { Backup, BackupChoices, HostedRef, MadeBackup } from '../model';
import { isHosted } from '../plan';
import type { RestorePlan } from '../plan';
import { isItemised, restoresFromVault } from '../ports';
import type { RunContext, Vault, WholeAdapter, WholeRequest, Progress } from '../ports';
import { backUpLocked } from './backup';
import type { ClusterParts } from './context';
import { readyOnPlatform } from './hostedRestore';
import { readyItems } from './itemisedRestore';
import type { CheckedStream, ReadyRestore, RestoreOptions, RestoreResult } from './itemisedRestore';
import { refuseBlocked, refuseForeign, refuseOther } from './planGuards';
import { notRestored, planFingerprint } from './planRestore';
import { lockedFor } from './resume';
import { openPlain } from './source';
import type { StoredSource } from './source';
import { verifySource } from './verifySource';
import { isUnwritable, whereWritable } from './whereWritable';

/**
 * Carries out a confirmed plan under the cluster's lock: plans again, makes the safety backup, and restores.
 *
 * @throws `core.planChanged` if the backup or the cluster has changed; `core.notRestorable` if the plan has blockers;
 *   `core.checkAfterRestore` if the cluster differs from the backup afterwards
 */
export async function restore(
  source: StoredSource | HostedRef,
  parts: ClusterParts,
  options: RestoreOptions,
  context: RunContext,
): Promise<RestoreResult> {
  const { plan } = options;
  refuseForeign(plan, parts.name);
  refuseBlocked(plan);
  return lockedFor(parts, 'restore', context, async (locked) => {
    locked.progress({ phase: 'Checking the plan' });
    const ready = await planAgain(source, parts, options, locked);
    if (!plan.safetyBackup) return ready.run(undefined);
    const { id, previous } = await safetyBackup(parts, ready.safety, locked);
    return { ...(await ready.run(previous)), safetyBackup: id };
  });
}

/** Plans again for the kind of restore: on the platform, object by object, or as a whole. */
function planAgain(
  source: StoredSource | HostedRef,
  parts: ClusterParts,
  { plan, ...given }: RestoreOptions,
  context: RunContext,
): Promise<ReadyRestore> {
  if (isHosted(plan)) return readyOnPlatform(parts, plan, context);
  const { adapter } = parts;
  if (!('open' in source) || !restoresFromVault(adapter)) throw notRestored(parts);
  const options = { ...given, plan };
  if (!isItemised(adapter, plan.choices))
    return readyWhole(source, { ...parts, adapter }, options, context);
  return readyItems(source, { ...parts, adapter }, options, context, () =>
    adapter.comparesContent === true
      ? plainStream(source, parts, context)
      : checkedStream(source, parts, plan, context),
  );
}

/**
 * Prepares the restore of a whole snapshot. The snapshot is verified again while it is sent, and its last bytes are
 * sent only after that, so the cluster never gets a complete message with damaged content. Afterwards the cluster must
 * match the snapshot.
 */
async function readyWhole(
  source: StoredSource,
  parts: ClusterParts & { adapter: WholeAdapter },
  { plan, payloads = {}, checkSecrets = {} }: RestoreOptions<RestorePlan>,
  context: RunContext,
): Promise<ReadyRestore> {
  const { adapter } = parts;
  const request: WholeRequest = {
    content: plan.content,
    manifest: source.backup?.manifest ?? source.manifest,
    choices: plan.choices ?? {},
    payloads,
  };
  const { items, removesFirst } = await adapter.planRestore(request, context);
  refuseBlocked(plan, items);
  refuseOther(plan, items);
  const run: ReadyRestore['run'] = async (previous) => {
    if (removesFirst === true) await readOnceMore(source, parts, plan, context);
    const { stream, close } = await checkedStream(source, parts, plan, context);
    try {
      await adapter.restore({ ...request, stream, size: plan.content.contentBytes }, context);
    } finally {
      close();
    }
    context.progress({ phase: 'Checking the cluster' });
    const checks = await adapter.checkRestored(request, checkSecrets, context);
    const wrong = checks.filter((c) => c.found !== undefined && c.found !== c.expected);
    if (wrong.length === 0) return { checks };
    const list = wrong.map((c) => `${c.name}: ${c.expected} expected, ${c.found ?? '?'} found`);
    throw coreErrors.checkAfterRestore({
      message: `Cluster "${parts.name}" accepted the snapshot, but its contents differ from it (${list.join('; ')}).`,
      ...defined({ next: previous && `Check the differences. ${previous}` }),
    });
  };
  return { safety: { scope: plan.safetyScope }, run };
}

/** Makes the safety backup. Returns its ID, and a sentence that names it. */
async function safetyBackup(parts: ClusterParts, choices: BackupChoices, context: RunContext) {
  const { backup, hosted } = await makeSafetyBackup(parts, choices, context).catch(
    (error: unknown) => {
      throw isUnwritable(error) ? noSafetyBackup(error) : error;
    },
  );
  const incomplete = backup?.manifest.incomplete;
  if (incomplete !== undefined) {
    // The missing objects may be the ones that are about to be replaced.
    throw coreErrors.notRestorable({
      message: `The safety backup is incomplete, so nothing was changed. ${lacksText(incomplete)}`,
      next: 'Stop the programs that use the missing data and restore again, or restore without a safety backup.',
    });
  }
  const { id } = hosted ?? backup.manifest;
  const previous = `The previous state is in safety backup ${id}${hosted ? ' on the platform' : ''}.`;
  context.log.info(backup ? `Safety backup ${id} written to ${backup.path}.` : previous);
  return { id, previous };
}

/** Suggests restoring without a safety backup, for users who can't wait and have no other vault. */
function noSafetyBackup(cause: unknown): ClusterBackupError {
  return reworded(cause, ({ message, next }) => ({
    message: `The safety backup failed, so nothing was changed. ${message}`,
    next: `${next} Or restore without a safety backup. You then cannot get back what the cluster contains now.`,
  }));
}

/** Errors after which the cluster has at least some of the backup's content. */
const PARTLY = ['core.restoreIncomplete', 'core.checkAfterRestore'];

/**
 * Runs a restore and records it in the backup's manifest, so that the backup is not pruned. An incomplete restore is
 * recorded too, because the backup is needed again. A failure to record does not fail the restore.
 *
 * @param vault the vault that contains the backup
 */
export async function notingRestore<T>(
  backup: Backup | undefined,
  vault: Pick<Vault, 'update'>,
  context: RunContext,
  restoring: () => Promise<T>,
): Promise<T> {
  const note = async (): Promise<void> => {
    if (backup === undefined) return;
    const { id, file } = backup.manifest;
    const restored = context.clock.now().toISOString();
    const without = `The restore could not be recorded in the vault. To keep ${file}, pin it.`;
    try {
      const noting = vault.update(id, (manifest) => ({ ...manifest, restored }));
      await whereWritable(noting, without, context.log);
    } catch (error) {
      context.log.warn(`${toErrorInfo(error).message} ${without}`);
    }
  };
  try {
    const result = await restoring();
    await note();
    return result;
  } catch (error) {
    if (PARTLY.includes(toErrorInfo(error).code)) await note();
    throw error;
  }
}

/**
 * Backs up the cluster's current state. If no mode is given and the cluster refuses the first, the next mode is used: a
 * degraded cluster refuses a consistent backup, and a restore is often its fix.
 */
async function makeSafetyBackup(
  parts: ClusterParts,
  choices: BackupChoices,
  context: RunContext,
): Promise<MadeBackup> {
  // A backup on the platform may be lost in the restore.
  const modes = parts.definition.capabilities.modes.filter(({ hosted }) => hosted !== true);
  const [first, second] = choices.mode === undefined ? modes.map(({ id }) => id) : [choices.mode];
  // Expired keys must not block a restore. The plan has warned about them.
  const { encryption: usual } = parts;
  const encryption = usual.kind === 'openpgp' ? { ...usual, evenExpired: true } : usual;
  const progress: Progress = (u) => context.progress({ ...u, phase: `Safety backup: ${u.phase}` });
  const inMode = (mode: string | undefined) =>
    backUpLocked(
      { ...parts, encryption },
      { ...choices, mode, origin: { kind: 'safety' } },
      { ...context, progress },
    );
  try {
    return await inMode(first);
  } catch (error) {
    const info = toErrorInfo(error);
    if (info.category !== 'refused' || second === undefined) throw error;
    context.log.warn(`${info.message} The safety backup is made in mode "${second}" instead.`);
    return inMode(second);
  }
}

/** Verifies the whole backup again, before existing data is deleted to make room for it. */
async function readOnceMore(
  source: StoredSource,
  parts: ClusterParts,
  plan: RestorePlan,
  context: RunContext,
): Promise<void> {
  const { storedSha256, report, error } = await verifySource(source, parts, context);
  if (error === undefined && planFingerprint(storedSha256, report, parts) === plan.fingerprint) {
    return;
  }
  throw coreErrors.planChanged({
    message: `${source.name} has changed since the plan was made. Nothing was changed.`,
  });
}

/**
 * Streams the backup's plain bytes. The stream ends only if they match the plan. Their format was verified when the
 * plan was made.
 */
async function checkedStream(
  source: StoredSource,
  parts: ClusterParts,
  plan: RestorePlan,
  context: RunContext,
): Promise<CheckedStream> {
  const plain = await openPlain(source, parts.encryptor, parts.decryption, context, 'Restoring');

  async function* checked(): AsyncGenerator<Uint8Array> {
    // Hold back one chunk, so that the last one is sent only after the comparison.
    let held: Uint8Array | undefined;
    for await (const chunk of plain.stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      if (held !== undefined) yield held;
      held = chunk;
    }
    if (planFingerprint(plain.storedSha256(), plan.content, parts) !== plan.fingerprint) {
      throw coreErrors.planChanged({
        message: `${source.name} has changed since the plan was made, so the restore was stopped.`,
      });
    }
    throwIfCancelled(context.signal);
    if (held !== undefined) yield held;
  }

  // Keep the buffer small: long-lived buffers cause full collections in V8.
  const stream = Readable.from(checked(), { objectMode: false, highWaterMark: 1 << 18 });
  const close = (): void => {
    stream.destroy();
    plain.stream.destroy();
  };
  return { stream, close };
}

/** For an adapter that compares the content itself. */
async function plainStream(
  source: StoredSource,
  { encryptor, decryption }: ClusterParts,
  context: RunContext,
): Promise<CheckedStream> {
  const { stream } = await openPlain(source, encryptor, decryption, context, 'Restoring', false);
  return { stream, close: () => stream.destroy() };
}
