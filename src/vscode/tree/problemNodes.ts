import type { UnknownPart } from '../../core/backups/backupList';
import { locationText } from '../../core/copies/copyAddress';
import { applicableEntries } from '../../core/sheet';
import { isHostedByDefault } from '../../core/policy/hostedPolicy';
import { commands } from '../../ids';
import type { CommandId } from '../../ids';
import { clusterWarnings, isCredentialError } from '../../sheets/cluster';
import { SCHEDULES_NOT_RUNNING } from '../../sheets/clusterState';
import type { ClusterProblem, ClusterState } from '../../sheets/clusterState';
import { backupFolderErrorLabel } from '../../sheets/backupFolder';
import { capitalised } from '../../text/figures';
import type { ClusterEntry, ClusterStore } from '../store/clusterStore';
import { errorNode, noteNode } from './nodes';
import type { SheetNode } from './nodes';

/** The command that solves a problem, and the words that announce it. */
interface Remedy {
  command: CommandId;
  hint: string;
}

export const BACK_UP: Remedy = { command: commands.createBackup, hint: 'click to back up' };
const VERIFY: Remedy = { command: commands.verifyBackup, hint: 'click to verify' };
const REHEARSE: Remedy = { command: commands.rehearseRestore, hint: 'click to rehearse' };

/** By the problem's code. A problem of a single backup is shown in that backup's row. */
const REMEDIES: Readonly<Record<string, Remedy & { title?: string }>> = {
  failed: BACK_UP,
  missed: BACK_UP,
  noBackup: { ...BACK_UP, title: 'No usable backup' },
  unverified: VERIFY,
  checkOverdue: VERIFY,
  rehearsalFailed: { ...REHEARSE, title: 'Rehearsal failed' },
  rehearsalOverdue: { ...REHEARSE, title: 'Rehearsal overdue' },
  notCopied: { command: commands.copyBackups, hint: 'click to copy', title: 'Not copied' },
  pruneStopped: { command: commands.pruneCluster, hint: 'click to see why' },
  noLeader: { command: commands.recoverCluster, hint: 'click to recover' },
};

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

/** Returns the warnings and errors that are shown above a cluster's objects and backups. */
export function clusterProblemNodes(entry: ClusterEntry, { lines }: ClusterState): SheetNode[] {
  const { health } = entry;
  const warning = (text: string) => noteNode(entry.key, 'warning', text);
  const isIdle = lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING);
  const error = health.state === 'unreachable' ? health.error : undefined;
  return applicableEntries([
    isIdle && { ...warning('Schedules off: click to run'), command: commands.startSchedules },
    error && errorNode(entry, connectionErrorTitle(entry, error.code), error),
    ...entry.unknown.map((part) => errorNode(entry, unknownPartTitle(part), part.error)),
    ...remedyNodes(entry, lines),
    ...clusterWarnings(entry).map(warning),
  ]);
}

function unknownPartTitle({ what, where, error }: UnknownPart): string {
  if (what === 'backupFolder') return capitalised(backupFolderErrorLabel(error));
  if (what === 'location') return `Copies not known: ${locationText(where)}`;
  return what === 'copy' ? 'Manifest of a copy not readable' : 'Manifest not readable';
}

function connectionErrorTitle({ definition }: ClusterEntry, code: string): string {
  if (code === 'config.secretMissing') return 'Needs a secret';
  return isCredentialError(code, definition) ? 'Access denied' : 'Not reachable';
}

/** Returns one row for each remedy, named after the worst problem that it solves. */
function remedyNodes(entry: ClusterEntry, problems: readonly ClusterProblem[]): SheetNode[] {
  const rows = new Map<CommandId, SheetNode>();
  for (const { code, label, severity, text, next, id } of problems) {
    const remedy = REMEDIES[code];
    if (remedy === undefined || rows.has(remedy.command) || !needsRow(entry, code)) continue;
    const { command, hint, title = capitalised(label) } = remedy;
    const backup = entry.backups.find((one) => one.id === id);
    rows.set(command, {
      kind: 'warning',
      id: `remedy:${entry.key}:${code}`,
      entry,
      ...(backup && { backup }),
      command,
      sheet: () => ({ title, verdict: { tone: severity, title: text, next }, words: [hint] }),
    });
  }
  return [...rows.values()];
}

function needsRow({ backups, definition }: ClusterEntry, code: string): boolean {
  if (code === 'noLeader') return definition.capabilities.recovery !== undefined;
  // An empty backup folder has its own row.
  return code !== 'noBackup' || backups.length > 0 || isHostedByDefault(definition);
}
