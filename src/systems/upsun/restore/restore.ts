import { halfRestoredText } from '../../../core/backups/halfRestored';
import { isGoodOnPlatform } from '../../../core/backups/platformBackups';
import { applicableEntries } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import type { HostedBackup } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import {
  applicableLines,
  blocker,
  info,
  unlessAccepted,
  warning,
} from '../../../core/model/planLines';
import type { HostedRestoreLines, HostedRestoreRequest, RunContext } from '../../../core/ports';
import { ensureEnvironmentReady } from '../environments/activate';
import { runActivity } from '../api/activities';
import type { UpsunApi } from '../api/upsunApi';
import { CONSISTENT_MODE, tryReadSettings } from '../hosted/createBackup';
import { toHostedBackup, checkRestorable } from '../hosted/backupState';
import type { UpsunConnections } from '../api/connections';
import { isActive, lacksBackupLink, readEnvironmentWithLinks } from '../environments/environments';
import { upsunErrors } from '../errors';
import { findUpsunBackup, type FoundBackup } from '../hosted/findBackup';
import { environmentStateLine } from '../environments/stateLine';
import { encodePath } from '../api/links';
import { RESTORE_ACTIVITY } from '../api/activityTypes';
import { BackupMarks, SAFETY_VARIABLE } from '../hosted/backupMarks';
import { isProtected, limitsOf } from '../hosted/limits';
import {
  forecastQuota,
  backupsAtRisk,
  backupLabel,
  planQuota,
  quotaLine,
  type QuotaForecast,
} from '../hosted/quota';
import {
  codeLines,
  invalidAnswerLines,
  resolveRestoreTarget,
  restoreBody,
  type RestoreTarget,
  targetLines,
} from './answers';
import { isForRehearsals, isTemporaryName } from './rehearsal';
import { turnOffMail } from './rehearsalEffects';
import type { Environment, ProjectSettings } from '../api/apiSchemas';

/**
 * Plans a restore: its target, what is replaced, and whether a safety backup is possible without replacing the backup
 * to be restored.
 *
 * @throws `upsun.unknownBackup`, and the API's errors
 */
export async function planUpsunRestore(
  upsun: UpsunConnections,
  { ref, choices, safetyBackup }: HostedRestoreRequest,
  context: RunContext,
): Promise<HostedRestoreLines> {
  const { signal } = context;
  const api = await upsun.api();
  const answers = choices.answers ?? {};
  const [found, all, settings, marks] = await Promise.all([
    findUpsunBackup(upsun, ref, context),
    api.environments(signal),
    tryReadSettings(api, signal),
    BackupMarks.read(upsun, signal),
  ]);
  const { backup, environment: sourceId } = found;
  const source = all.find(({ id }) => id === sourceId) ?? sourceId;
  const target = resolveRestoreTarget(answers, sourceId, all);
  if (target.existing !== undefined && lacksBackupLink(target.existing)) {
    target.existing = await readEnvironmentWithLinks(api, target.existing.id, signal);
  }
  const safety = await planSafetyBackup(api, target, found, { settings, marks, choices }, signal);
  const { existing } = target;
  const restorability = checkRestorable(backup);
  const makesSafetyBackup = safetyBackup && safety.why === undefined;
  const hosted = marks.mark(toHostedBackup(backup, source));
  const replaced = marks.unfinished.filter(({ environment }) => environment === target.id);
  return {
    backup: hosted,
    endsRecords: hosted.halfRestored ? [] : replaced.map(({ recordId }) => recordId),
    items: applicableLines(
      halfRestoredLine(hosted, marks),
      restorability !== true &&
        blocker('upsun.notRestorable', "The backup can't be restored", restorability),
      ...targetLines(target, answers, sourceId, all),
      ...invalidAnswerLines(answers),
      existing === undefined
        ? costLine(target)
        : environmentStateLine(existing, answers, 'restored to'),
      existing && replacedLine(hosted, existing, answers['code'] !== 'no'),
      ...codeLines(backup, answers, settings?.sizing_api_enabled === true),
      missingBranchLine(target, all),
      existing?.enable_smtp === true &&
        isForRehearsals(existing) &&
        info('upsun.mailOff', `The outgoing mail of ${existing.id} is turned off first`),
      ...(makesSafetyBackup ? safety.items : []),
    ),
    ...(target.id !== undefined && {
      safety: {
        mode: CONSISTENT_MODE,
        on: target.id,
        restoring: backup.id,
        ...(existing?.status === 'paused' && { answers: { resume: 'yes' } }),
      },
    }),
    ...defined({ noSafetyBackup: safety.why }),
    ...(!hasData(existing) && { needsNoSafetyBackup: true }),
  };
}

function halfRestoredLine(
  { halfRestored }: HostedBackup,
  { error }: BackupMarks,
): PlanLine | undefined {
  if (error)
    return warning(
      'upsun.halfRestoredUnknown',
      'It is not known whether this backup was made during an unfinished restore',
      error.message,
    );
  return (
    halfRestored &&
    warning(
      'upsun.halfRestoredBackup',
      'This backup was made during an unfinished restore',
      `${halfRestoredText(halfRestored)} Select another backup, unless you need exactly this data.`,
      { destructive: true, prominent: true },
    )
  );
}

/** Resources are billed by use (upsun.com/pricing), and fixed plans limit the number of environments. */
function costLine({ id }: RestoreTarget): PlanLine | undefined {
  if (id === undefined) return undefined;
  return warning(
    'upsun.costs',
    `${id} is a new environment, and may cost money until it is deleted`,
    'It uses resources of the project, like every other environment.',
  );
}

function replacedLine(
  backup: HostedBackup,
  { id, type }: Environment,
  withCode: boolean,
): PlanLine {
  const { group: sourceId = id } = backup;
  const replaced = withCode ? 'data and deployed code' : 'data';
  const other = id === sourceId ? '' : ` by a backup of ${sourceId}`;
  const loss =
    id === sourceId
      ? `Data written since ${backupLabel(backup)} is lost.`
      : `All data that ${id} has now is lost, however old it is.`;
  return warning(
    'upsun.replaces',
    `All ${replaced} of ${id} (${type ?? 'type unknown'}) are replaced${other}`,
    `${loss} The site does not respond until it is deployed again.`,
    { destructive: true },
  );
}

/** With a source integration, the platform immediately deletes an environment that has no branch. */
function missingBranchLine(
  { id, existing }: RestoreTarget,
  all: readonly Environment[],
): PlanLine | undefined {
  const hasRemote = ({ has_remote: remote }: Environment) => remote === true;
  if (id === undefined || !all.some(hasRemote)) return undefined;
  if (existing !== undefined && hasRemote(existing)) return undefined;
  return warning(
    'upsun.noBranch',
    `The project uses an external repository, which has no branch ${id}`,
    'With a source integration (GitHub, GitLab, Bitbucket), the platform immediately deletes an environment without a branch. First push a branch with this name.',
  );
}

/** A deactivation deletes an environment's data. A pause keeps it. */
function hasData(environment: Environment | undefined): boolean {
  return environment !== undefined && environment.status !== 'inactive';
}

interface SafetyFacts extends Pick<HostedRestoreRequest, 'choices'> {
  settings: ProjectSettings | undefined;
  marks: BackupMarks;
}

const MAKE_ROOM =
  'Delete a manual backup that you do not need, or set a higher number of them in the retention settings.';

/** Plans the safety backup: returns its plan lines, or the reason why it is not possible. */
async function planSafetyBackup(
  api: UpsunApi,
  { id, existing }: RestoreTarget,
  { backup, environment: sourceId, environmentBackups }: FoundBackup,
  { settings, marks, choices }: SafetyFacts,
  signal: AbortSignal,
): Promise<{ items: PlanLine[]; why?: string }> {
  const none = (why: string) => ({ items: [], why });
  if (id === undefined || existing === undefined) {
    return none('The target is a new environment, so no data is replaced.');
  }
  if (!isActive(existing) && existing.status !== 'paused') {
    return none(`${id} is not active, so it can’t be backed up.`);
  }
  if (lacksBackupLink(existing)) {
    return none(
      `The platform does not allow a backup of ${id}: the user of the API token lacks the role.`,
    );
  }
  const backups = id === sourceId ? environmentBackups : await api.backups(id, signal);
  const marked = marks.markAll(backups, id);
  const quota = forecastQuota(marked, limitsOf(settings, existing), backup.id);
  if (quota.kind === 'keepsNone') {
    return none(
      `The retention settings keep no manual backups of ${id}. Set a higher number in them.`,
    );
  }
  const atRisk = backupsAtRisk(quota);
  const isAtRisk = (kept?: { id: string }) => atRisk.some((other) => other.id === kept?.id);
  const needed = atRisk.find(isProtected);
  const [loss] = applicableEntries([
    isAtRisk(backup) && 'the backup that you want to restore',
    isAtRisk(marks.good(backups, id)[0]) && 'the newest restorable backup',
    needed && (needed.pinned ? 'a pinned backup' : 'a backup that an unfinished restore needs'),
  ]);
  if (loss !== undefined) {
    const [replaces, why] =
      quota.kind === 'evicts'
        ? ['would replace', quota.limitsText]
        : ['might replace', 'The platform does not report how many manual backups it keeps.'];
    return none(`It ${replaces} ${loss}. ${why} ${MAKE_ROOM}`);
  }
  if (marks.pinsError && planQuota(marked, settings, existing).displaces) {
    const why = `the pins could not be read: ${marks.pinsError.message}`;
    return none(`It might replace a pinned backup, because ${why}`);
  }
  return {
    items: [
      info(
        'upsun.safetyBackup',
        `A safety backup of ${id} is made first, in mode "consistent"`,
        `This pauses its site for 15 to 30 seconds, so that all data is from the same moment. The backup's ID is added to the project variable ${SAFETY_VARIABLE}.`,
      ),
      roomLine(quota, id, choices.accept),
    ],
  };
}

/** Whoever asks for a restore has not chosen to lose a backup that they could restore instead. */
function roomLine(quota: QuotaForecast, environment: string, accept?: string[]): PlanLine {
  const line = quotaLine(quota, environment, 'The safety backup');
  if (!backupsAtRisk(quota).some(isGoodOnPlatform)) return line;
  return unlessAccepted({ ...line, severity: 'blocker', acceptable: true }, accept);
}

/**
 * Restores a backup to the chosen environment, and waits until the restore ends.
 *
 * @returns the backup as it is listed afterwards
 * @throws `upsun.refused` if the backup can't be restored, `upsun.inactive`, and the errors of `runActivity`
 */
export async function restoreUpsunBackup(
  upsun: UpsunConnections,
  { ref, choices }: HostedRestoreRequest,
  context: RunContext,
): Promise<HostedBackup> {
  const { signal } = context;
  const api = await upsun.api();
  const answers = choices.answers ?? {};
  const [{ backup, environment: sourceId }, all] = await Promise.all([
    findUpsunBackup(upsun, ref, context),
    api.environments(signal),
  ]);
  const restorability = checkRestorable(backup);
  const target = resolveRestoreTarget(answers, sourceId, all);
  const { id } = target;
  if (restorability !== true || id === undefined) {
    const why = restorability === true ? 'The new environment has no name.' : restorability;
    throw upsunErrors.refused({ message: `The backup can't be restored: ${why}` });
  }
  if (target.existing !== undefined) {
    // An activation already deploys the apps, with the data of the parent.
    if (isForRehearsals(target.existing)) await turnOffMail(api, id, context);
    await ensureEnvironmentReady(api, id, answers, context);
  }
  const href = backup._links['#restore'];
  const path = `${api.environment(sourceId)}${encodePath('backups', backup.id)}/restore`;
  await runActivity(api, context, {
    subject: `the restore to ${id}`,
    path: href === undefined ? path : api.path(href),
    body: restoreBody({ ...target, id }, answers),
    type: RESTORE_ACTIVITY,
    affectedEnvironment: id,
  });
  if (isTemporaryName(id)) await turnOffMail(api, id, context);
  const after = await api.backup(sourceId, backup.id, signal).catch((error: unknown) => {
    // The restore has succeeded. Only the backup's current state is unknown.
    context.log.warn(`The backup could not be read afterwards: ${String(error)}`);
    return undefined;
  });
  const source = all.find((each) => each.id === sourceId) ?? sourceId;
  return toHostedBackup(after ?? backup, source);
}
