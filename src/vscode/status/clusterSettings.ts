// The rows of a cluster's page: each setting with its value, and the buttons that change it.
import { encryptsOnlyExports } from '../../core/config/encryptedFiles';
import { recipientTitle } from '../../core/config/hookName';
import { tellsSomebody } from '../../core/config/tellsSomebody';
import { locationText } from '../../core/copies/copyAddress';
import { applicableEntries } from '../../core/model/sheet';
import { isRunByAgent } from '../../core/schedule/scheduleRunner';
import { hasScheduledWork } from '../../core/schedule/scheduledWork';
import { largeDataNote } from '../../core/verdict/largeDataNote';
import { sameDiskNote } from '../../core/verdict/notes';
import { otherGroupsText } from '../../core/verdict/otherGroups';
import { commands } from '../../ids';
import { type ClusterEntry, withServer } from '../../runtime/cluster/clusterEntry';
import { policyLimits } from '../../sheets/backupRetention';
import { healthText } from '../../sheets/cluster';
import { type ClusterState, nextBackupText } from '../../sheets/clusterState';
import { protectionSummary } from '../../sheets/protection';
import { scheduleRecordText, scheduleText } from '../../sheets/scheduleRecord';
import { NEEDS_EDITOR, ONLY_ON_PLATFORM, SETUP_REASONS } from '../../sheets/setup';
import { capitalised, counted, listText } from '../../text/figures';
import { PALETTE_CAPABILITIES as CAN } from '../commands/paletteCapabilities';
import { copyTargets } from '../store/copyLocations';
import { CHANGE_CONNECTION } from '../ui/messages/fixButtons';
import { isPlatformUnread, outsideSteps } from '../ui/setupSteps';
import { rehearsalRow, unencryptedText } from './backupFacts';
import type { SettingButton, SettingRow } from './settingRow';

export interface ShownCluster {
  entry: ClusterEntry;
  state: Pick<ClusterState, 'verdict' | 'lines' | 'next' | 'needsEditor'>;
  /** The platform has a schedule of its own. */
  isAutomated?: boolean;
  /** The environment that the verdict is about. */
  mainGroup?: string | undefined;
}

export function settingRows(cluster: ShownCluster, now: Date): SettingRow[] {
  const { entry } = cluster;
  return applicableEntries([
    protectedRow(cluster),
    scheduleRow(cluster, now),
    retentionRow(cluster),
    CAN.backupFolder(entry) && backupFolderRow(entry),
    copiesRow(cluster),
    CAN.backupFolder(entry) && encryptionRow(entry),
    rehearsalRow(entry, now),
    alertsRow(entry),
    connectionRow(entry),
    nameRow(entry),
  ]);
}

function protectedRow({ entry, state: { verdict }, mainGroup }: ShownCluster): SettingRow {
  const summary = protectionSummary(verdict?.protection ?? [], entry.definition);
  // A platform's backup may have only a part, such as the state of Marathon.
  const covered = entry.dependsOnPlatform
    ? entry.definition.capabilities.hosted?.covers
    : undefined;
  const backup = entry.backups.find(({ id }) => id === verdict?.backup?.id);
  const largeData = largeDataNote(entry.config, entry.definition, backup);
  const whole = verdict?.backup ? (covered ?? 'All objects') : 'Nothing yet';
  const noun = entry.definition.capabilities.hosted?.group;
  return {
    name: 'Protected',
    value: verdict?.state === 'unknown' ? 'Not known' : summary || whole,
    details: [largeData?.text, noun && mainGroup && otherGroupsText(noun, mainGroup)],
    tone: largeData && 'info',
    buttons: [
      largeData && ['Make Incremental Backups…', commands.allowIncremental],
      CAN.mounts(entry) && ['Choose Folders…', commands.chooseFolders],
      CAN.dumps(entry) && ['Set Up Database Backups…', commands.dumpDatabases],
      CAN.relay(entry) && ['Include Data of All Nodes…', commands.allowRelay],
      CAN.values(entry) && ['Store Values of Secrets…', commands.allowSecretValues],
    ],
  };
}

function scheduleRow({ entry, state, isAutomated = false }: ShownCluster, now: Date): SettingRow {
  const { config, judged, observed } = entry;
  const schedule = scheduleText(config.policy);
  const record = observed?.scheduleRecord;
  const isUnknown = isPlatformUnread(entry, state.verdict);
  const isLacking = schedule === undefined && !isAutomated && !isUnknown;
  const otherwise = isUnknown ? 'not known' : 'none';
  const runsInBackground = isRunByAgent(judged, observed?.runners, now);
  const start = runsInBackground ? 'Test or Stop Scheduled Backups…' : 'Run in the Background…';
  return {
    name: 'Schedule',
    value: capitalised(schedule ?? (isAutomated ? 'by the platform' : otherwise)),
    details: [
      isLacking && SETUP_REASONS.schedule,
      state.next !== undefined && `Next backup: ${nextBackupText(state.next, now)}.`,
      state.needsEditor && NEEDS_EDITOR,
      record && `The last test ${scheduleRecordText(record, now)}`,
    ],
    tone: isLacking || state.needsEditor ? 'info' : undefined,
    buttons: [
      ['Change…', commands.editPolicy],
      hasScheduledWork(config) && [start, commands.setUpSchedules],
    ],
  };
}

function retentionRow({ entry }: ShownCluster): SettingRow {
  const [first, ...others] = policyLimits(entry.config.policy, entry.dependsOnPlatform);
  const hasOwnLimits = entry.definition.capabilities.retention !== undefined;
  return {
    name: 'Retention',
    value: first ?? (hasOwnLimits ? 'By the platform' : 'No limit is set'),
    details: [...others, hasOwnLimits && first !== undefined && 'The platform has limits too.'],
    buttons: [
      ['Change…', commands.editPolicy],
      CAN.prune(entry) && ['Prune…', commands.pruneCluster],
    ],
  };
}

function copiesRow({ entry, state }: ShownCluster): SettingRow {
  const add: SettingButton = ['Add Location…', commands.addLocation];
  if (state.verdict?.onlyOnPlatform)
    return {
      name: 'Copies',
      value: 'None outside the platform',
      details: [outsideSteps(entry)[0]?.why ?? ONLY_ON_PLATFORM],
      tone: 'info',
      buttons: outsideSteps(entry).map(({ title, command }) => [title, command]),
    };
  const locations = copyTargets(entry).map(({ to }) => locationText(to));
  if (locations.length === 0)
    return {
      name: 'Copies',
      value: 'None',
      details: [SETUP_REASONS.copy],
      tone: 'info',
      buttons: [CAN.backupFolder(entry) && add],
    };
  const { sameDisk = [] } = entry;
  return {
    name: 'Copies',
    value: listText(locations),
    details: [sameDisk.length > 0 && sameDiskNote(sameDisk).text],
    tone: sameDisk.length > 0 ? 'info' : undefined,
    buttons: [
      add,
      ['Copy Now', commands.copyBackups],
      CAN.bucket(entry) && ['Enter Keys…', commands.enterBucketKeys],
      ['Remove Location…', commands.removeLocation],
    ],
  };
}

function encryptionRow(entry: ClusterEntry): SettingRow {
  const { encryption } = entry.config;
  const name = 'Encryption';
  const scope =
    encryptsOnlyExports(entry.definition.capabilities) &&
    'This applies only to exports, not to the backups on the platform.';
  const encrypt: SettingButton = ['Encrypt Backups…', commands.encryptBackups];
  if (encryption === 'none')
    return {
      name,
      value: 'None',
      details: [SETUP_REASONS.encryption, scope],
      tone: 'info',
      buttons: [encrypt],
    };
  if ('passphrase' in encryption)
    return {
      name,
      value: 'With a passphrase',
      details: [scope, unencryptedText(entry)],
      buttons: [['Change Passphrase…', commands.changePassphrase]],
    };
  const value = `With the public keys in ${counted(encryption.publicKeys.length, 'file')}`;
  return { name, value, details: [scope, unencryptedText(entry)], buttons: [encrypt] };
}

function alertsRow(entry: ClusterEntry): SettingRow {
  const { policy = {} } = entry.config;
  const { notices = [], heartbeat, schedules = [] } = policy;
  const add: SettingButton = ['Add Recipient…', commands.addRecipient];
  if (!tellsSomebody(policy))
    return {
      name: 'Alerts',
      value: 'Nobody is told if scheduled backups stop',
      tone: schedules.length > 0 ? 'info' : undefined,
      buttons: [add],
    };
  const recipients = applicableEntries([
    ...new Set(notices.map(recipientTitle)),
    heartbeat !== undefined && recipientTitle({ heartbeat }),
  ]);
  return {
    name: 'Alerts',
    value: `To ${listText(recipients) || 'a hook after each backup'}`,
    details: [notices.length > 0 && 'Sent if a scheduled or manual backup fails, or is overdue.'],
    buttons: [
      add,
      notices.length > 0 && ['Send Test', commands.testNotification],
      CAN.recipient(entry) && ['Remove Recipient…', commands.removeRecipient],
    ],
  };
}

function backupFolderRow({ config, definition, server }: ClusterEntry): SettingRow {
  const hasOnlyExports = encryptsOnlyExports(definition.capabilities);
  return {
    name: 'Backup folder',
    value: withServer(config.backupFolder, { server }),
    details: [
      hasOnlyExports &&
        'Exports are stored here: separate files that Cluster Backup makes. The backups stay on the platform.',
    ],
    buttons: [[hasOnlyExports ? 'Move Exports…' : 'Move Backups…', commands.moveBackups]],
  };
}

function connectionRow(entry: ClusterEntry): SettingRow {
  const { definition, config } = entry;
  return {
    name: 'Connection',
    value: `${definition.title}, ${healthText(entry)}`,
    details: [definition.secretBinding(config.connection)],
    buttons: [
      [CHANGE_CONNECTION.title, CHANGE_CONNECTION.command],
      CAN.secret(entry) && ['Enter Secrets…', commands.enterSecrets],
      ['Open Configuration', commands.openConfig],
    ],
  };
}

function nameRow({ config }: ClusterEntry): SettingRow {
  return {
    name: 'Name',
    value: config.name,
    buttons: [
      ['Rename…', commands.renameCluster],
      ['Remove from List…', commands.removeCluster],
    ],
  };
}
