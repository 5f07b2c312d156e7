import { coreErrors, isCancellation } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import type { BackupRequest, RunContext } from '../../core/ports';
import { pauseFor } from '../shared/retry';
import { readyEnvironment } from './activate';
import { carryOut } from './activities';
import type { UpsunApi } from './api';
import { CONSISTENT } from './backupPlan';
import { backupRow, madeAt } from './backupRows';
import type { UpsunConnections } from './connection';
import { environmentOf, offers } from './environments';
import { upsunErrors } from './errors';
import { BACKUP } from './listing';
import type { UpsunActivity, UpsunBackup } from './wire';

/** A backup that was just made may not be listed yet. Milliseconds. */
const LOOKS = 6;
const PAUSE = 500;

/**
 * Has the platform back up an environment, activated first where the person agreed to that, and follows it to its end.
 *
 * @throws `upsun.inactive`, `upsun.notOffered`, what `carryOut` throws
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

/** The new backup: its activity names it. */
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

/** Where the activity names none: the newest that was made by hand since. */
function newestSince(backups: readonly UpsunBackup[], since: string): UpsunBackup | undefined {
  const from = Date.parse(since) || 0;
  return backups
    .filter((backup) => backup.automated !== true && madeAt(backup) >= from)
    .sort((a, b) => madeAt(b) - madeAt(a))[0];
}
