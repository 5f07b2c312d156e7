import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import {
  type CurrentVersion,
  type HistoryRequest,
  type ListedVersion,
  NOW,
  type ShownHistory,
} from '../../runtime/messages/historyMessages';
import type { Excerpt, Line, VersionLines } from '../../core/contents/changeLines';
import { applicableEntries } from '../../core/model/sheet';
import { CHANGE_ICONS, CHANGE_WORDS, versionTexts } from '../../sheets/versions';
import { counted } from '../../text/figures';
import { timeText, withLocalTimes } from '../../text/localTime';
import { Button, Icon } from '../components/controls';

export type View = 'changes' | 'values';

interface SharedProps {
  view: View;
  selected: string | undefined;
  isReading: boolean;
  send: (request: HistoryRequest) => void;
}

/** A longer value is folded. */
const FOLDED_LINES = 12;

export const entryId = (id: string) => `version-${id}`;

export function currentTitle({ state }: CurrentVersion): string {
  if (state === 'reading') return 'Now';
  if (state === 'unknown') return 'Now: not known';
  return `Now: ${state === 'same' ? 'unchanged' : CHANGE_WORDS[state].toLowerCase()}`;
}

/** The object in the cluster. */
export function CurrentEntry({ shown, ...shared }: SharedProps & { shown: ShownHistory }) {
  const { current, covering, values, versions = [], canRestore } = shown;
  const { send } = shared;
  const frame = { id: NOW, icon: 'pulse', title: currentTitle(current), selected: shared.selected };
  if (current.state === 'reading') return <Entry {...frame} when="reading the cluster…" />;
  if (current.state === 'unknown') {
    const read = (
      <Button title="Read Current Value" onClick={() => send({ type: 'readCurrent' })} />
    );
    return (
      <Entry {...frame} actions={current.canRead && read}>
        <p class="muted">{withLocalTimes(current.reason)}</p>
      </Entry>
    );
  }
  const newest = versions[0];
  const backup = covering.at(-1);
  const when = backup ? `since the backup of ${timeText(backup)}` : 'in the cluster';
  if (current.state === 'same') {
    const title = newest?.kind === undefined ? 'Now: not in the cluster' : frame.title;
    const since =
      newest?.change === 'removed' ? `since the backup of ${timeText(newest.created)}` : when;
    return (
      <Entry {...{ ...frame, title }} when={newest ? since : ''}>
        {current.note && <p class="muted">{current.note}</p>}
      </Entry>
    );
  }
  const actions = [
    <Button
      title="Open Diff"
      label="Open Diff: now"
      onClick={() => send({ type: 'openDiff', on: NOW })}
    />,
    canRestore && current.state === 'removed' && newest && (
      <RestoreDeleted send={send} from={newest} primary />
    ),
  ];
  return (
    <Entry {...{ ...frame, when, actions }} change={current.state}>
      <Value {...shared} value={values[NOW]} exists={current.state !== 'removed'} />
    </Entry>
  );
}

export function VersionEntry(
  props: SharedProps & {
    version: ListedVersion;
    before: ListedVersion | undefined;
    value: VersionLines | string | undefined;
    canRestore: boolean;
  },
) {
  const { version, before, value, view, canRestore, selected, send } = props;
  const { id, change, created } = version;
  const { title, when } = versionTexts(version);
  const exists = change !== 'removed';
  const button = (text: string, type: HistoryRequest['type']) => (
    <Button
      title={text}
      label={`${text}: ${timeText(created)}`}
      onClick={() => send({ type, on: id })}
    />
  );
  const hasDiff = typeof value === 'object' && value.difference !== undefined;
  const actions = [
    typeof value === 'object' &&
      (hasDiff && (view === 'changes' || !exists)
        ? button('Open Diff', 'openDiff')
        : exists && button('Open Value', 'openValue')),
    canRestore && exists && button('Restore This Version…', 'restore'),
    canRestore && !exists && before && (
      <RestoreDeleted send={send} from={version.after ?? before} />
    ),
  ];
  return (
    <Entry
      id={id}
      title={title}
      change={change}
      selected={selected}
      actions={actions}
      icon={CHANGE_ICONS[change]}
      when={when}
    >
      <Value {...props} exists={exists} />
    </Entry>
  );
}

function RestoreDeleted(
  props: Pick<SharedProps, 'send'> & {
    from: Pick<ListedVersion, 'id' | 'created'>;
    primary?: true;
  },
) {
  const { from, send, primary } = props;
  return (
    <Button
      title="Restore Deleted Object…"
      hint={`Plans the restore of the version of ${timeText(from.created)}`}
      primary={primary}
      onClick={() => send({ type: 'restore', on: from.id })}
    />
  );
}

function Entry(props: {
  id: string;
  icon: string;
  title: string;
  when?: string;
  change?: ListedVersion['change'];
  selected: string | undefined;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}) {
  const id = entryId(props.id);
  return (
    <li
      id={id}
      class={`version ${props.change ?? ''}`}
      tabIndex={-1}
      aria-labelledby={`${id}-title`}
      aria-current={props.selected === props.id || undefined}
    >
      <Icon name={props.icon} />
      <div class="version-head">
        <h3 id={`${id}-title`}>
          {props.title} <span class="muted">{props.when}</span>
        </h3>
        <div class="actions">{props.actions}</div>
      </div>
      {props.children}
    </li>
  );
}

function Value(props: SharedProps & { value: VersionLines | string | undefined; exists: boolean }) {
  const { value, view, exists, isReading } = props;
  if (value === undefined) return <p class="muted">{isReading ? 'Reading…' : 'Not read.'}</p>;
  if (typeof value === 'string') {
    return (
      <p>
        <Icon name="warning" class="inline warning" />
        The value could not be read. {withLocalTimes(value)}
      </p>
    );
  }
  if (view === 'values' && !exists) return null;
  const excerpt = (view === 'changes' && value.difference) || value.value;
  const notes = applicableEntries([
    excerpt.lines.length === 0 && 'The value is empty.',
    value.isBinary && 'The value is binary.',
    value.isMasked && 'Secrets are masked.',
  ]);
  return (
    <>
      {excerpt.lines.length > 0 && <Lines {...excerpt} />}
      {notes.length > 0 && <p class="second">{notes.join(' ')}</p>}
    </>
  );
}

function Lines({ lines, more }: Excerpt) {
  const [isOpen, setOpen] = useState(false);
  // Two more lines take no more space than the button.
  const canFold = lines.length > FOLDED_LINES + 2;
  const isFolded = canFold && !isOpen;
  return (
    <div class="value">
      {(isFolded ? lines.slice(0, FOLDED_LINES) : lines).map((line) => (
        <LineView {...line} />
      ))}
      {!isFolded && more > 0 && (
        <p class="rest muted">
          {counted(more, 'more line')}. To see all, open the diff or the value.
        </p>
      )}
      {canFold && (
        <button
          type="button"
          class="link rest"
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          {isOpen ? 'Show Less' : `Show ${counted(lines.length - FOLDED_LINES, 'More Line')}`}
        </button>
      )}
    </div>
  );
}

function LineView({ kind, text, changed: [from, to] = [0, 0] }: Line) {
  if (kind === 'gap') return <div class="line gap" role="separator" aria-label="Unchanged lines" />;
  return (
    <div class={`line ${kind}`}>
      {kind !== 'same' && <span class="hidden">{kind}: </span>}
      <code>
        {text.slice(0, from)}
        {to > from && <mark>{text.slice(from, to)}</mark>}
        {text.slice(to)}
      </code>
    </div>
  );
}
