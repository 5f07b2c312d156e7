import { hash, randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { coreErrors, hasCode, messageOf } from '../../../core/errors';
import type { RunContext, SelfRestoringSystem, StartRehearsalSystem } from '../../../core/ports';
import { readKeys } from '../database/keyReader';
import { type KeyValue, pathOfKey } from '../database/keyValue';
import { SnapshotReader } from '../database/snapshotReader';
import { compareCodeUnits } from '../../shared/jsonValues';
import type { GrpcClient } from '../api/grpc';
import { readRange, writeKey, ZERO_KEY } from '../api/keys';
import { Message } from '../database/protobuf';
import { etcdFactsOf } from '../snapshot/facts';
import { CHECK_KEY } from './commands';
import { checkRehearsal, startTemporaryEtcd } from './temporaryEtcd';

const BATCH_BYTES = 2 << 20;
const DEACTIVATE_ALARM = 2;
const ALARM_NAMES = ['NONE', 'NOSPACE', 'CORRUPT'];

/** `key` has one character for each byte. */
export const summaryOf = ({ key, value, modRevision, lease }: KeyValue) => ({
  key: key.toString('latin1'),
  size: key.length + value.length,
  digest: `${hash('sha256', value, 'base64')} ${modRevision} ${lease}`,
});
type KeySummary = ReturnType<typeof summaryOf>;

export const startRehearsalSystem: StartRehearsalSystem<SelfRestoringSystem> = async (
  options,
  context,
) => {
  const { env, report, open, openTempFile } = options;
  await checkRehearsal(env);
  const { hasHash, authRevision } = etcdFactsOf(report);
  const stream = Readable.from(unpacked(open));
  const { client, stop } = await startTemporaryEtcd(
    options,
    { stream, hasHash, authRevision },
    context.signal,
  );
  return {
    title: 'a temporary etcd without a network',
    stop,
    async restoreAndCompare() {
      const alarms = await disarmAlarms(client, context.signal);
      const expected = [];
      for await (const stored of readKeys(await open(), openTempFile()))
        expected.push(summaryOf(stored));
      await compareKeys(client, expected, report.identity.index ?? 0, context);
      await checkWrite(client, context.signal);
      const notes = alarms.map(
        (name) =>
          `The snapshot contains the alarm ${name}. It was disarmed, as in the steps of a restore.`,
      );
      return { restored: { key: expected.length }, notes };
    },
  };
};

/** Returns their names. With the alarm CORRUPT, etcd also refuses reads. */
async function disarmAlarms(client: GrpcClient, signal: AbortSignal): Promise<string[]> {
  const names = new Set<string>();
  for (const bytes of (await client.call('Maintenance/Alarm', {}, signal)).list(2)) {
    const alarm = new Message(bytes);
    const type = alarm.number(2);
    await client.call(
      'Maintenance/Alarm',
      { 1: DEACTIVATE_ALARM, 2: alarm.integer(1), 3: type },
      signal,
    );
    names.add(ALARM_NAMES[type] ?? String(type));
  }
  return [...names];
}

async function checkWrite(client: GrpcClient, signal: AbortSignal): Promise<void> {
  const key = Buffer.from(`${CHECK_KEY}/${randomUUID()}`);
  try {
    await writeKey(client, { key, value: key, lease: 0n }, 0, signal);
  } catch (error) {
    if (!hasCode(error, /^etcd\./)) throw error;
    throw coreErrors.checkAfterRestore({
      message: `The restored etcd accepts no writes. ${messageOf(error)}`,
      next: 'Make a new backup, and rehearse it.',
    });
  }
}

async function* unpacked(open: () => Promise<Readable>): AsyncGenerator<Buffer> {
  const chunks: Buffer[] = [];
  const reader = new SnapshotReader((chunk) => chunks.push(chunk));
  try {
    for await (const chunk of (await open()) as AsyncIterable<Buffer>) {
      await reader.push(chunk);
      yield* chunks.splice(0);
    }
    await reader.finish();
    yield* chunks;
  } finally {
    reader.destroy();
  }
}

/**
 * Reads ranges that leave no gap, so a key too many is found too.
 *
 * @param revision that of the snapshot, because leases expire meanwhile
 */
export async function compareKeys(
  client: GrpcClient,
  expected: KeySummary[],
  revision: number,
  { signal, progress }: RunContext,
): Promise<void> {
  expected.sort((a, b) => compareCodeUnits(a.key, b.key));
  const boundary = (at: number) =>
    at === 0 ? ZERO_KEY : Buffer.from(expected[at]?.key ?? '\0', 'latin1');
  let to = 0;
  do {
    const from = to;
    for (let bytes = 0; bytes < BATCH_BYTES && to < expected.length; to++)
      bytes += expected[to]?.size ?? 0;
    const found = (
      await readRange(client, { key: boundary(from), end: boundary(to), revision }, signal)
    ).map(summaryOf);
    const wrong =
      expected
        .slice(from, to)
        .find(({ key, digest }, at) => found[at]?.key !== key || found[at].digest !== digest) ??
      found[to - from];
    if (wrong !== undefined) {
      throw coreErrors.checkAfterRestore({
        message: `The restored keys differ from the backup at ${pathOfKey(Buffer.from(wrong.key, 'latin1'))}.`,
      });
    }
    progress({ phase: 'Comparing the keys', done: to, total: expected.length, unit: 'records' });
  } while (to < expected.length);
}
