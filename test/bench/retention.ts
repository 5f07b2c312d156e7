import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import type { FolderRetention } from '../../src/core/config/policy';
import { planPrune } from '../../src/core/operations/prune/prune';
import { openBackupFolder } from '../../src/backupFolder/backupFolder';
import { benchFolder, measure, runMeasuredTask } from './measure';
import type { BenchRow } from './measure';

const BACKUPS = 10_000;
/** Only keeps it from getting slower. */
const LIMIT_MS = 3_400;
const NOW = new Date('2026-11-22T12:00:00Z');

const POLICY: FolderRetention = {
  timeZone: 'Europe/Berlin',
  schedules: [
    { interval: '1h', count: 24 },
    { interval: '1d', count: 7 },
    { interval: '1w', count: 4 },
    { interval: '1M', count: 12 },
    { interval: '1y', count: 5 },
  ],
  manualCount: 5,
  maxBackups: 500,
};

/** Plans a prune in a new process, which first has to read every manifest. */
export async function bench(): Promise<BenchRow[]> {
  const folder = await mkdtemp(join(await benchFolder(), 'vault-'));
  try {
    await fillBackupFolder(folder);
    const { ms } = await measure(__filename, 'plan', folder);
    const what = `Planning a prune of ${BACKUPS.toLocaleString('en')} backups`;
    return [{ what, floor: 'the limit', floorValue: LIMIT_MS, ours: ms, unit: 'ms', atMost: 1 }];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function plan(folder = ''): Promise<void> {
  const clock = { now: () => NOW };
  const ignore = () => undefined;
  const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };
  const { items } = await planPrune(
    { backupFolder: openBackupFolder({ folder, clock }), cluster: 'prod', policy: POLICY },
    { clock, log, progress: ignore, signal: new AbortController().signal },
  );
  if (items.length !== BACKUPS) throw new Error(`The plan has ${items.length} backups.`);
}

/** Fills a backup folder with hourly backups and realistic manifests. */
async function fillBackupFolder(backupFolder: string): Promise<void> {
  const folder = join(backupFolder, 'prod');
  await mkdir(folder, { recursive: true });
  for (let at = 0; at < BACKUPS; at++) {
    const created = new Date(NOW.getTime() - at * 3_600_000).toISOString();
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
  }
}

void runMeasuredTask({ plan });
