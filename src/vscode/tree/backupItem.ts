import * as vscode from 'vscode';
import { commands } from '../../ids';
import { placeText } from '../../core/copyAddress';
import { copyState } from '../../core/copyText';
import { lacksText, readLiveText } from '../../core/model';
import type { Differences, Backup } from '../../core/model';
import { restoresFromVault, vaultWords } from '../vaultWords';
import { formatted, markdownTable, timeText } from '../text';
import { tooltip } from '../tooltip';
import { isCheckOverdue } from '../../core/schedule/checks';
import { policyBackup } from '../../core/policy/policyBackup';
import type { RetentionDecision } from '../../core/retention/decide';
import { decisionRow, goesText } from './decisionWords';
import type { BackupNode } from './nodes';
import { contextValue } from './nodes';
import { ageText, bytesText, countText, spanText } from '../../text/figures';

/** What a backup is worth, in one word and an icon: what its check says, and whether it lacks something. */
export function verificationText(backup: Backup): {
  word: string;
  icon: string;
  color?: string;
  /** It can't be counted on. */
  bad?: true;
} {
  if (backup.state === 'missing')
    return { word: 'file missing', icon: 'error', color: 'testing.iconFailed', bad: true };
  const { verification, incomplete } = backup.manifest;
  if (verification?.result === 'damaged') {
    return { word: 'damaged', icon: 'error', color: 'testing.iconFailed', bad: true };
  }
  if (incomplete !== undefined) {
    const color = 'problemsWarningIcon.foreground';
    return { word: 'incomplete', icon: 'warning', color, bad: true };
  }
  if (verification === undefined) return { word: 'not verified', icon: 'circle-outline' };
  const word = verification.of === 'stored' ? 'stored bytes verified' : 'verified';
  return { word, icon: 'pass', color: 'testing.iconPassed' };
}

/** By its label, else by what made it, else by its time. */
export function backupName(backup: Backup): string {
  return backup.manifest.label ?? originText(backup) ?? timeText(backup.manifest.created);
}

/** What is wrong with it stands before its name: a narrow view cuts off the end, and all that is said beside it. */
export function backupTitle(backup: Backup): string {
  const { word, bad } = verificationText(backup);
  const name = backupName(backup);
  return bad ? `${word.charAt(0).toUpperCase()}${word.slice(1)}: ${name}` : name;
}

/**
 * @param decision what the policy says of it, where there is one
 * @param changes since the backup before, where that is known
 */
export function backupItem(
  node: BackupNode,
  now: Date,
  decision?: RetentionDecision,
  changes?: Differences,
): vscode.TreeItem {
  const { backup } = node;
  const { verify } = node.entry.config.policy ?? {};
  const policed = policyBackup(backup);
  const overdue = verify !== undefined && isCheckOverdue(verify, policed, now);
  const { manifest } = backup;
  const check = verificationText(backup);
  const title = vaultWords(node.entry.definition)?.title ?? 'Backup';
  const encrypted = manifest.encryption.kind !== 'none';
  const restores = restoresFromVault(node.entry.definition);
  const name = backupName(backup);
  const time = timeText(manifest.created);
  const item = new vscode.TreeItem(backupTitle(backup), vscode.TreeItemCollapsibleState.None);
  item.id = `backup:${node.entry.key}:${manifest.id}`;
  const factsIn = (words: typeof SIGNS) =>
    [
      check.bad || check.word === 'verified' ? undefined : check.word,
      overdue ? 'verification overdue' : undefined,
      policed.pinned ? 'pinned' : undefined,
      policed.scheduled ? makerText(backup) : undefined,
      goesText(decision),
      ageText(new Date(manifest.created), now),
      changes && changesText(changes, words),
      bytesText(manifest.bytes),
      manifest.snapshot?.index === undefined ? undefined : `index ${manifest.snapshot.index}`,
      manifest.mode,
      encrypted ? 'encrypted' : undefined,
      name === time ? undefined : time,
    ].filter((f) => f !== undefined);
  item.description = factsIn(SIGNS).join(' · ');
  const { icon, color } = backupIcon(check, { overdue, encrypted, pinned: policed.pinned });
  item.iconPath = new vscode.ThemeIcon(
    icon,
    color === undefined ? undefined : new vscode.ThemeColor(color),
  );
  // A copy stands in for a file that is gone.
  const isThere = backup.state === 'present' || (backup.manifest.copies ?? []).length > 0;
  item.contextValue = contextValue('backup', {
    encrypted,
    verified: check.word === 'verified',
    incomplete: check.word === 'incomplete',
    damaged: check.word === 'damaged',
    vault: true,
    present: backup.state === 'present',
    removable: true,
    inside: isThere && node.entry.definition.capabilities.inside !== undefined,
    restorable: isThere && restores,
    rehearsable: isThere && node.entry.definition.scratch !== undefined,
    pinned: restores && policed.pinned,
    unpinned: restores && !policed.pinned,
    overdue,
  });
  const checked = overdue ? `${check.word}, overdue` : check.word;
  item.tooltip = backupTooltip(backup, checked, title, { decision, changes });
  item.accessibilityInformation = {
    label: [
      `${title} ${name}`,
      ...(check.bad ? [check.word] : []),
      ...factsIn(WORDS),
      ...(encrypted ? [] : ['not encrypted']),
      ...(check.word === 'verified' ? [check.word] : []),
    ].join(', '),
  };
  if (backup.state === 'present') {
    item.command = { command: commands.openBackup, title: 'Open', arguments: [node] };
  }
  return item;
}

const SIGNS = { added: '+#', removed: '−#', changed: '~#' };
const WORDS = { added: '# added', removed: '# removed', changed: '# changed' };

/** `+12 −3 ~40`, or in words. */
function changesText(changes: Differences, words: typeof SIGNS): string {
  const said = (['added', 'removed', 'changed'] as const)
    .filter((change) => changes[change] > 0)
    .map((change) => words[change].replace('#', countText(changes[change])));
  return said.length === 0 ? 'unchanged' : said.join(words === WORDS ? ', ' : ' ');
}

function originText({ manifest }: Backup): string | undefined {
  const { kind } = manifest.origin;
  if (kind === 'safety') return 'Before a restore';
  // A schedule makes many alike: they are told apart by their time.
  return kind === 'adopted' ? manifest.file : undefined;
}

function makerText({ manifest }: Backup): string {
  const { kind, schedule } = manifest.origin;
  switch (kind) {
    case 'schedule':
      return schedule === undefined ? 'a schedule' : `schedule ${schedule}`;
    case 'safety':
      return 'a restore, as a safety backup';
    case 'adopted':
      return 'imported: file found in the vault';
    case 'manual':
      return 'hand';
  }
}

/** What is wrong or lacking comes first; then that it is held for ever, then that it is encrypted. */
function backupIcon(
  check: ReturnType<typeof verificationText>,
  { overdue, encrypted, pinned }: { overdue: boolean; encrypted: boolean; pinned: boolean },
): { icon: string; color?: string } {
  if (check.bad) return check;
  if (overdue) return { icon: 'history', color: 'problemsWarningIcon.foreground' };
  const color = check.color === undefined ? {} : { color: check.color };
  if (pinned) return { icon: 'pinned', ...color };
  return check.word === 'verified' && encrypted ? { icon: 'lock', ...color } : check;
}

function backupTooltip(
  backup: Backup,
  check: string,
  word: string,
  {
    decision,
    changes,
  }: { decision: RetentionDecision | undefined; changes: Differences | undefined },
): vscode.MarkdownString {
  const { manifest } = backup;
  const rows: [string, string][] = [
    ['Created', `${timeText(manifest.created)} (${manifest.created})`],
    ['Size', `${bytesText(manifest.bytes)} (${manifest.bytes.toLocaleString('en')} bytes)`],
    ['Mode', manifest.mode ?? 'unknown'],
    ['Made by', makerText(backup)],
  ];
  const told = decisionRow(decision);
  if (told !== undefined) rows.push([told[0], told[1]]);
  if (changes !== undefined) rows.push(['Since previous backup', changesText(changes, WORDS)]);
  const { snapshot } = manifest;
  if (snapshot?.index !== undefined) rows.push(['Index', String(snapshot.index)]);
  if (snapshot?.term !== undefined) rows.push(['Term', String(snapshot.term)]);
  if (snapshot?.id !== undefined) rows.push(['Snapshot', snapshot.id]);
  if (manifest.system.version !== undefined) rows.push(['Version', manifest.system.version]);
  const keys = manifest.encryption.keyIds?.join(', ');
  rows.push(['Encryption', manifest.encryption.kind + (keys === undefined ? '' : ` (${keys})`)]);
  const at = manifest.verification?.at;
  rows.push(['Verification', at === undefined ? check : `${check}, ${timeText(at)}`]);
  rows.push(['File', backup.path]);
  for (const copy of manifest.copies ?? []) {
    const state = copyState(copy, timeText);
    rows.push(['Copy', `${placeText(copy.at)}, ${timeText(copy.made)}, ${state}`]);
  }
  const { drill } = manifest;
  if (drill !== undefined) {
    const found = drill.result === 'ok' ? `restored in ${spanText(drill.seconds ?? 0)}` : 'failed';
    rows.push(['Rehearsed', `${timeText(drill.at)}: ${found}`]);
  }
  const title = manifest.label ?? manifest.file;
  const lines = [
    formatted`**${word === 'Backup' ? title : `${word} ${title}`}**`,
    markdownTable(rows),
  ];
  if (manifest.verification?.message !== undefined) {
    lines.push(formatted`$(error) ${manifest.verification.message}`);
  }
  if (manifest.readLive !== undefined) {
    lines.push(formatted`$(info) ${readLiveText(manifest.readLive)}`);
  }
  if (manifest.incomplete !== undefined) {
    lines.push(formatted`$(warning) Incomplete. ${lacksText(manifest.incomplete)}`);
  }
  for (const note of manifest.notes ?? []) lines.push(formatted`$(info) ${note}`);
  if (manifest.encryption.kind === 'none') {
    lines.push(
      formatted`$(warning) Not encrypted: anyone who can read the file can read the secrets in it.`,
    );
  }
  return tooltip(lines);
}
