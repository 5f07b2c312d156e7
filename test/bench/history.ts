import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { withClusterDependencies } from '../../src/runtime/cluster/createClusterDependencies';
import type { BackupFile } from '../../src/core/model/model';
import { backUp } from '../../src/core/operations/backup/backup';
import { clusterAt, silentLog } from '../integration/operations/support';
import { startConsul } from '../programs/consul/server';
import { repositoryRoot } from '../programs/folders';
import { BENCH_KEYS } from '../support/snapshots/benchSnapshot';
import { writeBigSnapshot } from '../support/snapshots/bigSnapshot';
import { type BenchRow, measureCommand } from './measure';

const BACKUPS = 100;
const CHANGES = 100;
/** With small values, 100 backups fit on any disk. */
const VALUE_BYTES = 100;
const PASSPHRASE = 'a passphrase for the bench';
const CLI = join(repositoryRoot, 'dist', 'cli.js');

const keyName = (i: number) =>
  `teams/${String(Math.floor(i / 1000)).padStart(5, '0')}/services/config-${i}`;

/** Makes an encrypted backup. */
async function makeBackup(address: string, folder: string): Promise<BackupFile> {
  const state = join(folder, 'state');
  const remove = () => Promise.resolve();
  const place = { folder, backupFolder: join(folder, 'vault'), activities: state, remove };
  const fields = { encryption: { passphrase: { secret: 'x' } } };
  const cluster = await clusterAt(place, address, fields, { 'encryption.passphrase': PASSPHRASE });
  const { signal } = new AbortController();
  const clock = { now: () => new Date() };
  const context = { signal, clock, log: silentLog, progress: () => undefined };
  const { backup } = await withClusterDependencies(cluster, { env: {}, state }, silentLog, (deps) =>
    backUp(deps, {}, context),
  );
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
async function withConsul<T>(folder: string, work: (address: string) => Promise<T>): Promise<T> {
  const consul = await startConsul();
  try {
    const file = join(folder, 'keys.snap');
    await writeBigSnapshot(file, { keys: BENCH_KEYS, valueBytes: VALUE_BYTES, keysOnly: true });
    await promisify(execFile)('curl', ['-sf', '-T', file, `${consul.address}/v1/snapshot`]);
    await consul.waitForLeader(120_000);
    return await work(consul.address);
  } finally {
    await consul.stop();
  }
}

/** Asks the packaged command line, with the start of the process and the derivation of the key. */
async function questions(folder: string, backups: readonly BackupFile[]): Promise<BenchRow[]> {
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
      floor: 'a second',
      floorValue: 1000,
      ours,
      unit: 'ms',
      atMost: 1,
    });
  }
  return rows;
}

/** Measures the index of 100 encrypted backups of a real Consul, with 100 changes from each to the next. */
export async function bench(): Promise<BenchRow[]> {
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  try {
    return await withConsul(folder, async (address) => {
      const backups: BackupFile[] = [];
      for (let round = 0; round < BACKUPS; round++) {
        await change(address);
        backups.push(await makeBackup(address, folder));
      }
      return questions(folder, backups);
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
