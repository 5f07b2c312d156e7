import { isDeepStrictEqual } from 'node:util';
import { defined } from '../../util/defined';
import { coreErrors } from '../../errors';
import type { RestoreChoices } from '../../model/model';
import type { RestorePlan } from '../../model/plan';
import {
  type ClusterDependencies,
  isItemised,
  type ItemisedAdapter,
  type ItemisedPlan,
  restoresFromBackupFolder,
  type RunContext,
  type WholeAdapter,
  type WholeRestorePlan,
} from '../../ports';
import { dataLines } from '../replace/dataLines';
import { manifestOf, openHead, type StoredSource } from '../storedSource';
import {
  countReplacedRows,
  replacedDatabases,
  withNewDatabases,
  withSavedPaths,
  withoutFalseConflicts,
} from './plannedDatabases';
import { wholeServerLines } from './lossLines';
import { followerLines } from './followers';
import { withRestoringAdapter } from './restoringAdapter';
import { readsForNextPlan } from './proofs';
import type { SourceReport } from './readSource';

export interface PlanOptions {
  /** Whether the user wants a safety backup. */
  safetyBackup: boolean;
  /** The objects to restore, and the answers to the plan's questions. */
  choices?: RestoreChoices | undefined;
  /** As `ItemisedRequest.payloads`. */
  payloads?: Readonly<Record<string, string>> | undefined;
  /** An earlier plan for the same source and cluster. What it has proved is not read again: see `proofs.ts`. */
  known?: RestorePlan | undefined;
}

/** What the cluster type says about a restore. It has `changes` unless the restore replaces the whole state. */
export type SystemPlan = Partial<ItemisedPlan> &
  WholeRestorePlan &
  Pick<RestorePlan, 'databases' | 'countedRows'>;

/** Lets the adapter that restores this selection make its plan: the cluster type's own, or the one for tables. */
export async function planBySystem(
  source: StoredSource,
  deps: ClusterDependencies,
  report: SourceReport,
  options: PlanOptions,
  context: RunContext,
): Promise<SystemPlan> {
  const planWith = (withAdapter: ClusterDependencies) =>
    planByAdapter(source, withAdapter, report, options, context);
  if (report.damage !== undefined) return planWith(deps);

  const selection = {
    content: report.content,
    items: [],
    ...defined({ choices: options.choices }),
  };
  const restoringDeps = await withRestoringAdapter(deps, source, selection, context);
  const isForTables = restoringDeps.adapter !== deps.adapter;
  if (!isForTables) assertNotForTables(options.choices);
  const plan = await planWith(restoringDeps);
  const { stoppedServerLine } = plan;
  if (stoppedServerLine === undefined) return plan;
  // The adapter for tables needs a running server. Without one, the cluster type writes the server's files.
  // This happens only for whole databases with "replace": see `fitsStoppedWay`.
  return { ...(await planWith(deps)), stoppedServerLine };
}

/** Refuses the choices that only tables have. A cluster type's own adapter would ignore them, and replace what the user wants to keep. */
function assertNotForTables({ conflict, conflicts = {}, answers = {} }: RestoreChoices = {}): void {
  const addsRows = [conflict, ...Object.values(conflicts)].includes('add');
  const hasOtherTarget = 'into' in answers || 'intoDatabase' in answers;
  if (!addsRows && !hasOtherTarget) return;
  throw coreErrors.unsupported({
    message: addsRows
      ? 'Missing rows can only be added to a table.'
      : 'Only a table or a database can go into another server or database.',
    next: 'Select it by the path that "ls BACKUP dump/" shows.',
  });
}

async function planByAdapter(
  source: StoredSource,
  deps: ClusterDependencies,
  report: SourceReport,
  options: PlanOptions,
  context: RunContext,
): Promise<SystemPlan> {
  const { adapter } = deps;
  if (!restoresFromBackupFolder(adapter)) throw notRestorableFromBackupFolderError(deps);
  if (!isItemised(adapter, options.choices))
    return planWhole(source, adapter, report, options, context);
  // The contents of a damaged backup can't be trusted, so they are not read.
  if (report.damage !== undefined) return { items: [], changes: [] };
  return planObjects(source, { ...deps, adapter }, report, options, context);
}

async function planWhole(
  source: StoredSource,
  adapter: WholeAdapter,
  { content, damage }: SourceReport,
  { choices = {}, payloads = {} }: PlanOptions,
  context: RunContext,
): Promise<SystemPlan> {
  const request = { content, choices, payloads, manifest: manifestOf(source) };
  const plan = await adapter.planRestore(request, context);
  if (damage === undefined) return plan;
  // The other lines describe a restore that can't happen, from contents that were not fully read.
  return { ...plan, items: plan.items.filter(({ severity }) => severity === 'blocker') };
}

async function planObjects(
  source: StoredSource,
  deps: ClusterDependencies & { adapter: ItemisedAdapter },
  { content: saved, listings }: SourceReport,
  { choices = {}, payloads = {}, known, safetyBackup }: PlanOptions,
  context: RunContext,
): Promise<SystemPlan> {
  const request = { content: saved, choices, payloads };
  const reusable = readsForNextPlan(known, context);
  const repositories = saved.incremental && (await source.openData?.(deps));
  const opened = await deps.adapter.openRestore(
    {
      ...request,
      ...(safetyBackup && { safetyBackup: { encryption: deps.encryption } }),
      open: () => openHead(source, deps, context),
      data: repositories,
      cachedReads: reusable.cachedReads,
      listings,
    },
    context,
  );
  const { content = saved } = opened;
  const plan = await opened.plan(context);
  const linesAboutData = await dataLines(deps, plan, request);

  // Another answer may select another database server, whose rows the known plan has not counted.
  const { answers } = plan.choices ?? choices;
  const hasSameAnswers = isDeepStrictEqual(known?.choices?.answers, answers);
  const earlierRows = hasSameAnswers ? reusable.countedRows : undefined;
  const planned = { content, changes: plan.changes, choices: plan.choices };
  const countedRows = await countReplacedRows(deps, planned, earlierRows, context);

  // The adapter has compared files. The database servers' answers correct that: a database with an unused name replaces
  // nothing, and a server whose files differ is no conflict if its rows are the same.
  const withPaths = withSavedPaths(plan.changes, plan.data?.places);
  const withDatabases = withNewDatabases(withPaths, countedRows);
  const changes = withoutFalseConflicts(withDatabases, content, countedRows);
  return {
    ...plan,
    items: [
      ...linesAboutData,
      ...plan.items,
      ...wholeServerLines(changes, countedRows, manifestOf(source)),
      ...followerLines({ content, changes }, countedRows),
    ],
    changes,
    ...replacedDatabases({ content, changes }, countedRows),
    ...defined({ countedRows }),
  };
}

/** The error for a cluster type that restores only backups on its platform. */
export function notRestorableFromBackupFolderError({ definition }: ClusterDependencies) {
  const { exports } = definition.capabilities;
  return coreErrors.unsupported({
    message:
      exports === undefined
        ? `Backups in a backup folder can't be restored to ${definition.title}: its backups are stored on the platform.`
        : `${exports.plural} of ${definition.title} can be viewed and compared, but not restored.`,
    next: 'Restore one of the backups on the platform.',
  });
}
