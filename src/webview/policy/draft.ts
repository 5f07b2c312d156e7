import type { PolicyBackup } from '../../core/backups/policyBackup';
import { schedulesToKeep } from '../../core/retention/keepExisting';
import type { ShownPolicy } from '../../runtime/messages/policyMessages';
import type { EditedPolicy } from '../../core/config/editPolicy';
import { defined } from '../../core/util/defined';
import {
  compareIntervals,
  intervalProblem,
  parseInterval,
  type StorageKind,
} from '../../core/time/interval';
import { policyProblems, retentionPolicyOf } from '../../core/config/retentionPolicy';
import { isTimeZone } from '../../core/time/timeZone';
import type { RetentionOfKind, RetentionSchedule } from '../../core/ports';
import { zoneForNewSchedule } from '../../core/schedule/newScheduleZone';

/** The policy that is edited: a cluster's, or a platform's for one kind of environment. */
export interface PolicySubject extends Partial<RetentionOfKind> {
  id: string;
  storage: StorageKind;
  own?: EditedPolicy | undefined;
  inherited?: EditedPolicy | undefined;
}

export function subjectsOf({ at, settings, own, inherited }: ShownPolicy): PolicySubject[] {
  if (at === undefined) return [];
  const kinds = (settings?.kinds ?? []).map((kind): PolicySubject => ({
    ...kind,
    storage: 'platform',
    own: kind.policy,
  }));
  return [{ id: 'cluster', storage: 'backupFolder', own, inherited }, ...kinds];
}

/** The form's input, which may be invalid. The file's default applies if `rows` is missing or a field is empty. */
export interface PolicyDraft {
  rows?: ScheduleRow[] | undefined;
  lines: Partial<Record<PolicyField, string>>;
}

/** A schedule. The unit is empty if the interval could not be parsed. */
export interface ScheduleRow {
  every: string;
  unit: string;
  kept: string;
}

/** The label of each field, and its default. */
export const POLICY_FIELDS = {
  keepManual: ['Manual backups: a number, or an age such as 2w', 'all'],
  manualCount: ['Made by hand: keep the newest', 'all'],
  maxBackups: ['In total: keep at most', 'no limit'],
  timeZone: ['Time zone', 'UTC'],
  at: ['Time of day', '00:00'],
  jitter: ['Delay each run by up to', 'nothing'],
  mode: ['Mode', ''],
  retries: ['Retries after a failure', '5 times'],
  smallerBy: ['Smaller by more than (%)', '50'],
  every: ['Verify each backup every', 'never'],
  rate: ['Maximum read speed (MB per second)', '50'],
} as const;

export type PolicyField = keyof typeof POLICY_FIELDS;
const FIELD_NAMES = Object.keys(POLICY_FIELDS) as PolicyField[];

export function fieldLabel(
  line: PolicyField,
  { lines }: PolicyDraft,
  { inherited }: Pick<PolicySubject, 'inherited'>,
): string {
  const [label] = POLICY_FIELDS[line];
  if (line !== 'at') return label;
  return `${label} (${lines.timeZone || (inherited?.timeZone ?? POLICY_FIELDS.timeZone[1])})`;
}

export function toDraft({ own, storage }: Pick<PolicySubject, 'own' | 'storage'>): PolicyDraft {
  const values = { ...own, ...own?.verify };
  const rowOf = ({ interval, count }: RetentionSchedule): ScheduleRow => {
    const { number = interval, unit = '' } = parseInterval(interval, storage) ?? {};
    return { every: String(number), unit, kept: String(count) };
  };
  const lines = Object.fromEntries(FIELD_NAMES.map((line) => [line, String(values[line] ?? '')]));
  return { rows: own?.schedules?.map(rowOf), lines };
}

/** By the ID of their subject. */
export type Drafts = Partial<Record<string, PolicyDraft>>;

export const hasDrafts = (drafts: Drafts) => Object.values(drafts).some(Boolean);

/** Drafts that were stored as text. */
export function parseDrafts(text: string): Drafts {
  try {
    const stored = JSON.parse(text) as object;
    const drafts = Object.entries(stored) as [string, PolicyDraft][];
    return Object.fromEntries(
      drafts.map(([id, { rows, lines }]) => [
        id,
        { rows: Array.isArray(rows) ? rows : undefined, lines: { ...lines } },
      ]),
    );
  } catch {
    return {};
  }
}

export function isUnchanged(draft: PolicyDraft, subject: PolicySubject): boolean {
  const text = ({ rows, lines }: PolicyDraft) =>
    JSON.stringify([
      rows?.map(({ every, unit, kept }) => [every + unit, kept]),
      FIELD_NAMES.map((line) => lines[line] ?? ''),
    ]);
  return text(draft) === text(toDraft(subject));
}

export interface DraftValidation {
  /** By field: a name in `POLICY_FIELDS`, `schedules.0.interval` or `schedules.0.count`. */
  problems: Partial<Record<string, string>>;
  warnings: string[];
  /** Left out if there are problems. */
  edited?: EditedPolicy;
}

export function validateDraft(draft: PolicyDraft, subject: PolicySubject): DraftValidation {
  const { rows, lines } = draft;
  const { storage, inherited } = subject;
  const fieldProblems: DraftValidation['problems'] = {};
  rows?.forEach((row, at) => {
    fieldProblems[`schedules.${at}.interval`] = rowIntervalProblem(row);
    fieldProblems[`schedules.${at}.count`] = countProblem(row.kept);
  });
  // A limit that a platform has can be changed, but not removed.
  const required = storage === 'platform' ? toDraft(subject).lines : {};
  for (const line of FIELD_NAMES) {
    if (lines[line] || required[line]) fieldProblems[line] = fieldProblem(line, lines[line] ?? '');
  }
  if (lines.rate && !lines.every)
    fieldProblems['every'] = 'First set how often backups are verified.';
  const edited = draftToPolicy(draft, subject);
  const combinedProblems = policyProblems(retentionPolicyOf({ ...inherited, ...edited }), storage);
  for (const { severity, field, text } of combinedProblems) {
    if (severity === 'blocker') fieldProblems[field] ??= text;
  }
  const problems = defined(fieldProblems);
  if (Object.keys(problems).length > 0) return { problems, warnings: [] };
  return { problems, warnings: combinedProblems.map(({ text }) => text), edited };
}

function draftToPolicy(
  { rows, lines }: PolicyDraft,
  { own, inherited }: PolicySubject,
): EditedPolicy {
  // The form has no field for it, and a cluster's own `verify` replaces that of the file.
  const { downloadLimit } = own?.verify ?? inherited?.verify ?? {};
  const text = (line: PolicyField) => (lines[line] === '' ? undefined : lines[line]);
  const number = (line: PolicyField) => (lines[line] ? Number(lines[line]) : undefined);
  return defined({
    schedules: rows?.map((row) => ({ interval: row.every + row.unit, count: Number(row.kept) })),
    keepManual: number('keepManual') || text('keepManual'),
    manualCount: number('manualCount'),
    maxBackups: number('maxBackups'),
    timeZone: text('timeZone'),
    at: text('at'),
    jitter: text('jitter'),
    mode: text('mode'),
    retries: number('retries'),
    smallerBy: number('smallerBy'),
    verify: lines.every
      ? { every: lines.every, ...defined({ rate: number('rate'), downloadLimit }) }
      : undefined,
  });
}

function rowIntervalProblem({ every, unit }: ScheduleRow): string | undefined {
  if (unit === '') return `“${every}” is not a valid interval. Enter a number and choose a unit.`;
  if (every === '') return 'Enter a number, 1 or more.';
  return /^\d+$/.test(every) ? undefined : 'Enter digits only, and choose the unit next to it.';
}

function countProblem(text: string): string | undefined {
  if (text === '') return 'Enter a number.';
  return /^(0|[1-9]\d{0,5})$/.test(text) ? undefined : 'Enter a whole number of up to six digits.';
}

function fieldProblem(line: PolicyField, text: string): string | undefined {
  const number = /^(0|[1-9]\d{0,5})(\.\d{1,3})?$/.test(text) ? Number(text) : NaN;
  switch (line) {
    case 'keepManual':
      return /^(all|[1-9]\d{0,5})$/.test(text) ? undefined : intervalProblem(text, 'backupFolder');
    case 'manualCount':
    case 'maxBackups':
      return countProblem(text);
    case 'retries':
      return countProblem(text) ?? (number > 20 ? 'Enter 20 or less.' : undefined);
    case 'timeZone':
      return isTimeZone(text) ? undefined : 'Unknown time zone. Use a name such as Europe/Berlin.';
    case 'at':
      return /^([01]\d|2[0-3]):[0-5]\d$/.test(text) ? undefined : 'Enter a time such as 02:30.';
    case 'jitter':
    case 'every':
      return intervalProblem(text, 'backupFolder');
    case 'smallerBy':
      return number >= 1 && number <= 100 ? undefined : 'Enter a number from 1 to 100.';
    case 'rate':
      return number > 0 ? undefined : 'Enter a number above 0.';
    case 'mode':
      return undefined;
  }
}

/** Describes where a field's value comes from: the cluster, the file or the default. */
export function valueSourceText(
  line: PolicyField,
  { lines }: PolicyDraft,
  shown: ShownPolicy,
): string {
  const modes = line === 'mode' ? (shown.modes ?? []) : [];
  const inherited = toDraft({ own: shown.inherited, storage: 'backupFolder' }).lines[line];
  // The file's read speed does not apply to the cluster's own verification.
  const value = line === 'rate' && lines.every ? '' : inherited;
  const file = modes.find(({ id }) => id === value)?.title ?? value;
  if (lines[line]) return file ? `Set for this cluster. File: ${file}` : 'Set for this cluster';
  return file ? `From the file: ${file}` : `Default: ${modes[0]?.title ?? POLICY_FIELDS[line][1]}`;
}

const scheduleRow = (unit: string, count: number): ScheduleRow => ({
  every: '1',
  unit,
  kept: String(count),
});

/** Adds the first common schedule that is missing. */
export function withNextSchedule(rows: readonly ScheduleRow[]): ScheduleRow[] {
  const common = [
    scheduleRow('d', 7),
    scheduleRow('w', 4),
    scheduleRow('M', 12),
    scheduleRow('h', 24),
    scheduleRow('y', 1),
  ];
  const isNew = ({ unit }: ScheduleRow) =>
    !rows.some((row) => row.every === '1' && row.unit === unit);
  return [...rows, common.find(isNew) ?? scheduleRow('d', 1)];
}

/** The answers to "how often", by the unit of the shortest schedule. */
export const FREQUENCIES = { h: 'every hour', d: 'every day', w: 'every week' };
export const DURATIONS = { week: 'a week', fortnight: '2 weeks', month: 'a month', year: 'a year' };

function preset(
  often: keyof typeof FREQUENCIES,
  long: keyof typeof DURATIONS,
  counts: Record<string, number>,
) {
  const rows = Object.entries(counts).map(([unit, count]) => scheduleRow(unit, count));
  return { often, long, rows };
}

/** The schedules for each answer. The older the backups are, the fewer are kept. */
export const PRESETS = [
  preset('h', 'week', { h: 24, d: 7 }),
  preset('h', 'fortnight', { h: 24, d: 14 }),
  preset('h', 'month', { h: 24, d: 30 }),
  preset('h', 'year', { h: 24, d: 7, w: 4, M: 12 }),
  preset('d', 'week', { d: 7 }),
  preset('d', 'fortnight', { d: 14 }),
  preset('d', 'month', { d: 30 }),
  preset('d', 'year', { d: 7, w: 4, M: 12 }),
  // Two, so that there is always a backup that is a week old.
  preset('w', 'week', { w: 2 }),
  preset('w', 'fortnight', { w: 3 }),
  preset('w', 'month', { w: 5 }),
  preset('w', 'year', { w: 4, M: 12 }),
];

/** Widens the rows of a preset until they keep the backups that exist, if schedules can do that. */
export function keepingBackups(
  rows: ScheduleRow[],
  backups: readonly PolicyBackup[] = [],
  { own, inherited, storage }: PolicySubject,
): ScheduleRow[] {
  if (storage === 'platform') return rows;
  const preset = rows.map(({ every, unit, kept }) => ({
    interval: every + unit,
    count: Number(kept),
  }));
  const schedules = schedulesToKeep(
    preset,
    backups,
    new Date(),
    own?.timeZone ?? inherited?.timeZone,
  );
  if (schedules === preset || schedules.length === 0) return rows;
  return toDraft({ own: { schedules }, storage }).rows ?? rows;
}

/** Finds the preset that has exactly these schedules, in any order. */
export function presetOf(rows: readonly ScheduleRow[]) {
  const text = (some: readonly ScheduleRow[]) =>
    some
      .map(({ every, unit, kept }) => `${every}${unit} ${kept}`)
      .sort()
      .join();
  return PRESETS.find((one) => text(one.rows) === text(rows));
}

/** Returns the answer to "how often", or undefined if the shortest schedule is none of `FREQUENCIES`. */
export function frequencyOf(rows: readonly ScheduleRow[]): string | undefined {
  const [shortest] = rows
    .flatMap(({ every, unit }) => parseInterval(every + unit, 'backupFolder') ?? [])
    .sort(compareIntervals);
  return shortest?.number === 1 && shortest.unit in FREQUENCIES ? shortest.unit : undefined;
}

/** The schedules that apply: the draft's, or else the file's. */
export function effectiveRows(
  { rows }: PolicyDraft,
  { inherited, storage }: PolicySubject,
): ScheduleRow[] {
  return rows ?? toDraft({ own: inherited, storage }).rows ?? [];
}

const PRESET_VERIFICATION = '30d';

/** Turning a schedule on also turns on verification, unless that is already set. Changing a schedule does not. */
export function withPreset(
  draft: PolicyDraft,
  rows: ScheduleRow[],
  subject: PolicySubject,
): PolicyDraft {
  const { lines } = draft;
  const isSettled =
    effectiveRows(draft, subject).length > 0 || lines.every || subject.inherited?.verify;
  return { rows, lines: isSettled ? lines : { ...lines, every: PRESET_VERIFICATION } };
}

/** Also takes back the verification that `withPreset` has added. */
export function withoutSchedules(
  { lines }: PolicyDraft,
  { own, inherited }: PolicySubject,
): PolicyDraft {
  const isAdded = lines.every === PRESET_VERIFICATION && !own?.verify;
  // An empty list is written only if it replaces other schedules.
  return { rows: inherited?.schedules && [], lines: isAdded ? { ...lines, every: '' } : lines };
}

/** Adds the user's zone to a change that turns the first schedule on, and takes it back with the last one. */
export function withUsersZone(
  before: PolicyDraft,
  after: PolicyDraft,
  subject: PolicySubject,
  usersZone: string,
): PolicyDraft {
  const zone = zoneForNewSchedule({ ...subject.inherited, ...subject.own }, usersZone);
  const wasOn = effectiveRows(before, subject).length > 0;
  const isOn = effectiveRows(after, subject).length > 0;
  if (zone === undefined || subject.storage === 'platform' || wasOn === isOn) return after;
  const hasOtherZone = ![undefined, '', zone].includes(after.lines.timeZone);
  return hasOtherZone ? after : { ...after, lines: { ...after.lines, timeZone: isOn ? zone : '' } };
}
