import type { Backup } from '../../core/backups/backup';
import { NOT_IN_VERDICT, otherGroupsText } from '../../core/verdict/otherGroups';
import { applicableEntries } from '../../core/model/sheet';
import { isBackupCountUnknown, restoresFromBackupFolder } from '../../sheets/backupFolder';
import { ageText, counted } from '../../text/figures';
import type { ClusterEntry } from '../store/clusterStore';
import type { HostedListingState, HostedStore } from '../store/onDemandStore';
import {
  allBackups,
  groupBackups,
  isUnavailable,
  newestOfGroup,
  platformErrorOf,
} from '../store/allBackups';
import { backupsMenu } from './menus';
import { type ClusterTreeNode, contextValue, errorNode, noteNode, type SheetNode } from './nodes';
import { newestAndOlder, problemCounts } from './olderBackups';
import { rowOfButton, FIX_BUTTONS } from '../ui/messages/fixButtons';
import { otherLineText } from '../../core/backups/ownLine';

type Listings = Pick<HostedStore, 'of' | 'open' | 'close'>;

/**
 * The heading of all backups of a cluster, wherever they are stored. A platform is listed while it is expanded.
 *
 * @param onShow called whenever the backups are shown
 */
export function backupsNode(
  entry: ClusterEntry,
  listings: Listings,
  onShow?: () => void,
): SheetNode {
  const id = `backups:${entry.key}`;
  const { hosted } = entry.definition.capabilities;
  return {
    kind: 'backups',
    id,
    entry,
    menu: backupsMenu(entry),
    // Also without backups, because VS Code never expands a row that it has once shown collapsed.
    expanded: true,
    sheet() {
      const listing = listings.of(entry);
      const { error } = listing;
      return {
        title: 'Backups',
        icon: 'archive',
        screenReaderTitle: `Backups of ${entry.config.name}`,
        screenReaderHint: hosted?.covers,
        words: countWords(entry, listing),
        notices: [
          hosted?.covers !== undefined && { tone: 'info', title: hosted.covers },
          error && isUnavailable(error) && { tone: 'info', title: error.message, next: error.next },
          ...(entry.otherLines ?? []).map((line) => ({
            tone: 'info' as const,
            title: `Not listed: ${otherLineText(line)}, whose cluster has the same name and location.`,
          })),
        ],
      };
    },
    children() {
      onShow?.();
      if (hosted) listings.open(entry, id);
      return backupRows(entry, id, listings.of(entry));
    },
    onCollapse: () => listings.close(entry, id),
  };
}

/** The heading of the backups that a silent machine last reported. It loads nothing. */
export function rememberedBackupsNode(entry: ClusterEntry): SheetNode {
  const id = `backups:${entry.key}`;
  return {
    kind: 'info',
    id,
    entry,
    expanded: true,
    sheet: () => ({ title: 'Backups', icon: 'archive', words: ['as last seen'] }),
    children: () =>
      entry.backups.length > 0
        ? newestAndOlder(id, entry, entry.backups)
        : [noteNode(id, 'empty', 'Backups not known')],
  };
}

/** Whether the heading has any backup, or any group of backups, below it. */
export function listsBackups(
  entry: ClusterEntry,
  { backups = [], groups = [] }: HostedListingState,
): boolean {
  return entry.backups.length + backups.length + groups.length > 0;
}

function countWords(entry: ClusterEntry, listing: HostedListingState) {
  const { backups, error } = listing;
  const { exports } = entry.definition.capabilities;
  const inFolder = entry.backups.length;
  const count = (backups?.length ?? 0) + (exports ? 0 : inFolder);
  const hasFailed = error !== undefined && !isUnavailable(error);
  const isUnknown = isBackupCountUnknown(entry) || (hasFailed && backups === undefined);
  return [
    count > 0 ? String(count) : isUnknown && 'unknown',
    ...problemCounts(allBackups(entry, listing)),
    hasFailed && count > 0 && (backups ? 'not up to date' : 'some could not be listed'),
    exports && inFolder > 0 && counted(inFolder, exports.title.toLowerCase()),
  ];
}

function backupRows(entry: ClusterEntry, id: string, listing: HostedListingState) {
  const { warnings = [], error } = listing;
  const { definition } = entry;
  const groups = groupBackups(entry, allBackups(entry, listing), listing);
  const isLoading = definition.capabilities.hosted !== undefined && !listing.backups && !error;
  const rows = applicableEntries<ClusterTreeNode>([
    error && !isUnavailable(error) && errorNode(entry, 'Backups not listed', error, id),
    // If the backup folder has the backups, few users set up the platform's, and the tooltip is enough.
    error &&
      isUnavailable(error) &&
      !restoresFromBackupFolder(definition) &&
      noteNode(id, 'empty', `${error.message} ${error.next}`),
    ...warnings.map((text) => noteNode(id, 'warning', text)),
    ...[...groups].flatMap(([group, backups]) =>
      group === undefined
        ? newestAndOlder(id, entry, backups)
        : groupNode(entry, group, backups, listing),
    ),
    isLoading && noteNode(id, 'loading', 'Loading…'),
  ]);
  // After an error or a warning, an empty list does not prove that there are no backups.
  return rows.length > 0 ? rows : [emptyNode(entry, id)];
}

/** The row of an environment, which is backed up and restored like a cluster. */
function groupNode(
  entry: ClusterEntry,
  group: string,
  backups: readonly Backup[],
  listing: HostedListingState,
): SheetNode {
  const id = `backups:${entry.key}:${group}`;
  const main = listing.mainGroup?.id ?? group;
  const noun = entry.definition.capabilities.hosted?.group ?? '';
  const newestText = (now: Date) => {
    if (platformErrorOf(entry, listing)) return 'as last seen';
    const newest = newestOfGroup(entry, backups, now);
    if (newest === undefined || newest.halfRestored) return 'no good backup';
    return newest.undated ? 'age not known' : ageText(newest.created, now);
  };
  return {
    kind: 'backupGroup',
    id,
    entry,
    group,
    menu: contextValue('backups', { restores: backups.length > 0 }),
    expanded: group === main,
    sheet: (now) => ({
      title: group,
      subtitle: listing.groups?.find((listed) => listed.id === group)?.description,
      icon: 'layers',
      screenReaderTitle: `${noun} ${group}`,
      notices: [group !== main && { tone: 'info', title: otherGroupsText(noun, main) }],
      words:
        backups.length === 0
          ? ['no backup', group !== main && NOT_IN_VERDICT]
          : [counted(backups.length, 'backup'), ...problemCounts(backups), newestText(now)],
    }),
    children: backups.length > 0 && (() => newestAndOlder(id, entry, backups)),
  };
}

/** The row in place of the backups. A click makes the first one. */
function emptyNode(entry: ClusterEntry, parent: string): SheetNode {
  if (!entry.listed || entry.awaitsCopies) return noteNode(parent, 'loading', 'Loading…');
  if (isBackupCountUnknown(entry)) return noteNode(parent, 'empty', 'Backups not known');
  const row = noteNode(parent, 'empty', 'No backup yet');
  const { command, hint, menu } = rowOfButton(FIX_BUTTONS.backUp);
  return { ...row, entry, command, menu, sheet: (now) => ({ ...row.sheet(now), words: [hint] }) };
}
