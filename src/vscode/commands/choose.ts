import { applicableEntries } from '../../core/model/sheet';
import { newestRestorable } from '../../core/backups/restorable';
import type { ContentsItem } from '../../core/model/model';
import { fromErrorInfo } from '../../core/errors';
import type { Capabilities } from '../../core/ports';
import { type Backup, isStored, type StoredBackup } from '../../core/backups/backup';
import { isFullyVerified } from '../../sheets/backup';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { machineTitle } from '../../sheets/silence';
import { editorErrors } from '../editorErrors';
import type { Machine } from '../machines/machine';
import type { PickItem } from '../ui/quickPickItems';
import type { Services } from '../services';
import type { ClusterEntry, ListedBackup } from '../store/clusterStore';
import { NEWEST_RESTORABLE, backupRow } from '../../sheets/rows/backupRow';
import { healthText } from '../../sheets/cluster';
import { verdictDisplay } from '../../sheets/clusterState';
import { showBusy } from '../ui/progress';
import { kindText } from '../ui/text';
import { ADD_CLUSTER, type Advice, BACK_UP, type Filter, filterOf, endWithAdvice } from './filters';

export const MATCH_ALL = { matchOnDescription: true, matchOnDetail: true };

function assertNotEmpty(items: readonly unknown[], message: string): void {
  if (items.length === 0) throw editorErrors.noItems({ message });
}

/** The argument that a tree passes to a command. The palette passes none. */
export interface ClusterArgument {
  entry?: ClusterEntry;
  /** Set in the rows of a server. */
  server?: string | undefined;
  backup?: Backup | Pick<Backup, 'id' | 'hosted'>;
  /** Set in the row of an environment. */
  group?: string | undefined;
}

/**
 * Returns the cluster that a command was run on, or lets the user pick one.
 *
 * @param clusterFilter the clusters to offer; all by default
 */
export async function chooseCluster(
  services: Services,
  argument: ClusterArgument | undefined,
  placeHolder: string,
  clusterFilter: Filter<ClusterEntry> = () => true,
): Promise<ClusterEntry> {
  if (argument?.entry !== undefined) return argument.entry;
  const entries = services.store.entries.filter(clusterFilter);
  if (entries.length === 0) endWithAdvice(services, noClusterAdvice(services, clusterFilter));
  const items = entries.map((entry) => {
    const { icon, label } = verdictDisplay(services.policyStatus.of(entry), new Date());
    return {
      icon,
      label: entryTitle(entry),
      description: `${label} · ${healthText(entry)} · ${entry.definition.title}`,
      detail: entry.definition.secretBinding(entry.config.connection),
      entry,
    };
  });
  return (await services.ui.pick(items, { placeHolder, matchOnDescription: true })).entry;
}

function noClusterAdvice({ store }: Services, { whenNone }: Filter<ClusterEntry>): Advice {
  if (store.entries.length === 0)
    return { text: 'No cluster is configured yet.', next: ADD_CLUSTER };
  return whenNone ?? { text: 'This command applies to none of your clusters.' };
}

/** Selects the clusters with a backup to offer. What can't be read may contain such a backup. */
function withBackups(
  { store }: Services,
  backupFilter: Filter<StoredBackup>,
  clusterFilter: Filter<ClusterEntry>,
): Filter<ClusterEntry> {
  const candidates = store.entries.filter(clusterFilter);
  if (candidates.length === 0) return clusterFilter;
  return filterOf(
    (entry) =>
      clusterFilter(entry) && (entry.backups.some(backupFilter) || entry.unknown.length > 0),
    noBackupAdvice(candidates, backupFilter),
  );
}

function noBackupAdvice(entries: readonly ClusterEntry[], filter: Filter<StoredBackup>): Advice {
  const of = entries.length === 1 ? ` of ${entries.map(({ config }) => config.name).join()}` : '';
  if (entries.every(({ backups }) => backups.length === 0)) {
    return { text: `There is no backup${of} in the backup folder.`, next: BACK_UP };
  }
  return filter.whenNone ?? { text: `This command applies to no backup${of}.`, next: BACK_UP };
}

/**
 * Returns the backup that a command was run on, or lets the user pick a cluster and then a backup, newest first.
 *
 * @param backupFilter the backups to offer; all by default
 * @param clusterFilter the clusters to offer; all by default
 */
export async function chooseBackup(
  services: Services,
  argument: ClusterArgument | undefined,
  placeHolder: string,
  backupFilter: Filter<StoredBackup> = () => true,
  clusterFilter: Filter<ClusterEntry> = () => true,
): Promise<ListedBackup> {
  if (argument?.entry !== undefined && argument.backup !== undefined) {
    // The tree may be out of date, so look the backup up again.
    return services.store.entryOfBackup(argument.entry, argument.backup.id);
  }
  const clusters = withBackups(services, backupFilter, clusterFilter);
  const entry = await chooseCluster(services, argument, 'Select a cluster', clusters);
  const items = backupPicks(entry, backupFilter);
  if (items.length === 0) {
    if (entry.unknown[0] !== undefined) throw fromErrorInfo(entry.unknown[0].error);
    endWithAdvice(services, noBackupAdvice([entry], backupFilter), entry);
  }
  const picked = await services.ui.pick(items, { placeHolder, ...MATCH_ALL });
  return { entry, backup: picked.backup };
}

/** Returns the kinds of objects that a command applies to. */
export type KindsOf = (capabilities: Capabilities) => readonly string[];

/**
 * Returns the object that a command was run on, or lets the user pick a cluster and then one of its current objects.
 */
export async function chooseItem(
  services: Services,
  argument: (ClusterArgument & { item?: ContentsItem }) | undefined,
  kindsOf: KindsOf,
  placeHolder: string,
): Promise<{ entry: ClusterEntry; item: ContentsItem }> {
  if (argument?.entry !== undefined && argument.item !== undefined) {
    return { entry: argument.entry, item: argument.item };
  }
  const kindsIn = ({ definition }: ClusterEntry) => kindsOf(definition.capabilities);
  const clusterFilter = (entry: ClusterEntry) => kindsIn(entry).length > 0;
  const entry = await chooseCluster(services, argument, 'Select a cluster', clusterFilter);
  const kinds = kindsIn(entry);
  await showBusy(`Loading the objects of ${entry.config.name}`, services.contents.refresh(entry));
  const { groups = [], error } = services.contents.of(entry);
  if (error !== undefined) throw fromErrorInfo(error);
  const all = groups.flatMap(({ items }) => items.flatMap((i) => [i, ...(i.children ?? [])]));
  const items = all
    .filter(({ kind, outOfReach }) => kinds.includes(kind) && outOfReach !== true)
    .filter(({ id }, at, usable) => usable.findIndex((i) => i.id === id) === at)
    .map((item) => ({
      label: item.name,
      description: item.kindTitle ?? kindText(item.kind),
      item,
    }));
  assertNotEmpty(items, `Cluster "${entry.config.name}" has nothing that this command applies to.`);
  const picked = await services.ui.pick(items, { placeHolder, matchOnDescription: true });
  return { entry, item: picked.item };
}

/** Returns the quick pick items for a cluster's backups, and marks the newest restorable one. */
export function backupPicks(
  entry: ClusterEntry,
  filter: (backup: StoredBackup) => boolean = () => true,
) {
  const newest = newestRestorable(entry.backups, entry.config, new Date());
  return entry.backups.filter(filter).map((backup) => backupPick(entry, backup, newest?.id));
}

/** @param newestGood the ID of the backup to mark */
export function backupPick<B extends Backup>(
  { definition }: ClusterEntry,
  backup: B,
  newestGood: string | undefined,
): PickItem & { backup: B } {
  const { sheet, label, facts, time } = backupRow(backup, new Date(), { system: definition });
  const { icon, tone } = sheet.verdict;
  const words = applicableEntries([time, backup.id === newestGood && NEWEST_RESTORABLE]);
  const isVerified = tone === 'good' && isStored(backup) && isFullyVerified(backup.files[0]);
  const detail = isVerified ? [...facts, 'verified'] : facts;
  return { icon, label, description: words.join(' · '), detail: detail.join(' · '), backup };
}

/** Returns the server that a command was run on, or lets the user pick a machine if there are servers. */
export async function chooseMachine(
  { machines, ui }: Services,
  argument: ClusterArgument | undefined,
  placeHolder: string,
): Promise<Machine> {
  if (argument?.server !== undefined) return machines.serverNamed(argument.server);
  const items = [
    ...machines.servers.map((machine) => ({
      icon: 'server',
      label: machine.server,
      description: machine.listed.address,
      machine,
    })),
    { icon: 'vm', label: machineTitle(machines.local), machine: machines.local },
  ];
  return (await ui.pick(items, { placeHolder })).machine;
}
