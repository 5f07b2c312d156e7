import { hasCode } from '../../../core/errors';
import type { ContentsObject, UndoOutcome, UndoWrite } from '../../../core/ports';
import { failureOf, isUnreachable, outcomeOf } from '../../shared/objects/outcomes';
import { keyOfPath } from '../contents/records';
import { type KeyValue, type ObjectWriter, setKeyStep } from './objectWriter';

/** Consul's limits for a transaction are 64 steps and 512 KiB. Values are a third larger in it. */
const MAX_STEPS = 64;
const MAX_VALUE_BYTES = 300_000;

/** Returns 0 for an object that does not exist, as check-and-set expects. */
export function indexOf(object: ContentsObject | undefined): number {
  return Number(object?.facts['ModifyIndex'] ?? 0);
}

/** Writes and deletes keys with check-and-set, many in each transaction. */
export async function undoKeys(
  writer: ObjectWriter,
  writes: readonly UndoWrite[],
  report: (outcome: UndoOutcome) => void,
  signal: AbortSignal,
  stop: AbortSignal,
): Promise<void> {
  const send = async (batch: readonly UndoWrite[]): Promise<void> => {
    const [first] = batch;
    if (first === undefined || stop.aborted) return;
    let rest: (readonly UndoWrite[])[] = [];
    try {
      if (batch.length === 1 && first.from !== undefined) {
        const entry = await previousValue(first.path, first.from);
        report(outcomeOf(first.path, await writer.writeKey(entry, indexOf(first.now), signal)));
      } else rest = [await transact(writer, batch, report, signal)];
    } catch (error) {
      if (batch.length > 1 && hasCode(error, /^consul\.tooLarge/)) {
        rest = [batch.slice(0, batch.length >> 1), batch.slice(batch.length >> 1)];
      } else {
        for (const { path } of batch) report(failureOf(path, error));
        if (isUnreachable(error)) throw error;
      }
    }
    for (const part of rest) await send(part);
  };
  for (const batch of batchesOf(writes)) await send(batch);
}

function* batchesOf(writes: readonly UndoWrite[]): Generator<UndoWrite[]> {
  let batch: UndoWrite[] = [];
  let steps = 0;
  let bytes = 0;
  for (const write of writes) {
    const [moreSteps, moreBytes] = write.from === undefined ? [2, 0] : [1, write.from.size];
    if (steps + moreSteps > MAX_STEPS || bytes + moreBytes > MAX_VALUE_BYTES) {
      yield batch;
      [batch, steps, bytes] = [[], 0, 0];
    }
    batch.push(write);
    steps += moreSteps;
    bytes += moreBytes;
  }
  yield batch;
}

/** @returns the writes to send again, because another key stopped the transaction */
async function transact(
  writer: ObjectWriter,
  batch: readonly UndoWrite[],
  report: (outcome: UndoOutcome) => void,
  signal: AbortSignal,
): Promise<UndoWrite[]> {
  const steps: { path: string; text: string }[] = [];
  for (const write of batch) {
    for (const text of await stepsOf(write)) steps.push({ path: write.path, text });
  }
  const texts = steps.map(({ text }) => text);
  const { refused } = await writer.transaction(texts, 'key = "write"', signal);
  const errors = new Map(refused.map(({ step, error }) => [steps[step]?.path, error]));
  const rest = batch.filter(({ path }) => !errors.has(path));
  // If no key is named, sending the same again would never end.
  const isRepeated = refused.length > 0 && rest.length < batch.length;
  for (const { path } of batch) {
    if (isRepeated && !errors.has(path)) continue;
    const error = errors.get(path) ?? errors.get(undefined);
    report(error ? failureOf(path, error) : outcomeOf(path, refused.length === 0));
  }
  return isRepeated ? rest : [];
}

async function stepsOf(write: UndoWrite): Promise<string[]> {
  const Index = indexOf(write.now);
  if (write.from !== undefined)
    return [setKeyStep(await previousValue(write.path, write.from), Index)];
  // `delete-cas` would also succeed for a key that somebody else has just deleted.
  const Key = keyOfPath(write.path).toString();
  return ['check-index', 'delete'].map((Verb) => JSON.stringify({ Verb, Key, Index }));
}

async function previousValue(path: string, from: ContentsObject): Promise<KeyValue> {
  return {
    key: keyOfPath(path).toString(),
    value: (await from.content(true)).bytes,
    flags: from.facts['Flags'] ?? 0,
  };
}
