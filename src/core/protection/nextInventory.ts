import { isPartialScope } from '../backups/policyBackup';
import type { Amount, FoundInventory, Inventory, Loss, LossCause } from '../inventory';
import type { Manifest } from '../model';
import { defined } from '../util/defined';

/** A manifest may have 1 MiB. */
export const MAX_STORED = 1500;
const MAX_ENTRIES = { stored: MAX_STORED, lost: 500, other: 300 };
/** Below both, losing most of the bytes is ordinary. */
const NOTABLE = { files: 10, bytes: 100_000 };

type Earlier = Pick<
  Manifest,
  'created' | 'origin' | 'scope' | 'inventory' | 'incremental' | 'incomplete' | 'folders'
>;
type State = Omit<Loss, 'cause'> & { cause?: string };

/**
 * Completes the inventory of a new backup with what the cluster has lost. That is decided now, because the backups in
 * between may be pruned, and a slow change would then look like a sudden one.
 *
 * @param earlier the cluster's manifests, newest first
 * @param made what the new backup has not read
 */
export function nextInventory(
  found: FoundInventory,
  earlier: readonly Earlier[],
  made: Pick<Manifest, 'scope' | 'incomplete'> = {},
): Inventory {
  const compared = earlier.filter(isCompared);
  const previous = compared.find(({ inventory }) => inventory) ?? compared[0];
  const { stored: before = {}, lost: carried = [], acknowledged } = previous?.inventory ?? {};
  const mayBeEmptied = (id: string) =>
    acknowledged?.some((one) => one.id === id && one.cause === 'emptied') === true;
  const lost = [...carried, ...(previous ? statesOf(previous, found) : [])]
    .filter(({ id }) => !found.isExcluded(id))
    .flatMap((was): Loss[] => {
      const now = found.stored[was.id];
      const isUnread = isPartialScope(made.scope) || made.incomplete?.includes(was.id) === true;
      const cause = now ? causeOf(was, now, before[was.id]) : (isUnread && was.cause) || 'gone';
      const isIntended = cause === 'emptied' && mayBeEmptied(was.id);
      return cause === undefined || isIntended ? [] : [{ ...was, cause }];
    });
  const stored = Object.entries(found.stored)
    .sort(([, a], [, b]) => b.bytes - a.bytes)
    .slice(0, MAX_ENTRIES.stored)
    .map(([id, amount]) => [id, { ...defined({ mount: before[id]?.mount }), ...amount }] as const);
  const some = <T>(list: T[] = []) => (list.length ? list.slice(0, MAX_ENTRIES.other) : undefined);
  return {
    stored: Object.fromEntries(stored),
    ...defined({
      excluded: some(found.excluded),
      lacking: some(found.lacking?.toSorted((a, b) => rankOf(a.id) - rankOf(b.id))),
      selection: found.selection?.length ? found.selection : undefined,
      lost: lost.length > 0 ? withinLimit(lost) : undefined,
      acknowledged,
    }),
  };

  function rankOf(id: string): number {
    return Number(acknowledged?.some((one) => one.id === id) === true);
  }
}

/** Whether a backup was meant to have the whole cluster, or at least some of its parts. */
export function isCompared({ origin, scope }: Pick<Manifest, 'origin' | 'scope'>): boolean {
  return (origin.kind === 'manual' || origin.kind === 'schedule') && !scope?.only?.length;
}

function statesOf(backup: Earlier, found: FoundInventory): State[] {
  return Object.entries(backup.inventory?.stored ?? storedByOlderVersion(backup, found))
    .filter(([, { files, isTransient }]) => files > 0 && isTransient !== true)
    .map(([id, amount]) => ({ id, at: backup.created, ...amount }));
}

/** Of a folder in a backup in one file, only the name is known. So it counts if it is missing now. */
function storedByOlderVersion(
  { incremental, incomplete = [], folders = [], scope }: Earlier,
  found: FoundInventory,
): Inventory['stored'] {
  const amounts: [string, Amount][] = incremental
    ? incremental.contents.map(({ id, files, links, bytes }) => [
        id,
        { files: files + links, bytes },
      ])
    : folders
        .filter(({ undecided }) => undecided === undefined && !isPartialScope(scope))
        .map(({ node, path }) => `folder/${node}${path}`)
        .flatMap((id) => (found.stored[id]?.files ? [] : [[id, { files: 1, bytes: 0 }]]));
  return Object.fromEntries(amounts.filter(([id]) => !incomplete.includes(id)));
}

/** @param between what the previous backup has of it */
function causeOf(was: State, now: Amount, between?: Amount): LossCause | undefined {
  const mount = now.mount ?? (was.cause === 'unmounted' ? between?.mount : undefined);
  if (was.mount !== undefined && mount !== undefined && mount.length < was.mount.length)
    return 'unmounted';
  if (was.cause === undefined) return isEmptied(was, now) ? 'emptied' : undefined;
  // What comes back does so at once. What grows slowly is new data.
  const base = was.cause === 'unmounted' ? undefined : between;
  const isBack = (size: 'files' | 'bytes') => now[size] - (base?.[size] ?? 0) >= was[size] / 2;
  return (was.bytes > 0 ? isBack('bytes') : isBack('files')) ? undefined : 'emptied';
}

/** A program that finds its folder empty often writes a few new files. */
function isEmptied(was: Amount, now: Amount): boolean {
  if (now.files === 0 || (was.bytes > 0 && now.bytes === 0)) return true;
  const isNotable = was.files >= NOTABLE.files || was.bytes >= NOTABLE.bytes;
  return isNotable && now.bytes * 10 < was.bytes;
}

/** Over the limit, the first loss of each backup comes first, so that all these backups are still kept. */
function withinLimit(lost: readonly Loss[]): Loss[] {
  const limit = MAX_ENTRIES.lost;
  if (lost.length <= limit) return [...lost];
  const firsts = new Set(new Map(lost.toReversed().map((one) => [one.at, one])).values());
  return [...firsts, ...lost.filter((one) => !firsts.has(one))].slice(0, limit);
}
