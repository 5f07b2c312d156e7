import {
  namesCluster,
  otherClusterAdvice,
  otherClusterCopy,
  otherClusterText,
  recordOtherCluster,
} from '../../backups/otherCluster';
import { coreErrors } from '../../errors';
import type { RunContext } from '../../ports';
import type { OpenLocation } from './copyTypes';
import type { LocationState } from './locationState';

/**
 * Refuses the first copy to a location whose newest copy is of another cluster. The first backup could not be compared
 * with it, if the location was added, corrected or made readable later.
 *
 * @throws `core.otherCluster`
 */
export async function guardNewLocation(
  { backupFolder, cluster, to, isSameCluster }: OpenLocation,
  { backups, foreign }: LocationState,
  { clock }: Pick<RunContext, 'clock'>,
): Promise<void> {
  const own = backups.flatMap(({ source }) => source ?? []).find(namesCluster)?.manifest;
  if (own === undefined || isSameCluster === undefined) return;
  const { confirmed = '', unconfirmed } = await backupFolder.records.otherCluster.read(cluster);
  const isSame = (source: Readonly<Record<string, string>>) => isSameCluster(own, source);
  const ownCopies = backups.flatMap(({ copies }) => copies).map(({ backup }) => backup);
  // A refill makes the other cluster's copies our own, which confirms nothing.
  const isKnown =
    ownCopies.some((one) => namesCluster(one) && isSame(one.manifest.source ?? {}) !== false) ||
    (await backupFolder.records.takeover.read(cluster)) !== undefined;
  const copies = [...ownCopies, ...foreign.map(({ backup }) => backup)].filter(
    ({ manifest }) => manifest.created > confirmed,
  );
  const other = isKnown ? undefined : otherClusterCopy(copies, isSame, clock.now());
  if (other !== undefined || unconfirmed?.location === to)
    await recordOtherCluster(backupFolder, cluster, other);
  if (other === undefined) return;
  throw coreErrors.otherCluster({
    message: `${otherClusterText(cluster, other)} Nothing was copied or deleted there.`,
    next: otherClusterAdvice(cluster, other),
  });
}
