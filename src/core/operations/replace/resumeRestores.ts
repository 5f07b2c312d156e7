import { isDeepStrictEqual } from 'node:util';
import { capitalised } from '../../../text/figures';
import { messageOf } from '../../errors';
import type { DataSite, RunContext, ClusterDependencies } from '../../ports';
import type { UnfinishedRestore } from '../../model/restoreRecord';
import type { LoadedDatabase } from '../../ports/databases';
import { marksAfter } from './databaseMarks';
import { keepNeededBackups, pinNeededBackups } from './neededBackups';
import { backupsOf, Records } from './records';
import { unfinishedOf } from './waysOut';

type Cluster = Pick<ClusterDependencies, 'adapter' | 'backupFolder' | 'name'>;

/** Lists the restores that have marked data or stopped programs in the cluster. Changes nothing. */
export async function listMarked(
  { adapter: { site } }: Pick<Cluster, 'adapter'>,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<UnfinishedRestore[]> {
  return site === undefined ? [] : (await Records.read(site, signal)).all.map(unfinishedOf);
}

/** Removes the marks of data that the platform has replaced. That restore has succeeded, so a failure is a warning. */
export async function endRecords(
  cluster: Cluster,
  ids: readonly string[],
  context: RunContext,
): Promise<void> {
  const { site } = cluster.adapter;
  if (site === undefined || ids.length === 0) return;
  try {
    const records = await Records.read(site, context.signal);
    for (const record of records.all.filter(({ id }) => ids.includes(id))) {
      if (record.hasEnded) await records.save({ ...record, marks: [] });
      else
        context.log.warn(
          `The data still counts as half restored, because another restore may still be running. If that had ended before this one began, run "cluster-backup repair ${cluster.name} --keep".`,
        );
    }
    await resumeRestores(cluster, site, context);
  } catch (error) {
    context.log.warn(`The data may still count as half restored. ${messageOf(error)}`);
  }
}

/** A failure is only logged: the database is loaded, and a mark that stays is still reported. */
export async function endDatabaseMarks(
  cluster: Cluster,
  loaded: LoadedDatabase,
  context: RunContext,
): Promise<void> {
  const { site } = cluster.adapter;
  if (site === undefined) return;
  try {
    const records = await Records.read(site, context.signal);
    for (const record of records.all) {
      const marks = marksAfter(loaded, record.marks);
      if (isDeepStrictEqual(marks, record.marks)) continue;
      await records.save({ ...record, marks });
      await keepNeededBackups(cluster, backupsOf(records.all), context);
    }
  } catch (error) {
    context.log.info(`The records of unfinished restores were not updated. ${messageOf(error)}`);
  }
}

/**
 * Releases the users of ended restores, except those of half-restored places. The caller has the cluster's lock.
 *
 * @param keepsFiles the user has decided that the files are good as they are, and that no restore runs elsewhere
 * @returns messages about what was done
 */
export async function resumeRestores(
  cluster: Cluster,
  site: DataSite,
  context: RunContext,
  keepsFiles = false,
): Promise<string[]> {
  const interrupted = await site.runs.interrupted();
  const records = await Records.read(site, context.signal);
  const messages = keepsFiles
    ? await pinNeededBackups(cluster, backupsOf(records.all), context)
    : [];
  for (const record of records.all) {
    if (keepsFiles) await records.save({ ...record, marks: [], hasEnded: true });
    // Tells other machines that it has ended.
    else if (interrupted.includes(record.id)) await records.save(record);
  }
  const failed = new Set<string>();
  for (const { id } of records.all.filter(({ hasEnded }) => hasEnded)) {
    const { released, problems } = await records.release(id, context);
    messages.push(...released.map(({ name }) => `${capitalised(name)} is no longer kept stopped.`));
    messages.push(...problems.values());
    if (problems.size > 0) failed.add(id);
  }
  await keepNeededBackups(cluster, backupsOf(records.all), context);
  for (const id of interrupted) if (!failed.has(id)) await site.runs.forget(id);
  return messages;
}
