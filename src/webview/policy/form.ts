import { defined } from '../../core/defined';
import { button, h, section } from '../shared/dom';
import { rowsOf } from '../shared/draftRows';
import { policyText } from '../shared/forecast/words';
import { scheduleFields } from '../shared/scheduleFields';
import type { Draft, Line } from './draft';
import { lineField } from './fields';
import type { LineOptions } from './fields';
import { PRESETS, withPreset } from './presets';

export interface FormOptions extends LineOptions {
  /** Puts the focus there once it is drawn. */
  onFocus: (key: string) => void;
  /** The platform makes backups by schedules of its own: there can be none here. */
  platformMakesThem: boolean;
  /** Says to whom can't see it what a button has done. */
  onSay: (text: string) => void;
  /** What reviews and undoes; stands at the end. */
  actions: HTMLElement;
}

/** The fields of a policy, each with whose word counts and with what is wrong with it. */
export function form(options: FormOptions): HTMLElement {
  const { draft, inherited } = options;
  const nothing = inherited === undefined && draft.rows === undefined;
  return section(
    'policy',
    'Policy',
    {},
    nothing &&
      h(
        'p',
        { class: 'lead' },
        h('strong', {}, 'No automatic backups yet.'),
        ' Start with a preset, or add a schedule. Nothing is saved until you have reviewed the change.',
      ),
    !options.platformMakesThem && presets(options),
    schedules(options),
    group('How many backups to keep', ['manualCount', 'maxBackups'], options),
    group('When to make backups', ['timeZone', 'at', 'jitter', 'mode', 'retries'], options),
    group(
      'Verification',
      ['every', 'rate'],
      options,
      'Each backup is read from the vault again at this interval: 30d is 30 days, 2w is two weeks.',
    ),
    group(
      'If the newest backup is much smaller',
      ['smallerBy'],
      options,
      'Data may be missing from it, so older backups are kept until the next good one.',
    ),
    options.actions,
  );
}

function presets({ draft, inherited, busy, onChange, onFocus, onSay }: FormOptions): HTMLElement {
  const isChecked = inherited?.verify !== undefined;
  return h(
    'div',
    { class: 'presets', role: 'group', 'aria-label': 'Presets' },
    ...PRESETS.map((preset) =>
      button(
        preset.title,
        () => {
          onChange(withPreset(draft, preset, isChecked), true);
          onFocus(`preset-${preset.id}`);
          onSay(`The fields are filled: ${preset.text}`);
        },
        { id: `preset-${preset.id}`, title: preset.text, disabled: busy },
      ),
    ),
  );
}

function schedules(options: FormOptions): HTMLElement {
  const { draft, inherited, busy, problems, onChange, onFocus } = options;
  if (options.platformMakesThem) return noSchedules(options);
  const files = inherited?.schedules;
  const set = (rows: Draft['rows']) => onChange({ lines: draft.lines, ...defined({ rows }) }, true);
  const follows = draft.rows === undefined && files !== undefined;
  const fields = scheduleFields({
    rows: draft.rows ?? rowsOf(files ?? [], 'vault'),
    whose: 'vault',
    none: 'No schedule: backups are not made automatically.',
    locked: follows,
    ...(follows ? { describedBy: 'source-schedules' } : {}),
    busy,
    problems,
    onChange: (rows, redraw) => {
      // The last one that goes leaves nothing said, unless the file would say something then.
      const left = rows.length === 0 && files === undefined ? undefined : rows;
      if (redraw) set(left);
      else onChange(draft, false);
    },
    onFocus,
  });
  const whose =
    files === undefined
      ? undefined
      : follows
        ? 'These schedules are the defaults of the configuration file.'
        : `Set for this cluster. File: ${policyText({ schedules: files })}`;
  const turn = (rows: Draft['rows'], next: string) => () => {
    set(rows);
    onFocus(next);
  };
  const leave = button(
    'Set Schedules for This Cluster',
    turn(rowsOf(files ?? [], 'vault'), 'follow'),
    {
      icon: 'edit',
      id: 'own',
      disabled: busy,
    },
  );
  const follow = button('Use Defaults', turn(undefined, 'own'), {
    icon: 'discard',
    id: 'follow',
    disabled: busy,
  });
  return h(
    'fieldset',
    { class: 'schedules' },
    h('legend', {}, 'Schedules'),
    ...fields,
    whose !== undefined && h('p', { class: 'second source', id: 'source-schedules' }, whose),
    files !== undefined && (follows ? leave : follow),
  );
}

/** The file's schedules count as well: they have to be left out by the cluster. */
function noSchedules({ draft, inherited, busy, onChange, onFocus }: FormOptions): HTMLElement {
  const counting = draft.rows ?? inherited?.schedules ?? [];
  const out = () => {
    onChange({ lines: draft.lines, rows: [] }, true);
    onFocus('review-change');
  };
  return h(
    'fieldset',
    { class: 'schedules' },
    h('legend', {}, 'Schedules'),
    h('p', { class: 'muted' }, 'The platform makes backups according to its own schedules.'),
    counting.length > 0 &&
      h(
        'p',
        { class: 'error' },
        'The configuration file has schedules for this cluster, but this platform does not allow that.',
      ),
    counting.length > 0 &&
      button('Remove Schedules', out, { icon: 'discard', id: 'leave-out', disabled: busy }),
  );
}

function group(
  title: string,
  lines: readonly Line[],
  options: FormOptions,
  lead?: string,
): HTMLElement {
  return h(
    'fieldset',
    { class: 'limits' },
    h('legend', {}, title),
    lead !== undefined && h('p', { class: 'muted whole' }, lead),
    ...lines.map((line) => lineField(line, options)),
  );
}
