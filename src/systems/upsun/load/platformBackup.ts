/* Without a superuser, most databases must be emptied before a load. Only the platform can save their files first. */
import { coreErrors, messageOf, rewordError } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model/model';
import type { ListedQuestion, PlanLine, PlannedChange } from '../../../core/model/plan';
import { blocker } from '../../../core/model/planLines';
import type { RunContext } from '../../../core/ports';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { shellWord } from '../../../text/escape';
import type { UpsunConnections } from '../api/connections';
import type { Survey } from '../export/survey';
import { BackupMarks } from '../hosted/backupMarks';
import { CONSISTENT_MODE, createUpsunBackup, tryReadSettings } from '../hosted/createBackup';
import { removeUpsunBackup } from '../hosted/deleteBackup';
import { backupLabel, planQuota, replacingAnswer, ROOM_ANSWER } from '../hosted/quota';

/** The codes of the changes that need such a backup. */
export const PLATFORM_BACKUP = { temporary: 'platformBackup', kept: 'keptPlatformBackup' };
const SKIP = { value: 'skip', label: 'Restore without a backup on the platform' };

/** The consent names the backups that are pushed out, so that it covers no others. */
export async function planPlatformBackup(
  { upsun, api, environment }: Survey,
  { answers }: RestoreChoices,
  signal: AbortSignal,
): Promise<{ isMade: boolean; blockers?: PlanLine[] }> {
  const answer = answers?.[ROOM_ANSWER];
  if (answer === SKIP.value) return { isMade: false };
  const marks = await BackupMarks.read(upsun, signal);
  const backups = marks.markAll(await api.backups(environment.id, signal), environment.id);
  const { line, displaces } = planQuota(backups, await tryReadSettings(api, signal), environment);
  if (displaces === undefined) return { isMade: true };
  const asking = (...options: (typeof SKIP)[]): { questions: ListedQuestion[] } => ({
    questions: [{ answer: ROOM_ANSWER, title: 'Backup on the platform', options }],
  });
  if (displaces.ids === undefined) {
    const detail = `${line.title}. Change that, or restore without a backup on the platform.`;
    const title = "The backup on the platform can't be made";
    return { isMade: true, blockers: [blocker('upsun.noRoom', title, detail, asking(SKIP))] };
  }
  const consent = { value: replacingAnswer(displaces.ids), label: line.title };
  if (answer === consent.value) return { isMade: true };
  const noRoom = blocker(
    'upsun.noRoom',
    'The backup on the platform may push out an older one',
    `${line.title}. Allow that, delete another backup, or restore without a backup on the platform.`,
    asking(consent, SKIP),
  );
  return { isMade: true, blockers: [noRoom] };
}

/** Makes the backup that the plan has announced, if any, and names it if the writing fails. */
export async function withPlatformBackup(
  upsun: UpsunConnections,
  survey: Survey,
  { changes, choices }: { changes: readonly PlannedChange[]; choices: RestoreChoices },
  write: () => Promise<void>,
  context: RunContext,
): Promise<void> {
  const isPlanned = (code: string) =>
    changes.some((one) => isActiveChange(one) && one.code === code);
  const cluster = shellWord(upsun.cluster.name);
  const on = survey.environment.id;
  // The safety backup of that restore has the half-restored data, so the cluster is at risk while it is the newest.
  const backUp = `"cluster-backup backup ${cluster} --mode ${CONSISTENT_MODE} --on ${shellWord(on)}"`;
  const writeOr = (advice: string) =>
    write().catch((error: unknown) => {
      throw rewordError(error, ({ message }) => ({ message: `${message} ${advice}` }));
    });
  if (!Object.values(PLATFORM_BACKUP).some(isPlanned))
    return writeOr(
      `If no export can be restored, restore a backup on the platform from before, and then run ${backUp}.`,
    );
  // The safety backup can have taken long.
  if ((await planPlatformBackup(survey, choices, context.signal)).blockers)
    throw coreErrors.planChanged({
      message: 'A backup on the platform would now push out another one. Nothing was changed.',
    });
  const request = { mode: CONSISTENT_MODE, on, purpose: 'safety' } as const;
  const backup = await createUpsunBackup(upsun, request, context).catch((error: unknown) => {
    throw rewordError(error, ({ message }) => ({
      message: `No backup was made on the platform, so nothing was changed. ${message}`,
      next: `Try again, or restore without it: answer ${ROOM_ANSWER}=${SKIP.value}.`,
    }));
  });
  const wayBack = `On the platform, ${backupLabel(backup)} has ${on} exactly as it was before the restore.`;
  context.log.info(wayBack);
  await writeOr(
    `${wayBack} To use it, run "cluster-backup restore ${shellWord(`${on}/${backup.id}`)} --to ${cluster}", and then ${backUp}.`,
  );
  if (isPlanned(PLATFORM_BACKUP.kept) || backup.isGuessed)
    context.log.warn(`${wayBack} It is kept.`);
  else
    await removeUpsunBackup(upsun, backup, context).catch((error: unknown) => {
      context.log.warn(`${wayBack} Delete it yourself: ${messageOf(error)}`);
    });
}
