import { advise, terminalCommand } from '../../../core/advice';
import { resumeAdvice } from '../../../core/backups/halfRestored';
import type { HostedBackup } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, warning, info } from '../../../core/model/planLines';
import { type EarlierDeletion, earlierDeletions } from '../../../core/retention/forecast';
import { policyProblems } from '../../../core/config/retentionPolicy';
import { capitalised, counted, truncatedListText } from '../../../text/figures';
import { backupLabel } from '../hosted/quota';
import type { RetentionPolicy, RetainedBackup } from '../../../core/ports';
import type { BackupMarks } from '../hosted/backupMarks';
import { isProtected } from '../hosted/limits';

/** The facts about a change to the policy of one environment type. */
export interface ChangeFacts {
  cluster: string;
  kind: string;
  before: RetentionPolicy;
  after: RetentionPolicy;
  editable: true | string;
  /** Whether the change has no effect. */
  same: boolean;
  /** Undefined if the backups could not be read. */
  existing: readonly RetainedBackup[] | undefined;
  /** The project's backups with their marks, which decide whether a backup must stay. */
  marked: readonly HostedBackup[];
  marks: Pick<BackupMarks, 'pinnedIds' | 'pinsError' | 'unfinished' | 'error'>;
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
      unreadPinsBlocker(facts) ?? unreadBackupsBlocker(facts),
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
  return [...protectionBlockers(facts, sooner), ...deletions];
}

/** The platform does not read our marks, so only refusing the change keeps a backup that `isProtected`. */
function protectionBlockers(facts: ChangeFacts, sooner: readonly EarlierDeletion[]): PlanLine[] {
  if (sooner.length === 0) return [];
  const unreadPins = unreadPinsBlocker(facts);
  if (unreadPins !== undefined) return [unreadPins];
  const soonerIds = new Set(sooner.map(({ backup }) => backup.id));
  const deleted = facts.marked.filter(({ id }) => soonerIds.has(id));
  const mustStay = deleted.filter(isProtected);
  const pinnedIds = mustStay.filter(({ pinned }) => pinned).map(({ id }) => id);
  const neededIds = mustStay.filter(({ isNeeded }) => isNeeded).map(({ id }) => id);
  return applicableLines(
    pinnedIds.length > 0 && pinnedBlocker(pinnedIds),
    neededIds.length > 0 && neededBlocker(neededIds, facts.cluster),
    deleted.some(({ origin }) => origin === 'safety') && unreadRestoresBlocker(facts),
  );
}

function pinnedBlocker(ids: readonly string[]): PlanLine {
  const unpin = { ...terminalCommand('manage', 'unpin', ...ids), editorText: '"Unpin Backup"' };
  return blocker(
    'upsun.retentionPinned',
    `This change would delete ${counted(ids.length, 'pinned backup')}: ${truncatedListText(ids, MAX_NAMES)}`,
    advise`Keep more backups, or first unpin with ${unpin}. Backups on the platform can’t be downloaded. To keep the data of a backup, restore it to another environment, and make an Upsun export of that environment.`,
  );
}

function neededBlocker(ids: readonly string[], cluster: string): PlanLine {
  return blocker(
    'upsun.retentionNeeded',
    `This change would delete ${counted(ids.length, 'safety backup')} that an unfinished restore needs: ${truncatedListText(ids, MAX_NAMES)}`,
    advise`Keep more backups, or first end that restore. ${resumeAdvice(cluster)}`,
  );
}

function unreadPinsBlocker({ kind, marks: { pinsError } }: ChangeFacts): PlanLine | undefined {
  if (pinsError === undefined) return undefined;
  const next =
    pinsError.code === 'upsun.denied'
      ? "Use a token that may read the project's variables."
      : pinsError.next;
  return blocker(
    'upsun.retentionPinsUnknown',
    `This change may delete a pinned backup of ${kind}: the pins could not be read`,
    `${pinsError.message} ${next}`,
  );
}

/** Without the records of restores, no safety backup has `isNeeded`, although a restore may need it. */
function unreadRestoresBlocker({ kind, marks: { error } }: ChangeFacts): PlanLine | undefined {
  if (error === undefined) return undefined;
  return blocker(
    'upsun.retentionNeededUnknown',
    `This change would delete a safety backup of ${kind}, and it is not known whether an unfinished restore needs it`,
    `${error.message} ${error.next}`,
  );
}

/** If the backups could not be read, any of them may be deleted earlier. */
function unreadBackupsBlocker({ kind, marks }: ChangeFacts): PlanLine | undefined {
  const next = `Check that the token may list the backups of all environments of type ${kind}, then try again.`;
  if (marks.pinnedIds.length > 0) {
    const title = `This change may delete a pinned backup of ${kind}: the backups could not be read`;
    return blocker('upsun.retentionPinsUnknown', title, next);
  }
  if (marks.unfinished.length === 0 && marks.error === undefined) return undefined;
  const title = `This change may delete a safety backup of ${kind} that an unfinished restore needs: the backups could not be read`;
  return blocker('upsun.retentionNeededUnknown', title, next);
}

function deletionSummary(affected: readonly EarlierDeletion[], now: Date): string {
  const names = affected.map(
    ({ backup, after }) => `${backupLabel(backup)} ${dateOrImmediatelyText(after, now)}`,
  );
  return truncatedListText(names, MAX_NAMES);
}

function describeDeletion({ backup, before, after, why }: EarlierDeletion, now: Date): string {
  const date = (time: Date) => time.toISOString().slice(0, 10);
  const made = `${capitalised(backupLabel(backup))}, which is ${backup.automated ? 'automatic' : 'manual'},`;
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
