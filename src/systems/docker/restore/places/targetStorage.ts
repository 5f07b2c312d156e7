import { isOnShare } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { definitionId } from '../../archive/layout';
import { type PlanInput, type RestoreSource } from '../../changes/model';
import { isRehearsal } from '../../changes/rehearsal';
import type { LiveTarget } from '../../changes/target';
import { backupNodeNames, targetNodeFor } from '../../changes/targetNode';
import { findStorage } from '../../data/storage/findStorage';
import type { RunHelpers } from '../../helperContainers/runHelpers';
import { UNKNOWN_STORAGE, type Storage } from '../../objects/storage';

/** Asks the target what the backup's volumes and folders are stored on. With one node, that decides nothing. */
export async function withTargetStorage(
  { source, choices }: Pick<PlanInput, 'source' | 'choices'>,
  { target, engines }: LiveTarget,
  helpers: RunHelpers,
  context: Pick<RunContext, 'signal' | 'log'>,
): Promise<RestoreSource> {
  const nodeCount = Math.max(target.nodes.length, backupNodeNames(source).size);
  if (nodeCount < 2 || isRehearsal(choices)) return source;
  const places = source.definitions
    .filter(({ kind }) => kind === 'volume' || kind === 'folder')
    .map((place) => {
      const node = targetNodeFor(place.node ?? '', { source, target, choices })?.name ?? '';
      // A volume that exists keeps its storage.
      const id = definitionId(place.kind, place.name, node);
      const live = target.definitions.find((definition) => definition.id === id);
      return { ...(live ?? place), id: place.id, node };
    });
  const byNode = new Map([...engines].map(([node, { engine }]) => [node, engine]));
  return { ...source, storage: await findStorage(places, { engines: byNode, helpers }, context) };
}

/** Takes the shares from a plan, so that its restore places the services in the same way. */
export function withPlannedShares(
  source: RestoreSource,
  changes: readonly PlannedChange[],
): RestoreSource {
  const storageOf = (change: PlannedChange): [string, Storage] => [
    change.id,
    isOnShare(change) ? { kind: 'share', key: change.id } : UNKNOWN_STORAGE,
  ];
  return { ...source, storage: new Map(changes.map(storageOf)) };
}
