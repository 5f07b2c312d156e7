import { coreErrors, isCancellation, unlessCancelled } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import type { PlanLine } from '../../core/plan';
import { applying, info, warning } from '../../core/planLines';
import type { BackupPlan, BackupRequest, RunContext } from '../../core/ports';
import { pauseFor } from '../shared/retry';
import { readyEnvironment } from './activate';
import { carryOut } from './activities';
import type { UpsunApi } from './api';
import { backupRow, madeAt } from './backupRows';
import type { UpsunConnections } from './connection';
import {
  described,
  environmentOf,
  lacksOffer,
  offers,
  readOffering,
  shownOf,
} from './environments';
import { upsunErrors } from './errors';
import { stateLine } from './lines';
import { BACKUP } from './listing';
import { forecast, quotaLine } from './quota';
import type { Environment, Kept, UpsunActivity, UpsunBackup } from './wire';

export const CONSISTENT = 'consistent';

/**
 * Plans a backup: which environment, whether its site pauses, and which older backup is deleted.
 *
 * @throws `upsun.unknownEnvironment`, and the API's errors
 */
export async function planUpsunBackup(
  upsun: UpsunConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupPlan> {
  const { signal } = context;
  const api = await upsun.api();
  const kept = keptIn(api, signal);
  // It is awaited later. This prevents an unhandled rejection until then.
  kept.catch(() => undefined);
  const all = await api.environments(signal);
  const listed = environmentOf(all, request.on, upsun.connection.environments);
  const { id, type } = listed;
  const unknown = `It is not known whether an older backup of ${id} will be deleted`;
  const [environment, quota] = await Promise.all([
    lacksOffer(listed) ? readOffering(api, id, signal) : listed,
    api.backups(id, signal).then(
      async (backups) => quotaLine(forecast(backups, await kept, type), id),
      unlessCancelled((why) =>
        warning('upsun.limitUnknown', unknown, `Its backups could not be listed: ${why}`),
      ),
    ),
  ]);
  const { shown } = shownOf(all, upsun.connection.environments);
  return {
    items: applying(
      stateLine(environment, request.answers, 'backed up'),
      modeLine(request.mode, environment),
      quota,
      info(
        'upsun.staysThere',
        'The backup is stored on the platform and can’t be downloaded',
        // As users found (platformsh/platformsh-docs#3529).
        `It contains the code and data of ${environment.id}. It is deleted with the environment, or earlier if it expires, somebody deletes it or a newer backup replaces it.`,
      ),
    ),
    on: environment.id,
    candidates: shown.map((each) => ({ name: each.id, description: described(each) })),
  };
}

/** Reads the project's settings, or returns undefined on failure. The plan then reports an unknown limit. */
export function keptIn(api: UpsunApi, signal: AbortSignal): Promise<Kept | undefined> {
  return api.readKept(signal).catch(unlessCancelled(() => undefined));
}

/** Returns the plan line about the effect on the site. */
function modeLine(mode: string, { id }: Pick<Environment, 'id'>): PlanLine {
  return mode === CONSISTENT
    ? warning(
        'upsun.paused',
        `The site of ${id} is paused for 15 to 30 seconds`,
        'Requests wait during that time, and none is lost. Mode "live" does not pause the site.',
      )
    : info(
        'upsun.live',
        `The site of ${id} is not paused`,
        'Files written during the backup may be incomplete, and services may not be from the same moment.',
      );
}

/** A new backup may not be listed yet, so it is polled. */
const LOOKS = 6;
const PAUSE = 500;

/**
 * Backs up an environment, and waits until the backup ends. Activates the environment first if the user agreed.
 *
 * @throws `upsun.inactive`, `upsun.notOffered`, and the errors of `runActivity`
 */
export async function createUpsunBackup(
  upsun: UpsunConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<HostedBackup> {
  const { signal, log } = context;
  const api = await upsun.api();
  const all = await api.environments(signal);
  const { id } = environmentOf(all, request.on, upsun.connection.environments);
  const environment = await readyEnvironment(api, id, request.answers, context);
  const href = environment._links['#backup'];
  if (href === undefined || !offers(environment, 'backup')) {
    throw upsunErrors.notOffered({
      message: `${api.where} does not allow a backup of ${id}, although it is active and idle: the user of the API token lacks the role.`,
    });
  }
  if (request.label !== undefined && request.label !== '') {
    log.warn(`The label "${request.label}" is left out: the platform does not support labels.`);
  }
  const ended = await carryOut(api, context, {
    what: `the backup of ${id}`,
    path: api.path(href),
    body: { safe: request.mode === CONSISTENT },
    type: BACKUP,
    environment: id,
  });
  const made = await readMade(api, id, ended, signal).catch((error: unknown) => {
    if (!isCancellation(error)) throw error;
    throw coreErrors.cancelled({
      message: `Cancelled too late: the backup of ${id} was already made.`,
      next: 'To see it, list the backups.',
      cause: error,
    });
  });
  return backupRow(made, environment);
}

/** Reads the new backup, which its activity names. */
async function readMade(
  api: UpsunApi,
  environment: string,
  activities: readonly UpsunActivity[],
  signal: AbortSignal,
): Promise<UpsunBackup> {
  const [name] = activities.flatMap(({ payload }) => payload?.backup_name ?? []);
  const begun = activities.flatMap(({ created_at: at }) => at ?? []).sort()[0] ?? '';
  for (let look = 1; ; look++) {
    const made =
      name === undefined
        ? newestSince(await api.backups(environment, signal), begun)
        : await api.backup(environment, name, signal);
    if (made !== undefined) return made;
    if (look === LOOKS) break;
    await pauseFor(PAUSE, signal);
  }
  throw upsunErrors.unknownBackup({
    message: `${api.where} reports that the backup of ${environment} succeeded, but does not list it${name === undefined ? '' : ` (${name})`}.`,
  });
}

/** Finds the newest manual backup since a time. Used if the activity names no backup. */
function newestSince(backups: readonly UpsunBackup[], since: string): UpsunBackup | undefined {
  const from = Date.parse(since) || 0;
  return backups
    .filter((backup) => backup.automated !== true && madeAt(backup) >= from)
    .sort((a, b) => madeAt(b) - madeAt(a))[0];
}
