import { namingBetween, renamesIn, type NodeNaming } from '../../core/model/nodeRenames';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import type { SourceRef } from '../storage/sourceRef';
import { findBackupFiles, type ReadingContext } from '../reading/backupFiles';

/** Neither is set for contents of an unknown origin. */
interface Side {
  source?: SourceRef | undefined;
  cluster?: ResolvedCluster | undefined;
}

/** Translates the names of nodes from one side of a comparison to the other. Undefined if none was renamed. */
export async function namingOfSides(
  from: Side,
  to: Side,
  context: ReadingContext,
): Promise<NodeNaming | undefined> {
  const [first, second] = await Promise.all([stateOf(from, context), stateOf(to, context)]);
  if (first === undefined || second === undefined || first.cluster !== second.cluster)
    return undefined;
  const reader = first.reader ?? second.reader;
  // Copies can be compared while the backup folder is lost.
  const files = (await reader?.list(first.cluster).catch(() => [])) ?? [];
  const renames = renamesIn(files.map(({ manifest }) => manifest));
  const oldest = Math.min(first.time, second.time);
  if (!renames.some(({ at }) => Date.parse(at) > oldest)) return undefined;
  return namingBetween(renames, first.time, second.time);
}

async function stateOf({ source, cluster }: Side, context: ReadingContext) {
  if (cluster?.config) return { cluster: cluster.config.name, time: Infinity };
  if (source?.kind !== 'backup') return undefined;
  const files = await findBackupFiles(source, context);
  const { manifest } = (await files.any()).backup;
  return { cluster: manifest.cluster, time: Date.parse(manifest.created), reader: files.reader };
}
