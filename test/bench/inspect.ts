import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createGunzip } from 'node:zlib';
import { inspect } from '../support/snapshots/inspect';
import { benchSnapshot, BENCH_KEYS, LARGE_BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import { runMeasuredTask, benchFolder, measure, sideBySide, type BenchRow } from './measure';

const READ_BYTES = 256 * 1024;
const MAX_MEMORY_MB = 200;

/**
 * Compares inspecting a snapshot (all record types, keys by prefix) with only decompressing and hashing it. `--large`
 * adds a 1 GB file.
 */
export async function bench(): Promise<BenchRow[]> {
  const sizes = process.argv.includes('--large') ? [BENCH_KEYS, LARGE_BENCH_KEYS] : [BENCH_KEYS];
  const rows: BenchRow[] = [];
  for (const keys of sizes) rows.push(...(await benchOf(keys)));
  return rows;
}

async function benchOf(keys: number): Promise<BenchRow[]> {
  const path = await benchSnapshot(await benchFolder(), keys);
  const megabytes = Math.round((await stat(path)).size / 1e6);
  const what = `inspect ${keys.toLocaleString('en')} keys, ${megabytes} MB`;
  const { floor, ours } = await sideBySide(
    () => measure(__filename, 'floor', path),
    () => measure(__filename, 'inspect', path),
    keys === BENCH_KEYS ? 5 : 1,
  );
  return [
    {
      what,
      floor: 'gunzip + SHA-256',
      floorValue: floor.ms,
      ours: ours.ms,
      unit: 'ms',
      atMost: 1.5,
    },
    {
      what: `${what}: peak memory`,
      floor: 'the limit',
      floorValue: MAX_MEMORY_MB,
      ours: ours.rss,
      unit: 'MB',
      atMost: 1,
    },
  ];
}

/** The fastest simple implementation, with large reads and large chunks. */
async function floor(path: string): Promise<void> {
  const hash = createHash('sha256');
  const unpacked = createReadStream(path, { highWaterMark: READ_BYTES }).pipe(
    createGunzip({ chunkSize: READ_BYTES }),
  );
  unpacked.on('data', (chunk: Buffer) => hash.update(chunk));
  await new Promise((resolve, reject) => unpacked.on('end', resolve).on('error', reject));
  hash.digest();
}

async function inspectFile(path: string): Promise<void> {
  await inspect(createReadStream(path, { highWaterMark: READ_BYTES }), { depth: 2, filter: '' });
}

void runMeasuredTask({
  floor: (path = '') => floor(path),
  inspect: (path = '') => inspectFile(path),
});
