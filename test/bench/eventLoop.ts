import { benchSnapshot, LARGE_BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import { benchFolder, type BenchRow } from './measure';
import { measureInEditor } from './inEditor';

const MAX_MS = 50;
const STARTS = 4;

/** Measures the longest event loop stall in the extension host of the real VS Code. */
export async function bench(): Promise<BenchRow[]> {
  const file = await benchSnapshot(await benchFolder(), LARGE_BENCH_KEYS);
  /** @param only a pattern for test names. Default: all tests */
  const run = (only?: string) =>
    measureInEditor('eventLoop', { BENCH_FILE: file, CLUSTER_BACKUP_TEST_GREP: only });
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
}
