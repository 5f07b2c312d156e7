import {
  coreErrors,
  isClusterBackupError,
  messageOf,
  rewordError,
  toErrorInfo,
} from '../../errors';
import type { RestoreRecord } from '../../model/restoreRecord';
import type {
  DataSite,
  Place,
  PlannedData,
  Replacement,
  RunContext,
  Standstill,
} from '../../ports';
import { concerns } from './marks';
import { backupsOf, Records } from './records';
import { ReplacementRun } from './replacementRun';
import { unfinishedText } from './unfinishedText';
import { unfinishedOf, waysOutAdvice, type Writing } from './waysOut';

export interface ReplaceRequest<T> extends PlannedData, Pick<Writing, 'finish' | 'objects'> {
  cluster: string;
  /** Called each time that marks were stored, before the places are written. */
  onMarked?: () => Promise<void>;
  /** Makes the safety backup, and returns its ID. Undefined if none is wanted. */
  save: ((standstill: Standstill | undefined) => Promise<string>) | undefined;
  /** Writes the data. It must call `replacement.begin` before it changes a place. */
  write(replacement: Replacement): Promise<T>;
  /** Keeps exactly these backups from being pruned. */
  keepBackups(ids: readonly string[]): Promise<void>;
}

type Outcome<T> = { value: T } | { error: unknown };

/**
 * The only procedure that replaces files which programs use. ARCHITECTURE.md explains its steps:
 *
 *     begin the safety backup → stop the programs → complete the safety backup → mark the places as half restored
 *     → write and verify → remove the marks → start the programs
 *
 * If it ends while a place is marked, that place's programs stay stopped, and the error says how to finish or go back.
 */
export async function replaceData<T>(
  site: DataSite,
  request: ReplaceRequest<T>,
  context: RunContext,
): Promise<T> {
  const records = await Records.of(site, request.records);
  const run = new ReplacementRun(site, records, request, context);
  const writesData = request.places.length > 0;

  // An error is kept for later, because the programs must be started in any case.
  let outcome: Outcome<T>;
  try {
    await stopAndSave(run, request);
    const ownBackups = [request.finish?.backup, run.safetyBackup].filter((id) => id !== undefined);
    if (writesData) await request.keepBackups([...backupsOf(records.all), ...ownBackups]);
    outcome = { value: await request.write(run) };
  } catch (error) {
    outcome = { error };
  }
  const startProblems = await endRun(run, outcome, context);
  if (writesData) await request.keepBackups(backupsOf(records.all));

  // `endRun` has deleted the record unless something is still stopped or half restored.
  const remaining = records.all.filter(
    (record) => record === run.record || concerns(request, record),
  );
  if (remaining.length > 0)
    throw unfinishedError(request.cluster, remaining, outcome, startProblems);
  if ('error' in outcome) throw outcome.error;
  return outcome.value;
}

/** Stops the programs and makes the safety backup. The backup decides when they stop, so that the stop is short. */
async function stopAndSave(run: ReplacementRun, request: ReplaceRequest<unknown>): Promise<void> {
  const { users, save } = request;
  if (save === undefined) return run.hold(users);

  // A `live` place is a dump that its running program loads. If there are only those, the safety backup is an ordinary one.
  const places = request.places.filter(({ live }) => !live);
  const isAllLive = places.length === 0 && request.places.length > 0;
  assertCanBeSaved(places);
  const savedIds = places.flatMap(({ savedAs }) => savedAs ?? []);
  const dumps = new Set(places.flatMap(({ savedDatabase }) => savedDatabase?.dump ?? []));

  let stopping: Promise<void> | undefined;
  const stopOnce = () => {
    stopping ??= run.hold(users);
    return stopping;
  };
  const standstill = { places: savedIds, dumps: [...dumps], begin: stopOnce };
  try {
    run.safetyBackup = await save(isAllLive ? undefined : standstill);
  } finally {
    // A cancelled backup can end while the programs are being stopped. They can be started only after that.
    await stopping?.catch(() => undefined);
  }
  // A safety backup that has read files without the stop would lack the last writes.
  if (stopping === undefined && savedIds.length > 0)
    throw coreErrors.unexpected({ message: 'The safety backup did not wait for the stop.' });
  // One that has no files to read has not asked for the stop.
  await stopOnce();
}

function assertCanBeSaved(places: readonly Place[]): void {
  const unsaved = places.find(({ isReplaced, savedAs }) => isReplaced && savedAs === undefined);
  if (unsaved === undefined) return;
  throw coreErrors.notRestorable({
    message: `A safety backup can't contain ${unsaved.id}, so nothing was changed.`,
    next: 'Leave it out, or restore without a safety backup.',
  });
}

/** Starts the programs that may run. It never throws, but returns a sentence for each failure. */
async function endRun(
  run: ReplacementRun,
  outcome: Outcome<unknown>,
  { log }: RunContext,
): Promise<string[]> {
  const writeError = 'error' in outcome ? outcome.error : undefined;
  const results = 'error' in outcome ? toErrorInfo(writeError).changes : undefined;
  try {
    return await run.end(results);
  } catch (error) {
    log.info(messageOf(error));
    // A lost connection fails both the writing and the start, and is reported once.
    return hasSameCode(writeError, error) ? [] : [messageOf(error)];
  }
}

function hasSameCode(first: unknown, second: unknown): boolean {
  return isClusterBackupError(first) && isClusterBackupError(second) && first.code === second.code;
}

/** Returns the error of the restore, with what it has left stopped or half restored, and the commands that end that. */
function unfinishedError(
  cluster: string,
  records: readonly RestoreRecord[],
  outcome: Outcome<unknown>,
  startProblems: readonly string[],
): Error {
  const unfinished = records.map((record) => unfinishedOf({ ...record, hasEnded: true }));
  const cause =
    'error' in outcome
      ? outcome.error
      : coreErrors.restoreUnfinished({
          message: `The chosen objects of "${cluster}" were restored, but not everything can run.`,
        });
  return rewordError(cause, ({ message }) => ({
    message: [message, ...startProblems, unfinishedText(unfinished)].join(' '),
    next: waysOutAdvice(cluster, unfinished),
    unfinished,
  }));
}
