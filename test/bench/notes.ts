import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { withClusterParts } from '../../src/app/createClusterParts';
import { threadedFormat } from '../../src/app/workers/threadedFormat';
import type { Backup } from '../../src/core/model';
import { backUp } from '../../src/core/operations/backup/backup';
import { VERSION } from '../../src/core/version';
import { MANIFEST_SUFFIX, INDEX_FILE } from '../../src/vault/names';
import { clusterAt, silentLog } from '../integration/operations/support';
import { startConsul } from '../programs/consul/server';
import { repositoryRoot } from '../programs/folders';
import { BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import { writeBigSnapshot } from '../support/snapshots/bigSnapshot';
import { measure, measureCommand, runMeasuredTask } from './measure';
import type { BenchRow } from './measure';

const BACKUPS = 100;
const CHANGES = 100;
/** Small values make the notes large in comparison, and 100 backups fit on any disk. */
const VALUE_BYTES = 100;
const PASSPHRASE = 'a passphrase for the bench';
const CLI = join(repositoryRoot, 'dist', 'cli.js');

const keyName = (i: number) =>
  `teams/${String(Math.floor(i / 1000)).padStart(5, '0')}/services/config-${i}`;

const IN_EDITOR = 'as in the editor';
const ON_COMMAND_LINE = 'as on the command line';

/** Makes an encrypted backup. The editor verifies it in a thread, and the command line does not. */
async function makeBackup(
  address: string,
  folder: string,
  notes = 'with',
  how = IN_EDITOR,
): Promise<Backup> {
  const state = join(folder, 'state');
  const remove = () => Promise.resolve();
  const place = { folder, vault: join(folder, 'vault'), activities: state, remove };
  const fields = { encryption: { passphrase: { secret: 'x' } } };
  const cluster = await clusterAt(place, address, fields, { 'encryption.passphrase': PASSPHRASE });
  const { signal } = new AbortController();
  const clock = { now: () => new Date() };
  const context = { signal, clock, log: silentLog, progress: () => undefined };
  const { backup } = await withClusterParts(cluster, { env: {}, state }, silentLog, (parts) => {
    const workers = join(repositoryRoot, 'dist', 'workers');
    const format = how === IN_EDITOR ? threadedFormat(parts.format, workers) : parts.format;
    const lister = notes === 'with' ? format.lister : undefined;
    return backUp({ ...parts, format: { ...format, lister } }, {}, context);
  });
  if (backup === undefined) throw new Error('No backup was made.');
  return backup;
}

let rounds = 0;

/** Changes keys all over the store, and always the first. */
async function change(address: string): Promise<void> {
  const round = rounds++;
  const operations = Array.from({ length: CHANGES }, (_, at) => {
    const Key = keyName(at === 0 ? 0 : ((round * CHANGES + at) * 7919) % BENCH_KEYS);
    return { KV: { Verb: 'set', Key, Value: randomBytes(VALUE_BYTES).toString('base64') } };
  });
  // A transaction has up to 64 operations.
  for (const half of [operations.slice(0, CHANGES / 2), operations.slice(CHANGES / 2)]) {
    const reply = await fetch(`${address}/v1/txn`, { method: 'PUT', body: JSON.stringify(half) });
    if (!reply.ok) throw new Error(await reply.text());
  }
}

/** Runs work with a real Consul that has 200,000 keys. */
async function withConsul<T>(
  folder: string,
  valueBytes: number,
  work: (address: string) => Promise<T>,
): Promise<T> {
  const consul = await startConsul();
  try {
    const file = join(folder, 'keys.snap');
    await writeBigSnapshot(file, { keys: BENCH_KEYS, valueBytes, keysOnly: true });
    await promisify(execFile)('curl', ['-sf', '-T', file, `${consul.address}/v1/snapshot`]);
    await consul.waitForLeader(120_000);
    return await work(consul.address);
  } finally {
    await consul.stop();
  }
}

/** Makes a backup and returns its milliseconds. One without notes is deleted, so that the newest always has them. */
async function timeBackup(
  address: string,
  folder: string,
  notes: string,
  how: string,
): Promise<number> {
  const started = performance.now();
  const { path } = await makeBackup(address, folder, notes, how);
  const ms = performance.now() - started;
  if (notes !== 'with') for (const file of [path + MANIFEST_SUFFIX, path]) await rm(file);
  return ms;
}

async function costOfNotes(
  address: string,
  folder: string,
  values: string,
  turns: number,
  how: string,
): Promise<BenchRow> {
  // Bundled as in the package, because calls between the separate files of out/ are slower.
  const outfile = join(__dirname, 'notes.bundle.cjs');
  const entryPoints = [join(repositoryRoot, 'test/bench/notes.ts')];
  const define = { __VERSION__: JSON.stringify(VERSION) };
  await build({
    entryPoints,
    outfile,
    define,
    bundle: true,
    platform: 'node',
    packages: 'external',
  });
  const times = { without: [] as number[], with: [] as number[] };
  for (let turn = 0; turn < turns; turn++) {
    await change(address);
    for (const notes of ['without', 'with'] as const) {
      times[notes].push((await measure(outfile, 'backup', address, folder, notes, how)).ms);
    }
  }
  // Not the best run, because Consul's time for a snapshot varies by more than the notes cost.
  const [floorValue, ours] = [median(times.without), median(times.with)];
  const what = `100 backups: another, with values of ${values}, ${how}`;
  return { what, floor: 'without notes', floorValue, ours, unit: 'ms', atMost: 1.1 };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}

/** Asks the packaged command line, with the start of the process and the derivation of the key. */
async function questions(folder: string, backups: readonly Backup[]): Promise<BenchRow[]> {
  const encryption = { passphrase: { env: 'PASSPHRASE' } };
  const prod = { system: 'consul', address: `unix://${folder}/unused.sock`, encryption };
  await writeFile(join(folder, 'cluster-backup.jsonc'), JSON.stringify({ clusters: { prod } }));
  const [first = '', last = ''] = [backups[0]?.manifest.id, backups.at(-1)?.manifest.id];
  // `diff` exits with 4 if there are differences.
  const script = '"$@"; test $? = 0 -o "$3" = diff';
  const rows: BenchRow[] = [];
  for (const [what, args, lines] of [
    ['history of a key', ['history', 'prod', `kv/${keyName(0)}`], BACKUPS],
    ['a text in all paths', ['find', '--all', '--by', 'path', 'config-1234'], 111],
    ['the first backup against the last', ['diff', first, last], (BACKUPS - 1) * (CHANGES - 1)],
  ] as const) {
    const times: number[] = [];
    for (let turn = 0; turn < 5; turn++) {
      const command = ['-c', script, 'sh', process.execPath, CLI, ...args];
      const env = { CLUSTER_BACKUP_HOME: folder, PASSPHRASE };
      const { ms, out } = await measureCommand('sh', command, env);
      if (out.split('\n').length < lines) throw new Error(`Too few results for ${what}:\n${out}`);
      times.push(ms);
    }
    const ours = Math.min(...times);
    rows.push({
      what: `100 backups: ${what}`,
      floor: 'the limit',
      floorValue: 1000,
      ours,
      unit: 'ms',
      atMost: 1,
    });
  }
  return rows;
}

/** Measures the notes of 100 encrypted backups of a real Consul, with 100 changes from each to the next. */
export async function bench(): Promise<BenchRow[]> {
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  try {
    const rows = await withConsul(folder, VALUE_BYTES, async (address): Promise<BenchRow[]> => {
      const backups: Backup[] = [];
      for (let round = 0; round < BACKUPS; round++) {
        await change(address);
        backups.push(await makeBackup(address, folder));
      }
      const { size } = await stat(join(folder, 'vault', 'prod', INDEX_FILE));
      const floorValue = (2 * (backups[0]?.manifest.bytes ?? 0)) / 1e6;
      const what = '100 backups: all notes';
      return [
        ...(await questions(folder, backups)),
        { what, floor: 'two backups', floorValue, ours: size / 1e6, unit: 'MB', atMost: 1 },
        await costOfNotes(address, folder, '100 bytes', 31, IN_EDITOR),
        await costOfNotes(address, folder, '100 bytes', 31, ON_COMMAND_LINE),
      ];
    });
    const ofUsualValues = await withConsul(folder, 1024, async (address) => {
      await makeBackup(address, folder);
      return costOfNotes(address, folder, '1 KB', 9, ON_COMMAND_LINE);
    });
    return [...rows, ofUsualValues];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

void runMeasuredTask({ backup: timeBackup });
