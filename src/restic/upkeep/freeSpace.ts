import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { rm } from '../../backupFolder/fs/retryingFs';
import { locationText } from '../../core/copies/copyAddress';
import {
  hasCode,
  messageOf,
  throwIfCancelled,
  toErrorInfo,
  unlessCancelled,
} from '../../core/errors';
import type { IncrementalData } from '../../core/incremental/incrementalData';
import { findNeededData, TRASH_DAYS } from '../../core/operations/prune/neededData';
import type { BackupFolder, RunContext } from '../../core/ports';
import { resticErrors } from '../errors';
import { withFiles } from '../files';
import { listRepositories, placeOf, readRecord, RECORD_FILE, writeRecord } from '../places';
import type { RepositoryRecord } from '../places';
import { openRepository, type ReadingOptions } from '../read/dataReader';
import { duringPhase } from './commands';
import { findForeignSnapshots } from './foreignSnapshots';
import { takeInventory } from './inventory';
import { review } from './verifyData';
import { lastFindings, unusedData } from './records';
import { listLasting, listSnapshots, removeLeftovers } from '../storedFiles';
import { isGeneratedName, MANIFEST_SUFFIX } from '../../backupFolder/names';

const TRASH_MS = TRASH_DAYS * 86_400_000;

/** Keeps the data of a backup for some days, in which its file can be taken out of the trash. */
export async function keepForTrash(backups: string, data: IncrementalData, now: Date) {
  for (const { name } of data.repositories) {
    if ((await readRecord(backups, name)) === undefined) continue;
    const place = placeOf(backups, { name });
    const { trashed = {}, ...rest } = await unusedData.read(place);
    for (const { repository, snapshot } of data.contents)
      if (repository === name) trashed[snapshot] = now.getTime();
    await unusedData.write(place, { ...rest, trashed });
  }
}

/**
 * Forgets the snapshots that no backup in the folder names, and frees their space. What can't be done now is a warning,
 * and is done by a later call. The caller has the cluster's lock.
 */
export async function freeSpace(
  { backupFolder, name: cluster }: { backupFolder: BackupFolder; name: string },
  options: ReadingOptions,
  context: RunContext,
): Promise<void> {
  const needed =
    (await findBareFile(options.backups)) ?? (await findNeededData(backupFolder, cluster));
  if (typeof needed === 'string') {
    context.log.warn(`No space is freed in the repositories of "${cluster}" for now. ${needed}`);
    return;
  }
  const nodes = new Set<string>();
  for (const name of await listRepositories(options.backups)) {
    try {
      // Without a record it is a copy, which its own backup folder looks after.
      const record = await readRecord(options.backups, name);
      if (record === undefined) continue;
      const retired = record.retired === true || nodes.has(record.node);
      nodes.add(record.node);
      await freeRepository({ ...record, retired }, needed.get(name), options, context);
    } catch (error) {
      warnNotFreed(error, context);
      if (!hasCode(error, 'restic.failed')) continue;
      // restic refuses to prune a repository with missing data.
      await review({ backupFolder, name: cluster }, name, options, messageOf(error), context).catch(
        unlessCancelled((message) => context.log.warn(message)),
      );
    }
  }
}

/** While the cluster is locked, `waitingFiles` takes a new file without a manifest for that of a running backup. */
async function findBareFile(backups: string): Promise<string | undefined> {
  const names = new Set(await readdir(backups));
  const bare = [...names].find(
    (name) => isGeneratedName(name) && name.endsWith('.gpg') && !names.has(name + MANIFEST_SUFFIX),
  );
  return bare && `${bare} has no manifest. Import it with "cluster-backup list", and verify it.`;
}

export function warnNotFreed(error: unknown, { signal, log }: RunContext): void {
  throwIfCancelled(signal);
  const { code, message, next } = toErrorInfo(error);
  const why = code === 'core.needsPassphrase' ? 'That needs the passphrase.' : `${message} ${next}`;
  log.warn(`The space of deleted backups is freed by a later backup or prune. ${why}`);
}

/** @param needed undefined if no backup names the repository */
async function freeRepository(
  record: RepositoryRecord,
  needed: ReadonlySet<string> | undefined,
  options: ReadingOptions,
  context: RunContext,
): Promise<void> {
  const { signal, clock } = context;
  const place = placeOf(options.backups, record);
  const where = locationText(place.address);
  if (!where.endsWith(record.name))
    throw resticErrors.failed({ message: `${where} is not the repository ${record.name}.` });
  const unused = await unusedData.read(place);
  const oldest = clock.now().getTime() - TRASH_MS;
  const inTrash = Object.entries(unused.trashed ?? {}).filter(([, time]) => time > oldest);
  const trashed = Object.fromEntries(inTrash);
  // In this order, a snapshot that another folder adds meanwhile is not taken for unused.
  const listed = await listSnapshots(place, signal);
  const foreign = await findForeignSnapshots(
    place,
    { named: needed ?? [], isWriting: false },
    context,
  );
  const isKept = (id: string) => needed?.has(id) === true || id in trashed || foreign.has(id);
  const unneeded = [...listed].filter((id) => !isKept(id));
  const hasWork = unneeded.length > 0 || unused.needsPrune === true;
  // A new repository may have what an interrupted first backup has stored, which need not be sent again.
  const isNew = !hasWork && unused.needsPrune === undefined && record.retired !== true;
  if (needed === undefined && inTrash.length + foreign.size === 0 && !isNew)
    return deleteRepository(options.backups, record, context);
  if (!hasWork) return;

  await unusedData.write(place, { trashed, needsPrune: true });
  await withFiles(place.address, async (files) => {
    await removeLeftovers(files, signal);
    // This is all that `restic forget` does, and it needs no password.
    for (const id of unneeded) await files.remove(`snapshots/${id}`, signal);
  });
  const left = await listSnapshots(place, signal);
  if (unneeded.some((id) => left.has(id)))
    throw resticErrors.failed({ message: `The snapshots in ${where} could not be deleted.` });
  const { needs, snapshots } = await lastFindings.read(place);
  // A missing snapshot may be put back, and then needs its data.
  const lacksSnapshot = [...(needed ?? [])].some((id) => !left.has(id));
  if (needs === 'repair' || lacksSnapshot || snapshots.some((id) => left.has(id))) {
    throw resticErrors.damaged({
      message: `The repository ${where} is damaged.`,
      next: 'Make a backup, which repairs what it can. Then delete the backups that are still damaged.',
    });
  }
  const repository = await openRepository(record.name, options, signal);
  await duringPhase(`Freeing space in the repository of ${record.node}`, context, () =>
    repository.run(['prune'], { purpose: 'free space in', signal }),
  );
  await takeInventory(place, signal);
  await unusedData.write(place, { trashed, needsPrune: false });
}

/** The record is deleted last, so that an interrupted deletion is finished later. */
async function deleteRepository(
  backups: string,
  record: RepositoryRecord,
  { signal, progress, log }: RunContext,
): Promise<void> {
  const { folder, address } = placeOf(backups, record);
  await writeRecord(backups, { ...record, retired: true });
  await withFiles(address, async (files) => {
    await removeLeftovers(files, signal);
    const listed = await listLasting(files, signal);
    for (const [done, { name }] of listed.entries()) {
      throwIfCancelled(signal);
      progress({ phase: 'Deleting an unused repository', done, total: listed.length });
      await files.remove(name, signal);
    }
  });
  const others = (await readdir(folder)).filter((name) => name !== RECORD_FILE);
  for (const name of [...others, ''])
    await rm(join(folder, name), { force: true, recursive: true });
  log.info(`Deleted the repository ${locationText(address)}, which no backup needs.`);
}
