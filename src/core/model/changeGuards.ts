// Tells the kinds of `PlannedChange` apart, and reads the members that several kinds have.
import type {
  EngineObjectChange,
  EnginePlaceChange,
  LiveLoadChange,
  RevertedBy,
  Stops,
  UndoChange,
} from './changeTypes';
import { isDumpId } from './dumpId';
import type { PlannedChange } from './plan';

export function isUndoChange(change: PlannedChange): change is UndoChange {
  return 'change' in change;
}

export function isLiveLoad(change: PlannedChange): change is LiveLoadChange {
  return 'rows' in change;
}

/** Whether a change loads one database into a stopped server. A whole dump can't be renamed. */
export function isSingleDatabase(change: PlannedChange): boolean {
  return isDumpId(change.id) && isRenamable(change) && !isLiveLoad(change);
}

/** Whether a change names the path that it writes. Selectors then name its `id`, and not its `kind`. */
export function hasPath(change: PlannedChange): change is PlannedChange & { path: string } {
  return 'path' in change;
}

/** Whether an object goes to the replacement of its node. */
export function hasTargetNode(
  change: PlannedChange,
): change is (EngineObjectChange | EnginePlaceChange) & { targetNode: string } {
  return 'targetNode' in change;
}

/** Whether the existing data of a volume or folder does not belong to the node in its ID. */
export function hasOtherOwner(
  change: PlannedChange,
): change is EnginePlaceChange & { owner: string } {
  return 'owner' in change;
}

export function isOnShare(change: PlannedChange): change is EnginePlaceChange & { owner: 'share' } {
  return hasOtherOwner(change) && change.owner === 'share';
}

export function isRenamable(change: PlannedChange): boolean {
  return 'renamable' in change && change.renamable;
}

export function renamesGroup(change: PlannedChange): boolean {
  return 'renamesGroup' in change && change.renamesGroup;
}

/** Returns `asks`, if the object's value must come from the user or from an encrypted backup. */
export function askedValueOf(change: PlannedChange): EngineObjectChange['asks'] {
  return 'asks' in change ? change.asks : undefined;
}

/** Returns `revertedBy`. If a change has none, its `kind` decides how it is reverted. */
export function revertedByOf(change: PlannedChange): RevertedBy | undefined {
  return 'revertedBy' in change ? change.revertedBy : undefined;
}

/** Returns `stops` and `stopsContainers`, as far as the change has them. */
export function stopsOf(change: PlannedChange): Stops {
  return {
    ...('stops' in change && { stops: change.stops }),
    ...('stopsContainers' in change && { stopsContainers: change.stopsContainers }),
  };
}

/** Lists the services, workloads and containers that are stopped for a change. */
export function stoppedNames(change: PlannedChange): string[] {
  const { stops = [], stopsContainers = [] } = stopsOf(change);
  return [...stops, ...stopsContainers];
}
