import { featuresOf } from '../../model/formatVersions';
import type { Manifest } from '../../model/model';
import type { BackupFolder } from '../../ports';

/** For so long, a backup's data is kept after its file was moved to the trash. */
export const TRASH_DAYS = 7;

/**
 * Finds the snapshots that a cluster's backups need, by the names of their repositories. Damaged backups and those
 * without their file count too.
 *
 * @returns a text with the reason and the next step, if that is not known
 */
export async function findNeededData(
  backupFolder: BackupFolder,
  cluster: string,
): Promise<Map<string, Set<string>> | string> {
  // Before the listing, so that a file which is being imported is in one of the two.
  const waiting = await backupFolder.waitingFiles(cluster);
  const files = await backupFolder.list(cluster);
  const [problem] = [...backupFolder.problems(cluster), ...waiting];
  if (problem !== undefined) return `${problem.error.message} ${problem.error.next}`;
  if ((await backupFolder.records.knownIds.vanished(cluster, files)).length > 0)
    return `Backups have vanished. Put them back, or run "cluster-backup repair ${cluster} --acknowledge".`;
  const needed = new Map<string, Set<string>>();
  for (const { manifest } of files) {
    if (mayHideData(manifest))
      return `It is not known which data ${manifest.file} needs. Run "cluster-backup verify ${manifest.id}", or delete that backup.`;
    const { repositories = [], contents = [] } = manifest.incremental ?? {};
    for (const { name } of repositories) needed.set(name, needed.get(name) ?? new Set());
    for (const { repository, snapshot } of contents)
      needed.set(repository, (needed.get(repository) ?? new Set<string>()).add(snapshot));
  }
  return needed;
}

/** An import that was never read to its end may be an incremental backup that has lost its manifest. */
function mayHideData({ incremental, inventory, version, origin, snapshot }: Manifest): boolean {
  if (incremental !== undefined) return false;
  switch (featuresOf(version).data) {
    case 'inFile':
      return false;
    case 'inFileIfRead':
      return origin.kind === 'adopted' && snapshot === undefined;
    case 'inRepositoriesIfAny':
      return !inventory || Object.values(inventory.stored).some(({ bytes }) => bytes > 0);
    case 'inRepositories':
      return true;
  }
}
