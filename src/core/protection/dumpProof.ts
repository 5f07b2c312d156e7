import type { PolicyBackup } from '../backups/policyBackup';
import { isDumpId } from '../model/dumpId';
import type { Inventory, Lack } from '../model/inventory';

export interface RehearsedBackup {
  inventory?: Inventory | undefined;
  rehearsed?: PolicyBackup['rehearsed'];
}

/** For `dumpOnly`, returns the last rehearsal of any backup that had only a dump of the same place. */
export function lastRehearsalOf(
  { id, cause }: Lack,
  backups: readonly RehearsedBackup[],
): Lack['rehearsed'] {
  if (cause !== 'dumpOnly') return undefined;
  const results = backups.flatMap(({ inventory, rehearsed }) => {
    const same = inventory?.lacking?.find((lack) => lack.id === id && lack.cause === cause);
    if (same === undefined) return [];
    if (!rehearsed || (rehearsed.isGood && !hasLoaded(rehearsed.databases, id)))
      return same.rehearsed ?? [];
    return { at: new Date(rehearsed.at).toISOString(), isGood: rehearsed.isGood };
  });
  return results.sort((a, b) => Date.parse(b.at) - Date.parse(a.at))[0];
}

/** Leaves out the dumps that a rehearsal has proved. */
export function unprovedLacks(lacks: readonly Lack[], backups: readonly RehearsedBackup[]): Lack[] {
  return lacks.filter((lack) => lastRehearsalOf(lack, backups)?.isGood !== true);
}

/** A dump without a server’s files is its own place, and is rehearsed under that name. */
function hasLoaded(started: readonly { name: string }[] = [], place: string): boolean {
  return started.some(({ name }) => name === place || !isDumpId(name));
}
