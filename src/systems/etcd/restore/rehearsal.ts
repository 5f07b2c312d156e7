import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { coreErrors } from '../../../core/errors';
import type { RunContext, SelfRestoringSystem, StartRehearsalSystem } from '../../../core/ports';
import { readKeys } from '../database/keyReader';
import { pathOfKey } from '../database/keyValue';
import type { KeyValue } from '../database/keyValue';
import { SnapshotReader } from '../database/snapshotReader';
import { compareCodeUnits } from '../../shared/jsonValues';
import type { GrpcClient } from '../api/grpc';
import { readRange, ZERO_KEY } from '../api/keys';
import { etcdFactsOf } from '../snapshot/facts';
import { checkRehearsal, startTemporaryEtcd } from './temporaryEtcd';

const BATCH_BYTES = 2 << 20;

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
  const { hasHash, authRevision, kubernetesPrefixes } = etcdFactsOf(report);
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
      const expected = [];
      for await (const stored of readKeys(await open(), openTempFile()))
        expected.push(summaryOf(stored));
      await compareKeys(client, expected, report.identity.index ?? 0, context);
      const notes =
        kubernetesPrefixes.length > 0
          ? ['Kubernetes was not started, so its certificates and encryption keys were not tested.']
          : [];
      return { restored: { key: expected.length }, notes };
    },
  };
};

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
