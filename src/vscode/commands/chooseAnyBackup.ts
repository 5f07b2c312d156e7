import { setTimeout as delay } from 'node:timers/promises';
import type { Backup } from '../../core/backups/backup';
import { newestRestorable } from '../../core/backups/restorable';
import { fromErrorInfo } from '../../core/errors';
import { applicableEntries } from '../../core/model/sheet';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { counted } from '../../text/figures';
import type { Services } from '../services';
import {
  allBackups,
  type ClusterBackup,
  groupBackups,
  isUnavailable,
  newestOfGroup,
} from '../store/allBackups';
import type { ClusterEntry } from '../store/clusterStore';
import { dismiss } from '../ui/dismissal';
import { backupActions, type BackupAction } from './backupActions';
import type { PickItem } from '../ui/quickPickItems';
import { showBusy } from '../ui/progress';
import { backupPick, chooseCluster, type ClusterArgument, MATCH_ALL } from './choose';
import { BACK_UP, filterOf, endWithAdvice } from './filters';

/** How long the backups in the backup folder wait for a platform, which may be lost. */
const PLATFORM_WAIT_MS = 3000;

type BackupItem = PickItem & { backup?: Backup; group?: string | undefined };

interface Question {
  placeHolder: string;
  /** Only backups that have this action are offered. */
  action?: BackupAction;
  /** Says that no backup has it. */
  whenNone?: string;
  /** Offered after the backups. */
  other?: PickItem | undefined;
}

/** Returns the backup of a row. The tree may be out of date, so a file is looked up again. */
export function backupOfRow(
  { store }: Services,
  { entry, backup }: ClusterArgument = {},
): ClusterBackup | undefined {
  if (entry === undefined || backup === undefined) return undefined;
  return 'onPlatform' in backup ? { entry, backup } : store.entryOfBackup(entry, backup.id);
}

/** Returns the backup that a command was run on, or lets the user pick a cluster and then any of its backups. */
export async function chooseAnyBackup(
  services: Services,
  argument: ClusterArgument | undefined,
  question: Question,
): Promise<ClusterBackup> {
  const ofRow = backupOfRow(services, argument);
  if (ofRow !== undefined) return ofRow;
  const hasAny = filterOf(
    (cluster: ClusterEntry) =>
      cluster.backups.some((backup) => isOffered(cluster, backup, question)) ||
      cluster.unknown.length > 0 ||
      cluster.definition.capabilities.hosted !== undefined,
    noneAdvice(
      question,
      services.store.entries.some(({ backups }) => backups.length > 0),
    ),
  );
  const entry = await chooseCluster(services, argument, 'Select a cluster', hasAny);
  const picked = await pickBackup(services, entry, argument?.group, question);
  // An item without a backup only informs.
  return { entry, backup: picked.backup ?? dismiss() };
}

/**
 * Lets the user pick a backup of one group, wherever it is stored. Enter takes the newest good one.
 *
 * @param group by default the main one, followed by an item for each other group
 */
export async function pickBackup(
  services: Services,
  entry: ClusterEntry,
  group: string | undefined,
  question: Question,
): Promise<BackupItem> {
  const { placeHolder, other } = question;
  const note = await listPlatform(services, entry);
  const items = backupItems(services, entry, group, question);
  const error = services.hosted.of(entry).error ?? entry.unknown[0]?.error;
  if (other) items.push(other);
  if (items.length === 0 && error) throw fromErrorInfo(error);
  if (note) items.push({ icon: 'warning', label: note });
  if (items.length === 0) {
    const hasBackups = allBackups(entry, services.hosted.of(entry)).length > 0;
    endWithAdvice(services, noneAdvice(question, hasBackups), entry);
  }
  const shownGroup = group ?? services.hosted.of(entry).mainGroup?.id;
  const title = applicableEntries([entryTitle(entry), shownGroup]).join(' · ');
  // Another group is never taken without a question.
  const isConsent = items.every((item) => item.group !== undefined);
  const picked = await services.ui.pick(items, { title, placeHolder, isConsent, ...MATCH_ALL });
  return picked.group === undefined ? picked : pickBackup(services, entry, picked.group, question);
}

/** Returns a sentence if the platform's backups are not known. */
async function listPlatform(
  { hosted }: Services,
  entry: ClusterEntry,
): Promise<string | undefined> {
  if (entry.definition.capabilities.hosted === undefined) return undefined;
  const listing = hosted.refresh(entry);
  const waiting =
    entry.backups.length === 0 ? listing : Promise.race([listing, delay(PLATFORM_WAIT_MS)]);
  await showBusy('Listing the backups on the platform', waiting);
  const { asking, error } = hosted.of(entry);
  if (asking) return 'The platform has not responded yet, and may have more backups.';
  return error && !isUnavailable(error) ? error.message : undefined;
}

function backupItems(
  { hosted, policyStatus }: Services,
  entry: ClusterEntry,
  chosenGroup: string | undefined,
  question: Question,
): BackupItem[] {
  const listing = hosted.of(entry);
  const all = allBackups(entry, listing);
  const offered = all.filter((backup) => isOffered(entry, backup, question));
  const groups = groupBackups(entry, offered, listing);
  const now = new Date();
  const group = chosenGroup ?? listing.mainGroup?.id;
  const backups =
    group === undefined
      ? offered
      : [...(groups.get(group) ?? []), ...(groups.get(undefined) ?? [])];
  const newest =
    group === listing.mainGroup?.id
      ? (policyStatus.of(entry).verdict?.backup ?? newestRestorable(all, entry.config, now))
      : newestOfGroup(entry, backups, now);
  // A safety backup has a state that somebody has rejected, so Enter must not select it.
  const rank = ({ id, safety }: Backup) => (id === newest?.id ? 0 : safety ? 2 : 1);
  const sorted = backups.toSorted((a, b) => rank(a) - rank(b));
  const others = [...groups].filter(([name, { length }]) => name && name !== group && length > 0);
  return applicableEntries<BackupItem>([
    sorted[0]?.safety && { icon: 'info', label: 'There are only safety backups' },
    ...sorted.map((backup) => backupPick(entry, backup, newest?.id)),
    ...(group === chosenGroup ? [] : others).map(([name, { length }]) => ({
      icon: 'layers',
      label: `${entry.definition.capabilities.hosted?.group ?? ''} ${name ?? ''}…`,
      description: counted(length, 'backup'),
      group: name,
    })),
  ]);
}

function isOffered(entry: ClusterEntry, backup: Backup, { action }: Question): boolean {
  return action === undefined || backupActions(entry, backup)[action] === true;
}

function noneAdvice(
  { whenNone = 'This command applies to no backup.' }: Question,
  hasBackups: boolean,
) {
  return hasBackups ? { text: whenNone } : { text: 'There is no backup yet.', next: BACK_UP };
}
