import { applicableEntries } from '../../core/sheet';
import { commands, type CommandId } from '../../ids';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { ClusterState } from '../../sheets/clusterState';
import { backupFolderLabels } from '../../sheets/backupFolder';
import type { CommandButton } from './messages/notify';

/** Something that a cluster lacks. It may be intended, so it is no problem. */
export interface SetupStep {
  lack: string;
  why: string;
  /** Of its button. */
  title: string;
  /** The words that announce it in a row. */
  hint: string;
  icon: string;
  command: CommandId;
}

const SCHEDULE: SetupStep = {
  lack: 'No schedule',
  why: 'Backups are only made by hand.',
  title: 'Schedule Backups…',
  hint: 'click to add',
  icon: 'calendar',
  command: commands.editPolicy,
};

const COPY: SetupStep = {
  lack: 'No copy',
  why: 'If the backup folder is lost, so are the backups.',
  title: 'Add Location for Copies…',
  hint: 'click to add',
  icon: 'cloud',
  command: commands.addLocation,
};

const ENCRYPT: SetupStep = {
  lack: 'No encryption',
  why: 'Anyone who gets a backup can read its contents.',
  title: 'Encrypt Backups…',
  hint: 'click to turn on',
  icon: 'unlock',
  command: commands.encryptBackups,
};

/**
 * Returns the steps that are left to scheduled, encrypted backups with a copy.
 *
 * @param isAutomated the platform makes backups by itself
 */
export function setupSteps(
  entry: ClusterEntry,
  { verdict }: Pick<ClusterState, 'verdict'>,
  isAutomated: boolean,
): SetupStep[] {
  // Until its backups are listed, it is not known whether a platform makes them by itself.
  if (entry.dependsOnPlatform && (verdict?.state ?? 'unknown') === 'unknown') return [];
  return lackingSteps(entry, isAutomated);
}

/** Returns the button for the first step that is left. */
export function nextSetupStep(entry: ClusterEntry): CommandButton | undefined {
  const [step] = lackingSteps(entry, false);
  return step && [step.title, step.command, { entry }];
}

function lackingSteps(entry: ClusterEntry, isAutomated: boolean): SetupStep[] {
  const { policy, encryption } = entry.config;
  const isInFolder = backupFolderLabels(entry.definition) !== undefined && !entry.dependsOnPlatform;
  return applicableEntries([
    (policy?.schedules ?? []).length === 0 && !isAutomated && SCHEDULE,
    isInFolder && (policy?.copies ?? []).length === 0 && COPY,
    isInFolder && encryption === 'none' && ENCRYPT,
  ]);
}
