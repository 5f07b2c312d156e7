import { awaitAll } from '../../util/concurrent';
import { isCancellation, toErrorInfo } from '../../errors';
import type { ChangeResult, RestoreChoices } from '../../model/model';
import type { PlanLine, PlannedChange, RestorePlan } from '../../model/plan';
import type {
  AskPrograms,
  ClusterDependencies,
  DatabaseChange,
  DataSite,
  ItemisedAdapter,
  ItemisedPlan,
  PlannedData,
  ProgramAnswer,
  RunContext,
  TablesByServer,
  WriteAccess,
} from '../../ports';
import { outdatedPlanError } from '../planGuards';
import { keepNeededBackups } from '../replace/neededBackups';
import { replaceData, type ReplaceRequest } from '../replace/replaceData';
import { askOnce, type ProgramWatch } from './askDatabases';
import { sourceAddress, type StoredSource } from '../storedSource';
import { overwrittenObjects } from './revert';
import { withUnplanned } from './unplannedChanges';
import { recordWrittenPlaces } from './writtenPlaces';
import type { MakeSafetyBackup, RestoreResult, RunSteps, SafetyBackup } from './preparedRestore';
import {
  assertRestoreComplete,
  interruptedError,
  logResults,
  predictedProblems,
  withDatabaseAnswers,
  withNotReached,
  withProblemAsWarning,
  withProblems,
} from './changeResults';

export type ItemisedDependencies = ClusterDependencies & { adapter: ItemisedAdapter };

/** What `prepareItemisedRestore` has found under the cluster's lock. */
interface CheckedRestore {
  /** The plan that the user has confirmed. */
  plan: RestorePlan;
  /** The plan that was made again. This is the one that is carried out. */
  newPlan: ItemisedPlan;
  /** As in `PreparedRestore`. */
  finish: RestoreChoices | null;
  /** The lines of `newPlan`, with those about its data. */
  lines: readonly PlanLine[];
  /** The changes in which `newPlan` differs from `plan`. Their results get a warning. */
  unplannedChanges: readonly PlannedChange[];
  /** Asks each written database whether it works. */
  askDatabases: (watch?: ProgramWatch) => Promise<DatabaseChange[]>;
}

interface Written {
  result: RestoreResult;
  databases: DatabaseChange[];
}

/** Carries out a restore of single objects: saves, writes, and then asks the programs and databases whether they work. */
export class ItemisedRun {
  private safety: SafetyBackup | undefined;
  private readonly programs: ProgramAnswer[] = [];

  constructor(
    private readonly source: StoredSource,
    private readonly deps: ItemisedDependencies,
    private readonly checked: CheckedRestore,
    private readonly context: RunContext,
  ) {}

  async run({ makeSafetyBackup, noteMarkedData }: RunSteps): Promise<RestoreResult> {
    const { newPlan, lines } = this.checked;
    let save: MakeSafetyBackup | undefined;
    if (makeSafetyBackup !== undefined && !newPlan.needsNoSafetyBackup) {
      save = async (standstill) => {
        this.safety = await makeSafetyBackup(standstill);
        return this.safety;
      };
    }
    const written = await this.saveAndWrite({ makeSafetyBackup: save, noteMarkedData });
    // What the plan has said will not work is repeated in the result, so that the restore does not end as a success.
    const result = withProblems(written.result, predictedProblems(lines));
    if (this.programs.length > 0) result.programs = this.programs;
    return withDatabaseAnswers(result, written.databases);
  }

  /** The three cases differ in when the safety backup is made. Whatever a program writes after that backup is lost for good. */
  private async saveAndWrite(steps: RunSteps): Promise<Written> {
    const { makeSafetyBackup: save } = steps;
    const { adapter } = this.deps;
    const { newPlan, askDatabases } = this.checked;
    if (newPlan.holdsWriters) {
      // Tables in a running server: the adapter saves once it has locked them.
      const result = await this.apply({ save });
      return { result, databases: await askDatabases() };
    }
    if (adapter.site !== undefined && newPlan.data !== undefined) {
      // Files that programs use: `replaceData` completes the safety backup once it has stopped the programs.
      const askPrograms = await adapter.site.watchStarts?.(newPlan.data, this.context);
      const result = await this.replaceFiles(adapter.site, newPlan.data, steps);
      if (askPrograms === undefined) return { result, databases: await askDatabases() };
      return this.askProgramsAndDatabases(result, askPrograms);
    }
    // Objects of an API: nothing is stopped.
    await save?.();
    const result = await this.apply({});
    return { result, databases: await askDatabases() };
  }

  private replaceFiles(
    site: DataSite,
    data: PlannedData,
    { makeSafetyBackup: save, noteMarkedData }: RunSteps,
  ): Promise<RestoreResult> {
    const { deps, context } = this;
    const { finish } = this.checked;
    const request: ReplaceRequest<RestoreResult> = {
      ...data,
      cluster: deps.name,
      finish: finish ? { ...sourceAddress(this.source), choices: finish } : undefined,
      onMarked: noteMarkedData,
      objects: overwrittenObjects(this.checked.newPlan.changes, data.places),
      save: save && (async (standstill) => (await save(standstill)).id),
      write: (replacement) => this.apply({ replacement }),
      keepBackups: (ids) => keepNeededBackups(deps, ids, context),
    };
    return replaceData(site, request, context);
  }

  /** Lets the adapter write. Throws unless every change is done, and the error then has the results so far. */
  private async apply(access: WriteAccess): Promise<RestoreResult> {
    const { plan, newPlan } = this.checked;
    const reportProgram = (answer: ProgramAnswer) => void this.programs.push(answer);
    let results: ChangeResult[];
    try {
      if (newPlan.apply === undefined) throw outdatedPlanError(plan, []);
      const askDatabases = (servers: TablesByServer) => askOnce(this.deps, servers, this.context);
      const reported = await newPlan.apply(
        { ...access, askDatabases, reportProgram },
        this.context,
      );
      results = await this.completeResults(reported);
    } catch (error) {
      const reported = toErrorInfo(error).changes;
      if (reported === undefined && !isCancellation(error)) throw error;
      const changes = await this.completeResults(withNotReached(reported ?? [], newPlan.changes));
      throw interruptedError(error, changes, this.safety?.hint);
    }
    assertRestoreComplete(plan, results, this.safety?.hint);
    return { checks: [], changes: results };
  }

  /** Adds the warnings to the adapter's results, logs them, and notes for the next backup what was written. */
  private async completeResults(reported: readonly ChangeResult[]): Promise<ChangeResult[]> {
    const { newPlan, unplannedChanges } = this.checked;
    const results = withUnplanned(reported, unplannedChanges).map(withProblemAsWarning);
    logResults(results, this.context);
    await recordWrittenPlaces(this.deps, newPlan, results, this.context);
    return results;
  }

  /** Asks both at the same time. A database that answers shows that its program has started, which shortens the wait. */
  private async askProgramsAndDatabases(
    result: RestoreResult,
    askPrograms: AskPrograms,
  ): Promise<Written> {
    const { askDatabases } = this.checked;
    const answered = Promise.withResolvers<readonly string[]>();
    const early: string[] = [];
    const onAnswered = (servers: readonly string[]) => {
      early.push(...servers);
      answered.resolve(servers);
    };
    const watching = askPrograms(answered.promise).catch((error: unknown) => {
      throw interruptedError(error, result.changes ?? [], this.safety?.hint);
    });
    const [programs, databases] = await awaitAll([
      watching,
      askDatabases({ ended: watching, onAnswered }),
    ]);
    this.programs.push(...programs);

    const failing = programs.filter(({ works }) => works === 'no');
    const problems = new Map(failing.map(({ id, text }) => [id, text]));
    // A failing program may be a database server that crashed after its answer.
    const mustAskAgain = early.length > 0 && failing.length > 0;
    return {
      result: withProblems(result, problems),
      databases: mustAskAgain ? await askDatabases() : databases,
    };
  }
}
