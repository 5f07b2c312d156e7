import { defined } from '../../core/defined';
import { EDITED_FIELDS } from '../../core/config/edit';
import type { EditedField } from '../../core/config/edit';
import type { EditedPolicy } from '../../core/config/policyText';
import { effectivePolicy } from '../../core/policy/effective';
import { intervalProblem } from '../../core/retention/interval';
import { policyProblems } from '../../core/retention/settings';
import { isTimeZone } from '../../core/retention/zone';
import {
  countProblem,
  draftActions,
  everyProblem,
  keysOf,
  rowsOf,
  scheduleOf,
} from '../shared/draftRows';
import type { DraftRow } from '../shared/draftRows';

/** A field that holds a line of text; an empty one says nothing: then the file's default counts. */
export type Line = Exclude<EditedField, 'schedules' | 'verify'> | 'every' | 'rate';

export const LINES: readonly Line[] = [
  ...EDITED_FIELDS.filter((field) => field !== 'schedules' && field !== 'verify'),
  'every',
  'rate',
];

/** What the cluster says itself of its policy, as it stands in the fields, right or wrong. */
export interface Draft {
  /** Undefined: it says nothing of schedules. */
  rows?: DraftRow[];
  lines: Record<Line, string>;
}

/** What is wrong, by the field's key; empty where nothing is. */
export type Problems = Readonly<Record<string, string>>;

/** The fields of what a cluster says itself. */
export function draftOf(own: EditedPolicy | undefined): Draft {
  const lines = Object.fromEntries(LINES.map((line) => [line, valueOf(own, line)]));
  return {
    ...(own?.schedules !== undefined && { rows: rowsOf(own.schedules, 'vault') }),
    lines: lines as Record<Line, string>,
  };
}

/** A draft that was kept as text, maybe by another version; undefined where it is none. */
export function readDraft(text: string): Draft | undefined {
  try {
    const { rows, lines } = JSON.parse(text) as Partial<Draft>;
    const known = LINES.map((line) => [line, lines?.[line] ?? '']);
    const fields = Object.fromEntries(known) as Draft['lines'];
    return { ...(Array.isArray(rows) ? { rows } : {}), lines: fields };
  } catch {
    return undefined;
  }
}

/** What a policy says in a field, as it is typed; empty where it says nothing. */
export function valueOf(policy: EditedPolicy | undefined, line: Line): string {
  const value =
    line === 'every' || line === 'rate'
      ? policy?.verify?.[line]
      : policy?.[line as keyof EditedPolicy];
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

/** What the fields say; undefined where one of them is wrong. */
export function editedOf(
  draft: Draft,
  inherited: EditedPolicy | undefined,
): EditedPolicy | undefined {
  return Object.keys(problemsOf(draft, inherited)).length > 0 ? undefined : figures(draft);
}

/** Whether the fields say what the file says. */
export function isUnchanged(draft: Draft, own: EditedPolicy | undefined): boolean {
  const plain = (one: Draft) =>
    JSON.stringify([one.rows?.map(({ key: _, ...row }) => row), one.lines]);
  return plain(draft) === plain(draftOf(own));
}

/** What is wrong with the fields, in words. */
export function problemsOf(draft: Draft, inherited: EditedPolicy | undefined): Problems {
  const problems: Record<string, string> = {};
  const tell = (key: string | undefined, text: string | undefined) => {
    if (key !== undefined && text !== undefined) problems[key] ??= text;
  };
  for (const row of draft.rows ?? []) {
    tell(keysOf(row).every, everyProblem(row, 'vault'));
    tell(keysOf(row).kept, countProblem(row.kept));
  }
  for (const line of LINES) tell(line, lineProblem(line, draft.lines[line]));
  if (draft.lines.rate !== '' && draft.lines.every === '') {
    tell('every', 'First set how often backups are verified.');
  }
  if (Object.keys(problems).length > 0) return problems;
  for (const { severity, field, text } of problemsTogether(draft, inherited)) {
    if (severity === 'blocker') tell(keyOf(draft, field), text);
  }
  return problems;
}

/** What is possible and hardly meant, in words; empty where nothing is, or where something is wrong. */
export function warningsOf(draft: Draft, inherited: EditedPolicy | undefined): string[] {
  if (editedOf(draft, inherited) === undefined) return [];
  return problemsTogether(draft, inherited).map(({ text }) => text);
}

/** With what the file says for all: together they have to make sense. */
function problemsTogether(draft: Draft, inherited: EditedPolicy | undefined) {
  const {
    schedules = [],
    manualCount,
    maxBackups,
  } = effectivePolicy({ inherited, own: figures(draft) }) ?? {};
  return policyProblems({ schedules, ...defined({ manualCount, maxBackups }) }, 'vault');
}

const NUMBER = /^(0|[1-9]\d{0,5})(\.\d{1,3})?$/;
const TIME = /^([01]\d|2[0-3]):[0-5]\d$/;

function lineProblem(line: Line, text: string): string | undefined {
  if (text === '') return undefined;
  switch (line) {
    case 'manualCount':
    case 'maxBackups':
      return countProblem(text);
    case 'retries':
      return countProblem(text) ?? (Number(text) > 20 ? 'Enter 20 or less.' : undefined);
    case 'timeZone':
      return isTimeZone(text) ? undefined : 'Unknown time zone. Use a name such as Europe/Berlin.';
    case 'at':
      return TIME.test(text) ? undefined : 'Enter a time such as 02:30.';
    case 'jitter':
    case 'every':
      return intervalProblem(text, 'vault');
    case 'smallerBy':
      return NUMBER.test(text) && Number(text) >= 1 && Number(text) <= 100
        ? undefined
        : 'Enter a number from 1 to 100.';
    case 'rate':
      return NUMBER.test(text) && Number(text) > 0 ? undefined : 'Enter a number above 0.';
    case 'mode':
      return undefined;
  }
}

/** What the fields say, whether it can be or not. */
function figures({ rows, lines }: Draft): EditedPolicy {
  const text = (line: 'timeZone' | 'at' | 'jitter' | 'mode') =>
    lines[line] === '' ? {} : { [line]: lines[line] };
  const number = (line: 'manualCount' | 'maxBackups' | 'retries' | 'smallerBy' | 'rate') =>
    lines[line] === '' ? {} : { [line]: Number(lines[line]) };
  const verify = { every: lines.every, ...number('rate') };
  return {
    ...defined({ schedules: rows?.map(scheduleOf) }),
    ...number('manualCount'),
    ...number('maxBackups'),
    ...text('timeZone'),
    ...text('at'),
    ...text('jitter'),
    ...text('mode'),
    ...number('retries'),
    ...number('smallerBy'),
    ...(lines.every === '' ? {} : { verify }),
  };
}

/** Which field a problem of a policy stands beside; the schedules of the file have none. */
function keyOf({ rows }: Draft, field: string): string | undefined {
  const [first, index, part] = field.split('.');
  if (first === 'manualCount' || first === 'maxBackups') return first;
  const row = rows?.[Number(index)];
  return row && (part === 'count' ? keysOf(row).kept : keysOf(row).every);
}

/** Whether there is something of a cluster's policy to be reviewed, and what it is about. */
export function policyActions(options: {
  draft: Draft;
  own: EditedPolicy | undefined;
  inherited: EditedPolicy | undefined;
  busy: boolean;
  onReview: (edited: EditedPolicy) => void;
  onUndo: () => void;
}): HTMLElement[] {
  const { draft, own, inherited, busy, onReview, onUndo } = options;
  return draftActions({
    isChanged: !isUnchanged(draft, own),
    wrong: Object.keys(problemsOf(draft, inherited)).length,
    warnings: warningsOf(draft, inherited),
    busy,
    shows: 'Shows the changed file. Nothing is saved yet',
    before: 'Nothing is saved until you have reviewed the change.',
    onReview: () => {
      const edited = editedOf(draft, inherited);
      if (edited !== undefined) onReview(edited);
    },
    onUndo,
  });
}
