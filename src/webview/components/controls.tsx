import type { ComponentChildren, InputHTMLAttributes } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import type { Action } from '../../core/model/sheet';
import { ageText, countText } from '../../text/figures';
import { withUnbrokenCounts } from './counts';
import { useSavedState } from './page';

/** Hidden from screen readers: the words next to an icon say the same. */
export function Icon({ name, class: more = '' }: { name: string; class?: string }) {
  return <span class={`codicon codicon-${name} ${more}`} aria-hidden="true" />;
}

type ButtonProps = Omit<Action, 'id'> & { id?: string; onClick: () => void };

/** A busy button is not disabled, because it would lose the focus. */
export function Button({ id, on, title, icon, hint, label, primary, busy, ...rest }: ButtonProps) {
  return (
    <button
      type="button"
      id={on === undefined ? id : `${id ?? ''}-${on}`}
      class={`button${primary ? ' primary' : ''}${busy ? ' busy' : ''}`}
      title={hint}
      aria-label={label}
      aria-disabled={busy}
      disabled={rest.disabled}
      onClick={busy ? undefined : rest.onClick}
    >
      {icon && <Icon name={icon} />}
      <span>{title}</span>
    </button>
  );
}

export function IconButton({ icon = 'play', title, hint, disabled, onClick }: ButtonProps) {
  return (
    <button
      type="button"
      class="icon-button"
      aria-label={title}
      title={hint === undefined ? title : `${title}\n${hint}`}
      disabled={disabled}
      onClick={onClick}
    >
      <Icon name={icon} />
    </button>
  );
}

/** A name that opens something. */
export function Link(props: { hint: string; onClick: () => void; children: ComponentChildren }) {
  return (
    <button type="button" class="link" title={props.hint} onClick={props.onClick}>
      {props.children}
    </button>
  );
}

interface FieldProps<T> {
  name?: string;
  label: ComponentChildren;
  hideLabel?: boolean;
  value: T;
  disabled?: boolean | undefined;
  onChange: (value: T) => void;
}

export function Checkbox(props: FieldProps<boolean> & { mixed?: boolean }) {
  return (
    <label class="check">
      <input
        type="checkbox"
        data-key={props.name}
        checked={props.value}
        indeterminate={props.mixed ?? false}
        disabled={props.disabled}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      <span class={props.hideLabel ? 'hidden' : ''}>{props.label}</span>
    </label>
  );
}

export function Select<T extends string>(
  props: FieldProps<T> & {
    options: readonly { value: T; label: string; detail?: string | undefined }[];
    describedBy?: string;
  },
) {
  return (
    <label class="field">
      <span class={props.hideLabel ? 'hidden' : ''}>{props.label}</span>
      <select
        aria-describedby={props.describedBy}
        data-key={props.name}
        value={props.value}
        disabled={props.disabled}
        onChange={(event) => props.onChange(event.currentTarget.value as T)}
      >
        {props.options.map(({ value, label, detail }) => (
          <option value={value}>{detail ? `${label} (${detail})` : label}</option>
        ))}
      </select>
    </label>
  );
}

type TextFieldProps = FieldProps<string> &
  Pick<InputHTMLAttributes, 'placeholder' | 'readOnly' | 'inputMode' | 'onKeyDown'> & {
    problem?: string | undefined;
    /** ID of an element that explains the field. */
    describedBy?: string | undefined;
  };

export function TextField(props: TextFieldProps) {
  const { name, label, hideLabel, problem, describedBy = '', onChange, ...input } = props;
  const id = useId();
  return (
    <div class="text-field">
      <label class="field">
        <span class={hideLabel ? 'hidden' : ''}>{label}</span>
        <input
          type="text"
          class="text"
          data-key={name}
          spellcheck={false}
          autocomplete="off"
          aria-invalid={problem !== undefined}
          aria-describedby={`${id} ${describedBy}`}
          onInput={(event) => onChange(event.currentTarget.value)}
          {...input}
        />
      </label>
      <span class="problem" id={id}>
        {problem}
      </span>
    </div>
  );
}

/** Reports its text once typing has paused. */
export function SearchField(props: FieldProps<string> & { label: string; placeholder?: string }) {
  const [text, setText] = useState(props.value);
  const latest = useRef(props);
  latest.current = props;
  // When the reported text comes back as the value, the user may have typed more.
  const knownValue = useRef(props.value);
  useEffect(() => {
    if (props.value !== knownValue.current) setText(props.value);
    knownValue.current = props.value;
  }, [props.value]);
  useEffect(() => {
    const timer = setTimeout(() => {
      if (text === latest.current.value) return;
      knownValue.current = text;
      latest.current.onChange(text);
    }, 200);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <span class="search">
      <Icon name={props.placeholder === undefined ? 'filter' : 'search'} />
      <input
        type="search"
        id={props.name}
        value={text}
        placeholder={props.placeholder ?? 'Filter'}
        aria-label={props.label}
        spellcheck={false}
        autocomplete="off"
        onInput={(event) => setText(event.currentTarget.value)}
      />
    </span>
  );
}

/** A landmark with a heading. */
export function Region(props: {
  id: string;
  title: string;
  subtitle?: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <section id={props.id} aria-labelledby={`${props.id}-title`}>
      <div class="section-head">
        <h2 id={`${props.id}-title`}>{props.title}</h2>
        {props.subtitle && <p class="muted">{props.subtitle}</p>}
      </div>
      {props.children}
    </section>
  );
}

/** A part of a page that opens on request, and stays open while the page exists. */
export function Expander(props: {
  id: string;
  title: string;
  startsOpen?: boolean;
  /** Opens it, for example to show an invalid field. */
  mustShow?: boolean;
  children: ComponentChildren;
}) {
  const { id, title, startsOpen = false, mustShow = false } = props;
  const [isOpen, setOpen] = useSavedState(`open:${id}`, startsOpen);
  useEffect(() => {
    if (mustShow) setOpen(true);
  }, [mustShow]);
  return (
    <details class="expander" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {props.children}
    </details>
  );
}

/** Shows how long ago a time was, and updates it while the page is open. */
export function Age({ time }: { time: string }) {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick(Date.now()), 30_000);
    return () => clearInterval(timer);
  }, []);
  return <>{ageText(time)}</>;
}

/** Shows the first lines of a list, and the others on request. */
export function CollapsibleLines({ lines, first }: { lines: readonly string[]; first: number }) {
  const list = (some: readonly string[]) => (
    <ul class="lines">
      {some.map((line) => (
        <li>{withUnbrokenCounts(line)}</li>
      ))}
    </ul>
  );
  // One more line takes no more space than the "1 more" summary.
  if (lines.length <= first + 1) return lines.length > 0 && list(lines);
  return (
    <>
      {list(lines.slice(0, first))}
      <details>
        <summary>{countText(lines.length - first)} more</summary>
        {list(lines.slice(first))}
      </details>
    </>
  );
}
