import type { KeysQuery } from '../../../src/core/ports';
import { RaftChecker, type RecordChecker } from '../../../src/systems/consul/snapshot/checker';
import type { Inspection } from '../../../src/systems/consul/snapshot/inspectOutput';
import { KeyStats } from '../../../src/systems/consul/snapshot/keyStats';

/** Reads a whole snapshot as `show --contents` does, and throws if it is invalid. */
export async function inspect(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  keys?: KeysQuery,
  open: (stats?: KeyStats) => RecordChecker = (stats) => new RaftChecker(stats),
): Promise<Inspection> {
  const stats = keys && new KeyStats(keys);
  const checker = open(stats);
  try {
    for await (const chunk of bytes) await checker.push(chunk);
    const report = await checker.finish();
    return { report, meta: checker.meta, keys: stats?.result() };
  } finally {
    checker.destroy();
  }
}
