import type { PlannedChange } from '../../../../core/model/plan';
import { type Definition, excludedIn } from '../../archive/layout';
import type { DockerConnections } from '../../cluster/connections';
import type { NodeEngine } from '../../cluster/engines';
import { storeKey } from '../../cluster/preparation';
import { ALL_ENTRIES } from '../../data/entryListings';
import { isPodman } from '../../images/engineImages';
import { isUnnamedVolume } from '../../inventory/unnamedVolumes';
import { isLocalFolder } from '../../inventory/volumes';
import { keepsVolume } from '../apply/targetVolume';
import type { ResolvedRequest } from '../request';
import { DeltaFinder } from './volumeDelta';

/** Less is written in a moment. */
export const MIN_DELTA_BYTES = 32 << 20;
/** The backup's entries are kept in memory. */
const MAX_FILES = 100_000;
/** Each takes two requests, while emptying a volume takes two in all. */
const MAX_DELETIONS = 200;
/** Of a volume's bytes. If more differs, the rest is not worth comparing while the programs are stopped. */
const MAX_WRITTEN_SHARE = 0.25;

/**
 * Lets the safety backup compare the volumes that a backup in one file refills, so that only what differs is written.
 *
 * @param engineFor returns the engine that gets the volumes of a node in the backup
 */
export async function prepareDeltas(
  { connection, preparation }: DockerConnections,
  request: ResolvedRequest & { changes: readonly PlannedChange[] },
  engineFor: (node: string) => Promise<NodeEngine | undefined>,
): Promise<void> {
  const { source, content: report, safetyBackup } = request;
  if (safetyBackup === undefined || connection.incremental || report.incremental) return;
  const volumes = request.changes.flatMap((change) => plainVolume(change, source) ?? []);
  const allBytes = volumes.reduce((sum, { bytes }) => sum + bytes, 0);
  if (allBytes < MIN_DELTA_BYTES || (report.counts['File'] ?? Infinity) > MAX_FILES) return;

  for (const { id, node, volume, bytes, sha256 } of volumes) {
    // Reading the backup once more would take longer than writing all files.
    const listed = request.backup.listings.find(sha256, ALL_ENTRIES);
    const on = await engineFor(node);
    // Podman's attributes can't be listed.
    if (listed === undefined || on === undefined || isPodman(on)) continue;
    const limits = { deletions: MAX_DELETIONS, writtenBytes: bytes * MAX_WRITTEN_SHARE };
    const finder = new DeltaFinder(id, new Map(listed), limits);
    preparation.comparisons.set(storeKey(on.engine, { volume }), finder);
  }
}

/** An unnamed volume is deleted with its task, and other machines can write to a share. */
export function isNamedLocalVolume(definition: Definition): boolean {
  const { kind, name } = definition;
  return kind === 'volume' && isLocalFolder(definition) && !isUnnamedVolume(name);
}

/** Returns the volume that a change refills, if its entries in the backup show all that it gets. */
function plainVolume(change: PlannedChange, source: ResolvedRequest['source']) {
  const { id, name, target = name, destructive } = change;
  const content = source.contents.get(id);
  const definition = source.definitions.find((saved) => saved.id === id);
  if (!content || !definition || !isNamedLocalVolume(definition)) return undefined;
  const { folder, loads, acls, sparse, lostTimes, sha256, bytes = 0 } = content;
  const extras = [loads, acls, sparse, lostTimes, excludedIn(source.manifest, folder)];
  return keepsVolume(change) && destructive === true && extras.every((extra) => extra === undefined)
    ? { id, node: definition.node ?? '', volume: target, bytes, sha256 }
    : undefined;
}
