import { UNIT_NAMES } from '../../core/time/interval';
import { retentionPolicyText } from '../../sheets/retention';
import { Button, Expander, IconButton, Select, TextField } from '../components/controls';
import {
  type DraftValidation,
  effectiveRows,
  fieldLabel,
  POLICY_FIELDS,
  type PolicyDraft,
  type PolicyField,
  type PolicySubject,
  presetOf,
  type ScheduleRow,
  valueSourceText,
  withNextSchedule,
} from './draft';
import { ManualQuestion, type QuestionProps, ScheduleQuestion } from './questions';

interface Props extends QuestionProps {
  problems: DraftValidation['problems'];
  /** Why the form is read-only, if it is. */
  locked: string | undefined;
}

/** A platform has only the first group. */
const GROUPS: readonly [title: string, lines: PolicyField[], hint?: string][] = [
  ['How many backups to keep', ['keepManual', 'manualCount', 'maxBackups']],
  ['When to make backups', ['timeZone', 'jitter', 'mode', 'retries']],
  [
    'Verification',
    ['every', 'rate'],
    'Each backup is read from the backup folder again at this interval: 30d is 30 days, 2w is two weeks.',
  ],
  [
    'If the newest backup is much smaller',
    ['smallerBy'],
    'Only where lost objects are not counted, such as on a platform. Data may be missing from it, so older backups are kept until the next good one.',
  ],
];

export function PolicyFields(props: Props) {
  const { subject, draft, problems, locked, effectAt } = props;
  const schedules = (
    <fieldset>
      <legend>Schedules</legend>
      <ScheduleFields {...props} />
      {effectAt('schedules')}
    </fieldset>
  );
  // `keepManual` has replaced `manualCount`, except on a platform and in files that have it.
  const isPlatform = subject.storage === 'platform';
  const hasCount = (subject.own?.manualCount ?? subject.inherited?.manualCount) !== undefined;
  const isShown = (line: PolicyField) =>
    isPlatform ? line !== 'keepManual' : line !== 'manualCount' || hasCount;
  const groups = GROUPS.map(([title, lines, hint]) => (
    <fieldset>
      <legend>{title}</legend>
      {hint && <p class="muted">{hint}</p>}
      {lines
        .filter(isShown)
        .map((line) => [<PolicyFieldInput {...props} line={line} />, effectAt(line)])}
    </fieldset>
  ));
  const lockedText = (
    <p id="locked" hidden={locked === undefined}>
      {locked && `These settings are read-only. ${locked}`}
    </p>
  );
  if (isPlatform) {
    const lead = leadText(subject);
    return (
      <>
        {lead && <p class="lead">{lead}</p>}
        {lockedText}
        {schedules}
        {groups[0]}
      </>
    );
  }
  const rows = effectiveRows(draft, subject);
  const invalid = Object.keys(problems);
  const setCount = Object.entries(draft.lines).filter(
    ([line, value]) => line !== 'at' && line !== 'keepManual' && value,
  ).length;
  return (
    <>
      {lockedText}
      <ManualQuestion {...props} />
      <ScheduleQuestion {...props} />
      <Expander
        id="schedules"
        title="Edit schedules"
        startsOpen={rows.length > 0 && !presetOf(rows)}
        mustShow={invalid.some((field) => field.startsWith('schedules'))}
      >
        {schedules}
      </Expander>
      {rows.length > 0 && (
        <fieldset>
          <PolicyFieldInput {...props} line="at" />
          {effectAt('at')}
        </fieldset>
      )}
      <Expander
        id="settings"
        title={setCount > 0 ? `More settings (${setCount} set)` : 'More settings'}
        mustShow={invalid.some((field) => field in POLICY_FIELDS)}
      >
        {groups}
      </Expander>
    </>
  );
}

function leadText({ isDefault, isUnknown, policy }: PolicySubject): string | undefined {
  if (isUnknown) return 'The policy depends on the project’s plan, and is not reported.';
  const title = isDefault ? 'Default policy of the platform' : 'Current policy';
  return policy && `${title}: ${retentionPolicyText(policy)}`;
}

function PolicyFieldInput(props: Props & { line: PolicyField }) {
  const { line, shown, subject, draft, problems, locked } = props;
  const value = draft.lines[line] ?? '';
  const onChange = (text: string) =>
    props.onChange({ ...draft, lines: { ...draft.lines, [line]: text.trim() } }, line);
  const describedBy = subject.storage === 'backupFolder' ? `source-${line}` : 'locked';
  const field = {
    name: line,
    label: fieldLabel(line, draft, subject),
    value,
    describedBy,
    onChange,
  };
  const isFixed = !!(locked ?? shown.busy);
  const modes = [{ id: '', title: '(default)' }, ...(shown.modes ?? [])];
  const options = modes.map(({ id, title }) => ({ value: id, label: title }));
  if (!modes.some(({ id }) => id === value)) options.push({ value, label: value });
  const inputMode = line === 'timeZone' || line === 'keepManual' ? 'text' : 'numeric';
  return (
    <div>
      {line === 'mode' ? (
        <Select {...field} options={options} disabled={isFixed} />
      ) : (
        <TextField {...field} inputMode={inputMode} readOnly={isFixed} problem={problems[line]} />
      )}
      <span class="second" id={`source-${line}`}>
        {subject.storage === 'backupFolder' && valueSourceText(line, draft, shown)}
      </span>
    </div>
  );
}

function ScheduleFields({ shown, subject, draft, problems, locked, onChange, effectAt }: Props) {
  const { storage, inherited } = subject;
  const defaults = inherited?.schedules;
  const usesDefaults = defaults !== undefined && draft.rows === undefined;
  const rows = effectiveRows(draft, subject);
  const canEdit = locked === undefined && !usesDefaults;
  const readOnly = !canEdit || !!shown.busy;
  const button = (id: string, title: string, next: PolicyDraft['rows'], focus: string) => {
    const onClick = () => onChange({ ...draft, rows: next }, 'schedules', focus);
    return <Button id={id} title={title} disabled={!!shown.busy} onClick={onClick} />;
  };
  const unitsFor = ({ every }: ScheduleRow) =>
    Object.entries(UNIT_NAMES)
      .filter(([unit]) => storage === 'backupFolder' || !'sm'.includes(unit))
      .map(([value, name]) => ({ value, label: every === '1' ? name : `${name}s` }));
  const rowFields = (row: ScheduleRow, at: number) => {
    const id = `schedule-${at}`;
    const set = (name: keyof ScheduleRow) => (text: string) =>
      onChange({ ...draft, rows: rows.with(at, { ...row, [name]: text.trim() }) }, id);
    const field = (name: keyof ScheduleRow, label: string, part: string) => (
      <TextField
        label={label}
        value={row[name]}
        inputMode="numeric"
        readOnly={readOnly}
        describedBy={usesDefaults ? 'source-schedules' : 'locked'}
        problem={problems[`schedules.${at}.${part}`]}
        onChange={set(name)}
      />
    );
    const remove = () => {
      const remaining = rows.toSpliced(at, 1);
      // An empty list is written only if it replaces other schedules.
      const isUnset = remaining.length === 0 && storage === 'backupFolder' && !defaults;
      const focus = `#schedule-${Math.min(at, remaining.length - 1)} button, #add-schedule`;
      onChange({ ...draft, rows: isUnset ? undefined : remaining }, 'schedules', focus);
    };
    const units = unitsFor(row);
    const options = row.unit ? units : [{ value: '', label: '(choose)' }, ...units];
    const unit = { value: row.unit, options, onChange: set('unit') };
    return (
      <div class="schedule" id={id} role="group" aria-label={`Schedule ${at + 1}`}>
        {field('every', 'One every', 'interval')}
        <Select label="Unit" hideLabel disabled={readOnly} {...unit} />
        {field('kept', 'keep the newest', 'count')}
        {!readOnly && (
          <IconButton icon="trash" title={`Remove schedule ${at + 1}`} onClick={remove} />
        )}
        {effectAt(id)}
      </div>
    );
  };
  return (
    <>
      {rows.map(rowFields)}
      {rows.length === 0 && <p class="muted">No schedule: backups are not made automatically.</p>}
      {canEdit &&
        button(
          'add-schedule',
          'Add Schedule',
          withNextSchedule(rows),
          `#schedule-${rows.length} input`,
        )}
      {defaults && (
        <p class="second" id="source-schedules">
          {usesDefaults
            ? 'These schedules are the defaults of the configuration file.'
            : `Set for this cluster. File: ${retentionPolicyText({ schedules: defaults })}`}
        </p>
      )}
      {usesDefaults && button('own', 'Set Schedules for This Cluster', rows, '#follow')}
      {defaults && draft.rows && button('follow', 'Use Defaults', undefined, '#own')}
    </>
  );
}
