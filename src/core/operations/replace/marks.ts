import type { Place, PlannedData } from '../../ports';
import type { Mark, RestoreRecord, PlaceUser } from '../../model/restoreRecord';

/** Whether writing these places replaces all the data that the mark calls half restored, so that the mark can go. */
export function endsMark(places: readonly Place[], mark: Mark): boolean {
  if (places.some((place) => overwrites(place, mark) || place.supersedes === mark.id)) return true;
  // The rest is for the mark of a dump that a running program was loading into the places `storedIn`.
  const { storedIn = [] } = mark;
  // Loading the same dump into the stopped server replaces that whole server.
  if (places.some(({ id, change }) => change === mark.id && storedIn.includes(id))) return true;
  return storedIn.length > 0 && storedIn.every((id) => endsMark(places, { id }));
}

/** A place or a mark without `paths` stands for all files. A path covers everything below it. */
function overwrites({ id, paths }: Place, mark: Mark): boolean {
  if (id !== mark.id) return false;
  if (paths === undefined) return true;
  const written = new Set(paths);
  const isWritten = (path: string) => pathsDownTo(path).some((above) => written.has(above));
  return mark.paths?.every(isWritten) ?? false;
}

/** Returns "", "/a" and "/a/b" for "/a/b". */
export function pathsDownTo(path: string): string[] {
  return path.split('/').map((_, at, names) => names.slice(0, at + 1).join('/'));
}

/** Whether a restore writes a place that the record names, or stops one of the record's programs. */
export function concerns({ places, users }: PlannedData, record: RestoreRecord): boolean {
  const recorded = new Set([
    ...record.marks.map(({ id }) => id),
    ...record.users.flatMap((user) => [user.id, ...user.places]),
  ]);
  return (
    [...places, ...users].some(({ id }) => recorded.has(id)) ||
    record.marks.some((mark) => endsMark(places, mark))
  );
}

/** Groups the places that share a program or an application. One of them in the old state and another in the new state is a mix too. */
export function groupsOf(places: readonly Place[], users: readonly PlaceUser[]): Place[][] {
  let groups: { places: Place[]; links: string[] }[] = [];
  for (const place of places) {
    const userIds = users.filter((user) => user.places.includes(place.id)).map(({ id }) => id);
    const links = [...userIds, ...(place.applications ?? [])];
    // The place joins all groups with which it shares a link into one.
    const linked = groups.filter((group) => group.links.some((link) => links.includes(link)));
    groups = groups.filter((group) => !linked.includes(group));
    groups.push({
      places: [...linked.flatMap((group) => group.places), place],
      links: [...new Set([...linked.flatMap((group) => group.links), ...links])],
    });
  }
  return groups.map((group) => group.places);
}

/** Joins the entries with the same ID. The program gets the `state` of its last entry, and the `places` of all. */
export function mergeUsers(users: readonly PlaceUser[]): PlaceUser[] {
  const byId = new Map<string, PlaceUser>();
  for (const user of users) {
    const places = new Set([...(byId.get(user.id)?.places ?? []), ...user.places]);
    byId.set(user.id, { ...user, places: [...places] });
  }
  return [...byId.values()];
}
