import type { ComponentChild } from 'preact';
import type { ShownPolicy } from '../../runtime/messages/policyMessages';
import { platformLimitText } from '../../sheets/policy';
import { keepManualText, schedulesText } from '../../sheets/retention';
import { Select } from '../components/controls';
import {
  DURATIONS,
  effectiveRows,
  FREQUENCIES,
  frequencyOf,
  keepingBackups,
  type PolicyDraft,
  type PolicySubject,
  presetOf,
  PRESETS,
  type ScheduleRow,
  withoutSchedules,
  withPreset,
} from './draft';

export interface QuestionProps {
  shown: ShownPolicy;
  subject: PolicySubject;
  draft: PolicyDraft;
  /**
   * @param part the part of the form that was changed
   * @param focus the selector of the control to focus
   */
  onChange: (draft: PolicyDraft, part: string, focus?: string) => void;
  /** Renders the effect of the change, if this part was changed last. */
  effectAt: (part: string) => ComponentChild;
}

const MANUAL_LIMITS = ['all', '3', '10', '30', '1w', '1M', '1y'];

/** Asks how long to keep manual backups. The answer changes no other field. */
export function ManualQuestion({ shown, subject, draft, onChange, effectAt }: QuestionProps) {
  const { keepManual, manualCount } = subject.inherited ?? {};
  const count = draft.lines.manualCount || manualCount;
  const unset = String(keepManual ?? (count === undefined ? 'all' : 'count'));
  const value = draft.lines.keepManual || unset;
  const labels: Partial<Record<string, string>> = {
    count: `the last ${count ?? ''} at a prune`,
    ...(shown.platform?.settings && { all: 'up to the platform’s limit' }),
  };
  const options = [...new Set([...MANUAL_LIMITS, unset, value])].map((limit) => ({
    value: limit,
    label: labels[limit] ?? keepManualText(limit),
  }));
  const answer = (limit: string) =>
    onChange(
      { ...draft, lines: { ...draft.lines, keepManual: limit === unset ? '' : limit } },
      'manual',
    );
  return (
    <div class="main-question">
      <div class="actions">
        <Select<string>
          label="Keep manual backups and safety backups"
          value={value}
          options={options}
          disabled={!!shown.busy}
          onChange={answer}
        />
      </div>
      <p class="muted">
        {value === 'count'
          ? 'Only a prune of the backup folder applies this number.'
          : value !== 'all' &&
            'Older ones are deleted when you save, and after each backup. The newest restorable backup and pinned ones stay.'}{' '}
        {platformLimitText(shown)}
      </p>
      {effectAt('manual')}
    </div>
  );
}

const AS_BELOW = { custom: 'as set below' };

/** Asks how often to back up and how long to keep those backups, and fills in the schedules. */
export function ScheduleQuestion({ shown, subject, draft, onChange, effectAt }: QuestionProps) {
  const rows = effectiveRows(draft, subject);
  const current = presetOf(rows);
  const answer = (often: string, long: string) => {
    const preset = PRESETS.find((choice) => choice.often === often && choice.long === long);
    if (preset === undefined) {
      onChange(withoutSchedules(draft, subject), 'question');
      return;
    }
    // For a first schedule, the user has only said how often. How long is our proposal.
    const proposed =
      rows.length === 0 ? keepingBackups(preset.rows, shown.backups, subject) : preset.rows;
    onChange(withPreset(draft, proposed, subject), 'question');
  };
  const frequency = frequencyOf(rows);
  const isCustom = rows.length > 0 && frequency === undefined;
  const optionsOf = (labels: Record<string, string>) =>
    Object.entries(labels).map(([value, label]) => ({ value, label }));
  return (
    <div class="main-question">
      <div class="actions">
        <Select<string>
          label="Back up on a schedule"
          value={frequency ?? (isCustom ? 'custom' : 'off')}
          options={optionsOf({ off: 'off', ...FREQUENCIES, ...(isCustom && AS_BELOW) })}
          disabled={!!shown.busy}
          onChange={(often) => answer(often, current?.long ?? 'year')}
        />
        {frequency && (
          <Select<string>
            label="Keep these for"
            value={current?.long ?? 'custom'}
            options={optionsOf({ ...DURATIONS, ...(!current && AS_BELOW) })}
            disabled={!!shown.busy}
            onChange={(long) => answer(frequency, long)}
          />
        )}
      </div>
      <p class="muted" aria-live="polite">
        {shown.platform?.settings &&
          'The platform already makes automatic backups. A schedule here makes more, which count toward the platform’s limit of manual backups. '}
        {rows.length > 0
          ? answerText(rows, draft.rows === undefined)
          : !shown.platform?.settings && 'No automatic backups yet.'}
      </p>
      {effectAt('question')}
    </div>
  );
}

function answerText(rows: readonly ScheduleRow[], isInherited: boolean): string {
  const source = isInherited ? 'This is the default of the configuration file.' : '';
  if (!presetOf(rows)) return source;
  const schedules = rows.map(({ every, unit, kept }) => ({
    interval: every + unit,
    count: Number(kept),
  }));
  return `Keeps ${schedulesText(schedules)} backups. ${source}`;
}
