import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { ClusterConfig, ParsedConfig } from '../../core/config/parse';
import { secretReferenceSchema } from '../../core/config/secrets';
import { locationsOf } from '../../core/copies/copyAddress';
import { messageOf } from '../../core/errors';
import type { Log } from '../../core/ports';
import { succeeds } from '../../core/util/catchErrors';
import type { UserFolders } from '../../host/environment/userFolders';
import { tryReadJsonRecord, writePrivateFile } from '../../host/fs/jsonRecord';

const entrySchema = z.object({ name: z.string(), folder: z.string(), digest: z.string() });
const renameSchema = z.object({
  from: z.string(),
  to: z.string(),
  at: z.string(),
  folder: z.string(),
});
/** What a configuration file contained when it was last read, and the renames that are not done yet. */
const recordSchema = z.object({
  file: z.string(),
  entries: z.array(entrySchema),
  pending: z.array(renameSchema),
});
type Entry = z.infer<typeof entrySchema>;
type Rename = z.infer<typeof renameSchema>;
type FileRecord = z.infer<typeof recordSchema>;

const recordsIn = ({ state }: UserFolders) => join(state, 'configurations');
const digestOf = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 32);

/**
 * Moves the backups of clusters that were renamed in a configuration file. A cluster counts as renamed only if, since the
 * file was last read, one name has gone and one has come with the same type, backup folder, address and selection.
 * Never throws: what can't be moved now is tried again by the next call.
 *
 * @returns whether a move is left to do
 */
export async function followRenames(
  { file, clusters, problems, isBlank }: ParsedConfig,
  folders: UserFolders,
  log: Log,
): Promise<boolean> {
  if (isBlank || problems.some(({ cluster }) => cluster === undefined)) return false;
  const path = join(recordsIn(folders), `${digestOf(file)}.json`);
  let saved = (await tryReadJsonRecord(path, recordSchema)) ?? { file, entries: [], pending: [] };
  const save = async (record: FileRecord) => {
    if (isDeepStrictEqual(record, saved)) return;
    await writePrivateFile(path, JSON.stringify(record));
    saved = record;
  };
  const current = clusters.map(entryOf);
  const invalid = problems.filter(({ cluster }) => !clusters.some(({ name }) => name === cluster));
  const absent = without(saved.entries, current);
  const gone = absent.filter(({ name }) => !invalid.some(({ cluster }) => cluster === name));
  const added = without(current, saved.entries);
  const found = findRenames(gone, added);
  const unexplained = absent.filter(({ name }) => !found.some(({ from }) => from === name));
  // An entry that is invalid for now may turn out to be a renamed one.
  const entries = invalid.length > 0 ? [...current, ...unexplained] : current;
  const pending = [...saved.pending, ...found];
  try {
    await save({ file, entries, pending });
    const unmatched = added.filter(({ name }) => !found.some(({ to }) => to === name));
    for (const one of gone) if (unexplained.includes(one)) await explain(one, unmatched, log);
    // In order, because a cluster may have been renamed twice.
    for (const [at, rename] of pending.entries()) {
      const isWanted = !current.some(({ name }) => name === rename.from);
      if (isWanted && !(await move(rename, { file, clusters, folders }, log))) break;
      await save({ file, entries, pending: pending.slice(at + 1) });
    }
  } catch (error) {
    log.debug(`Renamed clusters in ${file} are not noticed: ${messageOf(error)}`);
  }
  return saved.pending.length > 0;
}

/** The names of secrets are left out, because they often contain the cluster's name. */
function entryOf({ name, system, backupFolder: folder, connection }: ClusterConfig): Entry {
  const fields = Object.entries(connection).filter(
    ([, value]) => !secretReferenceSchema.safeParse(value).success,
  );
  return { name, folder, digest: digestOf(JSON.stringify([system, folder, fields])) };
}

function without(entries: readonly Entry[], others: readonly Entry[]): Entry[] {
  const names = new Set(others.map(({ name }) => name));
  return entries.filter(({ name }) => !names.has(name));
}

function findRenames(gone: readonly Entry[], added: readonly Entry[]): Rename[] {
  const at = new Date().toISOString();
  return gone.flatMap(({ name: from, folder, digest }) => {
    const [same, ...more] = added.filter((one) => one.digest === digest);
    const isOnly = more.length === 0 && gone.filter((one) => one.digest === digest).length === 1;
    return same !== undefined && isOnly ? { from, to: same.name, at, folder } : [];
  });
}

/** Says where the backups of a removed cluster are, if a new one may be the same. */
async function explain({ name, folder }: Entry, added: readonly Entry[], log: Log): Promise<void> {
  if (!added.some((one) => one.folder === folder)) return;
  const backups = join(folder, name);
  if ((await readdir(backups).catch(() => [])).length === 0) return;
  log.warn(
    `"${name}" is no longer in the configuration, and its backups stay in ${backups}. If you have renamed the cluster, give that folder the new name too.`,
  );
}

interface Surroundings extends Pick<ParsedConfig, 'file' | 'clusters'> {
  folders: UserFolders;
}

/** @returns false if it has to be tried again */
async function move(rename: Rename, around: Surroundings, log: Log): Promise<boolean> {
  const { folder, ...renamed } = rename;
  const { from, to } = renamed;
  const stay = `The backups of "${from}" were not moved to its new name "${to}"`;
  const other = await otherFileWith(from, folder, around.file, around.folders);
  if (other !== undefined) {
    log.warn(`${stay}, because ${other} still has "${from}". Rename it there too.`);
    return true;
  }
  try {
    const [
      { openBackupFolder },
      { backupFolderOptions },
      { renameCluster },
      { addActivityRename },
    ] = await Promise.all([
      import('../../backupFolder/backupFolder'),
      import('../storage/backupFolderOptions'),
      import('../../backupFolder/renameCluster'),
      import('../../host/state/activityRenames'),
    ]);
    const backupFolder = openBackupFolder(backupFolderOptions(folder, log, around.folders));
    const locations = locationsOf(around.clusters.find(({ name }) => name === to) ?? {});
    const result = await renameCluster(backupFolder, renamed, locations);
    if (result === 'moved')
      log.warn(`The backups of "${from}" were moved to its new name "${to}".`);
    if (result === 'taken')
      log.warn(
        `${stay}, because ${join(folder, to)} has other backups. Use the old name again, and then choose another one.`,
      );
    else {
      const configFolder = dirname(around.file);
      await succeeds(addActivityRename(around.folders.activities, { ...renamed, configFolder }));
    }
    return true;
  } catch (error) {
    log.warn(`${stay} yet. ${messageOf(error)} This is tried again.`);
    return false;
  }
}

/** Returns another configuration file of this user that uses a cluster's backups in a backup folder. */
export async function otherFileWith(
  cluster: string,
  folder: string,
  file: string,
  folders: UserFolders,
) {
  const records = recordsIn(folders);
  for (const name of await readdir(records).catch(() => [])) {
    const other = await tryReadJsonRecord(join(records, name), recordSchema);
    if (other === undefined || other.file === file || !existsSync(other.file)) continue;
    if (other.entries.some((entry) => entry.name === cluster && entry.folder === folder))
      return other.file;
  }
  return undefined;
}
