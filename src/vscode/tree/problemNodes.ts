import { basename } from 'node:path';
import type { UnknownPart } from '../../core/backups/backupList';
import { applicableEntries } from '../../core/model/sheet';
import { commands } from '../../ids';
import { type OnMachine, withServer } from '../../runtime/cluster/clusterEntry';
import { failureCause } from '../../core/verdict/failureCause';
import { clusterWarnings } from '../../sheets/cluster';
import {
  type ClusterProblem,
  type ClusterState,
  SCHEDULES_NOT_RUNNING,
} from '../../sheets/clusterState';
import { backupFolderErrorLabel } from '../../sheets/backupFolder';
import { capitalised } from '../../text/figures';
import type { ClusterEntry, ClusterStore } from '../store/clusterStore';
import { editorAdvice } from '../ui/messages/errorMessage';
import { errorNode, noteNode, type SheetNode } from './nodes';
import { rowOfButton, remedyFor } from '../ui/messages/fixButtons';

/** Returns the rows above a machine's clusters: the mistakes in the configuration files. */
export function configProblemNodes(store: ClusterStore, on: OnMachine): SheetNode[] {
  const rows = store.problems
    .filter(({ server }) => server === on.server)
    .map((problem): SheetNode => {
      const { message, file, line } = problem;
      const sheet = {
        title: `Mistake in line ${line}`,
        subtitle: file,
        verdict: { tone: 'warning', title: message },
        words: [message],
      } as const;
      return { kind: 'problem', problem, command: commands.openConfig, sheet: () => sheet };
    });
  if (!store.mirrorOf(on)?.usesLastValid) return rows;
  return [
    ...rows,
    noteNode(
      withServer('configuration', on),
      'info',
      `${on.server === undefined ? 'Using' : 'Showing'} the last valid configuration`,
    ),
  ];
}

/**
 * Returns the row of a cluster's worst problem. A cause comes before its effects, and the cluster's page has all.
 *
 * @param listsBackups if not, the list of backups offers to make the first
 */
export function worstProblemNode(
  entry: ClusterEntry,
  { lines }: ClusterState,
  listsBackups: boolean,
): SheetNode | undefined {
  const { health } = entry;
  const error = health.state === 'unreachable' ? health.error : undefined;
  const isIdle = lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING);
  const shownLines = lines.filter(({ code }) => code !== 'noBackup' || listsBackups);
  const remedies = (severity: ClusterProblem['severity']) =>
    shownLines.filter((line) => line.severity === severity).map((line) => remedyNode(entry, line));
  const unknown = (...parts: UnknownPart['what'][]) =>
    entry.unknown
      .filter(({ what }) => parts.includes(what))
      .map((part) => unknownPartNode(entry, part));
  const [worst] = applicableEntries([
    health.state === 'known' && health.status.stopped !== undefined && stoppedNode(entry),
    ...unknown('backupFolder'),
    error && errorNode(entry, connectionErrorTitle(entry, error.code), error),
    ...unknown('platform', 'repository'),
    ...remedies('bad'),
    ...unknown('manifest', 'location', 'copy'),
    isIdle && idleSchedulesNode(entry),
    ...remedies('warning'),
    ...clusterWarnings(entry).map((text) => noteNode(entry.key, 'warning', text)),
    ...unknown('import'),
  ]);
  return worst;
}

function idleSchedulesNode(entry: ClusterEntry): SheetNode {
  const row = noteNode(entry.key, 'warning', 'Schedules off');
  const sheet = (now: Date) => ({ ...row.sheet(now), words: ['click to run'] });
  return { ...row, entry, sheet, command: commands.setUpSchedules };
}

function stoppedNode(entry: ClusterEntry): SheetNode {
  const row = noteNode(entry.key, 'warning', 'Workload stopped');
  const sheet = (now: Date) => ({ ...row.sheet(now), words: ['click to resolve'] });
  return { ...row, entry, sheet, command: commands.resolveRestore };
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
    repository: 'Bucket not readable',
  };
  return errorNode(entry, titles[what], error, `${entry.key}:${where}`);
}

function connectionErrorTitle({ definition }: ClusterEntry, code: string): string {
  return capitalised(failureCause(code, definition) ?? 'not reachable');
}

/** Returns a row if a command solves the problem. */
function remedyNode(entry: ClusterEntry, problem: ClusterProblem): SheetNode | undefined {
  const { code, label, severity, text, id } = problem;
  const remedy = remedyFor(problem);
  // The row of an older backup shows its own problem.
  if (remedy === undefined || (code === 'missing' && !problem.isReason)) return undefined;
  const { command, hint, menu } = rowOfButton(remedy);
  const backup = entry.backups.find((listed) => listed.id === id);
  const notice = { tone: severity, title: text, next: editorAdvice(problem) };
  return {
    kind: 'warning',
    id: `remedy:${entry.key}:${code}`,
    entry,
    ...(backup && { backup }),
    command,
    menu,
    sheet: () => ({ title: capitalised(label), verdict: notice, words: [hint] }),
  };
}
