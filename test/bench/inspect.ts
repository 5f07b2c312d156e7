import { CLI } from '../integration/cli/support/cliWorkspace';
import { temporaryFolder } from '../programs/folders';
import { benchSnapshot, BENCH_KEYS, LARGE_BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import {
  benchFolder,
  measureCommand,
  MEMORY_TOLERANCE,
  sideBySide,
  type BenchRow,
} from './measure';

const ROWS = { inspect: 'Inspect 200,000 keys', verify: 'Verify 200,000 keys' };

/** The fastest simple way to read a snapshot, with large reads and large chunks. */
const GUNZIP_AND_HASH = `
  const size = 256 * 1024;
  const hash = require('node:crypto').createHash('sha256');
  require('node:fs')
    .createReadStream(process.argv[1], { highWaterMark: size })
    .pipe(require('node:zlib').createGunzip({ chunkSize: size }))
    .on('data', (chunk) => hash.update(chunk))
    .on('end', () => hash.digest());`;

/** Compares the commands `show --contents` and `verify` with a process that only decompresses and hashes the snapshot. */
export async function bench(): Promise<BenchRow[]> {
  const snapshot = await benchSnapshot(await benchFolder(), BENCH_KEYS);
  const large = await benchSnapshot(await benchFolder(), LARGE_BENCH_KEYS);
  const home = await temporaryFolder('bench');
  const node = (...args: string[]) =>
    measureCommand(process.execPath, args, { CLUSTER_BACKUP_HOME: home.path });
  try {
    const rows: BenchRow[] = [];
    for (const [command, what] of Object.entries(ROWS)) {
      const { floor, ours } = await sideBySide(
        () => node('-e', GUNZIP_AND_HASH, snapshot),
        () => node(CLI, command, snapshot),
      );
      rows.push(
        {
          what,
          floor: 'gunzip + SHA-256',
          floorValue: floor.ms,
          ours: ours.ms,
          unit: 'ms',
          atMost: 1.35,
        },
        {
          what: `Memory for ${command} of 2,000,000 keys`,
          floor: '200,000 keys',
          floorValue: ours.rss,
          ours: (await node(CLI, command, large)).rss,
          unit: 'MB',
          atMost: MEMORY_TOLERANCE,
        },
      );
    }
    return rows;
  } finally {
    await home.remove();
  }
}
