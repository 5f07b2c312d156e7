import * as vscode from 'vscode';
import { commands } from '../../ids';
import type { PolicyConfig } from '../../core/config/policy';
import type { HostedBackup } from '../../core/model';
import { rhythmText } from '../../core/retention/interval';
import { backupCount, isUnknown, restoresFromVault, vaultWords } from '../vaultWords';
import { copyTargets } from '../copyWords';
import { prunes } from '../prunes';
import { NOT_RUNNING } from '../clusterState';
import type { ClusterState } from '../clusterState';
import type { ClusterEntry } from '../store/clusterStore';
import { nextText } from '../statusWords';
import { iconMarkdown, formatted, markdownTable, timeText } from '../text';
import { tooltip } from '../tooltip';
import { verificationText } from './backupItem';
import { newestRestorable } from './hostedNodes';
import type { ClusterNode, ErrorNode, NoteNode, ProblemNode } from './nodes';
import { contextValue } from './nodes';
import { ageText, counted } from '../../text/figures';
import { rehearsalWords } from '../rehearsalWords';

const RED = 'problemsErrorIcon.foreground';
const YELLOW = 'problemsWarningIcon.foreground';

/** Health as a word, an icon and its colour. */
export function healthText(entry: ClusterEntry): { word: string; icon: string; color?: string } {
  const { health } = entry;
  if (health.state === 'unknown') return { word: 'connecting…', icon: 'loading~spin' };
  if (health.state === 'unreachable') {
    const locked = health.error.code === 'config.secretMissing';
    return locked
      ? { word: 'needs a secret', icon: 'lock', color: YELLOW }
      : { word: shortReason(health.error.code), icon: 'error', color: RED };
  }
  switch (health.status.health) {
    case 'healthy':
      return { word: 'healthy', icon: 'server-environment', color: 'testing.iconPassed' };
    case 'degraded':
      return { word: 'degraded', icon: 'warning', color: YELLOW };
    case 'noLeader':
      return { word: 'no leader', icon: 'error', color: RED };
  }
}

/**
 * @param hosted its backups on the platform, as far as they were asked for
 * @param state how its backups stand under its policy, where that is known
 */
export function clusterItem(
  node: ClusterNode,
  now: Date,
  hosted?: readonly HostedBackup[],
  state?: ClusterState,
): vscode.TreeItem {
  const { entry } = node;
  const health = healthText(entry);
  const told = policyLines(state);
  const trouble = newestTrouble(entry);
  const last = lastBackup(entry, now, hosted);
  const warnings = [...entry.warnings, ...statusWarnings(entry)];
  const item = new vscode.TreeItem(entry.config.name, vscode.TreeItemCollapsibleState.Expanded);
  item.id = `cluster:${entry.key}`;
  const age = last?.replace(/^backup /, '');
  const isWell = health.icon === 'server-environment' || entry.health.state === 'unknown';
  // A narrow view cuts off the end: how old the last backup is and what is wrong come first.
  const inOrder = [
    age,
    isWell ? undefined : health.word,
    ...told.map(({ words }) => words),
    trouble,
    health.word,
    entry.definition.title,
    warnings.length > 0 ? counted(warnings.length, 'warning') : undefined,
    rehearsalWords(entry, now).short,
  ];
  const facts = [...new Set(inOrder.filter((fact) => fact !== undefined))];
  item.description = facts.join(' · ');
  const severity = told[0]?.severity ?? (trouble === undefined ? undefined : 'warning');
  const { icon, color } = clusterIcon(health, severity);
  item.iconPath = new vscode.ThemeIcon(
    icon,
    color === undefined ? undefined : new vscode.ThemeColor(color),
  );
  item.contextValue = contextValue('cluster', {
    reachable: entry.health.state === 'known',
    locked: health.word === 'needs a secret',
    recoverable: entry.definition.capabilities.recovery === true,
    retention: entry.definition.capabilities.retention === true,
    prunes: prunes(entry),
    copies: copyTargets(entry).length > 0,
    leaderless: health.word === 'no leader',
    unscheduled: told.some(({ code }) => code === NOT_RUNNING),
    restores:
      restoresFromVault(entry.definition) || entry.definition.capabilities.hosted?.restore === true,
  });
  item.tooltip = clusterTooltip(entry, health.word, last, warnings, [told, now, state]);
  item.accessibilityInformation = {
    label: `Cluster ${entry.config.name}, ${facts.map((fact) => (fact === age ? last : fact)).join(', ')}`,
  };
  return item;
}

/** What is told of the backups; the rest of a state stands in the row and below it already. */
function policyLines(state: ClusterState | undefined): ClusterState['lines'] {
  const elsewhere = new Set(['manifest', 'unreachable', 'noLeader']);
  return (state?.lines ?? []).filter(({ code }) => !elsewhere.has(code));
}

/** In the words of a policy, which tells the same where there is one. */
function newestTrouble({ backups: [newest] }: ClusterEntry): string | undefined {
  const check = newest && verificationText(newest);
  return check?.bad && `backup ${check.word}`;
}

/** A cluster that is well itself shows where its backups are not. */
function clusterIcon(
  health: ReturnType<typeof healthText>,
  severity: 'warning' | 'bad' | undefined,
): { icon: string; color?: string } {
  if (severity === undefined || health.icon !== 'server-environment') return health;
  return { icon: 'archive', color: severity === 'bad' ? RED : YELLOW };
}

export function errorItem(node: ErrorNode): vscode.TreeItem {
  const item = new vscode.TreeItem(node.title);
  item.id = `error:${node.entry.key}:${node.under ?? ''}:${node.error.code}:${node.error.message}`;
  item.description = node.error.message;
  item.iconPath = new vscode.ThemeIcon('error', new vscode.ThemeColor(RED));
  item.contextValue = contextValue('error', { locked: node.error.code === 'config.secretMissing' });
  const { message, next, code } = node.error;
  item.tooltip = tooltip([
    formatted`**${node.title}**`,
    formatted`${message}`,
    formatted`${next}`,
    formatted`${`[${code}]`}`,
  ]);
  item.accessibilityInformation = {
    label: `${node.title}: ${node.error.message} ${node.error.next}`,
  };
  return item;
}

const NOTE_ICONS: Record<NoteNode['tone'], [string, string?]> = {
  warning: ['warning', YELLOW],
  loading: ['loading~spin'],
  empty: ['info'],
  info: ['info'],
};

export function noteItem({ key, tone, text, command }: NoteNode): vscode.TreeItem {
  const item = new vscode.TreeItem(text);
  item.id = `${tone}:${key}:${text}`;
  const [icon, colour] = NOTE_ICONS[tone];
  item.iconPath = new vscode.ThemeIcon(
    icon,
    colour === undefined ? undefined : new vscode.ThemeColor(colour),
  );
  item.tooltip = text;
  item.contextValue = tone;
  if (command !== undefined) item.command = { command, title: text };
  return item;
}

export function problemItem({ problem }: ProblemNode): vscode.TreeItem {
  const item = new vscode.TreeItem(problem.message);
  item.description = `line ${problem.line}`;
  item.iconPath = new vscode.ThemeIcon('warning', new vscode.ThemeColor(YELLOW));
  item.tooltip = `${problem.file}, line ${problem.line}\n${problem.message}`;
  item.contextValue = 'problem';
  item.command = {
    command: commands.openConfig,
    title: 'Open',
    arguments: [{ kind: 'problem', problem }],
  };
  return item;
}

/**
 * Undefined where it is not known: a platform is asked for its backups only when somebody looks at them, and a vault may
 * be out of reach.
 */
function lastBackup(
  entry: ClusterEntry,
  now: Date,
  hosted: readonly HostedBackup[] | undefined,
): string | undefined {
  const { definition, backups } = entry;
  if (definition.capabilities.storage === 'hosted') {
    if (hosted === undefined) return undefined;
    const newest = newestRestorable(hosted);
    return newest?.created === undefined
      ? 'no backup that can be restored'
      : `backup ${ageText(new Date(newest.created), now)}`;
  }
  const [newest] = backups;
  if (isUnknown(entry) || (newest === undefined && entry.listed !== true)) return undefined;
  return newest === undefined
    ? 'no backup yet'
    : `backup ${ageText(new Date(newest.manifest.created), now)}`;
}

function statusWarnings(entry: ClusterEntry): string[] {
  if (entry.health.state !== 'known') return [];
  return entry.health.status.warnings.filter((w) => !entry.warnings.includes(w));
}

/** By the reason in the code, whatever the system: the whole message stands in the node below. */
function shortReason(code: string): string {
  const words: Record<string, string> = {
    denied: 'access denied',
    noLeader: 'no leader',
    wrongDatacenter: 'wrong datacenter',
  };
  return words[code.slice(code.indexOf('.') + 1)] ?? 'unreachable';
}

function clusterTooltip(
  entry: ClusterEntry,
  health: string,
  last: string | undefined,
  warnings: string[],
  [told, now, state]: [ClusterState['lines'], Date, ClusterState | undefined],
): vscode.MarkdownString {
  const rows: [string, string][] = [
    ['Cluster type', entry.definition.title],
    ['Address', entry.definition.secretBinding(entry.config.connection)],
    ['Health', health],
  ];
  const lines = [formatted`**${entry.config.name}**`];
  if (entry.health.state === 'known') {
    const { status, at } = entry.health;
    if (status.reason !== undefined) rows.push(['Reason', status.reason]);
    if (status.version !== undefined) rows.push(['Version', status.version]);
    if (status.datacenter !== undefined) rows.push(['Datacenter', status.datacenter]);
    rows.push(['Leader', status.leader ?? 'none']);
    if (status.quorum !== undefined) {
      const { alive, total, needed } = status.quorum;
      rows.push(['Quorum', `${alive} of ${total} voters alive, ${needed} needed`]);
    }
    for (const s of status.servers) {
      const role = s.leader ? 'leader' : s.voter ? 'follower' : 'non-voter';
      rows.push([s.name, `${s.address ?? ''} ${role}, ${s.healthy ? 'healthy' : 'failing'}`]);
    }
    rows.push(['Last checked', timeText(at.toISOString())]);
  } else if (entry.health.state === 'unreachable') {
    rows.push(['Reason', entry.health.error.message], ['What to do', entry.health.error.next]);
  }
  const { encryption } = entry.config;
  const { capabilities } = entry.definition;
  const kept = vaultWords(entry.definition);
  if (capabilities.storage === 'hosted') rows.push(['Newest', last ?? 'not loaded yet']);
  if (kept !== undefined) {
    const newest =
      capabilities.storage === 'vault' && last !== undefined && entry.backups.length > 0
        ? `, ${last}`
        : '';
    rows.push(
      [kept.plural, `${backupCount(entry)}${newest}`],
      ['Vault', entry.config.vault],
      [
        'Encryption',
        encryption === 'none' ? 'none' : 'passphrase' in encryption ? 'passphrase' : 'OpenPGP keys',
      ],
    );
  }
  const { policy } = entry.config;
  if (policy !== undefined) rows.push(['Policy', policyText(policy)]);
  if (state?.next !== undefined) rows.push(['Next backup', nextText(state.next, now)]);
  rows.push(['Rehearsal', rehearsalWords(entry, now).full]);
  lines.push(markdownTable(rows));
  for (const { severity, text, next } of told) {
    const icon = severity === 'bad' ? 'error' : 'warning';
    lines.push(formatted`${iconMarkdown(icon)} ${text} ${next}`);
  }
  for (const warning of warnings) lines.push(formatted`$(warning) ${warning}`);
  return tooltip(lines);
}

/** "every day, the newest 7; every week, the newest 4; by hand, the newest 10; 40 in total". */
function policyText({ schedules, manualCount, maxBackups }: PolicyConfig): string {
  const parts = [
    ...(schedules ?? []).map(
      ({ interval, count }) => `${rhythmText(interval)}, the newest ${count}`,
    ),
    ...(manualCount === undefined ? [] : [`by hand, the newest ${manualCount}`]),
    ...(maxBackups === undefined ? [] : [`${maxBackups} in total`]),
  ];
  return parts.length === 0 ? 'keeps every backup' : parts.join('; ');
}
