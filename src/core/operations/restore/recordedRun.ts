import { adviceOf, advise } from '../../advice';
import { resumeAdvice } from '../../backups/halfRestored';
import { type ErrorInfo, messageOf, rewordError, toErrorInfo } from '../../errors';
import { needsWayOut } from '../../model/needsWayOut';
import type { ListedRestore, RecordedRestore } from '../../model/recordedRestore';
import { chosenWith, isActiveChange } from '../../model/restoreChoices';
import { withoutValues } from '../../model/storedPlan';
import type { ClusterDependencies, RunContext } from '../../ports';
import { defined } from '../../util/defined';
import { writeIfPossible } from '../optionalWrite';
import { findEarlierTries } from './earlierTries';
import type { PreparedRestore, RestoreResult } from './preparedRestore';
import { type RestoreDetails, writeDetails } from './recordDetails';
import { mayHaveChanged, type Revert, revertOf } from './revert';
import { endRestores, isOpen, markNeededBackups, readRecords } from './unfinishedRecords';

/** Older records stay only while they are open, or while their safety backup exists. */
const KEPT_RECORDS = 50;

/** After these errors, the cluster has the whole snapshot. */
const RECEIVED_CODES = /^core\.checkAfterRestore$|\.restore(Sealed|Unchecked)$/;

/** Keeps the record of one restore, under the cluster's lock. A backup folder that can't be written does not stop the restore. */
export class RecordedRun {
  #record: ListedRestore;
  readonly #details: RestoreDetails;
  /** Whether `begin` has stored the record. If not, nothing more is tried. */
  #isStored = false;

  constructor(
    id: string,
    private readonly prepared: PreparedRestore,
    private readonly deps: ClusterDependencies,
    private readonly context: RunContext,
  ) {
    const { plan, savesWhileWriting, dataChanges = [], finish = plan.choices ?? {} } = prepared;
    const objects = plan.changes?.filter(isActiveChange).map((change) => change.id);
    const revert = plan.safetyBackup ? this.#revertOf({ safetyBackup: '' }) : undefined;
    this.#details = {
      objects: objects ?? [],
      dataChanges,
      deletions: chosenWith(plan, 'delete').map((change) => change.id),
      ...defined({ revert, revertAll: savesWhileWriting ? undefined : revert }),
      ...(finish && { finish, shown: { plan: withoutValues(plan) } }),
    };
    this.#record = {
      id,
      started: context.clock.now().toISOString(),
      state: plan.safetyBackup && !savesWhileWriting ? 'saving' : 'writing',
      isRunning: true,
      ...prepared.source,
      ...defined({ objects: objects?.length }),
      canFinish: finish !== null,
      canGoBack: revert !== undefined,
    };
  }

  /** Call it before the safety backup. */
  async begin(): Promise<void> {
    this.#isStored = await this.#tryWriting(async () => {
      await writeDetails(this.deps, this.#record.id, this.#details);
      await this.#writeList(await this.#withoutOld(await readRecords(this.deps)));
    });
  }

  noteSafetyBackup(safetyBackup: string): Promise<void> {
    return this.#update({ state: 'writing', safetyBackup });
  }

  async noteMarkedData(): Promise<void> {
    if (!this.#record.hasMarkedData) await this.#update({ hasMarkedData: true });
  }

  /** Also ends the earlier tries that this restore has finished or reverted, and adds the way back to the first. */
  async endWithResult(ended: RestoreResult): Promise<RestoreResult> {
    const { deps, context, prepared } = this;
    const earlier = await findEarlierTries(deps, this.#record, prepared.plan);
    const result = { ...ended, ...defined({ revert: earlier.revert }) };
    await this.#end('ended', this.#revertOf(result), { result });
    await endRestores(deps, ({ id }) => earlier.ended.includes(id), context);
    return result;
  }

  /** Returns the error to throw. That of a whole restore has no list of results, so it gets the ways out. */
  async endWithError(thrown: unknown): Promise<unknown> {
    const { detail: _, ...error } = toErrorInfo(thrown);
    const state = this.#stateAfter(error);
    await this.#end(state, this.#revertOf(error), { error });
    if (state !== 'unfinished') return thrown;
    await markNeededBackups(this.deps, [this.#record], this.context);
    if (this.prepared.plan.changes !== undefined) return thrown;
    const next = advise`${adviceOf(error)} ${resumeAdvice(this.deps.name)}`;
    return rewordError(thrown, () => ({ next }));
  }

  #stateAfter(error: ErrorInfo): RecordedRestore['state'] {
    const { plan } = this.prepared;
    if (needsWayOut(error.unfinished ?? [])) return 'inCluster';
    if (this.#record.state === 'saving' || !mayHaveChanged(plan, error)) return 'ended';
    if (plan.changes === undefined) return RECEIVED_CODES.test(error.code) ? 'ended' : 'unfinished';
    const own = new Set(this.#details.objects);
    const results = error.changes?.filter(({ id }) => own.has(id)) ?? [];
    const hasWritten = results.some(({ result, isUnknown }) => result === 'done' || isUnknown);
    // Data whose marks are gone needs no decision: it is complete, untouched, or was kept because it has files.
    const settled = new Set(this.#record.hasMarkedData ? this.#details.dataChanges : []);
    const hasRest = results.some(
      ({ id, result }) => (result === 'failed' || result === 'notReached') && !settled.has(id),
    );
    return hasWritten && hasRest ? 'unfinished' : 'ended';
  }

  async #end(
    state: RecordedRestore['state'],
    revert: Revert | undefined,
    end: { result: RestoreResult } | { error: ErrorInfo },
  ): Promise<void> {
    const { shown } = this.#details;
    const details = { ...this.#details, revert, shown: shown && { ...shown, ...end } };
    await this.#store(() => writeDetails(this.deps, this.#record.id, details));
    const safetyBackup = revert?.safetyBackup ?? this.#record.safetyBackup;
    await this.#update({ state, isRunning: false, canGoBack: revert !== undefined, safetyBackup });
  }

  #revertOf(end: Parameters<typeof revertOf>[1]): Revert | undefined {
    const revert = revertOf(this.prepared.plan, end, this.deps.definition.capabilities);
    return typeof revert === 'object' ? revert : undefined;
  }

  #update(change: Partial<ListedRestore>): Promise<void> {
    this.#record = { ...this.#record, ...change };
    return this.#store(async () => this.#writeList(await readRecords(this.deps)));
  }

  async #writeList(records: readonly ListedRestore[]): Promise<void> {
    const { backupFolder, name } = this.deps;
    const others = records.filter(({ id }) => id !== this.#record.id);
    await backupFolder.records.restores.write(name, [...others, this.#record]);
  }

  async #withoutOld(records: readonly ListedRestore[]): Promise<readonly ListedRestore[]> {
    if (records.length < KEPT_RECORDS) return records;
    const { backupFolder, name } = this.deps;
    const manifests = (await backupFolder.list(name)).map(({ manifest }) => manifest);
    const existing = new Set(manifests.flatMap(({ id, previousIds = [] }) => [id, ...previousIds]));
    return records.filter(
      (record, at) =>
        at > records.length - KEPT_RECORDS ||
        isOpen(record) ||
        existing.has(record.safetyBackup ?? ''),
    );
  }

  async #store(write: () => Promise<void>): Promise<void> {
    if (this.#isStored) await this.#tryWriting(write);
  }

  async #tryWriting(write: () => Promise<void>): Promise<boolean> {
    const { log } = this.context;
    const consequence =
      'The restore is not recorded. If it is interrupted, run it again, or restore its safety backup.';
    try {
      const written = write().then(() => true);
      return (await writeIfPossible(written, consequence, log)) ?? false;
    } catch (error) {
      log.warn(`${messageOf(error)} ${consequence}`);
      return false;
    }
  }
}
