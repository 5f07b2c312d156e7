import pLimit from 'p-limit';
import { isCancellation, toErrorInfo, unlessCancelled } from '../../../core/errors';
import type { HostedRef, HostedBackup, HostedListing } from '../../../core/model/model';
import type { PlatformRestore, RunContext } from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
import { toHostedBackup, newestFirst, activityToHostedBackup } from './backupState';
import type { UpsunConnections } from '../api/connections';
import {
  defaultEnvironment,
  describeEnvironment,
  selectEnvironments,
} from '../environments/environments';
import { platformScheduleOf } from '../policy/platformSchedule';
import type { Environment, UpsunActivity, UpsunBackup } from '../api/apiSchemas';
import { BACKUP_ACTIVITY, RESTORE_ACTIVITY, RUNNING_STATES } from '../api/activityTypes';
import { limitsOf, withLifetimes } from './limits';
import { BackupMarks } from './backupMarks';

const isRunning = ({ state }: UpsunActivity) => RUNNING_STATES.includes(state);
/** Without a count, the API returns only a few activities. */
const MAX_ACTIVITIES = 100;

/** The backups of each environment, or the error if an environment could not be queried. */
export interface EnvironmentBackups {
  environments: Environment[];
  /** By the id of the environment. */
  backups: ReadonlyMap<string, UpsunBackup[]>;
  failures: ReadonlyMap<string, Error>;
  warnings: string[];
}

/**
 * Lists the backups of all environments, a few environments at a time.
 *
 * @throws the first error, if no environment could be queried
 */
export async function readEnvironmentBackups(
  upsun: UpsunConnections,
  context: RunContext,
): Promise<EnvironmentBackups> {
  const { signal } = context;
  const api = await upsun.api();
  const all = await api.environments(signal);
  const { shown, warnings: missing } = selectEnvironments(all, upsun.connection.environments);
  const limit = pLimit(upsun.connection.parallel);
  const backups = new Map<string, UpsunBackup[]>();
  const failures = new Map<string, Error>();
  let done = 0;
  await Promise.all(
    shown.map(({ id }) =>
      limit(async () => {
        try {
          // A separate signal for each request, because many listeners on one signal look like a leak.
          backups.set(id, await api.backups(id, AbortSignal.any([signal])));
        } catch (error) {
          // Queued requests do not start either: the same signal aborts them.
          if (isCancellation(error)) throw error;
          failures.set(id, asError(error));
        }
        done++;
        const phase = 'Listing the backups of the environments';
        context.progress({ phase, done, total: shown.length, unit: 'records' });
      }),
    ),
  );
  const [first] = failures.values();
  if (first !== undefined && failures.size === shown.length) throw first;
  const warnings = [
    ...missing,
    ...[...failures].map(([id, { message }]) => `Backups of ${id} are missing here: ${message}`),
  ];
  return { environments: shown, backups, failures, warnings };
}

/** Lists the backups of the shown environments, and marks those that are being made or restored. */
export async function listUpsunBackups(
  upsun: UpsunConnections,
  context: RunContext,
): Promise<HostedListing> {
  const api = await upsun.api();
  const filter = {
    types: [BACKUP_ACTIVITY, RESTORE_ACTIVITY],
    states: RUNNING_STATES,
    count: MAX_ACTIVITIES,
  };
  const [listing, running, settings, marks] = await Promise.all([
    readEnvironmentBackups(upsun, context),
    api
      .activities(filter, context.signal)
      .catch(unlessCancelled((why) => `Backups in progress are not shown: ${why}`)),
    api.readSettings(context.signal).catch(unlessCancelled(() => undefined)),
    BackupMarks.read(upsun, context.signal),
  ]);
  const { environments, backups, warnings } = listing;
  const activities = Array.isArray(running) ? running.filter(isRunning) : [];
  const shown = new Set(environments.map(({ id }) => id));
  const rows = environments.flatMap((environment) => {
    const marked = (backups.get(environment.id) ?? []).map((backup) =>
      marks.mark(toHostedBackup(backup, environment, findRestoreActivity(activities, backup.id))),
    );
    return withLifetimes(marked, limitsOf(settings, environment));
  });
  const listedIds = new Set(rows.map(({ id }) => id));
  const inProgress = activities
    .filter(
      ({ type, environments: environmentIds }) =>
        type === BACKUP_ACTIVITY && (environmentIds ?? []).some((id) => shown.has(id)),
    )
    .map((activity): HostedBackup => activityToHostedBackup(activity))
    .filter(({ id }) => !listedIds.has(id));
  const main = defaultEnvironment(environments);
  const schedule = main && platformScheduleOf(settings, main);
  const failure = main && listing.failures.get(main.id);
  const { error: unread } = marks;
  if (unread) warnings.push(`Pins and half-restored data may not be marked: ${unread.message}`);
  // A role that may never read variables must still be able to schedule.
  const error = failure ? toErrorInfo(failure) : unread?.code !== 'upsun.denied' && unread;
  return {
    ...(main && {
      mainGroup: {
        id: main.id,
        ...(schedule && { schedule }),
        ...(error && { error }),
      },
    }),
    ...(marks.pinsError && { hasUnknownPins: true }),
    groups: environments
      .filter(({ id }) => backups.has(id))
      .map((environment) => ({
        id: environment.id,
        description: describeEnvironment(environment),
      })),
    backups: newestFirst([...inProgress, ...rows]),
    warnings: [...warnings, ...(Array.isArray(running) ? [] : [running])],
  };
}

function findRestoreActivity(
  activities: readonly UpsunActivity[],
  id: string,
): UpsunActivity | undefined {
  return activities.find(
    ({ type, payload }) => type === RESTORE_ACTIVITY && payload?.backup_name === id,
  );
}

export async function listUpsunRestores(
  upsun: UpsunConnections,
  { id }: HostedRef,
  { signal }: RunContext,
): Promise<PlatformRestore[]> {
  const api = await upsun.api();
  const all = await api.activities({ types: [RESTORE_ACTIVITY], count: MAX_ACTIVITIES }, signal);
  return all
    .filter(({ payload }) => payload?.backup_name === id)
    .map((activity) => {
      const ended = activity.result === 'success' ? 'done' : 'failed';
      return { id: activity.id, state: isRunning(activity) ? 'running' : ended };
    });
}
