import { compareContents } from '../../core/contents/compare';
import { coreErrors, throwIfCancelled } from '../../core/errors';
import type { RestoreChoices } from '../../core/model/model';
import { readLiveContents } from '../../core/operations/liveContents';
import { planRestore } from '../../core/operations/restore/planRestore';
import { restore } from '../../core/operations/restore/restore';
import type { StoredSource } from '../../core/operations/storedSource';
import { askedValueOf } from '../../core/model/changeGuards';
import type { PlannedChange } from '../../core/model/plan';
import type {
  ClusterDependencies,
  Contents,
  EncryptedTempFile,
  RehearsalResult,
  RehearsalSystem,
  RunContext,
} from '../../core/ports';
import { isActiveChange } from '../../core/model/restoreChoices';
import { truncatedListText } from '../../text/figures';

/** Replaces the values of secrets, in base64. A rehearsal's engine never gets the real ones. */
const PLACEHOLDER_SECRET = Buffer.from('rehearsal').toString('base64');

interface Trial {
  stored: StoredSource;
  /** Its objects. */
  backup: Contents;
  /** As in its report. */
  notUnderstood: string | undefined;
  system: RehearsalSystem;
  /** The parts of the temporary system, and the same for the restore itself. */
  deps: ClusterDependencies;
  restoreDeps: ClusterDependencies;
  openTempFile: () => EncryptedTempFile;
}

/** Restores a backup into an empty system, round by round, and compares the contents of both. */
export async function restoreAndCompare(
  { stored, backup, notUnderstood, system, deps, restoreDeps, openTempFile }: Trial,
  context: RunContext,
): Promise<RehearsalResult> {
  const { signal } = context;
  const notes: string[] = [];
  const restored: Record<string, number> = {};
  const count = (kind: string) => (restored[kind] = (restored[kind] ?? 0) + 1);
  const plannedChanges = new Map<string, PlannedChange>();
  const done = new Set<string>();
  for (const choices of system.rounds ?? [{}]) {
    const { plan, payloads } = await planAcceptingAll(
      stored,
      restoreDeps,
      system,
      choices,
      context,
    );
    const { changes } = plan;
    if (changes?.some(isActiveChange) !== false)
      await restore(stored, restoreDeps, { plan, payloads }, context);
    if (notUnderstood !== undefined) {
      notes.push(`The restored objects were not compared. ${notUnderstood}`);
      return { notes, restored };
    }
    context.progress({ phase: 'Comparing the result with the backup' });
    const live = await readLiveContents(deps, openTempFile, context);
    const expectedIds = new Set(changes?.filter(existsAfterRestore).map(({ id }) => id));
    const differing =
      changes === undefined
        ? await listDifferences(backup, live, system, signal)
        : await listMissingOrChanged(live, backup, expectedIds, system, signal);
    if (differing.length > 0) throw dataDiffersError(differing);
    for (const id of expectedIds) done.add(id);
    for (const change of changes?.filter(isActiveChange) ?? [])
      count(system.kindOf?.(change) ?? change.kind);
    if (changes === undefined) {
      for await (const { kind } of backup.walk()) {
        if (!system.volatileKinds.includes(kind)) count(kind);
      }
    }
    for (const change of changes ?? []) plannedChanges.set(change.id, change);
  }
  const notRehearsed = [...plannedChanges.values()].filter(
    ({ id, kind, chosen, action }) =>
      !done.has(id) && !system.volatileKinds.includes(kind) && (!chosen || action === 'cannot'),
  );
  if (notRehearsed.length > 0) {
    const named = notRehearsed.map(({ id, reason }) => (reason ? `${id} (${reason})` : id));
    notes.push(`Not rehearsed: ${truncatedListText(named)}.`);
  }
  return { notes, restored };
}

/** Plans a restore with all warnings accepted, because the system is temporary. Secrets get a placeholder value. */
async function planAcceptingAll(
  stored: StoredSource,
  deps: ClusterDependencies,
  { bounds = [] }: RehearsalSystem,
  initialChoices: RestoreChoices,
  context: RunContext,
) {
  const payloads: Record<string, string> = {};
  const accept = new Set(initialChoices.accept);
  const first = { safetyBackup: false, choices: initialChoices };
  let plan = await planRestore(stored, deps, first, context);
  for (let rounds = 0; (plan.changes !== undefined || !plan.possible) && rounds < 3; rounds++) {
    const { changes = [], items } = plan;
    for (const change of changes) {
      const asks = askedValueOf(change);
      if (asks?.given === false || asks?.stored === true) payloads[change.id] = PLACEHOLDER_SECRET;
    }
    for (const { acceptable, code } of [...changes, ...items]) {
      if (acceptable === true && code !== undefined && !bounds.includes(code)) accept.add(code);
    }
    // Changes that are impossible here are left out, and listed in the result.
    const impossible = changes.filter(({ chosen, action }) => chosen && action === 'cannot');
    const choices = {
      ...initialChoices,
      accept: [...accept],
      except: [
        ...(initialChoices.except ?? []),
        ...(rounds < 2 ? [] : impossible.map(({ id }) => id)),
      ],
    };
    plan = await planRestore(
      stored,
      deps,
      { safetyBackup: false, choices, payloads, known: plan },
      context,
    );
  }
  // If the restore fails, this may be why.
  for (const { acceptable, code, title } of plan.changes === undefined ? plan.items : []) {
    if (acceptable === true && !initialChoices.accept?.includes(code))
      context.log.warn(`${title}. The rehearsal tries it anyway.`);
  }
  return { plan, payloads };
}

/** Whether the object is in the system after the plan has run. */
const existsAfterRestore = (change: PlannedChange): boolean =>
  isActiveChange(change) || (change.chosen && change.action === 'leave');

/** Returns the differences between a fully restored system and the backup. */
async function listDifferences(
  backup: Contents,
  live: Contents,
  { volatileKinds }: RehearsalSystem,
  signal: AbortSignal,
): Promise<string[]> {
  const { differences } = await compareContents(backup, live, { limit: Infinity }, signal);
  return differences
    .filter(({ kind }) => !volatileKinds.includes(kind))
    .map(({ change, path }) => `${path} (${change})`);
}

/**
 * Returns the restored objects that are missing or changed in the system. The system's own additional objects are
 * ignored.
 */
async function listMissingOrChanged(
  live: Contents,
  backup: Contents,
  restored: ReadonlySet<string>,
  { volatileKinds, mapPath: livePathOf = (path) => path }: RehearsalSystem,
  signal: AbortSignal,
): Promise<string[]> {
  const found: string[] = [];
  for await (const { path, kind, fingerprint } of backup.walk()) {
    throwIfCancelled(signal);
    const id = objectAt(path, restored);
    if (volatileKinds.includes(kind) || id === undefined) continue;
    const livePath = livePathOf(path, id);
    if (livePath === undefined) continue;
    const liveObject = live.find(livePath);
    if (liveObject?.fingerprint === fingerprint) continue;
    found.push(`${path} (${liveObject === undefined ? 'removed' : 'changed'})`);
  }
  return found;
}

/** Returns the innermost of these objects that is at a path, or contains it. */
function objectAt(path: string, ids: ReadonlySet<string>): string | undefined {
  for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
    if (ids.has(path.slice(0, end))) return path.slice(0, end);
  }
  return undefined;
}

function dataDiffersError(paths: readonly string[]) {
  return coreErrors.checkAfterRestore({
    message: `The restored data differs from the backup: ${truncatedListText(paths)}.`,
  });
}
