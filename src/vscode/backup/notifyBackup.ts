import * as vscode from 'vscode';
import { type ClusterEntry, withServer } from '../../runtime/cluster/clusterEntry';
import { undecidedFoldersOf } from '../../core/mountedFolders/undecided';
import type { BackupFile, HostedBackup } from '../../core/model/model';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import { inventoryReasons } from '../../core/protection/protection';
import { commands } from '../../ids';
import { applicableEntries } from '../../core/model/sheet';
import { backedUpTitle, newBackupSheet, newHostedSheet } from '../../sheets/result';
import { hasWarnings } from '../../flows/backup/confirmBackup';
import { notify, type CommandButton } from '../ui/messages/notify';
import { resultMessage } from '../ui/messages/resultMessage';
import { nextSetupStep } from '../ui/setupSteps';
import type { Services } from '../services';
import type { ConfirmedBackup } from './askBackup';
import { FIX_BUTTONS } from '../ui/messages/fixButtons';

const OPEN = 'Open';

/** A backup that was made, as its notification needs it. */
export interface FinishedBackup extends Pick<ConfirmedBackup, 'entry' | 'subject' | 'items'> {
  /** The button that backs up the companion cluster. */
  companionButton?: { title: string; start: () => Promise<unknown> } | undefined;
}

/** Reports a new backup in the backup folder, with buttons for what the user is likely to do next. */
export function notifyBackupDone(
  services: Services,
  { entry, subject, companionButton, items }: FinishedBackup,
  backup: BackupFile,
  duration: string,
): void {
  const title = backedUpTitle(withServer(subject, entry), entry.definition.capabilities);
  const [level, message] = resultMessage(newBackupSheet(title, backup, duration));
  const buttons = commandButtons(entry, backup);
  // If the plan had a warning, its dialog has already offered the companion.
  const companion = hasWarnings(items) ? undefined : companionButton;
  const titles = applicableEntries([...buttons.map(([button]) => button), companion?.title]);
  void services.ui[level](message, ...titles).then(async (answer) => {
    const [, command, argument] = buttons.find(([button]) => button === answer) ?? [];
    if (command !== undefined) await vscode.commands.executeCommand(command, argument);
    else if (answer !== undefined) await companion?.start();
  });
}

/** The button for what the backup lacks comes first. */
function commandButtons(entry: ClusterEntry, { manifest }: BackupFile): CommandButton[] {
  const { chooseFolders, allowRelay } = FIX_BUTTONS;
  const hasUndecidedFolders = undecidedFoldersOf(manifest).length > 0;
  const reasons = inventoryReasons(manifest, entry.config.name);
  const needsRelay = reasons.some(({ fixes }) => fixes.some(({ type }) => type === 'allowRelay'));
  const isFirstBackup = entry.backups.every(({ id }) => id === manifest.id);
  return applicableEntries<CommandButton>([
    hasUndecidedFolders && [chooseFolders.title, chooseFolders.command, { entry }],
    needsRelay && [allowRelay.title, allowRelay.command, { entry }],
    !needsRelay && isFirstBackup && nextSetupStep(entry),
    !hasUndecidedFolders && [OPEN, commands.openBackup, { entry, backup: manifest }],
  ]);
}

/** Reports a new backup on the platform. Its button downloads the backup if that is possible, or else opens its page. */
export function notifyHostedBackupDone(
  services: Services,
  { entry, subject }: FinishedBackup,
  hosted: HostedBackup,
  duration: string,
): void {
  const canDownload = entry.definition.capabilities.hosted?.download !== undefined;
  const context = { cluster: entry.config.name, downloads: canDownload, took: duration };
  const title = backedUpTitle(`${subject} on the platform`);
  const sheet = newHostedSheet(title, hosted, context);
  const [level, message] = resultMessage(sheet);
  const [download] = applicableEntries(sheet.actions);
  const [backup] = platformBackupsOf({ backups: [hosted] });
  const button: CommandButton = download
    ? [download.title, commands.fetchHosted, { entry, backup }]
    : [OPEN, commands.openBackup, { entry, backup }];
  notify(services.ui[level], message, button);
}
