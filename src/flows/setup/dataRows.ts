// The rows of a summary that say which data of a new cluster is protected.
import type { ClusterConfig } from '../../core/config/parse';
import { PERMISSIONS } from '../../core/config/permissions';
import { largeDataText } from '../../core/incremental/advice';
import { applicableEntries } from '../../core/model/sheet';
import { type FolderRow, folderRows } from '../../core/mountedFolders/folderRows';
import { foldersText } from '../../core/mountedFolders/undecided';
import type { MountedFolders } from '../../core/ports';
import { isPauseOn, pauseText } from '../../core/protection/allowPause';
import { databaseProblems, foundDatabasesText } from '../../sheets/foundDatabases';
import { counted, listText, truncatedListText } from '../../text/figures';
import type { Choice } from '../dialog';
import { choiceOf, folderQuestion } from '../folders/decideFolders';
import type { AddingCaller, NewCluster } from './addingCaller';
import {
  claimCount,
  isLarge,
  lookAtContents,
  lookAtData,
  relayedNodesText,
  statusOf,
  withEntry,
} from './lookAtData';
import { offerRestic } from './offerRestic';
import { type NewEntry, readProposed } from './proposal';
import { ROW_STEP, type SummaryRow } from './summary';

type Row = SummaryRow<NewCluster>;
type EntryChoice = Choice & { changes: Partial<NewEntry> };

export function dataRows(caller: AddingCaller, cluster: NewCluster, config: ClusterConfig): Row[] {
  const { folders, databases } = cluster.system.capabilities;
  return applicableEntries([
    relayedNodesText(cluster) !== undefined && relayRow(caller, cluster),
    folders &&
      Boolean(cluster.seen.folders?.length) &&
      foldersRow(caller, cluster, config, folders),
    (claimCount(cluster) > 0 || isLarge(cluster)) && incrementalRow(caller, cluster, config),
    databases && databasesRow(caller, cluster, config),
  ]);
}

/** Looks at the other nodes through the accepted relay, and gets restic. Large data there is shown first. */
export async function completeData(caller: AddingCaller, accepted: NewCluster) {
  const isRelayNew = accepted.entry.relay === true && !accepted.seen.usedRelay;
  const cluster = isRelayNew ? await lookAtData(caller, accepted, { usesRelay: true }) : accepted;
  if (isLarge(cluster) && !isLarge(accepted)) return { proposal: cluster, isComplete: false };
  if (cluster.entry.rehearsesWeekly && !accepted.entry.rehearsesWeekly) {
    const found = foundDatabasesText(cluster.seen.databases ?? []);
    caller.dialog.note(`Found ${found}. A restore is rehearsed each week.`);
  }
  if (!cluster.seen.lacksRestic || !isIncremental(await readProposed(caller, cluster)))
    return { proposal: cluster, isComplete: true };
  await offerRestic(caller);
  const lacksRestic = (await caller.machine.call('proposeRestic', {})) !== undefined;
  const offered = { ...cluster, seen: { ...cluster.seen, lacksRestic } };
  return { proposal: withEntry(offered, { incremental: !lacksRestic }), isComplete: !lacksRestic };
}

function isIncremental({ connection }: ClusterConfig): boolean {
  return Boolean(connection['incremental']);
}

async function pickChanges(
  { dialog }: AddingCaller,
  cluster: NewCluster,
  question: { title: string; prompt: string; choices: readonly EntryChoice[] },
): Promise<NewCluster> {
  const { title, prompt } = question;
  const { changes } = await dialog.pick({ ...question, id: title, inline: prompt, step: ROW_STEP });
  return withEntry(cluster, changes);
}

function relayRow(caller: AddingCaller, cluster: NewCluster): Row {
  const nodes = truncatedListText(statusOf(cluster)?.unreachedNodes ?? []);
  const { relay = false } = cluster.entry;
  const { effect, question } = PERMISSIONS.relay;
  const label = 'Other nodes';
  const choices = [
    { label: 'Yes', description: 'back up the data of all nodes', changes: { relay: true } },
    { label: 'No', description: 'only that of this node', changes: { relay: false } },
  ];
  return {
    label,
    icon: 'server',
    value: relay
      ? `the volumes, folders and databases of ${nodes}, through a relay`
      : `not backed up: the data of ${nodes}`,
    details: [relay && effect],
    isLacking: !relay,
    change: () => pickChanges(caller, cluster, { title: label, prompt: question, choices }),
  };
}

function foldersRow(
  caller: AddingCaller,
  cluster: NewCluster,
  config: ClusterConfig,
  folders: MountedFolders,
): Row {
  const surveyed = folderRows(cluster.seen.folders ?? []);
  const decisionOn = folders.decisions(config.connection);
  const stateOf = (row: FolderRow) => decisionOn(row) ?? row.state;
  const [included = [], excluded = [], undecided = []] = ['included', 'excluded', 'undecided'].map(
    (state) => surveyed.filter((row) => stateOf(row) === state),
  );
  const parts = applicableEntries([
    included.length > 0 && `${foldersText(included)} backed up`,
    excluded.length > 0 && `${foldersText(excluded)} left out`,
    undecided.length > 0 && `${foldersText(undecided)} not backed up until you decide`,
  ]);
  return {
    label: 'Folders',
    icon: 'folder',
    value: listText(parts),
    details: [truncatedListText(included.map(pathWithSize))],
    isLacking: undecided.length > 0,
    async change() {
      const unedited = await readProposed(caller, withEntry(cluster, { folderEdits: [] }));
      const isProposed = (row: FolderRow) => stateOf(row) !== 'excluded';
      const answers = await caller.askFolders(
        folderQuestion(unedited, folders, surveyed, isProposed),
      );
      const folderEdits = folders.edits(unedited, choiceOf(folders, answers));
      return lookAtContents(caller, withEntry(cluster, { folderEdits }));
    },
  };
}

function pathWithSize({ path, size }: FolderRow): string {
  return size === undefined ? path : `${path} (${size})`;
}

function incrementalRow(caller: AddingCaller, cluster: NewCluster, config: ClusterConfig): Row {
  const { entry, seen } = cluster;
  const claims = claimCount(cluster);
  const isOn = isIncremental(config);
  const commands = cluster.system.commands?.(config.connection) ?? [];
  const label = claims > 0 ? 'Claims' : 'Large data';
  const data = `the data of ${counted(claims, 'claim')}`;
  const on = claims > 0 ? `${data}, in incremental backups` : 'in incremental backups';
  const off = claims > 0 ? `not backed up: ${data}` : 'stored again in each backup';
  const choices = [
    { label: 'Yes', description: on, changes: { incremental: true } },
    { label: 'No', description: off, changes: { incremental: false } },
  ];
  return {
    label,
    icon: 'archive',
    value: isOn ? on : off,
    details: [
      claims === 0 && !isOn && largeDataText(seen.bytes ?? 0),
      isOn &&
        (commands.length > 0 ? `Backups run ${commands.join('; ')}.` : 'restic runs on each node.'),
      isOn && 'A restore needs restic too.',
      !isOn && entry.incremental && 'Incremental backups need encryption with a passphrase.',
      seen.lacksRestic &&
        'This machine lacks restic. Its download is offered before the first backup.',
    ],
    isLacking: claims > 0 && !isOn,
    change: () =>
      pickChanges(caller, cluster, { title: label, prompt: 'Make incremental backups?', choices }),
  };
}

function databasesRow(caller: AddingCaller, cluster: NewCluster, config: ClusterConfig): Row {
  const { entry, seen, system } = cluster;
  const found = seen.databases ?? [];
  const problems = databaseProblems(found);
  const pauses = isPauseOn(config);
  const isLeftOut = claimCount(cluster) > 0 && !isIncremental(config);
  const choices = applicableEntries<EntryChoice>([
    {
      label: pauses ? 'Do Not Pause' : 'Allow Pause',
      description: pauses ? 'some databases may then be inconsistent' : pauseText(system),
      changes: { pause: !pauses },
    },
    {
      label: entry.rehearsesWeekly ? 'Do Not Rehearse' : 'Rehearse Weekly',
      description: 'a rehearsal restores into a temporary system',
      changes: { rehearsesWeekly: !entry.rehearsesWeekly },
    },
  ]);
  const prompt = 'Select what to change';
  return {
    label: 'Databases',
    icon: 'database',
    value: databasesText(cluster, isLeftOut),
    details: [
      ...problems,
      pauses && pauseText(system),
      entry.rehearsesWeekly && 'A restore is rehearsed each week.',
    ],
    isLacking: problems.length > 0,
    change: () => pickChanges(caller, cluster, { title: 'Databases', prompt, choices }),
  };
}

function databasesText(cluster: NewCluster, isLeftOut: boolean): string {
  const { databases, usedRelay } = cluster.seen;
  if (databases === undefined) return 'not known; each backup looks for them';
  const isOneNode = relayedNodesText(cluster) !== undefined && !usedRelay;
  if (databases.length === 0) return isOneNode ? 'none found on this node' : 'none found';
  return `${isLeftOut ? 'not backed up: ' : ''}${foundDatabasesText(databases)}`;
}
