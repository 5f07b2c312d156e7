import { newestRestorable, type Requirement } from '../../backups/restorable';
import type { RunContext } from '../../ports';
import { defined } from '../../util/defined';
import { hasChecksum, isIntactCopy, isVisibleCopy } from './copyFiles';
import { type CopyRecord, recordCopy } from './copyRecords';
import type { CopyReport, OpenLocation } from './copyTypes';
import { hasIntactCopy, type LocatedBackup } from './locationState';
import { deletableBackups, removeExpired } from './removeExpired';

/**
 * Deletes the copies at a full location that would expire when the new ones arrive. These may never arrive, so the newest
 * copy and the newest restorable one stay, and are read first.
 *
 * @returns whether anything was deleted
 */
export async function makeRoom(
  location: OpenLocation,
  {
    backups,
    wanted,
    policy,
  }: Requirement & { backups: readonly LocatedBackup[]; wanted: ReadonlySet<LocatedBackup> },
  report: CopyReport,
  context: RunContext,
): Promise<boolean> {
  const last = () => lastIntactBackups(backups, { policy }, context.clock.now());
  const expired = () => {
    const staying = last();
    return deletableBackups(backups).filter((one) => !wanted.has(one) && !staying.includes(one));
  };
  if (expired().length === 0) return false;
  const read = new Set<LocatedBackup>();
  for (let next; (next = last().find((one) => !read.has(one))); read.add(next))
    await markIfDamaged(location, next, context);
  const deleted = expired();
  await removeExpired(location, deleted, report, context);
  if (deleted.some(({ backup }) => backup.files.some(({ manifest }) => manifest.incremental)))
    await location.data?.removeUnneeded();
  return deleted.some(({ copies }) => copies.length === 0);
}

function lastIntactBackups(
  backups: readonly LocatedBackup[],
  requirement: Requirement,
  now: Date,
): LocatedBackup[] {
  const visible = backups.filter(({ copies }) => copies.some(isVisibleCopy));
  const intact = visible.length > 0 ? visible : backups.filter(hasIntactCopy);
  // Each counts as a copy, whether or not the backup folder still has it.
  const facts = intact.map(({ backup: { copyOnly: _, ...backup } }) => backup);
  const restorable = newestRestorable(facts, requirement, now);
  return intact.filter((_, at) => at === 0 || facts[at] === restorable);
}

async function markIfDamaged(
  { store, backupFolder, to }: OpenLocation,
  { copies, source }: LocatedBackup,
  context: RunContext,
) {
  for (const copy of copies.filter(isIntactCopy)) {
    if (await hasChecksum(store, copy, context.signal)) continue;
    const { manifest } = copy.backup;
    const at = context.clock.now().toISOString();
    const found = {
      at,
      code: 'verify.storedHash',
      message: 'The copy does not match its manifest.',
    };
    copy.backup.manifest = { ...manifest, verification: { ...found, by: '', result: 'damaged' } };
    const damaged = { ...found, id: manifest.id };
    const update = (_: string, before?: CopyRecord) =>
      defined({ damaged, encrypted: before?.encrypted });
    if (source) await recordCopy(backupFolder, source.manifest.id, to, update, context);
  }
}
