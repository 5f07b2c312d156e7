import { readFile } from 'node:fs/promises';
import type { Progress } from '../../../../src/core/ports';
import { ensureDebianPackage } from '../../../programs/debian';
import { noLog } from '../../../programs/log';
import { startProcess } from '../../../programs/processes';
import { waitFor } from '../../../programs/wait';
import type { IncrementalSite } from './incrementalSite';

/** Counts in a memory-mapped file. */
const COUNTER = `
import itertools, mmap, sys, time
with open(sys.argv[1], 'r+b') as file:
    memory = mmap.mmap(file.fileno(), 0)
for count in itertools.count(1):
    memory[:] = b'%08d' % count
    time.sleep(0.002)
`;

/** Runs work while the counter writes to `mapped` in the volume `data`, until restic has read for the first time. Returns the last count. */
export async function whileCounting<T>(
  site: IncrementalSite,
  work: (progress: Progress) => Promise<T>,
) {
  const python = await ensureDebianPackage('python3', 'python3', noLog);
  const file = (await site.inVolume('data', 'printf %08d 0 > mapped; realpath mapped')).trim();
  const counter = startProcess(python, ['-c', COUNTER, file]);
  try {
    await waitFor('a count', async () => Number(await readFile(file, 'utf8')) || undefined, {
      timeoutMs: 60_000,
    });
    const made = await work(({ phase }) => {
      if (phase.startsWith('Listing')) void counter.stop('SIGKILL');
    });
    return { made, count: await readFile(file, 'utf8') };
  } finally {
    await counter.stop('SIGKILL');
  }
}
