import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { rm } from '../../host/fs/retryingFs';
import { locationText } from '../../core/copies/copyAddress';
import {
  hasCode,
  messageOf,
  throwIfCancelled,
  toErrorInfo,
  unlessCancelled,
} from '../../core/errors';
import type { IncrementalData } from '../../core/model/incrementalData';
import { findNeededData, TRASH_DAYS } from '../../core/operations/prune/neededData';
import { readTrustedTime, recordRun } from '../../core/operations/prune/runTimes';
import type { BackupFolder, RunContext } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { resticErrors } from '../errors';
import { withFiles } from '../files';
import { removeDeadLocks } from '../locks';
import { Marks } from '../marks';
import {
  listRepositories,
  placeOf,
  readRecord,
  RECORD_FILE,
  type RepositoryPlace,
  type RepositoryRecord,
  writeRecord,
} from '../places';
import { openRepository, type ReadingOptions } from '../read/openRepository';
import type { Repository } from '../repository';
import { duringPhase } from './commands';
import { takeInventory } from './inventory';
import { claimSnapshots, sortByTag } from './ownSnapshots';
import { review } from './verifyData';
import { lastFindings, unusedData } from './records';
import { listLasting, listSnapshots, removeUnfinished } from '../storedFiles';
import { isGeneratedName, MANIFEST_SUFFIX } from '../../backupFolder/names';

const TRASH_MS = TRASH_DAYS * 86_400_000;

interface Subject {
  place: RepositoryPlace;
  open: () => Promise<Repository>;
}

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
 * Forgets our snapshots that no backup in the folder names, and frees their space. What can't be done now is a warning,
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
  await recordRun({ backupFolder, cluster }, {}, context);
  const now = context.clock.now().getTime();
  const { trusted } = await readTrustedTime({ backupFolder, cluster }, { now });
  const nodes = new Set<string>();
  for (const name of await listRepositories(options.backups)) {
    try {
      // Without a record it is a copy, which its own backup folder looks after.
      const record = await readRecord(options.backups, name);
      if (record === undefined) continue;
      const retired = record.retired === true || nodes.has(record.node);
      nodes.add(record.node);
      await freeRepository({ ...record, retired }, needed.get(name), trusted, options, context);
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

/**
 * @param needed undefined if no backup names the repository
 * @param trusted see `trustedTime`
 */
async function freeRepository(
  record: RepositoryRecord,
  needed: ReadonlySet<string> | undefined,
  trusted: number,
  options: ReadingOptions,
  context: RunContext,
): Promise<void> {
  const { signal } = context;
  const place = placeOf(options.backups, record);
  const where = locationText(place.address);
  if (!where.endsWith(record.name))
    throw resticErrors.failed({ message: `${where} is not the repository ${record.name}.` });
  const unused = await unusedData.read(place);
  const oldest = trusted - TRASH_MS;
  const inTrash = Object.entries(unused.trashed ?? {}).filter(([, time]) => time > oldest);
  const trashed = Object.fromEntries(inTrash);
  const listed = await listSnapshots(place, signal);
  const subject = { place, open: () => openRepository(record.name, options, signal) };
  const named = [...(needed ?? []), ...Object.keys(unused.trashed ?? {})];
  const own = await findOwn(subject, listed, named, context);
  const unneeded = [...listed].filter(
    (id) => own.has(id) && needed?.has(id) !== true && !(id in trashed),
  );
  const hasWork = unneeded.length > 0 || unused.needsPrune === true;
  // A new repository may have what an interrupted first backup has stored, which need not be sent again.
  const isNew = !hasWork && unused.needsPrune === undefined && record.retired !== true;
  if (needed === undefined && inTrash.length === 0 && unneeded.length === listed.size && !isNew)
    return deleteRepository(subject, options.backups, record, context);
  if (!hasWork) return;

  const setNeedsPrune = async (needsPrune: boolean) =>
    unusedData.write(place, { ...(await unusedData.read(place)), trashed, needsPrune });
  await setNeedsPrune(true);
  await removeUnfinished(place, signal);
  await withFiles(place.address, async (files) => {
    // This is all that `restic forget` does, and it needs no password.
    for (const id of unneeded) await files.remove(`snapshots/${id}`, signal);
  });
  const left = await listSnapshots(place, signal);
  if (unneeded.some((id) => left.has(id)))
    throw resticErrors.failed({ message: `The snapshots in ${where} could not be deleted.` });
  for (const id of own)
    if (!left.has(id) && needed?.has(id) !== true)
      await Marks.ofSnapshots(place).remove(id, signal);
  const { needs, snapshots } = await lastFindings.read(place);
  // A missing snapshot may be put back, and then needs its data.
  const lacksSnapshot = [...(needed ?? [])].some((id) => !left.has(id));
  if (needs === 'repair' || lacksSnapshot || snapshots.some((id) => left.has(id))) {
    throw resticErrors.damaged({
      message: `The repository ${where} is damaged.`,
      next: 'Make a backup, which repairs what it can. Then delete the backups that are still damaged.',
    });
  }
  const repository = await subject.open();
  await removeDeadLocks({ place, open: () => repository }, signal);
  await duringPhase(`Freeing space in the repository of ${record.node}`, context, () =>
    repository.run(['prune'], { purpose: 'free space in', signal }),
  );
  await takeInventory(place, signal);
  await setNeedsPrune(false);
}

/** Returns the snapshots that a manifest of this backup folder names or has named, and those with its tags. */
async function findOwn(
  { place, open }: Subject,
  listed: ReadonlySet<string>,
  named: readonly string[],
  context: RunContext,
): Promise<Set<string>> {
  const { signal } = context;
  let own = await claimSnapshots(place, named, signal);
  const unknown = [...listed].filter((id) => !own.has(id));
  try {
    if (unknown.length > 0) {
      const sorted = await sortByTag(await open(), unknown, signal);
      own = await claimSnapshots(place, sorted.own, signal);
      await reportOnce(place, sorted.foreign, context);
    }
    await Marks.expireRuns(place, signal);
  } catch (error) {
    // The snapshots that are known to be ours can still be forgotten.
    warnNotFreed(error, context);
  }
  return own;
}

async function reportOnce(place: RepositoryPlace, foreign: string[], { log }: RunContext) {
  const unused = await unusedData.read(place);
  const reported = new Set(unused.foreign);
  const found = foreign.flatMap((id) => (reported.has(id) ? [] : id.slice(0, 8)));
  if (found.length === 0) return;
  log.warn(
    `${locationText(place.address)} has snapshots that are not from this backup folder: ${truncatedListText(found)}. ` +
      'They are kept until you run "restic forget". If another backup folder still uses this repository, make backups in only one of them.',
  );
  await unusedData.write(place, { ...unused, foreign });
}

/** The record is deleted last, so that an interrupted deletion is finished later. */
async function deleteRepository(
  subject: Subject,
  backups: string,
  record: RepositoryRecord,
  { signal, progress, log }: RunContext,
): Promise<void> {
  const { folder, address } = subject.place;
  // Without its key, no restic can use a repository, or read its locks.
  const isUsable = (await lastFindings.read(subject.place)).needs !== 'replacement';
  if (isUsable && (await removeDeadLocks(subject, signal)))
    throw resticErrors.locked({ message: `Another restic uses ${locationText(address)}.` });
  await writeRecord(backups, { ...record, retired: true });
  await withFiles(address, async (files) => {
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
