import { halfRestoredText } from '../../../core/backups/halfRestored';
import { coreErrors, isCancellation, messageOf, unlessCancelled } from '../../../core/errors';
import type { HostedBackup } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, info, warning } from '../../../core/model/planLines';
import type { BackupPlan, BackupRequest, RunContext } from '../../../core/ports';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { ensureEnvironmentReady } from '../environments/activate';
import { runActivity } from '../api/activities';
import type { UpsunApi } from '../api/upsunApi';
import { toHostedBackup, createdAtMs } from './backupState';
import type { UpsunConnections } from '../api/connections';
import {
  describeEnvironment,
  resolveEnvironment,
  lacksBackupLink,
  offersOperation,
  readEnvironmentWithLinks,
  selectEnvironments,
} from '../environments/environments';
import { upsunErrors } from '../errors';
import { environmentStateLine } from '../environments/stateLine';
import { BACKUP_ACTIVITY } from '../api/activityTypes';
import { BackupMarks, rememberSafetyBackup } from './backupMarks';
import { removeUpsunBackup } from './deleteBackup';
import { countedBackups, limitsOf, planRoom } from './limits';
import { backupLabel, planQuota } from './quota';
import { unknownPinsLine } from './unknownPins';
import type { Environment, ProjectSettings, UpsunActivity, UpsunBackup } from '../api/apiSchemas';

export const CONSISTENT_MODE = 'consistent';

/** If the backups can't be listed, a new backup may replace any of them. */
const DISPLACES_ANY = { code: 'upsun.limitUnknown', isLimitKnown: false };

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
  const settings = tryReadSettings(api, signal);
  // It is awaited later. This prevents an unhandled rejection until then.
  settings.catch(() => undefined);
  const all = await api.environments(signal);
  const listed = resolveEnvironment(all, request.on, upsun.connection.environments);
  const { id } = listed;
  const unknown = `It is not known whether an older backup of ${id} will be deleted`;
  const marks = await BackupMarks.read(upsun, signal);
  const [environment, { line, displaces }] = await Promise.all([
    lacksBackupLink(listed) ? readEnvironmentWithLinks(api, id, signal) : listed,
    api.backups(id, signal).then(
      async (backups) => planQuota(marks.markAll(backups, id), await settings, listed),
      unlessCancelled((why) => ({
        line: warning('upsun.limitUnknown', unknown, `Its backups could not be listed: ${why}`),
        displaces: DISPLACES_ANY,
      })),
    ),
  ]);
  const { shown } = selectEnvironments(all, upsun.connection.environments);
  return {
    items: applicableLines(
      environmentStateLine(environment, request.answers, 'backed up'),
      modeLine(request.mode, environment),
      line,
      unknownPinsLine(marks.pinsError, displaces, request.answers),
      info(
        'upsun.staysThere',
        'The backup is stored on the platform and can’t be downloaded',
        // As users found (platformsh/platformsh-docs#3529).
        `It contains the code and data of ${environment.id}. It is deleted with the environment, or earlier if it expires, somebody deletes it or a newer backup replaces it.`,
      ),
    ),
    ...(displaces && { displaces }),
    on: environment.id,
    candidates: shown.map((each) => ({ name: each.id, description: describeEnvironment(each) })),
  };
}

/** Reads the project's settings, or returns undefined on failure. The plan then reports an unknown limit. */
export function tryReadSettings(
  api: UpsunApi,
  signal: AbortSignal,
): Promise<ProjectSettings | undefined> {
  return api.readSettings(signal).catch(unlessCancelled(() => undefined));
}

/** Returns the plan line about the effect on the site. */
function modeLine(mode: string, { id }: Pick<Environment, 'id'>): PlanLine {
  return mode === CONSISTENT_MODE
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
const MAX_POLLS = 6;
const POLL_INTERVAL_MS = 500;
const MARK_TIMEOUT_MS = 20_000;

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
  const { id } = resolveEnvironment(all, request.on, upsun.connection.environments);
  const environment = await ensureEnvironmentReady(api, id, request.answers, context);
  const href = environment._links['#backup'];
  if (href === undefined || !offersOperation(environment, 'backup')) {
    throw upsunErrors.notOffered({
      message: `${api.where} does not allow a backup of ${id}, although it is active and idle: the user of the API token lacks the role.`,
    });
  }
  if (request.label !== undefined && request.label !== '') {
    log.warn(`The label "${request.label}" is left out: the platform does not support labels.`);
  }
  const marks = await BackupMarks.read(upsun, signal);
  const existing = await api.backups(id, signal).catch(unlessCancelled(() => undefined));
  const marked = marks.markAll(existing ?? [], id);
  const settings = await tryReadSettings(api, signal);
  const displaces = existing ? planQuota(marked, settings, environment).displaces : DISPLACES_ANY;
  const doubt = unknownPinsLine(marks.pinsError, displaces, request.answers);
  if (doubt?.severity === 'blocker')
    throw coreErrors.backupBlocked({ message: `${doubt.title}.`, next: doubt.detail ?? '' });
  if (doubt) log.warn(`${doubt.title}.`);
  const limits = limitsOf(settings, environment);
  const room = planRoom(countedBackups(marked), limits, request.restoring);
  for (const spare of limits.manualCount === 0 ? [] : room.deletedFirst) {
    await removeUpsunBackup(upsun, spare, context);
    log.info(`Deleted ${backupLabel(spare)} to stay within the platform's limit.`);
  }
  const ended = await runActivity(api, context, {
    subject: `the backup of ${id}`,
    path: api.path(href),
    body: { safe: request.mode === CONSISTENT_MODE },
    type: BACKUP_ACTIVITY,
    environment: id,
  });
  const created = await readCreatedBackup(api, id, ended, signal).catch((error: unknown) => {
    if (!isCancellation(error)) throw error;
    throw coreErrors.cancelled({
      message: `Cancelled too late: the backup of ${id} was already made.`,
      next: 'To see it, list the backups.',
      cause: error,
    });
  });
  // The backup exists now, so cancelling must not keep it from being marked.
  if (request.purpose === 'safety')
    await rememberSafetyBackup(api, created.id, AbortSignal.timeout(MARK_TIMEOUT_MS)).catch(
      (error: unknown) =>
        log.warn(
          `Other machines will not show ${created.id} as a safety backup: ${messageOf(error)}`,
        ),
    );
  const isNamed = ended.some(({ payload }) => payload?.backup_name === created.id);
  const backup = marks.mark(toHostedBackup(created, environment));
  if (backup.halfRestored) log.warn(`The new backup: ${halfRestoredText(backup.halfRestored)}`);
  return { ...backup, ...(!isNamed && { isGuessed: true }) };
}

/** Reads the new backup, which its activity names. */
async function readCreatedBackup(
  api: UpsunApi,
  environment: string,
  activities: readonly UpsunActivity[],
  signal: AbortSignal,
): Promise<UpsunBackup> {
  const [name] = activities.flatMap(({ payload }) => payload?.backup_name ?? []);
  const startedAt = activities.flatMap(({ created_at: at }) => at ?? []).sort()[0] ?? '';
  for (let poll = 1; ; poll++) {
    const created =
      name === undefined
        ? newestManualSince(await api.backups(environment, signal), startedAt)
        : await api.backup(environment, name, signal);
    if (created !== undefined) return created;
    if (poll === MAX_POLLS) break;
    await sleepUnlessCancelled(POLL_INTERVAL_MS, signal);
  }
  throw upsunErrors.unknownBackup({
    message: `${api.where} reports that the backup of ${environment} succeeded, but does not list it${name === undefined ? '' : ` (${name})`}.`,
  });
}

/** Finds the newest manual backup since a time. Used if the activity names no backup. */
function newestManualSince(
  backups: readonly UpsunBackup[],
  since: string,
): UpsunBackup | undefined {
  const from = Date.parse(since) || 0;
  return backups
    .filter((backup) => backup.automated !== true && createdAtMs(backup) >= from)
    .sort((a, b) => createdAtMs(b) - createdAtMs(a))[0];
}
