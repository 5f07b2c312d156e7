import { hash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { readLastStatus } from '../../backupFolder/lastStatus';
import { listClusterFolders } from '../../backupFolder/scan';
import { backupsOf } from '../../core/backups/backup';
import { hasIdentity } from '../../core/backups/clusterIdentity';
import { namesCluster } from '../../core/backups/otherCluster';
import { configErrors } from '../../core/config/configErrors';
import type { RemovedCluster } from '../../core/config/removedCluster';
import type { RunContext } from '../../core/ports';
import { userFolders } from '../../host/environment/userFolders';
import { jsonRecordText, tryReadJsonRecord, writePrivateFile } from '../../host/fs/jsonRecord';
import { rm } from '../../host/fs/retryingFs';
import { backupFolderOptions } from '../storage/backupFolderOptions';

const fieldsSchema = z.record(z.string(), z.unknown());
const recordSchema = z.object({
  name: z.string(),
  file: z.string(),
  system: z.string(),
  backupFolder: z.string(),
  connection: fieldsSchema,
  entry: fieldsSchema,
  /** From its last health check, because backups on a platform have no manifest with IDs. */
  origin: z.record(z.string(), z.string()).optional(),
});
type RemovalRecord = z.infer<typeof recordSchema>;

interface Search {
  /** The configuration files that a cluster can be added to. */
  files: readonly [string, ...string[]];
  system: string;
  /** That of a new cluster in the first file. */
  backupFolder: string;
  takenNames: readonly string[];
}

/** Not in the backup folder, because others may write to that, and an entry can run programs. */
const recordsFolder = () => join(userFolders(process.env).state, 'removed-clusters');

const pathOf = ({ file, name }: Pick<RemovalRecord, 'file' | 'name'>) =>
  join(recordsFolder(), `${hash('sha256', `${file}\0${name}`).slice(0, 16)}.json`);

/** @throws `config.notWritten` */
export async function recordRemovedCluster(record: Omit<RemovalRecord, 'origin'>): Promise<void> {
  // Read now, because the test of another cluster under this name would replace it.
  const { origin } = (await readLastStatus(join(record.backupFolder, record.name))) ?? {};
  await writePrivateFile(pathOf(record), jsonRecordText({ ...record, origin })).catch(
    (cause: unknown) => {
      const message = `The settings of "${record.name}" could not be kept in ${recordsFolder()}, so it was not removed.`;
      throw configErrors.notWritten({ message, cause });
    },
  );
}

export function forgetRemovedCluster(cluster: Pick<RemovalRecord, 'file' | 'name'>): Promise<void> {
  return rm(pathOf(cluster), { force: true });
}

/** Lists the removed clusters of a type, newest backup first. One that was deleted from its file by hand has only its backups. */
export async function findRemovedClusters(
  { files, system, backupFolder, takenNames }: Search,
  { log }: RunContext,
): Promise<RemovedCluster[]> {
  const records = (await readRecords()).filter(
    (record) => record.system === system && files.includes(record.file),
  );
  const unrecorded = (await listClusterFolders(backupFolder).catch(() => []))
    .filter((name) => !records.some((record) => record.name === name))
    .map((name) => ({ name, file: files[0], backupFolder, origin: undefined }));
  const found: RemovedCluster[] = [];
  for (const cluster of [...records, ...unrecorded]) {
    if (takenNames.includes(cluster.name)) continue;
    const folder = openBackupFolder(backupFolderOptions(cluster.backupFolder, log));
    // The set-up reports a backup folder that can't be read.
    const listed = await folder.list(cluster.name).catch(() => []);
    const own = listed.filter(({ manifest }) => manifest.system.kind === system);
    if (own.length === 0 && !('entry' in cluster)) continue;
    const backups = backupsOf(own);
    const source = own.find(namesCluster)?.manifest.source;
    found.push({
      ...cluster,
      backupCount: backups.length,
      newest: backups[0]?.created,
      origin: hasIdentity(source) ? source : cluster.origin,
      hasPassphrase: own[0]?.manifest.encryption.kind === 'passphrase',
    });
  }
  return found.sort((a, b) => (b.newest ?? 0) - (a.newest ?? 0));
}

async function readRecords(): Promise<RemovalRecord[]> {
  const records: RemovalRecord[] = [];
  for (const name of await readdir(recordsFolder()).catch(() => [])) {
    const record = await tryReadJsonRecord(join(recordsFolder(), name), recordSchema);
    if (record !== undefined) records.push(record);
  }
  return records;
}
