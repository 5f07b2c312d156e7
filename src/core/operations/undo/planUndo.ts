import { createHash } from 'node:crypto';
import { coreErrors } from '../../errors';
import type { Manifest } from '../../model';
import { applicableLines, info, warning } from '../../planLines';
import type { Contents, RunContext, SnapshotReport, Undoer } from '../../ports';
import { defined } from '../../util/defined';
import type { ClusterDependencies } from '../clusterDependencies';
import { keyWarnings, unwritableBackupFolderWarning } from '../restore/planRestore';
import { decideChanges, versionsOf } from './threeVersions';
import type { Comparison } from './threeVersions';
import { isWritten } from './undoPlan';
import type { UndoChange, UndoChoices, UndoPlan, UndoSide } from './undoPlan';

/** A backup that was read to its end, and is intact. */
export interface OpenedBackup {
  name: string;
  manifest?: Manifest | undefined;
  report: SnapshotReport;
  contents: Contents;
}

/** What an undo reads. The caller closes it afterwards. */
export interface UndoSources {
  /** In either order. */
  backups: readonly [OpenedBackup, OpenedBackup];
  readCluster(context: RunContext): Promise<Contents>;
  /** Opens a backup that the undo has made. */
  openBackup(id: string, context: RunContext): Promise<Contents>;
}

export interface UndoOptions {
  choices?: UndoChoices | undefined;
  safetyBackup: boolean;
}

/** Works out what undoing the changes between two backups would do. Changes nothing. */
export async function planUndo(
  sources: UndoSources,
  deps: ClusterDependencies,
  { choices = {}, safetyBackup }: UndoOptions,
  context: RunContext,
): Promise<UndoPlan> {
  const [from, to] = inTimeOrder(sources.backups);
  const swapped = from !== sources.backups[0];
  const comparison = await compareWithCluster(sources, deps, context);
  const decided = await decideChanges(comparison, choices, context.signal);
  const prepared = await prepareWrites(decided.filter(isWritten), comparison, context);
  const changes = decided.map((change): UndoChange => {
    const { cannot, ...note } = prepared.notes.get(change.path) ?? {};
    if (cannot === true) return { ...change, ...note, action: 'cannot', code: 'refused' };
    // An overwritten conflict keeps its own reason.
    const reason = [change.reason, note.reason].filter(Boolean).join(' ');
    return { ...change, ...note, ...(reason !== '' && { reason }) };
  });
  const other = [from, to].map(clusterOf).find((name) => name !== undefined && name !== deps.name);
  const noRoom = safetyBackup ? await unwritableBackupFolderWarning(deps) : undefined;
  const items = applicableLines(
    swapped &&
      info(
        'core.undoOrder',
        'The later backup was given first',
        `Objects get their values from the earlier backup, ${from.name}.`,
      ),
    other !== undefined &&
      warning(
        'core.otherCluster',
        `This is a backup of another cluster, "${other}"`,
        `The changes are undone in "${deps.name}".`,
      ),
    ...prepared.items,
    ...(safetyBackup ? await keyWarnings(deps) : []),
    noRoom,
  );
  return {
    cluster: deps.name,
    system: deps.definition.id,
    from: sideOf(from),
    to: sideOf(to),
    ...(swapped && { swapped }),
    choices,
    changes,
    items,
    possible: changes.some(isWritten) && !items.some(({ severity }) => severity === 'blocker'),
    safetyBackup: safetyBackup && noRoom === undefined,
    fingerprint: undoFingerprint(sources, deps),
  };
}

/** @throws `core.unsupported` */
export async function undoerOf({ adapter, definition }: ClusterDependencies): Promise<Undoer> {
  const { undo } = definition.capabilities;
  if (undo !== undefined) return undo.undoer(adapter.connections);
  throw coreErrors.unsupported({
    message: `Single changes can't be undone in ${definition.title}.`,
    next: 'Restore the earlier backup instead.',
  });
}

export async function compareWithCluster(
  sources: UndoSources,
  deps: ClusterDependencies,
  context: RunContext,
): Promise<Comparison> {
  const undoer = await undoerOf(deps);
  const [from, to] = inTimeOrder(sources.backups);
  const foreign = [from, to].find(({ report }) => report.format !== deps.format.id);
  if (foreign !== undefined) {
    throw coreErrors.unsupported({
      message: `${foreign.name} is not a backup of ${deps.definition.title}.`,
      next: `Select two backups of "${deps.name}".`,
    });
  }
  context.progress({ phase: 'Reading the contents of the cluster' });
  return {
    from: from.contents,
    to: to.contents,
    now: await sources.readCluster(context),
    undoer,
    kinds: deps.definition.capabilities.undo?.kinds ?? [],
    isSameCluster: clusterOf(to) === deps.name,
  };
}

export function prepareWrites(
  changes: readonly UndoChange[],
  comparison: Comparison,
  context: RunContext,
) {
  const { from, to, now, undoer } = comparison;
  const writes = changes.map((change) => versionsOf(change, comparison));
  return undoer.prepare({ writes, from, to, now }, context);
}

export function undoFingerprint({ backups }: UndoSources, { name }: ClusterDependencies): string {
  const identities = inTimeOrder(backups).map(({ manifest, report }) => [
    manifest?.sha256.content,
    report.identity,
    report.contentBytes,
  ]);
  return createHash('sha256')
    .update(JSON.stringify([identities, name]))
    .digest('hex');
}

/** An undo always goes back in time. Backups without a time stay in the given order. */
function inTimeOrder([one, other]: UndoSources['backups']): UndoSources['backups'] {
  const [first, second] = [Date.parse(timeOf(one) ?? ''), Date.parse(timeOf(other) ?? '')];
  return first > second ? [other, one] : [one, other];
}

/** An imported backup is older than its manifest, so the time of the content comes first. */
function timeOf({ report, manifest }: OpenedBackup): string | undefined {
  return report.identity.time ?? manifest?.created;
}

function clusterOf({ manifest }: OpenedBackup): string | undefined {
  return manifest?.cluster;
}

function sideOf(backup: OpenedBackup): UndoSide {
  return { name: backup.name, ...defined({ backupId: backup.manifest?.id, time: timeOf(backup) }) };
}
