import {
  coreErrors,
  isClusterBackupError,
  messageOf,
  rewordError,
  toErrorInfo,
} from '../../errors';
import type { DataSite, PlannedData, Replacement, RunContext, Standstill } from '../../ports';
import { concerns } from './marks';
import { backupsOf, Records } from './records';
import { ReplacementRun } from './replacementRun';
import { unfinishedText } from './unfinishedText';
import { unfinishedOf, waysOutAdvice, type Writing } from './waysOut';

export interface ReplaceRequest<T> extends PlannedData, Pick<Writing, 'finish' | 'objects'> {
  cluster: string;
  /** Makes the safety backup, and returns its ID. Absent if the user wants none. */
  save: ((standstill: Standstill | undefined) => Promise<string>) | undefined;
  write(replacement: Replacement): Promise<T>;
  /** Keeps exactly these backups from being pruned. */
  keepBackups(ids: readonly string[]): Promise<void>;
}

/**
 * The only procedure that replaces data under programs:
 *
 *     read ahead → hold the users → complete the safety backup → mark → write → verify → remove the marks → release
 *
 * If it ends while a place is marked, the place's users stay held, and the error names the ways out.
 */
export async function replaceData<T>(
  site: DataSite,
  request: ReplaceRequest<T>,
  context: RunContext,
): Promise<T> {
  const records = await Records.of(site, request.records);
  const run = new ReplacementRun(site, records, request, context);
  const writesData = request.places.length > 0;
  const work = async () => {
    await holdAndSave(run, request);
    const own = [request.finish?.backup, run.safetyBackup].filter((id) => id !== undefined);
    if (writesData) await request.keepBackups([...backupsOf(records.all), ...own]);
    return request.write(run);
  };
  const outcome = await work().then(
    (value) => ({ value }),
    (error: unknown) => ({ error }),
  );
  const results = 'error' in outcome ? toErrorInfo(outcome.error).changes : undefined;
  const problems = await run.end(results).catch((error: unknown) => {
    context.log.info(messageOf(error));
    // A lost connection fails both steps.
    return 'error' in outcome && hasSameCode(outcome.error, error) ? [] : [messageOf(error)];
  });
  if (writesData) await request.keepBackups(backupsOf(records.all));

  const left = records.all.filter((one) => one === run.record || concerns(request, one));
  if (left.length === 0) {
    if ('error' in outcome) throw outcome.error;
    return outcome.value;
  }
  const unfinished = left.map((one) => unfinishedOf({ ...one, hasEnded: true }));
  const cause =
    'error' in outcome
      ? outcome.error
      : coreErrors.restoreUnfinished({
          message: `The chosen objects of "${request.cluster}" were restored, but not everything can run.`,
        });
  throw rewordError(cause, ({ message }) => ({
    message: [message, ...problems, unfinishedText(unfinished)].join(' '),
    next: waysOutAdvice(request.cluster, unfinished),
    unfinished,
  }));
}

function hasSameCode(one: unknown, other: unknown): boolean {
  return isClusterBackupError(one) && isClusterBackupError(other) && one.code === other.code;
}

async function holdAndSave(run: ReplacementRun, request: ReplaceRequest<unknown>): Promise<void> {
  const { users, save } = request;
  const places = request.places.filter(({ live }) => !live);
  const isAllLive = places.length === 0 && request.places.length > 0;
  if (save === undefined) return run.hold(users);
  const unsaved = places.find(({ isReplaced, savedAs }) => isReplaced && savedAs === undefined);
  if (unsaved !== undefined) {
    throw coreErrors.notRestorable({
      message: `A safety backup can't contain ${unsaved.id}, so nothing was changed.`,
      next: 'Leave it out, or restore without a safety backup.',
    });
  }
  const saved = places.flatMap(({ savedAs }) => savedAs ?? []);
  const dumps = [...new Set(places.flatMap(({ savedDatabase }) => savedDatabase?.dump ?? []))];
  let holding: Promise<void> | undefined;
  const begin = () => (holding ??= run.hold(users));
  try {
    run.safetyBackup = await save(isAllLive ? undefined : { places: saved, dumps, begin });
  } finally {
    // A cancelled backup can end while the users are being stopped, and they can be released only after that.
    await holding?.catch(() => undefined);
  }
  if (holding === undefined && saved.length > 0)
    throw coreErrors.unexpected({ message: 'The safety backup did not wait for the stop.' });
  await begin();
}
