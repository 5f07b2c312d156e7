import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ulid } from 'ulid';
import { prune } from '../../src/core/operations/prune/prune';
import type { PolicyBackup } from '../../src/core/policy/policyBackup';
import { decideRetention } from '../../src/core/retention/decide';
import type { VaultRetention } from '../../src/core/config/policy';
import { forecastVault } from '../../src/core/retention/forecastVault';
import { openFolderVault } from '../../src/vault/folderVault';
import { mainThreadCpuMs } from './measure';
import type { BenchRow } from './measure';

const BACKUPS = 100_000;
/** The time limit for deciding the retention of all `BACKUPS`. */
const LIMIT_MS = 200;
const HOUR = 3_600_000;
const NOW = new Date('2026-11-22T12:00:00Z');
const TURNS = 7;
const COLD = '--cold';
/** The number of backups that a prune deletes. */
const DELETED = 300;
/** The number of backups in the baseline for deletions. */
const FEW = 1000;

const POLICY: VaultRetention = {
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

/**
 * Compares the retention decision for 100,000 unsorted backups with sorting them by date. Also measures the first call
 * in a new process, before any code is compiled or any calendar is cached.
 */
export async function bench(): Promise<BenchRow[]> {
  const backups = manyBackups();
  const sort = () => [...backups].sort((a, b) => a.created - b.created);
  const best = { sort: Infinity, decide: Infinity, year: Infinity };
  const first = { sort: Infinity, decide: Infinity };
  for (let turn = 0; turn < TURNS; turn += 1) {
    best.sort = Math.min(best.sort, measureCpuMs(sort));
    best.decide = Math.min(
      best.decide,
      measureCpuMs(() => decideRetention(POLICY, backups, NOW)),
    );
    for (const work of ['sort', 'decide'] as const) {
      first[work] = Math.min(first[work], await measureFirstCall(work));
    }
    best.year = Math.min(
      best.year,
      measureCpuMs(() => forecastVault(POLICY, [], NOW, new Date(NOW.getTime() + 365 * 24 * HOUR))),
    );
  }
  const what = `retention of ${BACKUPS.toLocaleString('en')} backups`;
  const ours = { ours: best.decide, unit: 'ms' } as const;
  const deletions = { few: await measurePrune(FEW), many: await measurePrune(BACKUPS) };
  return [
    { what, floor: 'a plain sort', floorValue: best.sort, ...ours, atMost: 6 },
    { what, floor: 'the limit', floorValue: LIMIT_MS, ...ours, atMost: 1 },
    {
      what: `${what}, first call of a process`,
      floor: 'a plain sort, the same',
      floorValue: first.sort,
      ours: first.decide,
      unit: 'ms',
      atMost: 6,
    },
    {
      what: 'a forecast of a year of hourly backups',
      floor: 'a plain sort',
      floorValue: best.sort,
      ours: best.year,
      unit: 'ms',
      atMost: 10,
    },
    {
      what: `${DELETED} deletions of a prune among ${BACKUPS.toLocaleString('en')} backups`,
      floor: `the same among ${FEW.toLocaleString('en')}`,
      floorValue: deletions.few,
      ours: deletions.many,
      unit: 'ms',
      atMost: 2,
    },
  ];
}

/** Returns the CPU milliseconds that a prune spends deleting, in a vault with this many backups. */
async function measurePrune(backups: number): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'prune-bench-'));
  try {
    writeVault(folder, backups);
    const clock = { now: () => NOW };
    const vault = openFolderVault({ folder, clock });
    let began: NodeJS.CpuUsage | undefined;
    let took = NaN;
    const nothing = () => undefined;
    const { removed } = await prune(
      { vault, cluster: 'prod', policy: { maxBackups: backups - DELETED } },
      {
        clock,
        signal: new AbortController().signal,
        log: { debug: nothing, info: nothing, warn: nothing, error: nothing },
        progress: ({ done, total }) => {
          if (total !== DELETED) return;
          if (done === 0) began = process.cpuUsage();
          if (done === total) took = milliseconds(process.cpuUsage(began));
        },
      },
    );
    if (removed.length !== DELETED) throw new Error(`${removed.length} were deleted.`);
    return took;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Empty files, each with its manifest. */
function writeVault(folder: string, backups: number): void {
  mkdirSync(join(folder, 'prod'));
  const sum = createHash('sha256').digest('hex');
  for (let at = 0; at < backups; at += 1) {
    const created = new Date(NOW.getTime() - at * HOUR).toISOString();
    const file = `${at}.snap`;
    const manifest = {
      version: 1,
      id: ulid(Date.parse(created)),
      cluster: 'prod',
      system: { kind: 'consul' },
      format: 'consul',
      file,
      origin: { kind: 'schedule', schedule: '1h' },
      created,
      finished: created,
      bytes: 0,
      sha256: { stored: sum, content: sum },
      encryption: { kind: 'none' },
      verification: { at: created, by: '0', result: 'ok' },
    };
    const path = join(folder, 'prod', file);
    writeFileSync(path, '');
    writeFileSync(`${path}.manifest.json`, JSON.stringify(manifest));
  }
}

/** The calls that are measured in a new process. */
const COLD_CALLS = {
  sort: (backups: readonly PolicyBackup[]) => [...backups].sort((a, b) => a.created - b.created),
  decide: (backups: readonly PolicyBackup[]) => decideRetention(POLICY, backups, NOW),
};

/** Returns the main thread's CPU milliseconds for the first call in a new process. */
async function measureFirstCall(work: keyof typeof COLD_CALLS): Promise<number> {
  const { stdout } = await promisify(execFile)(process.execPath, [__filename, COLD, work]);
  return Number(stdout);
}

if (process.argv[2] === COLD) {
  const backups = manyBackups();
  const started = mainThreadCpuMs();
  COLD_CALLS[process.argv[3] as keyof typeof COLD_CALLS](backups);
  console.log(mainThreadCpuMs() - started);
}

function manyBackups(): PolicyBackup[] {
  return Array.from({ length: BACKUPS }, (_, at): PolicyBackup => {
    const position = (at * 7919) % BACKUPS;
    return {
      id: `backup${position}`,
      created: NOW.getTime() - position * HOUR - (position % 997) * 1000,
      scheduled: position % 50 !== 7,
      pinned: position % 1009 === 0,
      check: 'ok',
      missing: false,
      bytes: 1_000_000,
      alike: '',
    };
  });
}

/** Returns CPU milliseconds, which other load on the machine affects least. */
function measureCpuMs(work: () => unknown): number {
  const started = process.cpuUsage();
  work();
  return milliseconds(process.cpuUsage(started));
}

function milliseconds({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
