import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { benchSnapshot, LARGE_BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import { benchFolder } from './measure';
import type { BenchRow } from './measure';

const MAX_MS = 50;
const STARTS = 4;

/** Measures the longest event loop stall in the extension host of the real VS Code. */
export async function bench(): Promise<BenchRow[]> {
  const file = await benchSnapshot(await benchFolder(), LARGE_BENCH_KEYS);
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  const out = join(folder, 'figures.json');
  /** @param only a pattern for test names. Default: all tests */
  const run = async (only?: string): Promise<Record<string, number>> => {
    const child = spawn(process.execPath, [join(__dirname, '../host/launch.js'), 'bench'], {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: {
        ...process.env,
        BENCH_FILE: file,
        BENCH_OUT: out,
        CLUSTER_BACKUP_TEST_GREP: only,
      },
    });
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0) throw new Error('the run in the extension host failed');
    return JSON.parse(await readFile(out, 'utf8')) as Record<string, number>;
  };
  try {
    const figures = await run();
    // An editor activates the extension only once, so each sample needs a new start.
    for (let start = 1; start < STARTS; start += 1) {
      const { activation = Infinity } = await run('starts');
      figures.activation = Math.min(figures.activation ?? Infinity, activation);
    }
    const row = (what: string, ours: number | undefined): BenchRow => ({
      what,
      floor: 'the limit',
      floorValue: MAX_MS,
      ours: ours ?? Infinity,
      unit: 'ms',
      atMost: 1,
    });
    return [
      row('Activation of the extension', figures.activation),
      row('Longest stall of the editor while 1 GB is inspected', figures.inspect),
      row('Longest stall of the editor while 1 GB is verified', figures.verify),
      row('Longest stall of the editor while 1 GB is backed up', figures.backup),
    ];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
