import { hash } from 'node:crypto';
import { bytesToRaw, type RawName, rawToBytes } from '../../../core/util/fileName';
import { coreErrors } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { compareCodeUnits } from '../../shared/jsonValues';
import type { GrpcClient } from '../api/grpc';
import { readRange, ZERO_KEY } from '../api/keys';
import { type KeyValue, pathOfKey } from '../database/keyValue';

const BATCH_BYTES = 2 << 20;

/** What is compared of a key. The summaries of all keys are in memory, and so have no values. */
interface KeySummary {
  key: RawName;
  size: number;
  digest: string;
}

export function summaryOf({ key, value, modRevision, lease }: KeyValue): KeySummary {
  return {
    key: bytesToRaw(key),
    size: key.length + value.length,
    digest: `${hash('sha256', value, 'base64')} ${modRevision} ${lease}`,
  };
}

/**
 * Throws unless etcd has exactly the expected keys. The ranges that it reads leave no gap, so it also finds a key too many.
 *
 * @param revision that of the snapshot, because leases expire meanwhile
 */
export async function compareKeys(
  client: GrpcClient,
  expected: readonly KeySummary[],
  revision: number,
  { signal, progress }: RunContext,
): Promise<void> {
  const batches = inBatches(expected.toSorted((a, b) => compareCodeUnits(a.key, b.key)));
  let start: Buffer = ZERO_KEY;
  let done = 0;
  for (const [index, batch] of batches.entries()) {
    const firstOfNext = batches[index + 1]?.[0];
    const end = firstOfNext === undefined ? ZERO_KEY : rawToBytes(firstOfNext.key);
    const found = await readRange(client, { key: start, end, revision }, signal);
    const wrong = firstDifference(batch, found.map(summaryOf));
    if (wrong !== undefined) {
      throw coreErrors.checkAfterRestore({
        message: `The restored keys differ from the backup at ${pathOfKey(rawToBytes(wrong.key))}.`,
      });
    }
    start = end;
    done += batch.length;
    progress({ phase: 'Comparing the keys', done, total: expected.length, unit: 'records' });
  }
}

/** Without keys there is one empty batch, whose range must be empty too. */
function inBatches(keys: readonly KeySummary[]): KeySummary[][] {
  let batch: KeySummary[] = [];
  let bytes = 0;
  const batches = [batch];
  for (const key of keys) {
    if (bytes >= BATCH_BYTES) {
      batch = [];
      bytes = 0;
      batches.push(batch);
    }
    batch.push(key);
    bytes += key.size;
  }
  return batches;
}

function firstDifference(
  expected: readonly KeySummary[],
  found: readonly KeySummary[],
): KeySummary | undefined {
  const missingOrChanged = expected.find(
    ({ key, digest }, at) => found[at]?.key !== key || found[at].digest !== digest,
  );
  const firstTooMany = found[expected.length];
  return missingOrChanged ?? firstTooMany;
}
