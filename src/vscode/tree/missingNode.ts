import type { StoredBackup } from '../../core/backups/backup';
import type { MissingObject } from '../../core/contents/missingObjects';
import { selectorOfId } from '../../core/model/restoreChoices';
import { applicableEntries } from '../../core/model/sheet';
import type { Verdict } from '../../core/verdict/verdict';
import { backupTimeText } from '../../sheets/rows/backupTime';
import { countText } from '../../text/figures';
import type { ClusterEntry } from '../store/clusterStore';
import type { Losses, MissingStore } from '../store/missingStore';
import { errorNode, noteNode, type SheetNode } from './nodes';

const MAX_ROWS = 100;

/** The heading of what a cluster has lost since its newest restorable backup. Absent if that can't be compared. */
export function missingNode(
  entry: ClusterEntry,
  verdict: Verdict | undefined,
  store: MissingStore | undefined,
): SheetNode[] {
  const backup = entry.backups.find(({ id }) => id === verdict?.backup?.id);
  const canCompare = entry.definition.capabilities.inside?.objectsScope !== undefined;
  if (store === undefined || backup === undefined || !canCompare) return [];
  const id = `missing:${entry.key}`;
  const title = 'Missing since the last backup';
  const sheet: SheetNode['sheet'] = (now) => {
    const { losses } = store.of(entry, backup);
    return {
      title,
      subtitle: backupTimeText(backup, backup.created, now),
      icon: 'diff-removed',
      screenReaderTitle: `${title} of ${entry.config.name}`,
      words: [losses && lossCountText(losses)],
    };
  };
  const children = () => {
    store.open(entry, backup);
    return missingRows(entry, backup, id, store);
  };
  return [{ kind: 'missing', id, entry, sheet, children, onCollapse: () => store.forget(entry) }];
}

function lossCountText({ objects, unlisted }: Losses): string {
  if (unlisted.length === 0) return countText(objects.length);
  return objects.length > 0 ? `at least ${countText(objects.length)}` : 'count not known';
}

function missingRows(entry: ClusterEntry, backup: StoredBackup, id: string, store: MissingStore) {
  const { losses, error } = store.of(entry, backup);
  if (error !== undefined) return [errorNode(entry, 'Could not be compared', error, id)];
  if (losses === undefined) return [noteNode(id, 'loading', 'Comparing…')];
  const { objects, unlisted, hasData } = losses;
  const more = objects.length - MAX_ROWS;
  const rows = applicableEntries([
    ...objects.slice(0, MAX_ROWS).map((object) => objectRow(entry, backup, id, object)),
    more > 0 && noteNode(id, 'info', `${countText(more)} more: restore the backup to see all`),
    ...unlisted.slice(0, MAX_ROWS).map((text) => noteNode(id, 'warning', text)),
  ]);
  return applicableEntries([
    ...rows,
    rows.length === 0 && noteNode(id, 'empty', 'Nothing is missing'),
    hasData && noteNode(id, 'info', 'Files and rows are not compared'),
  ]);
}

function objectRow(
  entry: ClusterEntry,
  backup: StoredBackup,
  parent: string,
  { path, kind }: MissingObject,
): SheetNode {
  const selector = selectorOfId(path);
  const names = selector.name.split('/');
  // A narrow view cuts off the end, where paths differ.
  const title = names.findLast((part) => part !== '') ?? path;
  const folder = names.slice(0, names.lastIndexOf(title)).join('/');
  return {
    kind: 'missingObject',
    id: `${parent}>${path}`,
    entry,
    backup,
    // If the object was created again meanwhile, the plan shows a conflict.
    choices: { only: [selector], conflict: 'skip' },
    sheet: () => ({
      title,
      subtitle: path,
      icon: entry.definition.capabilities.contents?.icons?.[kind] ?? 'circle-slash',
      screenReaderTitle: `Missing: ${title}`,
      words: [kind, folder !== '' && `in ${folder}`],
    }),
  };
}
