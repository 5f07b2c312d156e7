import type { PlanLine, PlannedChange } from '../../core/model/plan';
import { blocker, warning } from '../../core/model/planLines';
import { isActiveChange } from '../../core/model/restoreChoices';
import { listText } from '../../text/figures';
import type { StoredDatabase } from '../record';

/* A server can have its log or its tablespaces in other places. It does not start on a mix of old and new files. */

/** @param places of its linked folders */
export function linkedPlacesOf(
  own: string,
  places: readonly string[],
): Pick<StoredDatabase, 'linkedPlaces'> {
  const others = new Set(places.filter((place) => place !== own));
  return others.size === 0 ? {} : { linkedPlaces: [...others] };
}

export function hasFilesIn(server: StoredDatabase, place: string): boolean {
  return server.place === place || server.linkedPlaces?.includes(place) === true;
}

/** A server in a backup, with the ID of its dump. */
export interface RestoredServer {
  id: string;
  database: StoredDatabase;
  /** Whether a restore of its place loads its dump. */
  isLoaded?: boolean;
}

/** Blocks a plan that replaces only some of the places of a server, and warns if a load puts them into one. */
export function linkedPlaceLines(
  dumps: readonly RestoredServer[],
  changes: readonly PlannedChange[],
): PlanLine[] {
  const changeOf = (place: string) => changes.find(({ id }) => id === place);
  const isReplaced = (change?: PlannedChange) => change?.destructive && isActiveChange(change);
  const isAsSaved = (change?: PlannedChange) =>
    change?.chosen && (change.action === 'leave' || isActiveChange(change));
  return dumps.flatMap(({ id: dump, database: { place, linkedPlaces }, isLoaded }) => {
    if (linkedPlaces === undefined) return [];
    const isWritten = (id: string) => changes.some((one) => one.id === id && isActiveChange(one));
    if (isWritten(dump) || (isLoaded && isWritten(place)))
      return warning(
        'database.moved',
        `A database no longer uses ${listText(linkedPlaces)}`,
        `Its log and tablespaces are loaded into ${place}, which needs the space. The old files stay.`,
      );
    const all = [place, ...linkedPlaces];
    const replaced = all.filter((id) => isReplaced(changeOf(id)));
    const kept = all.filter((id) => !isAsSaved(changeOf(id)));
    if (replaced.length === 0 || kept.length === 0) return [];
    return blocker(
      'database.split',
      `A database has files in ${listText(all)}`,
      `Its server would not start with only some of them replaced. Restore ${listText(kept)} too.`,
    );
  });
}
