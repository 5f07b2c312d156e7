import { isPartialScope, rehearsalOf } from '../backups/policyBackup';
import { hasContents } from '../model/lossCauses';
import type { Amount, FoundInventory, Inventory, Loss } from '../model/inventory';
import type { Manifest } from '../model/model';
import type { MovedPlace } from '../ports/folderRecords';
import { defined } from '../util/defined';
import { stillAcknowledged } from './acknowledge';
import { SQLITE } from './databaseFiles';
import { withUnseenMarked } from './unseenLosses';
import { lastRehearsalOf } from './dumpProof';
import { findLosses } from './losses';
import type { State } from './lossRules';
import { withNormalLossesCleared } from './normalLosses';
import { nextNodeIds, nextRenames, renamedAmount, renamedInventory } from './renamedNodes';
import { namingBetween, renamedId, type NodeNaming } from '../model/nodeRenames';
import { MAX_STORED } from './protection';
import { UNDUMPED } from './reasons';
import { isDumpId, isInDump } from '../model/dumpId';

const MAX_ENTRIES = { stored: MAX_STORED, lost: 500, other: 300 };

type Earlier = Pick<
  Manifest,
  | 'id'
  | 'drill'
  | 'created'
  | 'origin'
  | 'scope'
  | 'inventory'
  | 'incremental'
  | 'incomplete'
  | 'folders'
  | 'counts'
  | 'restored'
> & { vault?: string | undefined };

/** `isEstimated`: an older version has made it, without an inventory. */
type Previous = Earlier & { inventory: Inventory; isEstimated: boolean };

/**
 * Completes the inventory of a new backup with what the cluster has lost. That is decided now, because the backups in
 * between may be pruned, and a slow change would then look like a sudden one.
 *
 * @param earlier the cluster's manifests, newest first
 * @param made what the new backup has not read, and the places that restores have written
 */
export function nextInventory(
  found: FoundInventory,
  earlier: readonly Earlier[],
  made: Pick<Manifest, 'scope' | 'incomplete' | 'halfRestored'> & {
    created?: string;
    moves?: readonly MovedPlace[] | undefined;
  } = {},
): Inventory {
  const saved = previousOf(earlier, found);
  const renames = nextRenames(saved, found, made.created ?? '');
  const namingSince = (time: string) => namingBetween(renames, Date.parse(time));
  const inventoryOf = ({ inventory, created }: Earlier) =>
    inventory && renames.length > 0 ? renamedInventory(inventory, namingSince(created)) : inventory;
  const previous = saved?.isEstimated === false ? inventoryOf(saved) : undefined;
  const { stored: before = {} } = previous ?? {};
  // The amount of a half-restored place or database says nothing about a loss.
  const isHalfRestored = (id: string) =>
    (made.halfRestored ?? []).some(
      (place) =>
        place === id ||
        place === found.stored[id]?.place ||
        (isDumpId(place) && isInDump(id, place)),
    );
  const measured = Object.entries(found.stored).filter(([id]) => !isHalfRestored(id));
  // What is not known this time stays as it was.
  const amounts = measured.map(([id, amount]): [string, Amount] => {
    const { mount, inner, services } = { ...before[id], ...amount };
    return [id, { ...amount, ...defined({ mount, inner, services }) }];
  });
  // Others than the owner of the backups can change a label. So only a changed selector is a decision.
  const isUnlabelled = (id: string) => {
    const field = found.unmatchedField?.(id);
    const selectorIn = ({ selection }: Pick<Inventory, 'selection'> = {}) =>
      selection?.find((rule) => rule.field === field)?.patterns.join();
    return field !== undefined && selectorIn(saved?.inventory) === selectorIn(found);
  };
  const isUnread = (id: string) =>
    isPartialScope(made.scope) ||
    made.incomplete?.includes(id) === true ||
    isHalfRestored(id) ||
    found.isUnread?.(id) === true ||
    (!found.stored[id] && found.unseenUses?.(id) !== undefined) ||
    isMissedDump(id, found);
  const rehearsals = earlier.filter(isCompared).map((backup) => ({
    inventory: found.lacking?.length ? inventoryOf(backup) : undefined,
    rehearsed: rehearsalOf(backup),
  }));
  const lacking = (found.lacking ?? []).map((lack) => ({
    ...lack,
    ...defined({ rehearsed: lastRehearsalOf(lack, rehearsals) }),
  }));
  const acknowledged = stillAcknowledged(
    previous ?? {},
    lacking,
    (id) => !found.stored[id] && isUnread(id),
  );
  const writes = (made.moves ?? []).map((write) => ({
    ...write,
    // A restore that does not know the ID on the target records that of its backup twice.
    to: renamedId(
      write.to,
      write.from === write.to ? namingBetween(renames, 0) : namingSince(write.at),
    ),
  }));
  const states = saved ? statesOf(saved, found, namingSince(saved.created), writes) : [];
  const wanted = states.filter(
    ({ id, place = id }) => !found.isExcluded(place) || isUnlabelled(place),
  );
  const losses = findLosses(wanted, {
    before,
    beforeAt: saved?.created ?? '',
    now: Object.fromEntries(amounts),
    writes,
    restored: earlier
      .filter(({ restored = '' }) => Date.parse(restored) > Date.parse(saved?.created ?? ''))
      .map((backup) => backup.inventory?.stored ?? storedByOlderVersion(backup, found)),
    hasUnknownWrites: saved?.vault !== undefined,
    isUnread,
    isUnlabelled,
    nowAt: made.created,
    unseenUses: found.unseenUses,
    currentId: found.currentId,
  });
  const lost = withUnseenMarked(withNormalLossesCleared(losses, acknowledged), before, found);
  const stored = amounts.sort(([, a], [, b]) => b.bytes - a.bytes).slice(0, MAX_ENTRIES.stored);
  const some = <T>(list: T[] = []) => (list.length ? list.slice(0, MAX_ENTRIES.other) : undefined);
  return {
    stored: Object.fromEntries(stored),
    ...defined({
      excluded: some(found.excluded),
      lacking: some(lacking.toSorted((a, b) => rankOf(a.id) - rankOf(b.id))),
      nodeProblems: some(found.nodeProblems),
      databases: some(found.databases),
      selection: found.selection?.length ? found.selection : undefined,
      lost: lost.length > 0 ? withinLimit(lost) : undefined,
      acknowledged: acknowledged.length > 0 ? acknowledged : undefined,
      nodes: nextNodeIds(previous?.nodes, found.nodes, lost),
      renames: renames.length > 0 ? renames : undefined,
    }),
  };

  function rankOf(id: string): number {
    return Number(acknowledged.some((one) => one.id === id));
  }
}

/** Returns the backup that a new one is compared with. @param earlier newest first */
export function previousOf(
  earlier: readonly Earlier[],
  found?: FoundInventory,
): Previous | undefined {
  const compared = earlier.filter(isCompared);
  const previous = compared.find(({ inventory }) => inventory) ?? compared[0];
  if (previous === undefined) return undefined;
  const { inventory = { stored: storedByOlderVersion(previous, found) } } = previous;
  return { ...previous, inventory, isEstimated: previous.inventory === undefined };
}

/** Whether a backup was meant to have the whole cluster, or at least some of its parts. */
export function isCompared({ origin, scope }: Pick<Manifest, 'origin' | 'scope'>): boolean {
  return (origin.kind === 'manual' || origin.kind === 'schedule') && !scope?.only?.length;
}

/** While a server has neither safe files nor a dump, its last dump may be its last good state. */
function isMissedDump(id: string, { stored, lacking = [] }: FoundInventory): boolean {
  return isDumpId(id) && !stored[id] && lacking.some(({ cause }) => UNDUMPED.includes(cause));
}

/** Returns the places that the previous backup has stored or was waiting for, with today's names of their nodes. */
function statesOf(
  { inventory, created, id: of, isEstimated, incremental, folders = [] }: Previous,
  found: FoundInventory,
  naming: NodeNaming,
  writes: readonly MovedPlace[],
): State[] {
  // A restore may have brought a place to other disks, so its own record counts.
  const wasMoved = ({ id, at }: State) =>
    writes.some(
      (write) => write.from === id && write.to !== id && Date.parse(write.at) > Date.parse(at),
    );
  const renamed = (state: State): State =>
    wasMoved(state) ? state : { ...renamedAmount(state, naming), id: renamedId(state.id, naming) };
  // Of a folder in an older backup in one file, only the name is known. So it counts if it is missing now.
  const hasOnlyNames = isEstimated && incremental === undefined && !found.amountsOf;
  const isIndivisible = (place: string) =>
    inventory.databases?.some(({ id, title }) => id === place && title !== SQLITE) === true ||
    folders.some(({ node, path, isFile }) => isFile === true && `folder/${node}${path}` === place);
  const stored = Object.entries(inventory.stored)
    .map(([id, amount]) =>
      renamed({
        id,
        at: created,
        of,
        ...amount,
        ...(isIndivisible(id) && { isIndivisible: true }),
      }),
    )
    .filter(hasContents)
    .filter(({ id, isTransient }) => !isTransient || isMissedDump(id, found))
    .filter(({ id }) => !hasOnlyNames || !found.stored[id]?.files);
  return [...(inventory.lost ?? []).map(renamed), ...stored];
}

function storedByOlderVersion(
  { incremental, incomplete = [], folders = [], scope, counts = {} }: Earlier,
  found: FoundInventory | undefined,
): Inventory['stored'] {
  if (found?.amountsOf) return found.amountsOf(counts);
  const amounts: [string, Amount][] = incremental
    ? incremental.contents.map(({ id, files, links, bytes }) => [
        id,
        { files: files + links, bytes },
      ])
    : folders
        .filter(({ undecided }) => undecided === undefined && !isPartialScope(scope))
        .map(({ node, path }) => [`folder/${node}${path}`, { files: 1, bytes: 0 }]);
  return Object.fromEntries(amounts.filter(([id]) => !incomplete.includes(id)));
}

/** Over the limit, the first loss of each backup comes first, so that all these backups are still kept. */
function withinLimit(lost: readonly Loss[]): Loss[] {
  const limit = MAX_ENTRIES.lost;
  if (lost.length <= limit) return [...lost];
  const firsts = new Set(new Map(lost.toReversed().map((one) => [one.at, one])).values());
  return [...firsts, ...lost.filter((one) => !firsts.has(one))].slice(0, limit);
}
