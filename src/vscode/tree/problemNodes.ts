import { basename } from 'node:path';
import { isUnavailable } from './hostedNodes';
import type { ErrorInfo } from '../../core/errors';
import type { UnknownPart } from '../../core/backups/backupList';
import { applicableEntries } from '../../core/sheet';
import { commands } from '../../ids';
import { clusterWarnings, isCredentialError } from '../../sheets/cluster';
import { SCHEDULES_NOT_RUNNING } from '../../sheets/clusterState';
import type { ClusterProblem, ClusterState } from '../../sheets/clusterState';
import { backupFolderErrorLabel } from '../../sheets/backupFolder';
import { capitalised } from '../../text/figures';
import type { ClusterEntry, ClusterStore } from '../store/clusterStore';
import { errorNode, noteNode } from './nodes';
import type { SheetNode } from './nodes';
import { REMEDIES } from './remedies';

/** Returns the rows above all clusters: the mistakes in the configuration files. */
export function configProblemNodes({
  problems,
  usesLastValid,
}: Pick<ClusterStore, 'problems' | 'usesLastValid'>): SheetNode[] {
  const rows = problems.map((problem): SheetNode => {
    const { message: title, file, line } = problem;
    const subtitle = `${file}, line ${line}`;
    const sheet = { title, tone: 'warning', subtitle, words: [`line ${line}`] } as const;
    return { kind: 'problem', problem, command: commands.openConfig, sheet: () => sheet };
  });
  if (!usesLastValid) return rows;
  return [...rows, noteNode('configuration', 'info', 'Using the last valid configuration')];
}

/**
 * Returns the warnings and errors that are shown above a cluster's objects and backups.
 *
 * @param platformError why its backups on the platform can't be listed
 */
export function clusterProblemNodes(
  entry: ClusterEntry,
  { lines }: ClusterState,
  platformError?: ErrorInfo,
): SheetNode[] {
  const { health } = entry;
  const warning = (text: string) => noteNode(entry.key, 'warning', text);
  const isIdle = lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING);
  const error = health.state === 'unreachable' ? health.error : undefined;
  return applicableEntries([
    isIdle && { ...warning('Schedules off: click to run'), command: commands.startSchedules },
    error && errorNode(entry, connectionErrorTitle(entry, error.code), error),
    // An unreachable cluster has its own row.
    !error &&
      entry.dependsOnPlatform &&
      platformError &&
      !isUnavailable(platformError) &&
      unknownPartNode(entry, { what: 'platform', where: entry.config.name, error: platformError }),
    ...entry.unknown.map((part) => unknownPartNode(entry, part)),
    ...remedyNodes(entry, lines),
    ...clusterWarnings(entry).map(warning),
  ]);
}

export function isFolderMissing({ unknown }: ClusterEntry): boolean {
  return unknown.some(
    ({ what, error }) => what === 'backupFolder' && error.code === 'vault.notMounted',
  );
}

function unknownPartNode(entry: ClusterEntry, { what, where, error }: UnknownPart): SheetNode {
  // The store imports it within seconds.
  if (what === 'import') return noteNode(entry.key, 'info', `Not imported yet: ${basename(where)}`);
  const titles = {
    backupFolder: capitalised(backupFolderErrorLabel(error)),
    manifest: 'Manifest not readable',
    location: 'Copies not known',
    copy: 'Copy not readable',
    platform: 'Backups not known',
  };
  return errorNode(entry, titles[what], error, `${entry.key}:${where}`);
}

function connectionErrorTitle({ definition }: ClusterEntry, code: string): string {
  if (code === 'config.secretMissing') return 'Needs a secret';
  return isCredentialError(code, definition) ? 'Access denied' : 'Not reachable';
}

/** Returns a row for each kind of problem that a command solves. */
function remedyNodes(entry: ClusterEntry, problems: readonly ClusterProblem[]): SheetNode[] {
  const rows = new Map<string, SheetNode>();
  for (const problem of problems) {
    const { code, label, severity, text, next, id } = problem;
    const remedy = REMEDIES[code];
    if (remedy === undefined || rows.has(code) || !needsRow(entry, problem)) continue;
    const { command, hint, menu } = remedy;
    const backup = entry.backups.find((one) => one.id === id);
    const verdict = { tone: severity, title: text, next };
    rows.set(code, {
      kind: 'warning',
      id: `remedy:${entry.key}:${code}`,
      entry,
      ...(backup && { backup }),
      command,
      menu,
      sheet: () => ({ title: capitalised(label), verdict, words: [hint] }),
    });
  }
  return [...rows.values()];
}

function needsRow(entry: ClusterEntry, { code, isReason }: ClusterProblem): boolean {
  if (code === 'noLeader') return entry.definition.capabilities.recovery !== undefined;
  // Only the platform can finish its backup.
  if (code === 'unverified') return !entry.dependsOnPlatform;
  // The row of an older backup shows its own problem.
  if (code === 'damaged' || code === 'missing') return isReason === true;
  // An empty backup folder has its own row.
  return code !== 'noBackup' || entry.backups.length > 0 || entry.dependsOnPlatform;
}
