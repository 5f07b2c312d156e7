import { createHash } from 'node:crypto';
import { defined } from '../defined';
import { ClusterBackupError, coreErrors, throwIfCancelled, toErrorInfo } from '../errors';
import type { Backup, HostedBackup, HostedListing, HostedRef, RestoreChoices } from '../model';
import type { HostedRestorePlan } from '../plan';
import type { HostedBackups, HostedRestoreLines, RunContext } from '../ports';
import { checkRequest, keepFrom } from './backup';
import type { BackupOptions } from './backup';
import type { ClusterParts } from './context';
import { refuseBlocked, refuseForeign, refuseOther } from './planGuards';
import type { RestoreResult } from './itemisedRestore';
import { finishInterrupted } from './resume';
import { lockWhereWritable } from './whereWritable';

/** Backups that the platform keeps itself, newest first. */
export function listHosted(parts: ClusterParts, context: RunContext): Promise<HostedListing> {
  return hostedOf(parts).list(context);
}

/**
 * Has the platform make a backup that stays there, and follows it to its end.
 *
 * @throws `vault.locked` while something else is done to the cluster; what the platform says where it fails
 */
export async function createHosted(
  parts: ClusterParts,
  options: Omit<BackupOptions, 'origin'>,
  context: RunContext,
): Promise<HostedBackup> {
  const { definition, encryption } = parts;
  const { modes } = definition.capabilities;
  const hosted = modes.filter((mode) => mode.hosted === true).map(({ id }) => id);
  const mode = checkRequest(parts, { ...options, mode: options.mode ?? hosted[0] });
  if (!hosted.includes(mode)) {
    throw coreErrors.unsupported({
      message: `A backup of ${definition.title} in mode "${mode}" is stored in the vault, not on the platform.`,
    });
  }
  const { label, scope, on, answers } = options;
  return lockedFor(parts, 'backup', context, (c) =>
    hostedOf(parts).create({ mode, label, scope, on, encryption, answers }, c),
  );
}

/**
 * Copies a backup that lies on the platform's side into the vault, checked like any other.
 *
 * @throws what the platform says, `snapshot.*` where what arrives is damaged
 */
export async function fetchHosted(
  parts: ClusterParts,
  { id, ...options }: Pick<BackupOptions, 'label' | 'origin'> & { id: string },
  context: RunContext,
): Promise<Backup> {
  const { modes } = parts.definition.capabilities;
  const mode = modes.find(({ hosted }) => hosted === true)?.id;
  return lockedFor(parts, 'backup', context, (c) => {
    const hosted = hostedOf(parts);
    if (hosted.fetch === undefined) throw unsupported(parts);
    return keepFrom(parts, { ...options, mode }, () => hosted.fetch?.(id, c), c);
  });
}

/** @throws `core.unsupported` */
export function hostedOf(parts: ClusterParts): HostedBackups {
  if (parts.adapter.hosted === undefined) throw unsupported(parts);
  return parts.adapter.hosted();
}

/** What the platform can't do. */
export function unsupported({ definition }: ClusterParts) {
  return coreErrors.unsupported({
    message: `${definition.title} does not support this for its own backups.`,
  });
}

/** Runs while nobody else works on the cluster, after what a run before was cut off in has been finished. */
export async function lockedFor<T>(
  parts: ClusterParts,
  purpose: string,
  context: RunContext,
  run: (context: RunContext) => Promise<T>,
): Promise<T> {
  const lock = await lockWhereWritable(parts.vault, parts.name, purpose, context.log);
  const signal = AbortSignal.any([context.signal, lock.signal]);
  try {
    await finishInterrupted(parts, { ...context, signal });
    return await run({ ...context, signal });
  } finally {
    await lock.release();
  }
}

export interface HostedRestoreOptions {
  ref: HostedRef;
  choices?: Pick<RestoreChoices, 'accept' | 'answers'> | undefined;
  /** A backup of the present state is wanted first. */
  safetyBackup: boolean;
}

/** Works out what a restore of a backup on the platform would do, and changes nothing. */
export async function planHostedRestore(
  parts: ClusterParts,
  options: HostedRestoreOptions,
  context: RunContext,
): Promise<HostedRestorePlan> {
  return (await planned(parts, options, context)).plan;
}

/**
 * Carries out a confirmed plan: a backup of the present state where one is wanted, then the restore, followed to its
 * end. Just before, the platform is asked once more.
 *
 * @throws `core.planChanged` when backup or platform are not what was planned; `core.notRestorable` when the plan has
 *   blockers; what the platform says where it fails
 */
export async function restoreHosted(
  parts: ClusterParts,
  { plan }: { plan: HostedRestorePlan },
  context: RunContext,
): Promise<RestoreResult> {
  refuseForeign(plan, parts.name);
  refuseBlocked(plan);
  return lockedFor(parts, 'restore', context, async (c) => {
    c.progress({ phase: 'Checking the plan' });
    const { choices, safetyBackup } = plan;
    const { id, group } = plan.backup;
    const options = { ref: { id, group }, choices, safetyBackup };
    const { plan: now, lines } = await planned(parts, options, c);
    refuseOther(plan, now.items);
    refuseBlocked(now);
    if (now.fingerprint !== plan.fingerprint) {
      throw coreErrors.planChanged({
        message: `The backup ${plan.backup.name} has changed since the plan was made. Nothing was changed in the cluster.`,
      });
    }
    if (plan.safetyBackup && !now.safetyBackup) {
      throw coreErrors.planChanged({
        message: `The safety backup in the plan can't be made any more: ${now.noSafetyBackup ?? 'the platform gives no reason.'} Nothing was changed.`,
      });
    }
    const hosted = hostedOf(parts);
    if (hosted.restore === undefined) throw unsupported(parts);
    const before = now.safetyBackup ? await makeSafetyBackup(parts, lines, c) : undefined;
    const request = { ref: options.ref, choices, safetyBackup: now.safetyBackup };
    try {
      const after = await hosted.restore(request, c);
      return { checks: [], hosted: after, ...(before && { safetyBackup: before.id }) };
    } catch (error) {
      throw before === undefined ? error : naming(before, error);
    }
  });
}

async function planned(
  parts: ClusterParts,
  { ref, choices = {}, safetyBackup }: HostedRestoreOptions,
  context: RunContext,
): Promise<{ plan: HostedRestorePlan; lines: HostedRestoreLines }> {
  const lines = await hostedOf(parts).planRestore?.({ ref, choices, safetyBackup }, context);
  if (lines === undefined) throw unsupported(parts);
  const { backup, items, noSafetyBackup } = lines;
  const plan: HostedRestorePlan = {
    cluster: parts.name,
    system: parts.definition.id,
    source: backup.name,
    backup,
    items,
    choices,
    possible: !items.some(({ severity }) => severity === 'blocker'),
    safetyBackup: safetyBackup && noSafetyBackup === undefined,
    ...defined({ noSafetyBackup }),
    fingerprint: fingerprintOf(parts.name, backup, choices),
  };
  return { plan, lines };
}

/** The very backup and the very answers; how it stands may change meanwhile. */
function fingerprintOf(
  cluster: string,
  { id, group, created, bytes }: HostedBackup,
  { answers = {}, accept = [] }: HostedRestorePlan['choices'],
): string {
  const told = [cluster, id, group, created, bytes, Object.entries(answers).sort(), accept];
  return createHash('sha256').update(JSON.stringify(told)).digest('hex');
}

async function makeSafetyBackup(
  parts: ClusterParts,
  { safety }: HostedRestoreLines,
  context: RunContext,
): Promise<HostedBackup> {
  const mode = safety?.mode ?? parts.definition.capabilities.modes.find((m) => m.hosted)?.id ?? '';
  const made = await hostedOf(parts).create(
    { ...safety, mode },
    {
      ...context,
      progress: (u) => context.progress({ ...u, phase: `Safety backup: ${u.phase}` }),
    },
  );
  context.log.info(`The previous state is in safety backup ${made.id} on the platform.`);
  throwIfCancelled(context.signal);
  return made;
}

/** Whoever has to go back must find the state before. */
function naming({ id }: HostedBackup, error: unknown): Error {
  const { code, category, message, next } = toErrorInfo(error);
  const told = `${next} The previous state is in safety backup ${id} on the platform.`.trim();
  return new ClusterBackupError({ code, category, message, next: told }, { cause: error });
}
