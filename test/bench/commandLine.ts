import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repositoryRoot } from '../programs/folders';
import { benchSnapshot, BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import { benchFolder, measureCommand, sideBySide, type BenchRow } from './measure';

const CLI = join(repositoryRoot, 'dist', 'cli.js');

/** The same work as `floor` in inspect.ts, in a process that loads nothing else. */
const GUNZIP_AND_HASH = `
  const size = 256 * 1024;
  const hash = require('node:crypto').createHash('sha256');
  require('node:fs')
    .createReadStream(process.argv[1], { highWaterMark: size })
    .pipe(require('node:zlib').createGunzip({ chunkSize: size }))
    .on('data', (chunk) => hash.update(chunk))
    .on('end', () => hash.digest());`;

const QUICK_COMMANDS = [
  ['--version'],
  ['--help'],
  ['list'],
  ['complete', '--', 'li'],
  ['complete', '--', 'show', '01'],
];

/**
 * Compares whole processes of the packaged command line with bare Node. A command's first run writes its code cache, so
 * the best run is a later one.
 */
export async function bench(): Promise<BenchRow[]> {
  const snapshot = await benchSnapshot(await benchFolder(), BENCH_KEYS);
  const home = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  const node = (args: readonly string[]) => () =>
    measureCommand(process.execPath, args, { CLUSTER_BACKUP_HOME: home });
  const rows: BenchRow[] = [];
  const add = (
    what: string,
    floor: string,
    atMost: number,
    best: Record<'floor' | 'ours', { ms: number }>,
  ) =>
    rows.push({ what, floor, floorValue: best.floor.ms, ours: best.ours.ms, unit: 'ms', atMost });
  try {
    await createSmallVault(home);
    for (const args of QUICK_COMMANDS) {
      const best = await sideBySide(node(['-e', '']), node([CLI, ...args]), 20);
      add(`cluster-backup ${args.join(' ')}`, 'bare Node', 2, best);
    }
    for (const command of ['inspect', 'verify']) {
      const floor = node(['-e', GUNZIP_AND_HASH, snapshot]);
      const best = await sideBySide(floor, node([CLI, command, snapshot]), 7);
      const what = `cluster-backup ${command}, ${BENCH_KEYS.toLocaleString('en')} keys`;
      add(what, 'Node: gunzip + SHA-256', 1.15, best);
    }
    return rows;
  } finally {
    await rm(home, { recursive: true });
  }
}

/** Writes a configuration with one cluster, and a vault with two backups. */
async function createSmallVault(home: string): Promise<void> {
  const prod = { system: 'consul', address: `unix://${home}/unused.sock` };
  await writeFile(join(home, 'cluster-backup.jsonc'), JSON.stringify({ clusters: { prod } }));
  const vault = join(repositoryRoot, 'test/support/stored/version1/vault');
  await cp(vault, join(home, 'vault'), { recursive: true });
}
