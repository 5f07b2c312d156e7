import type { ComponentChild } from 'preact';
import type { ShownPolicy } from '../../app/messages/policyMessages';
import { UNIT_NAMES } from '../../core/retention/interval';
import { retentionPolicyText } from '../../sheets/retention';
import { Button, IconButton, Select, TextField } from '../components/controls';
import { announceToScreenReader } from '../components/page';
import {
  POLICY_FIELDS,
  PRESETS,
  toDraft,
  valueSourceText,
  withPreset,
  withNextSchedule,
} from './draft';
import type {
  DraftValidation,
  PolicyDraft,
  PolicyField,
  ScheduleRow,
  PolicySubject,
} from './draft';

interface Props {
  shown: ShownPolicy;
  subject: PolicySubject;
  draft: PolicyDraft;
  problems: DraftValidation['problems'];
  /** Why the form is read-only, if it is. */
  locked: string | undefined;
  /**
   * @param part the part of the form that was changed
   * @param focus the selector of the control to focus
   */
  onChange: (draft: PolicyDraft, part: string, focus?: string) => void;
  /** Renders the effect of the change, if this part was changed last. */
  effectAt: (part: string) => ComponentChild;
}

/** A platform has only the first group. */
const GROUPS: readonly [title: string, lines: PolicyField[], hint?: string][] = [
  ['How many backups to keep', ['manualCount', 'maxBackups']],
  ['When to make backups', ['timeZone', 'at', 'jitter', 'mode', 'retries']],
  [
    'Verification',
    ['every', 'rate'],
    'Each backup is read from the vault again at this interval: 30d is 30 days, 2w is two weeks.',
  ],
  [
    'If the newest backup is much smaller',
    ['smallerBy'],
    'Data may be missing from it, so older backups are kept until the next good one.',
  ],
];

export function PolicyFields(props: Props) {
  const { shown, subject, draft, locked, onChange, effectAt } = props;
  const isVault = subject.storage === 'vault';
  const lead = leadText(subject, draft);
  const preset = ({ title, hint, rows }: (typeof PRESETS)[number]) => {
    const fill = () => {
      onChange(withPreset(draft, rows, subject), 'presets');
      announceToScreenReader(`The fields are filled: ${hint}`);
    };
    return <Button title={title} hint={hint} disabled={!!shown.busy} onClick={fill} />;
  };
  return (
    <>
      {lead && <p class="lead">{lead}</p>}
      <p id="locked" hidden>
        {locked}
      </p>
      {isVault && !shown.platform?.settings && (
        <div class="actions" role="group" aria-label="Presets">
          {PRESETS.map(preset)}
        </div>
      )}
      {effectAt('presets')}
      <fieldset>
        <legend>Schedules</legend>
        <ScheduleFields {...props} />
        {effectAt('schedules')}
      </fieldset>
      {(isVault ? GROUPS : GROUPS.slice(0, 1)).map(([title, lines, hint]) => (
        <fieldset>
          <legend>{title}</legend>
          {hint && <p class="muted">{hint}</p>}
          {lines.map((line) => [<PolicyFieldInput {...props} line={line} />, effectAt(line)])}
        </fieldset>
      ))}
    </>
  );
}

function leadText(
  { isDefault, policy, inherited }: PolicySubject,
  { rows }: PolicyDraft,
): string | undefined {
  if (isDefault) return 'Default policy of the platform: unknown, because it is not reported.';
  if (policy) return `Current policy: ${retentionPolicyText(policy)}`;
  if (inherited ?? rows) return undefined;
  return 'No automatic backups yet. Start with a preset, or add a schedule.';
}

function PolicyFieldInput(props: Props & { line: PolicyField }) {
  const { line, shown, subject, draft, problems, locked } = props;
  const value = draft.lines[line] ?? '';
  const onChange = (text: string) =>
    props.onChange({ ...draft, lines: { ...draft.lines, [line]: text.trim() } }, line);
  const describedBy = subject.storage === 'vault' ? `source-${line}` : 'locked';
  const field = { name: line, label: POLICY_FIELDS[line][0], value, describedBy, onChange };
  const isFixed = !!(locked ?? shown.busy);
  const modes = [{ id: '', title: '(default)' }, ...(shown.modes ?? [])];
  const options = modes.map(({ id, title }) => ({ value: id, label: title }));
  if (!modes.some(({ id }) => id === value)) options.push({ value, label: value });
  const inputMode = line === 'timeZone' ? 'text' : 'numeric';
  return (
    <div>
      {line === 'mode' ? (
        <Select {...field} options={options} disabled={isFixed} />
      ) : (
        <TextField {...field} inputMode={inputMode} readOnly={isFixed} problem={problems[line]} />
      )}
      <span class="second" id={`source-${line}`}>
        {subject.storage === 'vault' && valueSourceText(line, draft, shown)}
      </span>
    </div>
  );
}

const NOT_ALLOWED =
  'The configuration file has schedules for this cluster, but this platform does not allow that.';

function ScheduleFields({ shown, subject, draft, problems, locked, onChange, effectAt }: Props) {
  const { storage, inherited } = subject;
  const defaults = inherited?.schedules;
  const usesDefaults = defaults !== undefined && draft.rows === undefined;
  const rows = draft.rows ?? toDraft({ own: inherited, storage }).rows ?? [];
  const canEdit = locked === undefined && !usesDefaults;
  const readOnly = !canEdit || !!shown.busy;
  const button = (id: string, title: string, next: PolicyDraft['rows'], focus: string) => {
    const onClick = () => onChange({ ...draft, rows: next }, 'schedules', focus);
    return <Button id={id} title={title} disabled={!!shown.busy} onClick={onClick} />;
  };
  if (shown.platform?.settings) {
    return (
      <>
        <p class="muted">The platform makes backups according to its own schedules.</p>
        {rows.length > 0 && <p class="error">{NOT_ALLOWED}</p>}
        {rows.length > 0 && button('leave-out', 'Remove Schedules', [], '#review-change')}
      </>
    );
  }
  const units = Object.entries(UNIT_NAMES)
    .filter(([unit]) => storage === 'vault' || !'sm'.includes(unit))
    .map(([value, name]) => ({ value, label: `${name}s` }));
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
      const isUnset = remaining.length === 0 && storage === 'vault' && !defaults;
      const focus = `#schedule-${Math.min(at, remaining.length - 1)} button, #add-schedule`;
      onChange({ ...draft, rows: isUnset ? undefined : remaining }, 'schedules', focus);
    };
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
