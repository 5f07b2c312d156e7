import { locationText } from '../../core/copies/copyAddress';
import { coreErrors } from '../../core/errors';
import type { FoundClusters } from '../../runtime/newMachine/findClusters';
import { furtherDownText } from '../../sheets/recoveredCluster';
import { shellWord } from '../../text/escape';
import { truncatedListText } from '../../text/figures';
import { withBucketKeys } from '../bucketKeys';
import type { Cli } from '../cli';
import { askChoice } from '../terminal/questions';

/**
 * Finds the clusters at an address or further down. If several locations there have backups, the user selects one.
 *
 * @throws `core.unknownBackup`, and the errors of the location
 */
export async function findAtLocation(
  cli: Cli,
  at: string,
  canAsk: boolean,
): Promise<FoundClusters> {
  const operations = await cli.operations();
  const found = await withBucketKeys(cli, at, () => operations.findClustersAt({ at }, cli.context));
  if (found.clusters.length > 0) {
    if (found.at !== at) cli.out.announce(furtherDownText(found.at));
    return found;
  }
  if (!canAsk) {
    throw coreErrors.unknownBackup({
      message: `No cluster with backups was found at ${locationText(at)}.`,
      next: `There are backups further down. Use ${truncatedListText(found.furtherDown.map(shellWord), 3)}.`,
    });
  }
  const items = found.furtherDown.map((label) => ({ label }));
  const { label } = await askChoice(cli, 'Select a location with backups', items);
  return findAtLocation(cli, label, canAsk);
}
