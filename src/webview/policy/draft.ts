import type { ShownPolicy } from '../../app/messages/policyMessages';
import type { EditedPolicy } from '../../core/config/policyText';
import { defined } from '../../core/defined';
import { intervalProblem, parseInterval } from '../../core/retention/interval';
import type { Whose } from '../../core/retention/interval';
import { policyProblems, retentionOf } from '../../core/retention/settings';
import type { RetentionOfKind, RetentionSchedule } from '../../core/retention/settings';
import { isTimeZone } from '../../core/retention/zone';

/** The policy that is edited: a cluster's, or a platform's for one kind of environment. */
export interface Subject extends Partial<RetentionOfKind> {
  id: string;
  whose: Whose;
  own?: EditedPolicy | undefined;
  inherited?: EditedPolicy | undefined;
}

export function subjectsOf({ at, settings, own, inherited }: ShownPolicy): Subject[] {
  if (at === undefined) return [];
  if (!settings) return [{ id: 'cluster', whose: 'vault', own, inherited }];
  return settings.kinds.map((kind) => ({ ...kind, whose: 'platform', own: kind.policy }));
}

/** The form's input, which may be invalid. The file's default applies if `rows` is missing or a field is empty. */
export interface Draft {
  rows?: Row[] | undefined;
  lines: Partial<Record<Line, string>>;
}

/** A schedule. The unit is empty if the interval could not be parsed. */
export interface Row {
  every: string;
  unit: string;
  kept: string;
}

/** The label of each field, and its default. */
export const LINES = {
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

export type Line = keyof typeof LINES;
const NAMES = Object.keys(LINES) as Line[];

export function draftOf({ own, whose }: Pick<Subject, 'own' | 'whose'>): Draft {
  const values = { ...own, ...own?.verify };
  const rowOf = ({ interval, count }: RetentionSchedule): Row => {
    const { number = interval, unit = '' } = parseInterval(interval, whose) ?? {};
    return { every: String(number), unit, kept: String(count) };
  };
  const lines = Object.fromEntries(NAMES.map((line) => [line, String(values[line] ?? '')]));
  return { rows: own?.schedules?.map(rowOf), lines };
}

/** A draft that was stored as text, possibly by another version. */
export function parseDraft(text: string): Draft | undefined {
  try {
    const { rows, lines } = JSON.parse(text) as Draft;
    return { rows: Array.isArray(rows) ? rows : undefined, lines: { ...lines } };
  } catch {
    return undefined;
  }
}

export function isUnchanged(draft: Draft, subject: Subject): boolean {
  const text = ({ rows, lines }: Draft) =>
    JSON.stringify([
      rows?.map(({ every, unit, kept }) => [every + unit, kept]),
      NAMES.map((line) => lines[line] ?? ''),
    ]);
  return text(draft) === text(draftOf(subject));
}

export interface Checked {
  /** By field: a name in `POLICY_FIELDS`, `schedules.0.interval` or `schedules.0.count`. */
  problems: Partial<Record<string, string>>;
  warnings: string[];
  /** Left out if there are problems. */
  edited?: EditedPolicy;
}

export function check(draft: Draft, subject: Subject): Checked {
  const { rows, lines } = draft;
  const { whose, inherited } = subject;
  const found: Checked['problems'] = {};
  rows?.forEach((row, at) => {
    found[`schedules.${at}.interval`] = everyProblem(row);
    found[`schedules.${at}.count`] = countProblem(row.kept);
  });
  // A limit that a platform has can be changed, but not removed.
  const required = whose === 'platform' ? draftOf(subject).lines : {};
  for (const line of NAMES) {
    if (lines[line] || required[line]) found[line] = lineProblem(line, lines[line] ?? '');
  }
  if (lines.rate && !lines.every) found['every'] = 'First set how often backups are verified.';
  const edited = policyOf(draft);
  const together = policyProblems(retentionOf({ ...inherited, ...edited }), whose);
  for (const { severity, field, text } of together) {
    if (severity === 'blocker') found[field] ??= text;
  }
  const problems = defined(found);
  if (Object.keys(problems).length > 0) return { problems, warnings: [] };
  return { problems, warnings: together.map(({ text }) => text), edited };
}

function policyOf({ rows, lines }: Draft): EditedPolicy {
  const text = (line: Line) => (lines[line] === '' ? undefined : lines[line]);
  const number = (line: Line) => (lines[line] ? Number(lines[line]) : undefined);
  return defined({
    schedules: rows?.map((row) => ({ interval: row.every + row.unit, count: Number(row.kept) })),
    manualCount: number('manualCount'),
    maxBackups: number('maxBackups'),
    timeZone: text('timeZone'),
    at: text('at'),
    jitter: text('jitter'),
    mode: text('mode'),
    retries: number('retries'),
    smallerBy: number('smallerBy'),
    verify: lines.every ? { every: lines.every, ...defined({ rate: number('rate') }) } : undefined,
  });
}

function everyProblem({ every, unit }: Row): string | undefined {
  if (unit === '') return `“${every}” is not a valid interval. Enter a number and choose a unit.`;
  if (every === '') return 'Enter a number, 1 or more.';
  return /^\d+$/.test(every) ? undefined : 'Enter digits only, and choose the unit next to it.';
}

function countProblem(text: string): string | undefined {
  if (text === '') return 'Enter a number.';
  return /^(0|[1-9]\d{0,5})$/.test(text) ? undefined : 'Enter a whole number of up to six digits.';
}

function lineProblem(line: Line, text: string): string | undefined {
  const number = /^(0|[1-9]\d{0,5})(\.\d{1,3})?$/.test(text) ? Number(text) : NaN;
  switch (line) {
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
      return intervalProblem(text, 'vault');
    case 'smallerBy':
      return number >= 1 && number <= 100 ? undefined : 'Enter a number from 1 to 100.';
    case 'rate':
      return number > 0 ? undefined : 'Enter a number above 0.';
    case 'mode':
      return undefined;
  }
}

/** Describes where a field's value comes from: the cluster, the file or the default. */
export function sourceText(line: Line, { lines }: Draft, shown: ShownPolicy): string {
  const modes = line === 'mode' ? (shown.modes ?? []) : [];
  const inherited = draftOf({ own: shown.inherited, whose: 'vault' }).lines[line];
  // The file's read speed does not apply to the cluster's own verification.
  const value = line === 'rate' && lines.every ? '' : inherited;
  const file = modes.find(({ id }) => id === value)?.title ?? value;
  if (lines[line]) return file ? `Set for this cluster. File: ${file}` : 'Set for this cluster';
  return file ? `From the file: ${file}` : `Default: ${modes[0]?.title ?? LINES[line][1]}`;
}

const each = (unit: string, count: number): Row => ({ every: '1', unit, kept: String(count) });

/** Adds the first common schedule that is missing. */
export function withRow(rows: readonly Row[]): Row[] {
  const common = [each('d', 7), each('w', 4), each('M', 12), each('h', 24), each('y', 1)];
  const isNew = ({ unit }: Row) => !rows.some((row) => row.every === '1' && row.unit === unit);
  return [...rows, common.find(isNew) ?? each('d', 1)];
}

export const PRESETS = [
  {
    title: 'Hourly and daily',
    hint: 'Hourly backups are kept for a day, and daily backups for a week.',
    rows: [each('h', 24), each('d', 7)],
  },
  {
    title: 'Days, weeks and months',
    hint: 'A backup every day. Seven daily, four weekly and twelve monthly backups are kept.',
    rows: [each('d', 7), each('w', 4), each('M', 12)],
  },
  {
    title: 'Daily for a month',
    hint: 'A backup every day. The newest thirty are kept.',
    rows: [each('d', 30)],
  },
];

/** A preset also turns on verification, unless that is already set. */
export function withPreset({ lines }: Draft, rows: Row[], { inherited }: Subject): Draft {
  return { rows, lines: lines.every || inherited?.verify ? lines : { ...lines, every: '30d' } };
}
