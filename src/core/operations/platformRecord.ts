import { withRecord } from '../backups/platformBackups';
import { toErrorInfo } from '../errors';
import type { HostedBackup } from '../model/model';
import type { ClusterDependencies, RunContext } from '../ports';
import type { RecordedBackup } from '../ports/folderRecords';
import { hostedBackupsOf } from './backupStorage';
import { runWithLock, warnIfUnsaved } from './optionalWrite';

type Cluster = Pick<ClusterDependencies, 'backupFolder' | 'name'>;

/** So many IDs stay recorded although they are not listed, because a listing may lack a backup for a while. */
const RECENT_IDS = 100;

/**
 * Records why we have made a backup. After a crash before that, it counts as somebody else's, and is kept.
 *
 * @param listedBefore for a scheduled backup: the IDs that the platform listed before it
 * @returns the backup with its record
 */
export async function recordNewBackup(
  cluster: Cluster,
  backup: HostedBackup,
  { listedBefore, ...made }: Omit<RecordedBackup, 'id'> & { listedBefore?: string[] | undefined },
  { log }: RunContext,
): Promise<HostedBackup> {
  const { id, isGuessed } = backup;
  // A backup that may be somebody else's must not be pruned. But the replaced state must never count as good.
  if ((isGuessed && made.origin !== 'safety') || listedBefore?.includes(id)) return backup;
  const entry = { id, ...made };
  const isDeleted = (other: RecordedBackup) =>
    other.origin === 'schedule' && !other.pinned && listedBefore?.includes(other.id) === false;
  const saving = updateRecord(cluster, (record) => [
    ...record.filter((other, at) => !isDeleted(other) || at >= record.length - RECENT_IDS),
    entry,
  ]);
  const consequence = `Backup ${id} was made, but not recorded, so the retention may not apply to it.`;
  await warnIfUnsaved(saving, consequence, log);
  return withRecord(backup, [entry]);
}

/**
 * Makes a safety backup on the platform. That is recorded first, because the platform goes on if this process is killed,
 * and the backup would then count as the newest good one.
 */
export async function awaitingSafetyBackup(
  deps: ClusterDependencies,
  group: string | undefined,
  context: RunContext,
  make: () => Promise<HostedBackup>,
): Promise<HostedBackup> {
  const at = context.clock.now().getTime();
  const id = `awaited-${at}`;
  const consequence =
    'If this restore is interrupted, do not restore its safety backup by mistake.';
  const record = async () => {
    const { backups } = await hostedBackupsOf(deps).list(deps.adapter.connections, context);
    const awaited = { group, listedBefore: backups.map((backup) => backup.id) };
    await updateEntry(deps, { id, at, awaited });
  };
  const forget = () =>
    updateRecord(deps, (entries) => entries.filter((entry) => entry.id !== id)).catch(
      () => undefined,
    );
  await warnIfUnsaved(record(), consequence, context.log);
  const made = await make().catch(async (error: unknown) => {
    if (toErrorInfo(error).category === 'refused') await forget();
    throw error;
  });
  await forget();
  return made;
}

/** Records a restore, so that its backup is not pruned. A failure does not fail the restore. */
export async function recordRestore(
  cluster: Cluster,
  id: string,
  { clock, log }: RunContext,
): Promise<void> {
  const saving = updateEntry(cluster, { id, restoredAt: clock.now().getTime() });
  await warnIfUnsaved(saving, `The restore was not recorded. To keep backup ${id}, pin it.`, log);
}

/** Pins or unpins a backup on the platform. @throws `vault.locked` */
export async function pinOnPlatform(
  deps: ClusterDependencies,
  { id, pin }: { id: string; pin: boolean },
  context: RunContext,
): Promise<void> {
  await runWithLock(await deps.backupFolder.lock(deps.name, 'pin'), context, async (locked) => {
    const { hosted } = deps.definition.capabilities;
    if (hosted?.pin) await hosted.pin(deps.adapter.connections, { id, pin }, locked);
    else await updateEntry(deps, { id, pinned: pin });
  });
}

function updateEntry(cluster: Cluster, change: RecordedBackup): Promise<void> {
  return updateRecord(cluster, (record) => [
    ...record.filter(({ id }) => id !== change.id),
    { ...record.find(({ id }) => id === change.id), ...change },
  ]);
}

async function updateRecord(
  { backupFolder, name }: Cluster,
  change: (record: RecordedBackup[]) => RecordedBackup[],
): Promise<void> {
  const { platformBackups } = backupFolder.records;
  await platformBackups.write(name, change(await platformBackups.read(name)));
}
