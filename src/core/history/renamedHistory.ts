import { isCovered } from '../contents/compare';
import { counterpartOf, findShare, sharesIn } from '../contents/sharePaths';
import type { IndexTable } from '../index/table';
import type { NodeRename } from '../model/inventory';
import { namingBetween, renamedId } from '../model/nodeRenames';
import { ObjectHistory, versionsOf, type ObjectVersion } from './objectHistory';

export interface PathHistory {
  versions: ObjectVersion[];
  /** The times of the backups that have the object, or would have it if it had existed. */
  covering: string[];
  /** By the IDs of the backups in which its node has another name, or another node has read its share. */
  otherPaths?: Record<string, string>;
}

/** Returns the history of an object, whichever name its node had, and whichever node has read its share. */
export function historyAcrossRenames(
  table: IndexTable,
  path: string,
  renames: readonly NodeRename[],
): PathHistory {
  const ownSpans = table.spans(path);
  const lastWithPath = table.backups[ownSpans.at(-1)?.last ?? -1];
  const namedAt = lastWithPath ? Date.parse(lastWithPath.created) : Infinity;
  const named = table.backups.map((backup) => ({
    ...backup,
    path: renamedId(path, namingBetween(renames, namedAt, Date.parse(backup.created))),
  }));
  const inShares = named.map((backup) => findShare(backup.path, sharesIn(backup)));
  const newest = inShares.findLast((found) => found !== undefined);
  const isSavedIn = (at: number) => ownSpans.some(({ first, last }) => first <= at && at <= last);
  const backups = named.map((backup, at) => {
    const found = inShares[at] ?? newest;
    if (found === undefined || isSavedIn(at)) return backup;
    const share = inShares[at]?.share ?? counterpartOf(found.share, sharesIn(backup));
    return share ? { ...backup, path: share[0] + found.rest } : backup;
  });
  const covering = backups
    .filter(
      (backup, at) => !backup.undated && (isSavedIn(at) || isCovered(backup.coverage, backup.path)),
    )
    .map(({ created }) => created);
  const renamed = backups.filter((backup) => backup.path !== path);
  if (renamed.length === 0) return { versions: versionsOf(backups, path, ownSpans), covering };
  const otherPaths = Object.fromEntries(renamed.map((backup) => [backup.id, backup.path]));
  const paths = new Set(backups.map((backup) => backup.path));
  const spans = new Map([...paths].map((name) => [name, table.spans(name)]));
  const history = new ObjectHistory();
  for (const [at, backup] of backups.entries()) {
    const object = spans.get(backup.path)?.find(({ first, last }) => first <= at && at <= last);
    history.add({ ...backup, object, isCovered: isCovered(backup.coverage, backup.path) });
  }
  return { versions: history.versions, covering, otherPaths };
}
