import * as vscode from 'vscode';
import type { BackupFile, Differences } from '../../core/model';
import { toPolicyBackup } from '../../core/policy/policyBackup';
import type { RetentionDecision } from '../../core/retention/decide';
import { isVerificationOverdue } from '../../core/schedule/verificationDue';
import { applicableEntries } from '../../core/sheet';
import { commands } from '../../ids';
import {
  backupSheet,
  backupState,
  changeSigns,
  changesText,
  backupDisplayName,
} from '../../sheets/backup';
import type { BackupContext } from '../../sheets/backup';
import { rowFacts } from '../../sheets/row';
import { restoresFromBackupFolder, backupFolderLabels } from '../../sheets/backupFolder';
import { noticeIcon, sheetTooltip } from '../ui/renderSheet';
import { timeText } from '../ui/text';
import { contextValue } from './nodes';
import type { BackupNode } from './nodes';

export const backupName = ({ manifest }: BackupFile): string =>
  backupDisplayName(manifest, timeText);

/**
 * Returns the texts that the tree and quick picks share. A problem comes before the name, because a narrow view cuts
 * off the end.
 */
export function backupRow(backup: BackupFile, now: Date, context?: BackupContext) {
  const sheet = backupSheet(backup, { ...context, time: timeText });
  const { title, verdict } = sheet;
  const problem = ['bad', 'warning'].includes(verdict.tone) && verdict.title.toLowerCase();
  const time = timeText(backup.manifest.created);
  // Safety backups share their names, so a narrow view must show their time of day.
  const isSafety = backup.manifest.origin.kind === 'safety';
  const name = isSafety ? `${title}, ${time.slice('YYYY-MM-DD '.length)}` : title;
  const label = problem ? `${verdict.title}: ${name}` : name;
  const facts = rowFacts(sheet, now);
  return { sheet, problem, label, facts, time: title === time ? undefined : time };
}

/**
 * @param decision the policy's decision, if there is a policy
 * @param changes the changes since the previous backup, if known
 */
export function backupItem(
  node: BackupNode,
  now: Date,
  decision?: RetentionDecision,
  changes?: Differences,
): vscode.TreeItem {
  const { backup, entry } = node;
  const { id, encryption, copies = [], pin = false } = backup.manifest;
  const { verify } = entry.config.policy ?? {};
  const overdue =
    verify !== undefined && isVerificationOverdue(verify, toPolicyBackup(backup), now);
  const policy = { ...decision, checkOverdue: overdue };
  const { sheet, problem, facts, label, time } = backupRow(backup, now, { policy, changes });
  if (time !== undefined) facts.push(time);
  const state = backupState(backup);
  const verified = state === 'verified';
  const encrypted = encryption.kind !== 'none';
  const present = backup.state === 'present';
  // A copy replaces a file that is gone.
  const isReadable = present || copies.length > 0;
  const restores = restoresFromBackupFolder(entry.definition);
  const title = `${backupFolderLabels(entry.definition)?.title ?? 'Backup'} ${sheet.title}`;
  const spellOut = (fact: string) =>
    changes && fact === changeSigns(changes) ? changesText(changes) : fact;
  const screenReaderParts = [
    title,
    problem,
    ...facts.map(spellOut),
    !encrypted && 'not encrypted',
    verified && 'verified',
  ];

  // The last icon that applies is the most important.
  let { tone, icon } = sheet.verdict;
  if (verified && encrypted) icon = 'lock';
  if (pin && !problem) icon = 'pinned';
  if (overdue && !problem) [tone, icon] = ['warning', 'history'];

  const item = new vscode.TreeItem(label);
  item.id = `backup:${entry.key}:${id}`;
  item.description = facts.join(' · ');
  item.iconPath = noticeIcon({ tone, icon });
  item.tooltip = sheetTooltip({ ...sheet, title });
  item.accessibilityInformation = { label: applicableEntries(screenReaderParts).join(', ') };
  item.contextValue = contextValue('backup', {
    encrypted,
    verified,
    incomplete: state === 'incomplete',
    damaged: state === 'damaged',
    backupFolder: true,
    present,
    removable: true,
    inside: isReadable && entry.definition.capabilities.inside !== undefined,
    restorable: isReadable && restores,
    rehearsable: isReadable && entry.definition.loadRehearsal !== undefined,
    pinned: restores && pin,
    unpinned: restores && !pin,
    overdue,
  });
  const command = present ? commands.openBackup : commands.showState;
  item.command = { command, title: 'Open', arguments: [node] };
  return item;
}
