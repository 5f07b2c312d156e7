import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openEncryptedTempFile } from '../../src/host/state/encryptedTempFile';
import { compareContents } from '../../src/core/contents/compare';
import { ContentsReader } from '../../src/core/contents/contentsReader';
import { searchContents } from '../../src/core/search/search';
import type { Contents } from '../../src/core/ports';
import { consulFormat } from '../../src/systems/consul/snapshotFormat';
import { inspect } from '../support/snapshots/inspect';
import { benchSnapshot, BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import {
  benchFolder,
  type BenchRow,
  measure,
  type Measured,
  memory,
  runMeasuredTask,
  sideBySide,
} from './measure';

const READ_BYTES = 256 * 1024;

/** Compares opening and querying a snapshot's contents with inspecting it. */
export async function bench(): Promise<BenchRow[]> {
  const path = await benchSnapshot(await benchFolder(), BENCH_KEYS);
  const best = async (name: string): Promise<{ floor: Measured; ours: Measured }> =>
    sideBySide(
      () => measure(__filename, 'inspect', path),
      () => measure(__filename, name, path),
      3,
    );
  const opened = await best('open');
  const row = (what: string, { floor, ours }: typeof opened): BenchRow => ({
    what,
    floor: 'inspect',
    floorValue: floor.ms,
    ours: ours.ms,
    unit: 'ms',
  });
  const compared = await best('compare');
  return [
    row('Open the contents of 200,000 keys', opened),
    row('Find a value in 200,000 keys', await best('value')),
    row('Compare two backups of 200,000 keys', compared),
    memory('Memory to compare them', compared.ours),
  ];
}

async function inspectFile(path: string): Promise<void> {
  await inspect(createReadStream(path, { highWaterMark: READ_BYTES }), { depth: 2, filter: '' });
}

/** Opens a snapshot and runs a query. Returns the milliseconds of the query alone. */
async function timeQuery(
  path: string,
  query: (contents: Contents) => unknown = () => undefined,
): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  const tempFile = openEncryptedTempFile(folder);
  try {
    const reader = new ContentsReader(consulFormat, tempFile, () => Promise.resolve());
    for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES })) {
      await reader.push(chunk as Buffer);
    }
    await reader.finish();
    const contents = await reader.contents();
    const started = performance.now();
    await query(contents);
    return performance.now() - started;
  } finally {
    tempFile.close();
    await rm(folder, { recursive: true });
  }
}

const { signal } = new AbortController();
const absent = 'compressible text that is nowhere';

void runMeasuredTask({
  inspect: (path = '') => inspectFile(path),
  open: async (path = '') => {
    await timeQuery(path);
  },
  value: (path = '') =>
    timeQuery(path, (all) =>
      searchContents(all, absent, { limit: 10, by: 'value', secrets: false }, signal),
    ),
  compare: async (path = '') => {
    let ms = 0;
    await timeQuery(path, async (before) => {
      ms = await timeQuery(path, (after) => compareContents(before, after, { limit: 10 }, signal));
    });
    return ms;
  },
});
