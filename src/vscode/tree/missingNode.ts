import type { StoredBackup } from '../../core/backups/backup';
import type { MissingObject } from '../../core/contents/missingObjects';
import { selectorOfId } from '../../core/model/restoreChoices';
import { applicableEntries } from '../../core/model/sheet';
import type { Verdict } from '../../core/verdict/verdict';
import { commands } from '../../ids';
import { backupTimeText } from '../../sheets/rows/backupTime';
import { countText } from '../../text/figures';
import { clockText, dayText, timeText } from '../../text/localTime';
import type { ClusterEntry } from '../store/clusterStore';
import type { Losses, MissingState, MissingStore } from '../store/missingStore';
import { errorNode, noteNode, type SheetNode } from './nodes';

const MAX_ROWS = 100;
const EARLIER_LOSSES =
  'To find an object that was deleted before that backup, run "Search All Backups".';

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
  const title = 'Find missing objects';
  const isUnreachable = () => entry.health.state === 'unreachable';
  const sheet: SheetNode['sheet'] = (now) => {
    const losses = isUnreachable() ? undefined : store.of(entry, backup).losses;
    const made = backupTimeText(backup, backup.created, now);
    const purpose = `Lists the objects that the backup of ${made} has, and the cluster no longer has.`;
    return {
      title,
      icon: 'search',
      screenReaderTitle: `${title} of ${entry.config.name}`,
      words: [
        losses ? `${lossCountText(losses)} ${asOfText(losses, now)}` : 'since the last backup',
      ],
      notices: [{ tone: 'info', title: purpose }],
    };
  };
  const children = () => {
    if (isUnreachable()) {
      // The cluster may come back with other contents.
      store.forget(entry);
      return [noteNode(id, 'empty', 'Not known: the cluster can’t be reached')];
    }
    store.open(entry, backup);
    return missingRows(entry, backup, id, store.of(entry, backup));
  };
  return [{ kind: 'missing', id, entry, sheet, children, onCollapse: () => store.forget(entry) }];
}

const asOfText = ({ at }: { at: number }, now: Date) =>
  `as of ${dayText(at) === dayText(now) ? clockText(at) : timeText(at, now)}`;

function lossCountText({ objects, unlisted }: Losses): string {
  if (unlisted.length === 0) return objects.length > 0 ? countText(objects.length) : 'none';
  return objects.length > 0 ? `at least ${countText(objects.length)}` : 'count not known';
}

function missingRows(entry: ClusterEntry, backup: StoredBackup, id: string, state: MissingState) {
  const { losses, error, isComparing } = state;
  const comparing = noteNode(id, 'loading', 'Comparing…');
  if (losses === undefined)
    return [
      error && !isComparing ? errorNode(entry, 'Could not be compared', error, id) : comparing,
    ];
  const { objects, unlisted, hasData } = losses;
  const more = objects.length - MAX_ROWS;
  const rows = applicableEntries([
    ...objects.slice(0, MAX_ROWS).map((object) => objectRow(entry, backup, id, object)),
    more > 0 && noteNode(id, 'info', `${countText(more)} more: restore the backup to see all`),
    ...unlisted.slice(0, MAX_ROWS).map((text) => noteNode(id, 'warning', text)),
  ]);
  // Below the objects, so that no row moves away under the pointer.
  return applicableEntries([
    ...rows,
    isComparing ? comparing : rows.length === 0 && nothingMissingRow(entry, backup, id, losses),
    hasData && noteNode(id, 'info', 'Not checked: single files and table rows'),
  ]);
}

/** A click compares again. */
function nothingMissingRow(
  entry: ClusterEntry,
  backup: StoredBackup,
  parent: string,
  losses: { at: number },
): SheetNode {
  const row = noteNode(parent, 'empty', 'Nothing is missing');
  const hint = 'Select this row to compare again.';
  return {
    ...row,
    entry,
    command: commands.refreshClusters,
    sheet: (now) => ({
      ...row.sheet(now),
      words: [
        `from the backup of ${backupTimeText(backup, backup.created, now)}`,
        asOfText(losses, now),
      ],
      notices: [
        { tone: 'info', title: EARLIER_LOSSES },
        { tone: 'info', title: hint },
      ],
      screenReaderHint: hint,
    }),
  };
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
