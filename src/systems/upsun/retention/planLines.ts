import { advise, terminalCommand } from '../../../core/advice';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, warning, info } from '../../../core/model/planLines';
import { type EarlierDeletion, earlierDeletions } from '../../../core/retention/forecast';
import { policyProblems } from '../../../core/config/retentionPolicy';
import { counted, truncatedListText } from '../../../text/figures';
import type { RetentionPolicy, RetainedBackup } from '../../../core/ports';
import type { BackupMarks } from '../hosted/backupMarks';

/** The facts about a change to the policy of one environment type. */
export interface ChangeFacts {
  kind: string;
  before: RetentionPolicy;
  after: RetentionPolicy;
  editable: true | string;
  /** Whether the change has no effect. */
  same: boolean;
  /** Undefined if the backups could not be read. */
  existing: readonly RetainedBackup[] | undefined;
  pins: Pick<BackupMarks, 'pinnedIds' | 'pinsError'>;
  now: Date;
}

/** How many names a title shows. The others are counted. */
const MAX_NAMES = 4;
const YEAR_MS = 366 * 86_400_000;

/** Returns the plan lines for a change of the retention. */
export function retentionPlanLines(facts: ChangeFacts): PlanLine[] {
  const { kind, before, after, editable, same } = facts;
  const items: PlanLine[] = [];
  if (editable !== true) {
    items.push(blocker('upsun.retentionLocked', editable));
  }
  for (const { severity, field, text } of policyProblems(after)) {
    const title = text.replace(/\.$/, '');
    const detail = `${severity === 'blocker' ? 'Correct' : 'In'} ${fieldText(field)}.`;
    items.push(
      (severity === 'blocker' ? blocker : warning)('upsun.retentionPolicy', title, detail),
    );
  }
  if (items.some(({ severity }) => severity === 'blocker')) return items;
  if (same) {
    const title = `Nothing would change: ${kind} already has these settings`;
    return [...items, blocker('upsun.retentionSame', title)];
  }
  if (before.schedules.length > 0 && after.schedules.length === 0) {
    const title = `No more automatic backups of ${kind} will be made`;
    items.push(warning('upsun.retentionNoSchedule', title));
  }
  return [...items, ...earlierDeletionLines(facts), EXPERIMENTAL_LINE];
}

function earlierDeletionLines(facts: ChangeFacts): PlanLine[] {
  const { kind, before, after, existing, now } = facts;
  if (existing === undefined) {
    const title = `It is not known which backups of ${kind} will be deleted earlier: they could not be read`;
    return applicableLines(
      pinBlocker(facts, undefined),
      warning('upsun.retentionUnknown', title, undefined, { destructive: true }),
    );
  }
  const time = { from: now, until: new Date(now.getTime() + YEAR_MS) };
  const sooner = earlierDeletions({ before, after }, existing, time);
  const environments = [...new Set(sooner.map(({ backup }) => backup.group))];
  const deletions = environments.map((environment) => {
    const affected = sooner.filter(({ backup }) => backup.group === environment);
    return warning(
      'upsun.retentionGoes',
      `${counted(affected.length, 'backup')} of ${environment ?? kind} will be deleted earlier: ${deletionSummary(affected, now)}`,
      `${affected.map((one) => describeDeletion(one, now)).join('. ')}. This is a forecast: the platform does not report when it deletes backups.`,
      { destructive: true },
    );
  });
  return applicableLines(sooner.length > 0 && pinBlocker(facts, sooner), ...deletions);
}

/**
 * The platform does not read our pins, so only refusing the change keeps a pinned backup.
 *
 * @param sooner undefined if the backups could not be read, so that any of them may be deleted earlier
 */
function pinBlocker(
  { kind, pins: { pinnedIds, pinsError } }: ChangeFacts,
  sooner: readonly EarlierDeletion[] | undefined,
): PlanLine | undefined {
  const mayDelete = `This change may delete a pinned backup of ${kind}`;
  if (pinsError !== undefined) {
    const next =
      pinsError.code === 'upsun.denied'
        ? "Use a token that may read the project's variables."
        : pinsError.next;
    const title = `${mayDelete}: the pins could not be read`;
    return blocker('upsun.retentionPinsUnknown', title, `${pinsError.message} ${next}`);
  }
  if (pinnedIds.length === 0) return undefined;
  if (sooner === undefined) {
    return blocker(
      'upsun.retentionPinsUnknown',
      `${mayDelete}: the backups could not be read`,
      `Check that the token may list the backups of all environments of type ${kind}, then try again.`,
    );
  }
  const ids = sooner.map(({ backup }) => backup.id).filter((id) => pinnedIds.includes(id));
  if (ids.length === 0) return undefined;
  const unpin = { ...terminalCommand('manage', 'unpin', ...ids), editorText: '"Unpin Backup"' };
  return blocker(
    'upsun.retentionPinned',
    `This change would delete ${counted(ids.length, 'pinned backup')}: ${truncatedListText(ids, MAX_NAMES)}`,
    advise`Keep more backups, or first unpin with ${unpin}. Backups on the platform can’t be downloaded. To keep the data of a backup, restore it to another environment, and make an Upsun export of that environment.`,
  );
}

function deletionSummary(affected: readonly EarlierDeletion[], now: Date): string {
  const names = affected.map(
    ({ backup, after }) => `${backup.id} ${dateOrImmediatelyText(after, now)}`,
  );
  return truncatedListText(names, MAX_NAMES);
}

function describeDeletion({ backup, before, after, why }: EarlierDeletion, now: Date): string {
  const date = (time: Date) => time.toISOString().slice(0, 10);
  const made = `${backup.id} (${backup.created.slice(0, 10)}, ${backup.automated ? 'automatic' : 'manual'})`;
  const deleted = dateOrImmediatelyText(after, now);
  const kept = before === undefined ? 'permanently' : `until ${date(before)}`;
  return `${made} will be deleted ${deleted}: ${why}. Currently it is kept ${kept}`;
}

function dateOrImmediatelyText(time: Date, now: Date): string {
  return time <= now ? 'immediately' : `on ${time.toISOString().slice(0, 10)}`;
}

const EXPERIMENTAL_LINE = info(
  'upsun.retentionExperimental',
  'The new settings are read again afterwards and compared',
  'The platform marks them as experimental and does not document how it merges changes, so all settings are sent.',
);

/** Names a field for messages: "schedule 2". */
function fieldText(field: string): string {
  const [, row] = /^schedules\.(\d+)/.exec(field) ?? [];
  if (row !== undefined) return `schedule ${Number(row) + 1}`;
  return field === 'maxBackups' ? 'the limit of all backups' : 'the limit of manual backups';
}
