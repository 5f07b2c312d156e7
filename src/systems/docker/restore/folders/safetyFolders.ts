import type { ItemSelector } from '../../../../core/model';
import type { PlannedChange } from '../../../../core/plan';
import { isActiveChange } from '../../../../core/restoreChoices';
import { definitionId } from '../../archive/layout';
import type { PlanInput } from '../model';
import { targetNodeFor } from '../plan/planner';
import { savedFolderOf } from './savedFolder';
import { bindDeviceOf } from './pathsInUse';

/** How a safety backup covers the changes that write to folders. */
export interface FolderSafety {
  selectors: ItemSelector[];
  /** The IDs of the changes that need no other selector. */
  handled: Set<string>;
}

/** Names the existing paths that are written. A volume that already shows its folder is backed up as a volume. */
export function folderSafetyOf(changes: readonly PlannedChange[], input: PlanInput): FolderSafety {
  const { source, target, facts } = input;
  const safety: FolderSafety = { selectors: [], handled: new Set() };
  for (const change of changes.filter(isActiveChange)) {
    const { id, kind, name } = change;
    const definition = source.definitions.find((one) => one.id === id);
    const path = definition && savedFolderOf(definition, source)?.path;
    if (path === undefined) continue;
    const node = targetNodeFor(definition?.node ?? '', input)?.name ?? '';
    const volumeId = definitionId('volume', change.target ?? name, node);
    const live =
      kind === 'volume' ? target.definitions.find((one) => one.id === volumeId) : undefined;
    const isShown = live !== undefined && bindDeviceOf(live) === path;
    const isMissing = facts.folders?.get(id)?.state === 'missing';
    // A volume whose folder is missing can't be read.
    if (kind === 'folder' || (isShown && isMissing)) safety.handled.add(id);
    if (change.destructive === true && !isShown && !isMissing)
      safety.selectors.push({ kind: 'folder', name: node + path });
  }
  return safety;
}
