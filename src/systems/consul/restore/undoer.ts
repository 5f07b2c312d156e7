import { isUtf8 } from 'node:buffer';
import type {
  ContentsObject,
  PreparedUndo,
  Undoer,
  UndoNote,
  UndoRequest,
  UndoWrite,
} from '../../../core/ports';
import type { ConsulClient } from '../api/client';
import type { ConsulConnections } from '../connections';
import { keyOfPath } from '../contents/records';
import { isLocked } from '../keys/lockedKeys';
import { isKeyPath } from '../keys/savedKeys';
import { type KeyWrite, KeyWriter, NOT_UTF8_REASON } from '../keys/writeKeys';
import { controllerReason } from '../records/configEntries';
import { areSameRecords, prepareRecordUndo } from '../records/undoRecords';
import { objectPlanLines } from './objectChecks';

/** Returns 0 for an object that does not exist, as check-and-set expects. */
const indexOf = (object: ContentsObject | undefined) => Number(object?.facts['ModifyIndex'] ?? 0);

/** Undoes changes to keys, configuration entries and intentions. */
export function createConsulUndoer({ client: openClient }: ConsulConnections): Undoer {
  return {
    restoresExactly: true,
    countsUncovered: true,
    version: (now) => String(indexOf(now)),
    same: areSameRecords,
    leaveReason: ({ path }) => controllerReason(path),
    wasRewritten: (to, now) => indexOf(to) !== indexOf(now),
    prepare: async (request, { signal }) => prepare(await openClient(), request, signal),
  };
}

async function prepare(
  client: ConsulClient,
  request: UndoRequest,
  signal: AbortSignal,
): Promise<PreparedUndo> {
  const { writes, reports, choices } = request;
  const recordWrites = writes.filter(({ kind }) => kind !== 'key');
  const records = await prepareRecordUndo(client, recordWrites, request, signal);
  const notes = new Map(records.notes);
  for (const write of writes) {
    const note = write.kind === 'key' ? noteOnKey(write) : undefined;
    if (note !== undefined) notes.set(write.path, note);
  }
  const isWritten = ({ path }: UndoWrite) => notes.get(path)?.cannot !== true;
  const keys = writes.filter((write) => write.kind === 'key' && isWritten(write));
  const objects = {
    keys: keys.map(({ path }) => keyOfPath(path).toString()),
    records: await Promise.all(recordWrites.filter(isWritten).map(recordOf)),
  };
  return {
    notes,
    items: [
      ...(await objectPlanLines(client, objects, reports, choices, signal)),
      ...records.lines,
    ],
    async write(report, context, stop) {
      const writer = new KeyWriter(client, report, context.signal, stop);
      await writer.write(keyWrites(keys));
      if (writer.interruption !== undefined) throw writer.interruption;
      await records.write(report, context.signal, stop);
    },
  };
}

function noteOnKey({ path, from, now }: UndoWrite): UndoNote | undefined {
  const refusal = (reason: string) => ({ reason, cannot: true });
  if (!isKeyPath(path))
    return refusal('Undo does not support objects in a namespace or partition.');
  if (!isUtf8(keyOfPath(path))) return refusal(NOT_UTF8_REASON);
  if (now !== undefined && isLocked(now.facts))
    return refusal('A session has locked it. Undo it after the lock is released.');
  return from?.facts['Session'] === undefined ? undefined : { reason: 'Its lock is not restored.' };
}

async function* keyWrites(writes: readonly UndoWrite[]): AsyncGenerator<KeyWrite> {
  for (const { path, from, now } of writes) {
    const content = from && {
      value: (await from.content(true)).bytes,
      flags: String(from.facts['Flags'] ?? 0),
    };
    yield { path, key: keyOfPath(path).toString(), index: indexOf(now), content };
  }
}

async function recordOf({ from, now }: UndoWrite): Promise<Record<string, unknown>> {
  const text = (await (from ?? now)?.content(true))?.bytes.toString() ?? '{}';
  return JSON.parse(text) as Record<string, unknown>;
}
