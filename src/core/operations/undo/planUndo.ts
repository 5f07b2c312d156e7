import { safetyBackupName } from '../../backups/safetyName';
import { createHash } from 'node:crypto';
import { counted } from '../../../text/figures';
import { isCovered } from '../../contents/compare';
import { coreErrors } from '../../errors';
import type { Manifest } from '../../model/model';
import type { UndoChange } from '../../model/changeTypes';
import type { UndoChoices, UndoPlan, UndoSide } from '../../model/plan';
import { applicableLines, info, warning } from '../../model/planLines';
import { takenAtOf } from '../../backups/policyBackup';
import type {
  Contents,
  RunContext,
  SnapshotReport,
  Undoer,
  ClusterDependencies,
} from '../../ports';
import { isActiveChange } from '../../model/restoreChoices';
import { defined } from '../../util/defined';
import { otherClusterWarning } from '../restore/planRestore';
import { whyUnwritable, withSafetyDecided } from '../restore/safetyPlan';
import { newerThanRestoreLine } from '../restore/newerThanRestore';
import { isLaterState } from './order';
import { choicesByChange, chooser, namedPaths, selectorsOf } from './selection';
import { type Comparison, decideChanges, LazyWrite } from './threeVersions';
import { DATA_BACKUP_LABEL, NOW } from './undoResult';
import { encryptedLikeSourceLine, safetyEncryptionLines } from '../restore/safetyEncryption';

/** A backup that was read to its end, and is intact. */
export interface OpenedBackup {
  name: string;
  manifest?: Manifest | undefined;
  report: SnapshotReport;
  contents: Contents;
}

/** What an undo reads. The caller closes it afterwards. */
export interface UndoSources {
  /** In either order. With only one, the later side is the cluster as it is now. */
  backups: readonly [OpenedBackup, OpenedBackup?];
  /** Whether the safety backup gets the encryption of one of them. See `withSafetyEncryption`. */
  lendsEncryption?: boolean;
  readCluster(context: RunContext): Promise<Contents>;
  /** Opens another backup of the cluster, such as one that the undo has made. */
  openBackup(id: string, context: RunContext): Promise<Contents>;
}

export interface UndoOptions {
  choices?: UndoChoices | undefined;
  safetyBackup: boolean;
}

/** Works out what undoing the changes between two states would do. Changes nothing. */
export async function planUndo(
  sources: UndoSources,
  deps: ClusterDependencies,
  { choices = {}, safetyBackup }: UndoOptions,
  context: RunContext,
): Promise<UndoPlan> {
  const { from, to, swapped, isOrderKnown } = inOrder(sources, deps);
  const undoer = await undoerOf(deps);
  for (const path of namedPaths(choices)) undoer.assertPath?.(path);
  const comparison = await compareWithCluster(sources, deps, context);
  const all = await decideChanges(comparison, choices, context.signal);
  // Only the part of the cluster that can be undone is read, so nothing is known about the rest.
  const compared = to ? all : all.filter(({ path }) => isCovered(comparison.now.coverage, path));
  const uncovered = new Set(
    undoer.countsUncovered ? unnamedUncovered(compared, comparison, choices) : [],
  );
  const kept = [...uncovered].filter(({ chosen }) => chosen).length;
  const decided = compared.filter((change) => !uncovered.has(change));
  const prepared = await prepareWrites(
    decided.filter(isActiveChange),
    comparison,
    choices,
    context,
  );
  const changes = decided.map((change): UndoChange => {
    const found = prepared.notes.get(change.path);
    if (found === undefined) return change;
    const { cannot, blocker: code, ...note } = found;
    if (cannot === true) return { ...change, ...note, action: 'cannot', code: code ?? 'refused' };
    // An overwritten conflict keeps its own reason.
    const reason = [change.reason, note.reason].filter(Boolean).join(' ');
    return { ...change, ...note, ...defined({ code }), ...(reason !== '' && { reason }) };
  });
  const other = [from, to].map(clusterOf).find((name) => name !== undefined && name !== deps.name);
  const noSafetyBackup = safetyBackup ? await whyUnwritable(deps) : undefined;
  const goingBack = {
    manifest: from.manifest,
    paths: changes.filter(isActiveChange).map(({ path }) => path),
    readCluster: () => Promise.resolve(comparison.now),
    openBackup: (id: string) => sources.openBackup(id, context),
  };
  const items = applicableLines(
    to === undefined && (await newerThanRestoreLine(goingBack, deps, context)),
    swapped &&
      info(
        'core.undoOrder',
        'The later backup was given first',
        `Objects get their values from the earlier backup, ${from.name}.`,
      ),
    !isOrderKnown &&
      warning(
        'core.undoOrderUnknown',
        'It is not known which backup is the earlier one',
        `They are used in the given order: objects get their values from ${from.name}. If that is the later backup, swap the two.`,
      ),
    other !== undefined && otherClusterWarning(other, `The changes are undone in "${deps.name}".`),
    compared.length < all.length &&
      info(
        'core.undoNotCompared',
        `Not compared with the cluster: ${counted(all.length - compared.length, 'object')} of the backup, such as files`,
        "An undo can't change them. To see whether they differ, compare the backup with the cluster.",
      ),
    kept > 0 &&
      info(
        'core.undoNotCovered',
        `Not compared: ${counted(kept, 'object')} that the earlier backup does not cover`,
        'It is not known whether they have changed. To undo changes to them, use a backup that covers them.',
      ),
    ...prepared.items,
    prepared.deletedData !== undefined &&
      safetyBackup &&
      noSafetyBackup === undefined &&
      info(
        'core.undoDataBackup',
        'The data that is deleted with an object is backed up first',
        `Undoing this undo does not bring that data back. Restore it from "${safetyBackupName(DATA_BACKUP_LABEL)}".`,
      ),
    ...(safetyBackup ? await safetyEncryptionLines(deps, from.manifest, choices.accept) : []),
    safetyBackup &&
      noSafetyBackup === undefined &&
      sources.lendsEncryption === true &&
      encryptedLikeSourceLine(),
  );
  const plan = {
    cluster: deps.name,
    system: deps.definition.id,
    source: from.name,
    from: sideOf(from),
    to: to ? sideOf(to) : { name: NOW, live: true },
    ...(swapped && { swapped }),
    requested: choices,
    choices: choicesByChange(changes, choices),
    changes,
    items,
    fingerprint: undoFingerprint(sources, deps),
    ...defined({ clusterId: prepared.clusterId, noSafetyBackup }),
  };
  return withSafetyDecided(plan, safetyBackup);
}

/** What the earlier backup does not cover is no known change. It is listed only for a path that names nothing else. */
function unnamedUncovered(
  changes: readonly UndoChange[],
  { from }: Comparison,
  choices: UndoChoices,
): UndoChange[] {
  const isUncovered = ({ change, path }: UndoChange) =>
    change === 'added' && !isCovered(from.coverage, path);
  const known = new Set(changes.flatMap((one) => (isUncovered(one) ? [] : selectorsOf(one.path))));
  const isNamed = chooser({ only: namedPaths(choices).filter((path) => !known.has(path)) });
  return changes.filter((one) => isUncovered(one) && !isNamed(one.path));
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
  const { from, to, backups } = inOrder(sources, deps);
  const foreign = backups.find(({ report }) => report.format !== deps.format.id);
  if (foreign !== undefined) {
    throw coreErrors.unsupported({
      message: `${foreign.name} is not a backup of ${deps.definition.title}.`,
      next: `Select backups of "${deps.name}".`,
    });
  }
  context.progress({ phase: 'Reading the contents of the cluster' });
  const now = await sources.readCluster(context);
  return {
    from: from.contents,
    to: to?.contents ?? now,
    now,
    reports: backups.map(({ report }) => report),
    undoer,
    kinds: deps.definition.capabilities.undo?.kinds ?? [],
    anyKind: deps.definition.capabilities.undo?.anyKind === true,
    isEncrypted: deps.encryption.kind !== 'none',
    isSameCluster: clusterOf(to) === deps.name,
  };
}

export function prepareWrites(
  changes: readonly UndoChange[],
  comparison: Comparison,
  { accept, answers }: UndoChoices,
  context: RunContext,
) {
  const { from, to, now, reports, isEncrypted, undoer } = comparison;
  const writes = changes.map((change) => new LazyWrite(change, comparison));
  const choices = defined({ accept, answers });
  return undoer.prepare({ writes, from, to, now, reports, isEncrypted, choices }, context);
}

export function undoFingerprint(sources: UndoSources, deps: ClusterDependencies): string {
  const identities = inOrder(sources, deps).backups.map(({ manifest, report }) => [
    manifest?.sha256.content,
    report.identity,
    report.contentBytes,
  ]);
  return createHash('sha256')
    .update(JSON.stringify([identities, deps.name]))
    .digest('hex');
}

/** An undo always goes back to the earlier state. If that is not known, the backups stay in the given order. */
function inOrder({ backups: [one, other] }: UndoSources, { definition }: ClusterDependencies) {
  if (other === undefined) return { from: one, backups: [one], swapped: false, isOrderKnown: true };
  const isLater = isLaterState(one, other, definition.capabilities.undo?.hasOwnTime === true);
  const swapped = isLater === true;
  const [from, to] = swapped ? [other, one] : [one, other];
  return { from, to, backups: [from, to], swapped, isOrderKnown: isLater !== undefined };
}

function clusterOf(backup: OpenedBackup | undefined): string | undefined {
  return backup?.manifest?.cluster;
}

function sideOf({ name, manifest, report }: OpenedBackup): UndoSide {
  const time = (manifest && takenAtOf(manifest)) ?? report.identity.time;
  return { name, ...defined({ backupId: manifest?.id, time }) };
}
