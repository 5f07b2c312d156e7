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
 * Carries out a confirmed plan under the cluster's lock: plans once more, makes the safety backup, and restores.
 *
 * @throws `core.planChanged` when backup or cluster are not what was planned; `core.notRestorable` when the
 *   plan has blockers; `core.checkAfterRestore` when the cluster holds something else afterwards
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

/** The step that differs: a platform restores by itself, a system object by object or as a whole. */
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
 * The snapshot is checked once more as it is sent, and its last bytes leave only when that check has passed, so the
 * cluster never gets a whole message of damaged content. Afterwards the cluster has to hold what the snapshot held.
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
    // What it lacks may be the very thing that is about to be replaced.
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

/** Who needs the restore now, and has no other vault, can go without. */
function noSafetyBackup(cause: unknown): ClusterBackupError {
  return reworded(cause, ({ message, next }) => ({
    message: `The safety backup failed, so nothing was changed. ${message}`,
    next: `${next} Or restore without a safety backup. You then cannot get back what the cluster contains now.`,
  }));
}

/** What left the cluster with content of the backup, if not with all of it as it was. */
const PARTLY = ['core.restoreIncomplete', 'core.checkAfterRestore'];

/**
 * Notes in a backup's manifest that it was restored, so that it is kept: also where the restore is not complete, as it
 * is wanted again then. The restore is done, whatever becomes of the note.
 *
 * @param vault that holds the backup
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
 * Backs up what the cluster holds. Where no mode is named and the cluster refuses the first, as a degraded one refuses a
 * consistent backup, the next mode is taken: a restore is often what mends it.
 */
async function makeSafetyBackup(
  parts: ClusterParts,
  choices: BackupChoices,
  context: RunContext,
): Promise<MadeBackup> {
  // What stays on the platform's side may go away with what is restored over.
  const modes = parts.definition.capabilities.modes.filter(({ hosted }) => hosted !== true);
  const [first, second] = choices.mode === undefined ? modes.map(({ id }) => id) : [choices.mode];
  // Keys that have expired must not stand in the way of a restore; the plan has said so.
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

/** Before something is taken away to make room for a backup, all of it has to be there and sound. */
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
 * The backup's plain bytes, compared once more with what was planned: the end comes only when they are the very ones. All
 * of them passed the check of their format when the plan was made.
 */
async function checkedStream(
  source: StoredSource,
  parts: ClusterParts,
  plan: RestorePlan,
  context: RunContext,
): Promise<CheckedStream> {
  const plain = await openPlain(source, parts.encryptor, parts.decryption, context, 'Restoring');

  async function* checked(): AsyncGenerator<Uint8Array> {
    // One chunk is held back, so that the last one goes out only after everything has been compared.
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

  // Little waits here: buffers that live long cost V8 full collections.
  const stream = Readable.from(checked(), { objectMode: false, highWaterMark: 1 << 18 });
  const close = (): void => {
    stream.destroy();
    plain.stream.destroy();
  };
  return { stream, close };
}

/** For who compares it without help. */
async function plainStream(
  source: StoredSource,
  { encryptor, decryption }: ClusterParts,
  context: RunContext,
): Promise<CheckedStream> {
  const { stream } = await openPlain(source, encryptor, decryption, context, 'Restoring', false);
  return { stream, close: () => stream.destroy() };
}
