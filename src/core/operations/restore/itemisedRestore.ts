import type { Readable } from 'node:stream';
import { truncatedListText } from '../../../text/figures';
import { defined } from '../../util/defined';
import { runBothOrCancel, awaitAll } from '../../util/concurrent';
import {
  coreErrors,
  type ErrorInfo,
  isCancellation,
  isClusterBackupError,
  rewordError,
  toErrorInfo,
} from '../../errors';
import type { ChangeResult, HostedBackup } from '../../model/model';
import type { AnyRestorePlan, PlanLine, PlannedChange, RestorePlan } from '../../model/plan';
import type {
  ItemisedAdapter,
  RunContext,
  RestoreCheck,
  Replacement,
  Standstill,
  ClusterDependencies,
  DatabaseChange,
  ProgramAnswer,
} from '../../ports';
import { notableResults, isActiveChange } from '../../model/restoreChoices';
import type { BackupOptions } from '../backup/backup';
import { assertRestorable, assertSameClusterId, outdatedPlanError } from '../planGuards';
import { dataLines } from '../replace/dataLines';
import { keepNeededBackups } from '../replace/neededBackups';
import { replaceData, type ReplaceRequest } from '../replace/replaceData';
import { finishChoices } from '../replace/finishChoices';
import { askRestoredDatabases, type ProgramWatch } from './askDatabases';
import { openHead } from './planRestore';
import { readsForRestore } from './proofs';
import type { StoredSource } from '../storedSource';
import {
  countReplacedRows,
  unplannedLosses,
  withNewDatabases,
  withoutFalseConflicts,
  countedTablesOf,
} from './plannedDatabases';
import type { Replaced } from './replaced';
import { overwrittenObjects } from './revert';
import { checkUnplanned, withUnplanned } from './unplannedChanges';
import { recordWrittenPlaces } from './writtenPlaces';

/** A backup's bytes. The stream ends only after they are verified. */
export interface VerifiedStream {
  stream: Readable;
  close: () => void;
}

/**
 * Plans a restore of single objects again, and compares that with the confirmed plan.
 *
 * @throws `core.planChanged`; `run` throws `core.restoreIncomplete` with the result of each change
 */
export async function prepareItemisedRestore(
  source: StoredSource,
  deps: ClusterDependencies & { adapter: ItemisedAdapter },
  { plan, payloads = {}, keepsToPlan }: RestoreOptions<RestorePlan>,
  context: RunContext,
  openVerified: () => Promise<VerifiedStream>,
): Promise<PreparedRestore> {
  const { adapter } = deps;
  const data = plan.content.incremental && (await source.openData?.(deps));
  const { content, choices = {}, listings } = plan;
  const request = { content, data, choices, payloads, listings };
  const open = () => openHead(source, deps, context);
  const active = { ...request, changes: plan.changes?.filter(isActiveChange) ?? [] };
  const { cachedReads, countedRows: earlierRows } = readsForRestore(plan, context);
  const safety = plan.safetyBackup && { safetyBackup: { encryption: deps.encryption } };
  const countRows = async (c: RunContext) => {
    const counted = await countReplacedRows(deps, active, earlierRows, c);
    const unplanned = keepsToPlan ? unplannedLosses(plan, counted) : [];
    if (unplanned.length > 0) throw outdatedPlanError(plan, unplanned);
    return counted;
  };
  // These can take long, so the cluster is looked at afterwards.
  const [countedRows] = await runBothOrCancel(context, countRows, async (c) =>
    adapter.verifyData?.({ ...request, open, changes: plan.changes ?? [] }, c),
  );
  const now = await adapter.planChanges({ ...request, ...safety, open, cachedReads }, context);
  assertSameClusterId(plan, now.clusterId);
  const current = withoutFalseConflicts(
    withNewDatabases(now.changes, countedRows),
    plan.content,
    plan.countedRows,
  );
  // What has appeared since such a plan would be replaced without a safety backup.
  const unplannedChanges = checkUnplanned(plan, current, plan.needsNoSafetyBackup ?? keepsToPlan);
  const manifest = source.backup?.manifest ?? source.manifest;
  const items = [...now.items, ...(await dataLines(deps, now, request))];
  assertRestorable(plan, items);
  const record = async (reported: readonly ChangeResult[]) => {
    const results = withUnplanned(reported, unplannedChanges).map(withProblemAsWarning);
    logResults(results, context);
    await recordWrittenPlaces(deps, now, results, context);
    return results;
  };
  const programs: ProgramAnswer[] = [];
  const reportProgram = (answer: ProgramAnswer) => void programs.push(answer);
  let made: SafetyBackup | undefined;
  const apply = async (means: {
    replacement?: Replacement;
    save?: MakeSafetyBackup | undefined;
  }) => {
    const { stream, close } = await openVerified();
    let results: ChangeResult[];
    try {
      const planned = { changes: now.changes, listings: now.listings ?? listings };
      const applying = { ...request, ...planned, stream, ...means, reportProgram };
      results = await record(await adapter.applyChanges(applying, context));
    } catch (error) {
      const reported = toErrorInfo(error).changes;
      if (reported === undefined && !isCancellation(error)) throw error;
      const changes = await record(withNotReached(reported ?? [], now.changes));
      throw interruptedError(error, changes, made?.previous);
    } finally {
      close();
    }
    assertRestoreComplete(plan, results, made?.previous);
    return { checks: [], changes: results };
  };
  const followers = await adapter.findFollowers?.();
  const restored = { ...active, allChanges: now.changes, followers };
  const askDatabases = (watch?: ProgramWatch) =>
    askRestoredDatabases(deps, restored, countedRows?.tables ?? {}, context, watch);
  const write = async (save?: MakeSafetyBackup): Promise<[RestoreResult, DatabaseChange[]]> => {
    if (adapter.holdsWriters) return [await apply({ save }), await askDatabases()];
    if (adapter.site === undefined || now.data === undefined) {
      await save?.();
      return [await apply({}), await askDatabases()];
    }
    const { places } = now.data;
    const replacing: ReplaceRequest<RestoreResult> = {
      ...now.data,
      cluster: deps.name,
      finish: now.data.hasSecretChoices
        ? undefined
        : {
            backup: manifest?.id ?? source.name,
            ...defined({
              path: source.inFolder ? undefined : (source.backup?.path ?? source.path),
            }),
            choices: finishChoices(request.choices, now.changes, places),
          },
      objects: overwrittenObjects(now.changes, places),
      save: save && (async (standstill) => (await save(standstill)).id),
      write: (replacement) => apply({ replacement }),
      keepBackups: (ids) => keepNeededBackups(deps, ids, context),
    };
    const askPrograms = await adapter.site.watchStarts?.(now.data, context);
    const result = await replaceData(adapter.site, replacing, context);
    if (askPrograms === undefined) return [result, await askDatabases()];
    const answered = new Set<string>();
    const ended = askPrograms(answered).catch((error: unknown) => {
      throw interruptedError(error, result.changes ?? [], made?.previous);
    });
    const [answers, asked] = await awaitAll([ended, askDatabases({ ended, answered })]);
    programs.push(...answers);
    const failing = answers.filter(({ works }) => works === 'no');
    const problems = new Map(failing.map(({ id, text }) => [id, text]));
    // A server may have crashed after its answer.
    const isOutdated = answered.size > 0 && failing.length > 0;
    return [withProblems(result, problems), isOutdated ? await askDatabases() : asked];
  };
  const run: PreparedRestore['run'] = async (save) => {
    const saveAndKeep =
      save && (async (standstill?: Standstill) => (made = await save(standstill)));
    const [written, asked] = await write(now.needsNoSafetyBackup ? undefined : saveAndKeep);
    const result = withProblems(written, knownProblems(items));
    if (programs.length > 0) result.programs = programs;
    return asked.length === 0 ? result : withAnswers(result, asked);
  };
  return {
    safety: {
      scope: now.safety,
      ...now.safetyName,
      ...defined({ on: now.safetyOn, countedTables: countedTablesOf(countedRows) }),
    },
    run,
  };
}

function withNotReached(
  results: readonly ChangeResult[],
  changes: readonly PlannedChange[],
): ChangeResult[] {
  const reported = new Set(results.map(({ id }) => id));
  const rest = changes.filter((change) => isActiveChange(change) && !reported.has(change.id));
  return [...results, ...rest.map(({ id }): ChangeResult => ({ id, result: 'notReached' }))];
}

function interruptedError(error: unknown, changes: ChangeResult[], safetyHint = ''): Error {
  // An adapter that gives its own next step knows better what was done.
  const keepsNext =
    !isCancellation(error) || (isClusterBackupError(error) && !error.hasDefaultNext);
  const next =
    `The restore may be done in part. To complete it, run it again. ${safetyHint}`.trim();
  return rewordError(error, () => ({ changes, ...(!keepsNext && { next }) }));
}

function knownProblems(lines: readonly PlanLine[]): Map<string, string> {
  return new Map(
    lines.flatMap(({ breaks, title, detail = '' }) =>
      breaks ? [[breaks, `${title}. ${detail}`]] : [],
    ),
  );
}

/** A "no" is a problem of the place or the dump that was restored. */
function withAnswers(result: RestoreResult, databases: DatabaseChange[]): RestoreResult {
  const problems = new Map<string, string>();
  for (const { id, place, answer } of databases) {
    const hasPlace = result.changes?.some((change) => change.id === place && !change.problem);
    if (answer?.works === 'no')
      problems.set(hasPlace ? place : id, `Its database has a problem. ${answer.text}`);
  }
  return withProblems({ ...result, databases }, problems);
}

/** A program that was only stopped and started has no result yet. */
function withProblems(result: RestoreResult, problems: ReadonlyMap<string, string>): RestoreResult {
  const byId = new Map(result.changes?.map((change) => [change.id, change]));
  for (const [id, problem] of problems)
    byId.set(id, withProblemAsWarning({ id, result: 'left', ...byId.get(id), problem }));
  return { ...result, changes: [...byId.values()] };
}

/** For the activity log, which must not call such a restore done. */
export function notWorkingError({ changes = [] }: RestoreResult): ErrorInfo | undefined {
  const [first, ...more] = changes.filter(({ problem }) => problem !== undefined);
  if (first === undefined) return undefined;
  const message = `Not working after the restore: ${first.id}${more.length > 0 ? ` and ${more.length} more` : ''}. ${first.problem ?? ''}`;
  return toErrorInfo(coreErrors.checkAfterRestore({ message }));
}

/** Whatever shows or reads the warnings gets the problems too. */
function withProblemAsWarning(result: ChangeResult): ChangeResult {
  const { problem, warning = [] } = result;
  return problem ? { ...result, warning: [problem, warning].flat().join(' ') } : result;
}

function logResults(results: readonly ChangeResult[], { log }: RunContext): void {
  for (const { id, result, isUnknown, message, warning } of notableResults(results)) {
    const line = `${id}: ${isUnknown ? 'not known' : result}${message === undefined ? '' : `, ${message}`}`;
    if (result === 'failed') log.error(line);
    else log.info(warning === undefined ? line : `${line}. ${warning}`);
  }
}

function assertRestoreComplete(
  plan: RestorePlan,
  results: readonly ChangeResult[],
  safetyHint: string | undefined,
): void {
  const failed = results.filter(({ result }) => result === 'failed');
  const missing = results.filter(({ result }) => result === 'notReached');
  if (failed.length + missing.length === 0) return;
  const done = results.filter(({ result }) => result === 'done').length;
  const withReasons = (title: string, some: readonly ChangeResult[]) =>
    some.length === 0
      ? undefined
      : `${title}: ${truncatedListText(some.map(({ id, message }) => `${id} (${message ?? 'no reason given'})`))}`;
  const parts = [
    `The restore of "${plan.cluster}" is not complete: ${done} of ${done + failed.length + missing.length} done`,
    withReasons(
      'failed',
      failed.filter(({ isUnknown }) => !isUnknown),
    ),
    withReasons(
      'not known',
      failed.filter(({ isUnknown }) => isUnknown),
    ),
    missing.length === 0
      ? undefined
      : `not started: ${truncatedListText(missing.map(({ id }) => id))}`,
  ];
  const hint = safetyHint === undefined ? '' : ` ${safetyHint}`;
  throw coreErrors.restoreIncomplete({
    message: `${parts.filter((part) => part !== undefined).join('; ')}.`,
    next: `Fix the problem in the message, then restore again. Completed parts are kept, and only the missing parts are restored.${hint}`,
    changes: [...results],
  });
}

/** A restore whose plan was made again under the lock, and has not changed. */
export interface PreparedRestore {
  /** What the safety backup contains, and how it is made. */
  safety: BackupOptions;
  /** Calls `save` for the safety backup, and then changes the cluster. */
  run(save: MakeSafetyBackup | undefined): Promise<RestoreResult>;
}

export interface SafetyBackup {
  id: string;
  /** A sentence for errors that names it. */
  previous: string;
}

export type MakeSafetyBackup = (standstill?: Standstill) => Promise<SafetyBackup>;

export interface RestoreOptions<Plan = AnyRestorePlan> {
  /** The plan that the user confirmed. */
  plan: Plan;
  /**
   * True refuses if more would be lost than the plan shows. False goes on, and the result reports that. By default, only
   * another action or version of a chosen object is refused.
   */
  keepsToPlan?: boolean | undefined;
  /** The secrets for the check afterwards, if the restore brings back other tokens. */
  checkSecrets?: Readonly<Record<string, string>> | undefined;
  /** The secret values that the plan was made with. */
  payloads?: Readonly<Record<string, string>> | undefined;
}

export interface RestoreResult {
  /** The ID of the safety backup. */
  safetyBackup?: string;
  checks: RestoreCheck[];
  /** The result for each object, in a restore of single objects. */
  changes?: ChangeResult[];
  /** What the restore of a whole cluster has deleted, changed and created. Absent if that is not known. */
  replaced?: Replaced;
  /** From `describeRestored`. It is shown instead of `replaced`. */
  reported?: [name: string, value: string][];
  /** The databases that were written. `before` was counted when the restore began, and `after` at its end. */
  databases?: DatabaseChange[];
  /** The programs that have to run. Each "no" is also a `problem` in `changes`. */
  programs?: ProgramAnswer[];
  /** The backup as the platform reports it after a hosted restore. */
  hosted?: HostedBackup;
}
