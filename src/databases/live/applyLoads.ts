import { hasCode, isClusterBackupError, messageOf, rewordError } from '../../core/errors';
import type { ChangeResult } from '../../core/model/model';
import type { LiveRestore, RunContext, Standstill } from '../../core/ports';
import { asError } from '../../core/util/catchErrors';
import { defined } from '../../core/util/defined';
import { overwrittenBy } from '../liveEngine';
import { ignoredErrorsProblem } from '../load/loadLine';
import { rowsText, shortName } from './decide';
import { liveEngineOf } from './engines';
import type { Batch } from './planLoads';
import type { Overwritten } from './safetyBackup';

interface Applying extends Pick<LiveRestore, 'endMarks'> {
  overwritten: Overwritten;
  /** Makes a safety backup of `overwritten`. Absent if the user wants none. */
  save?: ((standstill: Standstill) => Promise<unknown>) | undefined;
}

/** Loads one batch after the other, and reports what each server has counted afterwards. Only a refusal lets it go on. */
export async function applyLoads(
  batches: readonly Batch[],
  applying: Applying,
  context: RunContext,
): Promise<ChangeResult[]> {
  const results: ChangeResult[] = [];
  let isStopped = false;
  for (const batch of batches) {
    const { target, database, extract, ids } = batch;
    if (isStopped) {
      results.push(...ids.map((id): ChangeResult => ({ id, result: 'notReached' })));
      continue;
    }
    const safety = safetyOf(batch, applying, context);
    try {
      const loaded = await load({ ...batch, save: safety.save }, context);
      if (!extract.tables)
        await applying.endMarks({ dump: target.id, place: target.place, database });
      results.push(...loaded);
    } catch (error) {
      if (safety.failure && results.length === 0) throw safety.failure;
      const outcome: ReturnType<typeof outcomeOf> = safety.failure
        ? { message: safety.failure.message }
        : outcomeOf(error);
      results.push(...ids.map((id): ChangeResult => ({ id, result: 'failed', ...outcome })));
      if (!hasCode(error, /^database\./)) throw rewordError(error, () => ({ changes: results }));
      isStopped = outcome.isUnknown === true || safety.failure !== undefined;
      applying.overwritten.forget(batch);
    }
  }
  return results;
}

/** A load whose safety backup has failed has changed nothing, however its script has ended. */
function safetyOf(batch: Batch, { overwritten, save }: Applying, context: RunContext) {
  const safety: Pick<Batch, 'save'> & { failure?: Error } = {};
  if (!save || !overwrittenBy(batch)) return safety;
  const standstill = { places: [batch.target.place], begin: () => Promise.resolve() };
  safety.save = async (read) => {
    context.progress({ phase: `Reading ${batch.database}, while its writers are held` });
    const saved = await overwritten
      .save(batch, read, () => save(standstill))
      .catch((error: unknown) => {
        safety.failure = asError(error);
        throw error;
      });
    context.progress({ phase: `Loading into ${batch.target.names[0]}` });
    return saved;
  };
  return safety;
}

function outcomeOf(error: unknown): Pick<ChangeResult, 'message' | 'isUnknown'> {
  if (!isClusterBackupError(error) || !hasCode(error, /^database\./))
    return { message: messageOf(error), isUnknown: true };
  const withNext = `${error.message} ${error.next}`;
  if (error.code === 'database.outcomeUnknown') return { message: withNext, isUnknown: true };
  return { message: error.hasDefaultNext ? error.message : withNext };
}

async function load(batch: Batch, context: RunContext): Promise<ChangeResult[]> {
  const { target, extract, ids } = batch;
  context.progress({ phase: `Loading into ${target.names[0]}` });
  const engine = await liveEngineOf(target.connection.type);
  const loaded = await engine.load(target.connection, batch);
  const single = { type: target.connection.type, database: batch.database };
  const ignored = extract.hasAllRows ? '' : extract.ignored;
  return ids.map((id, at) => {
    const { rows, note = '', problem = ignoredErrorsProblem(ignored) } = loaded[at] ?? {};
    if (rows === undefined) return { id, result: 'failed', isUnknown: true };
    const { table, copyAs } = batch.loads[at] ?? {};
    const subject =
      table === undefined ? `The database ${batch.database}` : (copyAs ?? shortName(table));
    const message =
      `${subject} has ${rowsText({ dump: extract.dump, single }, rows)} now. ${note}`.trimEnd();
    return { id, result: 'done', message, ...defined({ problem }) };
  });
}
