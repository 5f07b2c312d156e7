import { join } from 'node:path';
import { resolveCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { withClusterDependencies } from '../../../src/runtime/cluster/createClusterDependencies';
import { createOperations } from '../../../src/runtime/operations';
import { parseConfig } from '../../../src/core/config/parse';
import { fromErrorInfo } from '../../../src/core/errors';
import type { Manifest, BackupScope } from '../../../src/core/model/model';
import { backUp } from '../../../src/core/operations/backup/backup';
import type { BackupSource, RunContext } from '../../../src/core/ports';
import { withAcknowledgement } from '../../../src/core/protection/acknowledge';
import { defined } from '../../../src/core/util/defined';
import { systemById, systems } from '../../../src/systems/registry';
import { silentLog } from '../../integration/operations/support';
import { temporaryFolder } from '../../programs/folders';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** A full hour that has just passed, so that no backup is due for most of a day. */
const LAST_RUN = Math.floor((Date.now() - 10 * MINUTE) / HOUR) * HOUR;

/** A policy that makes a backup at each `daysAgo`, and keeps those of six weeks. */
export const DAILY_POLICY = {
  schedules: [
    { interval: '1d', count: 42 },
    { interval: '1M', count: 12 },
  ],
  at: new Date(LAST_RUN).toISOString().slice(11, 16),
};

/** Returns when `DAILY_POLICY` ran that many days ago. 0 is its last run, and a fraction is a time between runs. */
export function daysAgo(days: number): Date {
  return new Date(LAST_RUN - Math.round(days * DAY));
}

/** Where the backups of a cluster go. Folders are absolute. */
export interface HistoryTarget {
  name: string;
  backupFolder: string;
  /** Locations that get a copy of each backup. */
  copies?: readonly string[];
  /** The cluster's secrets, and the `PATH` for a rehearsal. */
  env?: Readonly<Record<string, string | undefined>>;
}

/** A running cluster whose operations see a clock in the past. */
export interface PastCluster {
  /** Without a label, the backup counts as a run of `DAILY_POLICY`. */
  backUp(
    time: Date,
    options?: { label?: string; pin?: boolean; scope?: BackupScope },
  ): Promise<Manifest>;
  /** Accepts what the backup lacks. Later backups pass that on. */
  acknowledge(backup: Manifest): Promise<void>;
  rehearse(backup: Manifest): Promise<void>;
}

/**
 * Makes real backups at past times, in this process, and copies them at the end. The activity log gets no entries.
 *
 * @param entry the cluster's entry in the configuration
 * @param redate rewrites a time that the cluster itself puts into a backup
 */
export async function inThePast<T>(
  { name, backupFolder, copies = [], env = process.env }: HistoryTarget,
  entry: Readonly<Record<string, unknown>>,
  run: (cluster: PastCluster) => Promise<T>,
  redate?: (source: BackupSource, time: Date) => Promise<BackupSource>,
): Promise<T> {
  const cluster = await resolveEntry(name, { ...entry, backupFolder }, env);
  const { path: state, remove } = await temporaryFolder('history');
  const options = { activities: join(state, 'activities'), state, by: 'history', env };
  const operations = createOperations(options);
  let newest = 0;

  const past: PastCluster = {
    backUp: (time, { label, pin, scope } = {}) =>
      withClusterDependencies(cluster, options, silentLog, async (deps) => {
        const start = deps.adapter.backup?.bind(deps.adapter);
        if (redate && start)
          deps.adapter.backup = async (...args) => redate(await start(...args), time);
        const origin = { kind: 'schedule', schedule: '1d' } as const;
        const choices = {
          ...(label === undefined ? { origin } : { label }),
          ...defined({ scope }),
        };
        const { backup } = await backUp(deps, choices, contextAt(time.getTime()));
        if (backup === undefined) throw new Error(`${name} stores its backups on the platform.`);
        const { id } = backup.manifest;
        if (pin) await deps.backupFolder.update(id, (manifest) => ({ ...manifest, pin }));
        newest = Math.max(newest, time.getTime());
        return backup.manifest;
      }),

    acknowledge: ({ id, inventory = { stored: {} } }) =>
      withClusterDependencies(cluster, options, silentLog, async (deps) => {
        const accepted = withAcknowledgement(inventory, {
          places: inventory.lacking ?? [],
          how: 'once',
        });
        await deps.backupFolder.update(id, (manifest) => ({ ...manifest, inventory: accepted }));
      }),

    async rehearse({ id, created }) {
      const source = { kind: 'backup', backupFolder, id } as const;
      const { result, message } = await operations.rehearse(
        { source, decryption: cluster.decryption },
        contextAt(Date.parse(created) + 5 * MINUTE),
      );
      if (result !== 'ok') throw new Error(message);
    },
  };

  try {
    const result = await run(past);
    if (copies.length === 0) return result;
    const reports = await operations.copyBackups(
      { backupFolder, cluster: name, targets: copies.map((to) => ({ to })), encryption: 'none' },
      contextAt(Math.min(newest + MINUTE, Date.now())),
    );
    const error = reports?.find((report) => report.error)?.error;
    if (error !== undefined) throw fromErrorInfo(error);
    return result;
  } finally {
    await remove();
  }
}

/** Returns a context whose clock starts at that time, and runs. */
function contextAt(time: number): RunContext {
  const offset = time - Date.now();
  const clock = { now: () => new Date(Date.now() + offset) };
  return { signal: new AbortController().signal, clock, log: silentLog, progress: () => undefined };
}

async function resolveEntry(
  name: string,
  entry: { backupFolder: string },
  env: NonNullable<HistoryTarget['env']>,
) {
  const { backupFolder } = entry;
  const { clusters, problems } = parseConfig(
    JSON.stringify({ clusters: { [name]: entry } }),
    join(backupFolder, 'cluster-backup.jsonc'),
    { systems, defaultBackupFolder: backupFolder },
  );
  const [config] = clusters;
  const system = config && systemById(config.system);
  if (config === undefined || system === undefined) throw new Error(JSON.stringify(problems));
  return resolveCluster(config, system, ({ reference }) =>
    Promise.resolve('env' in reference ? env[reference.env] : undefined),
  );
}
