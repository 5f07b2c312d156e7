import * as vscode from 'vscode';
import type { StoredBackup } from '../../core/backups/backup';
import type { Differences } from '../../core/model';
import { isVerified } from '../../core/retention/guards';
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
import { clockText, timeText } from '../../text/localTime';
import { noticeIcon, sheetTooltip } from '../ui/renderSheet';
import { contextValue } from './nodes';
import type { BackupNode } from './nodes';

export const backupName = ({ files }: StoredBackup): string =>
  backupDisplayName(files[0].manifest, timeText);

/** Whether any file of a backup exists. A copy that the manifest records counts, because its location may be slow. */
export function hasFile({ files, copies }: StoredBackup): boolean {
  return copies !== undefined || files.some(({ state }) => state === 'present');
}

/**
 * Returns the texts that the tree and quick picks share. A problem comes before the name, because a narrow view cuts
 * off the end.
 */
export function backupRow(backup: StoredBackup, now: Date, context?: BackupContext) {
  const [file] = backup.files;
  const sheet = backupSheet(file, { ...context, time: timeText });
  const { title, verdict } = sheet;
  const problem = ['bad', 'warning'].includes(verdict.tone) && verdict.title.toLowerCase();
  const time = timeText(backup.created);
  // Safety backups share their names, so a narrow view must show their time of day.
  const name = backup.safety ? `${title}, ${clockText(backup.created)}` : title;
  const label = problem ? `${verdict.title}: ${name}` : name;
  const words = [
    backup.copyOnly && 'only a copy',
    problem !== false &&
      !isVerified(backup) &&
      backup.intactCopy !== undefined &&
      !backup.copyOnly &&
      'intact copy',
  ];
  const facts = rowFacts({ ...sheet, words }, now);
  return {
    sheet,
    problem,
    label,
    facts,
    time: title === time || backup.undated ? undefined : time,
  };
}

/** Marks the backup that a cluster's verdict rests on. */
export const NEWEST_RESTORABLE = 'newest restorable';

interface RowContext {
  /** The policy's decision, if there is a policy. */
  decision?: RetentionDecision | undefined;
  /** The changes since the previous backup, if known. */
  changes?: Differences | undefined;
  isNewestRestorable?: boolean;
}

export function backupItem(
  node: BackupNode,
  now: Date,
  { decision, changes, isNewestRestorable }: RowContext = {},
): vscode.TreeItem {
  const { backup, entry } = node;
  const {
    id,
    pinned: pin,
    files: [file],
  } = backup;
  const isInFolder = backup.copyOnly === undefined;
  const { verify } = entry.config.policy ?? {};
  const overdue = isInFolder && verify !== undefined && isVerificationOverdue(verify, backup, now);
  const policy = { ...decision, checkOverdue: overdue };
  const { sheet, problem, facts, label, time } = backupRow(backup, now, { policy, changes });
  if (isNewestRestorable) facts.unshift(NEWEST_RESTORABLE);
  if (time !== undefined) facts.push(time);
  const state = backupState(file);
  const verified = state === 'verified';
  const encrypted = file.manifest.encryption.kind !== 'none';
  const present = isInFolder && file.state === 'present';
  const isReadable = hasFile(backup);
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
  if (isNewestRestorable && !problem) icon = 'pass-filled';
  if (verified && encrypted) icon = 'lock';
  if (!isInFolder && !problem) icon = 'cloud';
  if (pin && isInFolder && !problem) icon = 'pinned';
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
    backupFolder: isInFolder,
    copy: !isInFolder,
    present,
    removable: isInFolder,
    inside: isReadable && entry.definition.capabilities.inside !== undefined,
    restorable: isReadable && restores,
    rehearsable: isReadable && entry.definition.loadRehearsal !== undefined,
    pinned: isInFolder && restores && pin,
    unpinned: isInFolder && restores && !pin,
    overdue,
  });
  const command = present || !isInFolder ? commands.openBackup : commands.showState;
  item.command = { command, title: 'Open', arguments: [node] };
  return item;
}
