import type { HostedBackup } from '../model/model';
import type { BackupModeInfo, SystemDefinition } from '../ports';
import { defined } from '../util/defined';
import type { PolicyBackup } from './policyBackup';

/** Whether backups of a mode are stored on the platform. Default: the first mode. */
export function isHostedMode(
  { definition }: { definition: SystemDefinition },
  mode: string | undefined,
): boolean {
  const { modes } = definition.capabilities;
  const info = mode === undefined ? modes[0] : modes.find(({ id }) => id === mode);
  return info?.hosted === true;
}

/** Whether a cluster type stores its backups on the platform, unless another mode is chosen. */
export function isHostedByDefault(definition: SystemDefinition | undefined): boolean {
  return definition !== undefined && isHostedMode({ definition }, undefined);
}

/** Returns the first mode that writes to the backup folder. */
export function fileModeOf({ capabilities }: SystemDefinition): BackupModeInfo | undefined {
  return capabilities.modes.find(({ hosted }) => hosted !== true);
}

/** Whether the platform stores no label. */
export function lacksLabels({ capabilities }: SystemDefinition): boolean {
  return capabilities.modes.some(({ hosted, unlabelled }) => hosted && unlabelled);
}

/** Why backups of a mode have no copies in other locations: only backups in the backup folder can be copied. */
export function noCopiesReason(
  definition: SystemDefinition,
  mode: string | undefined,
): string | undefined {
  if (!isHostedMode({ definition }, mode)) return undefined;
  const { title, capabilities } = definition;
  return capabilities.hosted?.download !== undefined
    ? `${title} stores these backups on the platform. To have copies, download the backups to the backup folder.`
    : `${title} stores its backups on the platform and does not offer them for download, so they can't be copied.`;
}

/** Platforms store only a name for us, so it encodes the schedule: `auto-<interval>-<UTC yymmddhhmmss>`. */
const SCHEDULED_LABEL = /(?:^|-)auto-([1-9]\d{0,3}[smhdwMy])-((?:\d\d){6})(?=$|[-.])/;

/** Returns the label for a scheduled backup on a platform. It is valid for every cluster type. */
export function scheduledLabel(schedule: string, now: Date): string {
  const time = now.toISOString().slice(2, 19).replace(/[-T:]/g, '');
  return `auto-${schedule}-${time}`;
}

/** Returns which of our schedules made a backup, and when by the agent's clock. Undefined if none did. */
export function parseScheduledLabel({
  name,
}: HostedBackup): { schedule: string; at: number } | undefined {
  const [, schedule, time] = SCHEDULED_LABEL.exec(name) ?? [];
  if (schedule === undefined || time === undefined) return undefined;
  const [year, month, day, hour, minute, second] = time.match(/\d\d/g) ?? [];
  const at = Date.parse(`20${year}-${month}-${day}T${hour}:${minute}:${second}.999Z`);
  return Number.isNaN(at) ? undefined : { schedule, at };
}

/** A label tells other machines too that a backup was made before a restore. */
export const SAFETY_LABEL = 'before-restore';

/** Returns why Cluster Backup made a backup: by our record, or else by the label that it has given. */
export function originOf(backup: HostedBackup): HostedBackup['origin'] {
  if (backup.origin !== undefined) return backup.origin;
  if (backup.name === SAFETY_LABEL) return 'safety';
  return (backup.scheduledAt ?? parseScheduledLabel(backup)) ? 'schedule' : undefined;
}

/**
 * Converts a backup on a platform for policies. The end of the label's second is used, so that no backup looks older
 * than its scheduled time.
 */
export function hostedPolicyBackup(backup: HostedBackup): PolicyBackup {
  const {
    id,
    state,
    bytes = 0,
    group,
    mode,
    halfRestored,
    pushedOutAfter,
    isLimitUnknown,
  } = backup;
  const origin = originOf(backup);
  const scheduledAt = parseScheduledLabel(backup)?.at ?? backup.scheduledAt;
  const created = scheduledAt ?? Date.parse(backup.created ?? backup.finished ?? '');
  return {
    id,
    ...(Number.isNaN(created) ? { created: 0, undated: true } : { created }),
    ...(backup.expires !== undefined && { expires: Date.parse(backup.expires) }),
    // The platform's own schedule does not replace a run of ours.
    scheduled: scheduledAt !== undefined,
    ...(origin === 'safety' && { safety: true }),
    ...(origin === undefined && { foreign: true }),
    pinned: backup.pinned === true,
    ...(backup.isNeeded && { neededBy: [group ?? id] }),
    ...defined({ pushedOutAfter, isLimitUnknown }),
    // A schedule keeps exactly its count, for which users set the platform's limit.
    ...(scheduledAt === undefined && defined({ restored: backup.restoredAt })),
    ...(state !== 'ready' && state !== 'failed' && { busy: true }),
    // The platform's state is the only information available.
    check: state === 'ready' ? 'ok' : state === 'failed' ? 'damaged' : 'none',
    ...(state === 'failed' && { failed: true }),
    ...(halfRestored && { halfRestored, incomplete: halfRestored }),
    ...(state === 'ready' && backup.encrypted === false && { plainFile: backup.name }),
    missing: false,
    bytes,
    alike: JSON.stringify([group, mode, bytes > 0]),
    hosted: true,
  };
}

/** Whether a cluster's name stands for a backup on the platform, because its policy makes no others that can be restored. */
export function restoresOnPlatform(
  definition: SystemDefinition | undefined,
  mode: string | undefined,
): boolean {
  if (definition === undefined || !isHostedByDefault(definition)) return false;
  return definition.capabilities.exports !== undefined || isHostedMode({ definition }, mode);
}

/** The mode of a backup for which none was chosen. It is the policy's if a restore would not use a backup of the first mode. */
export function impliedMode(
  definition: SystemDefinition | undefined,
  policyMode: string | undefined,
): string | undefined {
  return isHostedByDefault(definition) && !restoresOnPlatform(definition, policyMode)
    ? policyMode
    : undefined;
}

/** Whether the platform is asked although the policy does not use it, because the cluster has no other backup. */
export function fallsBackToPlatform(
  definition: SystemDefinition | undefined,
  { backups }: { backups: readonly unknown[] },
): boolean {
  return backups.length === 0 && definition?.capabilities.hosted?.download !== undefined;
}
