import type { Manifest } from '../../model/model';
import type { NodeRename } from '../../model/inventory';
import { namingBetween, renamedId, renamesIn } from '../../model/nodeRenames';
import { knownFoldersOf } from '../../mountedFolders/knownFolders';
import type { BackupRequest, ClusterDependencies, Clock, EarlierFacts } from '../../ports';
import { previousOf } from '../../protection/nextInventory';
import { nextRenames } from '../../protection/renamedNodes';
import { defined } from '../../util/defined';

/**
 * Returns what a backup takes from the earlier ones.
 *
 * @param earlier newest first
 * @param databases replace those of the earlier backups
 */
export function earlierFacts(
  { repositories }: Pick<ClusterDependencies, 'repositories'>,
  earlier: readonly Manifest[],
  clock: Clock,
  databases?: BackupRequest['knownDatabases'],
): Pick<BackupRequest, keyof EarlierFacts | 'forNodes'> {
  const factsAfter = (renames: readonly NodeRename[]): EarlierFacts => {
    const noticed = earlier.find(({ inventory }) => inventory?.databases);
    const naming = namingBetween(renames, Date.parse(noticed?.created ?? ''));
    const noticedDatabases = noticed?.inventory?.databases?.map((database) => ({
      ...database,
      id: renamedId(database.id, naming),
    }));
    return defined({
      knownFolders: knownFoldersOf(earlier, renames),
      knownDatabases: databases ?? noticedDatabases,
      repositories: renames.length > 0 ? repositories?.withRenames(renames) : repositories,
    });
  };
  return {
    ...factsAfter(renamesIn(earlier)),
    forNodes: (found) =>
      factsAfter(nextRenames(previousOf(earlier), found, clock.now().toISOString())),
  };
}
