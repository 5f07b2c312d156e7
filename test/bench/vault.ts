import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import { openFolderVault } from '../../src/vault/folderVault';
import type { FolderVault } from '../../src/vault/folderVault';
import { runMeasuredTask, benchFolder, measure } from './measure';
import type { BenchRow } from './measure';

const MANY = 100_000;
const FEW = 1_000;
/** Changes of each kind that are timed. */
const CHANGES = 40;
const WRITERS = 64;

/**
 * Compares the cost of one change among 100,000 and among 1,000 backups, and measures the memory of a list. The folders
 * are deleted after each run, because they contain so many files.
 */
export async function bench(): Promise<BenchRow[]> {
  const folder = await mkdtemp(join(await benchFolder(), 'vault-'));
  try {
    const [many, few] = [join(folder, 'many'), join(folder, 'few')];
    await fillVault(many, MANY);
    await fillVault(few, FEW);
    // Warms up the JIT compiler.
    await measureCosts(few);
    const [atMany, atFew] = [await measureCosts(many), await measureCosts(few)];
    const among = `among ${MANY.toLocaleString('en')}`;
    const row = (what: string, kind: keyof Costs, atMost: number): BenchRow => ({
      what: `${what} ${among}`,
      floor: `among ${FEW.toLocaleString('en')}`,
      floorValue: atFew[kind],
      ours: atMany[kind],
      unit: 'us',
      atMost,
    });
    const list = await measure(__filename, 'list', many);
    const none = await measure(__filename, 'list', join(folder, 'none'));
    return [
      row('deletion of a backup', 'remove', 2),
      row('change of a label or pin', 'update', 2),
      row('listing anew, a backup', 'list', 2),
      {
        what: `memory of a list of ${MANY.toLocaleString('en')}`,
        floor: 'the limit',
        floorValue: 500,
        ours: list.rss - none.rss,
        unit: 'MB',
        atMost: 1,
      },
    ];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** CPU time in microseconds. */
interface Costs {
  remove: number;
  update: number;
  /** For each backup. */
  list: number;
}

async function measureCosts(folder: string): Promise<Costs> {
  const vault = open(folder);
  const all = await vault.list();
  const list = (await measureCpuMicros(() => vault.list())) / all.length;
  const ids = all.slice(0, CHANGES).map(({ manifest }) => manifest.id);
  const each = async (change: (id: string) => Promise<unknown>): Promise<number> => {
    const taken: number[] = [];
    for (const id of ids) taken.push(await measureCpuMicros(() => change(id)));
    taken.sort((a, b) => a - b);
    return taken[Math.floor(taken.length / 2)] ?? 0;
  };
  const update = await each((id) => vault.update(id, (manifest) => ({ ...manifest, pin: true })));
  const remove = await each((id) => vault.remove(id));
  return { remove, update, list };
}

function open(folder: string): FolderVault {
  return openFolderVault({ folder, clock: { now: () => new Date() } });
}

/** Returns CPU microseconds, which other load on the machine affects least. */
async function measureCpuMicros(work: () => Promise<unknown>): Promise<number> {
  const started = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(started);
  return user + system;
}

/** Fills a vault with hourly backups and realistic manifests. */
async function fillVault(vault: string, count: number): Promise<void> {
  const folder = join(vault, 'prod');
  await mkdir(folder, { recursive: true });
  const begun = Date.parse('2026-11-22T12:00:00Z');
  const write = async (at: number): Promise<void> => {
    const created = new Date(begun - at * 3_600_000).toISOString();
    const id = ulid(Date.parse(created));
    const time = created.replace(/\.\d+Z$/, 'Z').replace(/[-:]/g, '');
    const file = `prod-${time}-${id.slice(-6).toLowerCase()}.snap`;
    const sum = id
      .toLowerCase()
      .replace(/[^0-9a-f]/g, '0')
      .padEnd(64, '0');
    const manifest = {
      version: 1,
      id,
      cluster: 'prod',
      system: { kind: 'consul', version: '1.20.1' },
      format: 'consul',
      file,
      mode: 'consistent',
      source: { node: 'consul-1', datacenter: 'dc1' },
      origin: { kind: 'schedule', schedule: '1h' },
      created,
      finished: created,
      bytes: 0,
      sha256: { stored: sum, content: sum },
      encryption: { kind: 'none' },
      snapshot: { id: `2-${at}-1`, index: at, term: 2, formatVersion: 1, time: created, size: 9 },
      counts: { Register: 3, KVS: 10, Node: 1, Service: 2, Check: 2, Index: 8, Tombstone: 1 },
      verification: { at: created, by: '0.1.0', result: 'ok' },
    };
    await writeFile(join(folder, file), '');
    await writeFile(join(folder, `${file}.manifest.json`), JSON.stringify(manifest, undefined, 2));
  };
  let next = 0;
  const run = async (): Promise<void> => {
    while (next < count) await write(next++);
  };
  await Promise.all(Array.from({ length: WRITERS }, run));
}

void runMeasuredTask({ list: (folder = '') => open(folder).list() });
