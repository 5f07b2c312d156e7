import { fileModeOf } from '../../core/backups/hostedPolicy';
import { commands } from '../../ids';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { ClusterState } from '../../sheets/clusterState';
import { backupFolderLabels } from '../../sheets/backupFolder';
import type { CommandButton } from './messages/notify';
import { ONLY_ON_PLATFORM, SETUP_REASONS, setupLacks, type SetupLack } from '../../sheets/setup';

/** Something that a cluster lacks, with the button that adds it. */
export interface SetupStep {
  why: string;
  title: string;
  command: string;
}

const BUTTONS: Readonly<Record<SetupLack, Omit<SetupStep, 'why'>>> = {
  schedule: { title: 'Schedule Backups…', command: commands.editPolicy },
  copy: { title: 'Add Location for Copies…', command: commands.addLocation },
  encryption: { title: 'Encrypt Backups…', command: commands.encryptBackups },
};

/** Until its backups are listed, it is not known whether a platform makes them by itself. */
export function isPlatformUnread(entry: ClusterEntry, verdict: ClusterState['verdict']): boolean {
  return entry.dependsOnPlatform && (verdict?.state ?? 'unknown') === 'unknown';
}

/** Returns the button for the first step that is left. */
export function nextSetupStep(entry: ClusterEntry): CommandButton | undefined {
  const [step] = lackingSteps(entry);
  return step && [step.title, step.command, { entry }];
}

function lackingSteps(entry: ClusterEntry): SetupStep[] {
  const isInFolder =
    backupFolderLabels(entry.definition) !== undefined &&
    (!entry.dependsOnPlatform ||
      (entry.judged.storage === 'backupFolder' && !entry.definition.capabilities.exports));
  return setupLacks(entry.config, { isInFolder }).map((lack) => ({
    why: SETUP_REASONS[lack],
    ...BUTTONS[lack],
  }));
}

/** Returns the step to a backup that outlives the platform, if the cluster type has one. */
export function outsideSteps({ definition }: ClusterEntry): SetupStep[] {
  const mode = fileModeOf(definition);
  if (mode === undefined) return [];
  return [
    {
      why: `${ONLY_ON_PLATFORM} Select the mode "${mode.title}".`,
      title: 'Back Up with Options…',
      command: commands.backUpWithOptions,
    },
  ];
}
