import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { coreErrors, hasCode, messageOf } from '../../../core/errors';
import type { SelfRestoringSystem, StartRehearsalSystem } from '../../../core/ports';
import { readKeys } from '../database/keyReader';
import { SnapshotReader } from '../database/snapshotReader';
import { disarmAlarms } from '../api/alarms';
import type { GrpcClient } from '../api/grpc';
import { writeKey } from '../api/keys';
import { etcdFactsOf } from '../snapshot/facts';
import { CHECK_KEY } from './commands';
import { compareKeys, summaryOf } from './compareKeys';
import { checkRehearsal, startTemporaryEtcd } from './temporaryEtcd';

const NO_LEASE = 0n;
const NEW_KEY_REVISION = 0;

/** Starts a temporary etcd from the snapshot. The rehearsal then compares each key, and tries a write. */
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
      // This comes first, because with the alarm CORRUPT, etcd also refuses reads.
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

async function checkWrite(client: GrpcClient, signal: AbortSignal): Promise<void> {
  const key = Buffer.from(`${CHECK_KEY}/${randomUUID()}`);
  try {
    await writeKey(client, { key, value: key, lease: NO_LEASE }, NEW_KEY_REVISION, signal);
  } catch (error) {
    if (!hasCode(error, /^etcd\./)) throw error;
    throw coreErrors.checkAfterRestore({
      message: `The restored etcd accepts no writes. ${messageOf(error)}`,
      next: 'Make a new backup, and rehearse it.',
    });
  }
}

/** Yields the snapshot without its zip or gzip, and verifies it on the way. */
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
