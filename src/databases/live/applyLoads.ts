import { hasCode, isClusterBackupError, messageOf, rewordError } from '../../core/errors';
import type { ChangeResult } from '../../core/model/model';
import type { LiveRestore, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { ignoredErrorsProblem } from '../load/loadLine';
import { rowsText, shortName } from './decide';
import { liveEngineOf } from './engines';
import type { Batch } from './planLoads';

/** Loads one batch after the other, and reports what each server has counted afterwards. Only a refusal lets it go on. */
export async function applyLoads(
  batches: readonly Batch[],
  endMarks: LiveRestore['endMarks'],
  context: RunContext,
): Promise<ChangeResult[]> {
  const results: ChangeResult[] = [];
  for (const batch of batches) {
    const { target, database, extract, ids } = batch;
    if (results.some(({ isUnknown }) => isUnknown)) {
      results.push(...ids.map((id): ChangeResult => ({ id, result: 'notReached' })));
      continue;
    }
    try {
      const loaded = await load(batch, context);
      if (!extract.tables) await endMarks({ dump: target.id, place: target.place, database });
      results.push(...loaded);
    } catch (error) {
      results.push(...ids.map((id) => failureOf(id, error)));
      if (!hasCode(error, /^database\./)) throw rewordError(error, () => ({ changes: results }));
    }
  }
  return results;
}

function failureOf(id: string, error: unknown): ChangeResult {
  if (!isClusterBackupError(error) || !hasCode(error, /^database\./))
    return { id, result: 'failed', message: messageOf(error), isUnknown: true };
  const withNext = `${error.message} ${error.next}`;
  if (error.code === 'database.outcomeUnknown')
    return { id, result: 'failed', message: withNext, isUnknown: true };
  return { id, result: 'failed', message: error.hasDefaultNext ? error.message : withNext };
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
