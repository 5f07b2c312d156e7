import { type ComponentChildren, createContext, Fragment } from 'preact';
import { useContext, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { defined } from '../../core/util/defined';
import {
  type Action,
  applicableEntries,
  type Fact,
  type FactOptions,
  factsWithValues,
  type List,
  type Notice,
  type Question,
  type Section,
  type Sheet,
  TONE_ICONS,
} from '../../core/model/sheet';
import { bytesText, counted, countText } from '../../text/figures';
import { fullTimeText, withLocalTimes } from '../../text/localTime';
import {
  Age,
  Button,
  Checkbox,
  Expander,
  Icon,
  IconButton,
  CollapsibleLines,
  Region,
  Select,
  TextField,
} from './controls';
import { withUnbrokenCounts } from './counts';
import { announceToScreenReader } from './page';
import { TableView } from './table';

interface Handlers {
  /** The button next to a command has the ID `copy`, and the command in `on`. */
  onAction?: (action: Action) => void;
  onAnswer?: (key: string, value: string | boolean) => void;
}

const HandlerContext = createContext<Handlers>({});

const prose = (text: string) => withUnbrokenCounts(withLocalTimes(text));

/** Renders a sheet. Children are for content that a sheet can't describe, and come before the details. */
export function SheetView(props: Handlers & { sheet: Sheet; children?: ComponentChildren }) {
  const { title, subtitle, verdict, notices, actions, facts, sections, tables } = props.sheet;
  const figures = applicableEntries(props.sheet.figures);
  const { summary } = props.sheet;
  const banners = applicableEntries([verdict, ...applicableEntries(notices)]);
  const isAfterSummary = (notice: Notice) =>
    summary !== undefined && notice !== verdict && notice.tone === 'info';
  const announcement =
    verdict && `${verdict.title.replace(/\.$/, '')}. ${verdict.text ?? verdict.next ?? ''}`;
  useLayoutEffect(() => announceToScreenReader(announcement ?? title), [announcement, title]);
  // A new value would redraw every field, and a plan can have thousands.
  const { onAction, onAnswer } = props;
  const handlers = useMemo(() => defined({ onAction, onAnswer }), [onAction, onAnswer]);
  const sectionViews = (isFolded: boolean) =>
    applicableEntries(sections)
      .filter(({ folded = false }) => folded === isFolded)
      .map((section) => <SectionView key={section.id} {...section} />);
  return (
    <HandlerContext.Provider value={handlers}>
      <header class="head">
        <div class="title">
          <h1>{title}</h1>
          <p class="muted">{subtitle}</p>
        </div>
        <Actions actions={actions} label="Actions" />
      </header>
      {banners
        .filter((notice) => !isAfterSummary(notice))
        .map((notice) => (
          <Banner notice={notice} />
        ))}
      {summary && (
        <div class="summary">
          {applicableEntries(summary).map((section) => (
            <SectionView key={section.id} {...section} />
          ))}
        </div>
      )}
      {banners.filter(isAfterSummary).map((notice) => (
        <Banner notice={notice} />
      ))}
      {figures.length > 0 && (
        <ul class="figures" aria-label="Contents">
          {figures.map(([count, noun]) => (
            <li>
              <strong>{countText(count)}</strong> {noun}
            </li>
          ))}
        </ul>
      )}
      {props.children}
      <SectionView id="details" title="Details" facts={facts} />
      {sectionViews(false)}
      {applicableEntries(tables).map((table) => (
        <TableView key={table.id} table={table} onAction={onAction} />
      ))}
      {sectionViews(true)}
    </HandlerContext.Provider>
  );
}

/** Renders nothing if the section is empty. */
export function SectionView(section: Section) {
  const { id, title, text, facts, notices, questions, actions } = section;
  const Frame = section.folded ? Expander : Region;
  const parts = [
    factsWithValues(facts),
    applicableEntries(notices),
    applicableEntries(questions),
    applicableEntries(actions),
  ];
  if (text === undefined && parts.flat().length === 0) return null;
  return (
    <Frame id={id} title={title}>
      {text && <p class="lead">{withUnbrokenCounts(text)}</p>}
      <Facts facts={facts} />
      <ul class="items">
        {applicableEntries(notices).map((notice) => (
          <li
            key={notice.code ?? notice.title}
            class={`item ${notice.tone}`}
            aria-current={notice.current ? 'step' : undefined}
          >
            <NoticeView notice={notice} Heading="h3" />
          </li>
        ))}
      </ul>
      {applicableEntries(questions).map(questionField)}
      <Actions actions={actions} label={title} />
    </Frame>
  );
}

function Banner({ notice }: { notice: Notice }) {
  return (
    <section class={`banner ${notice.tone}`} aria-label={notice.title}>
      <NoticeView notice={{ ...notice, badge: undefined }} Heading="h2" />
    </section>
  );
}

function NoticeView({ notice, Heading }: { notice: Notice; Heading: 'h2' | 'h3' }) {
  const { tone, icon = TONE_ICONS[tone], badge, title, text, next, code } = notice;
  const { onAction } = useContext(HandlerContext);
  const Frame = notice.collapsed === undefined || notice.current ? 'div' : 'details';
  const heading = (
    <Heading tabIndex={-1}>
      {badge && <span class="badge">{badge}</span>} {prose(title)}
    </Heading>
  );
  return (
    <>
      <Icon name={icon} class={tone} />
      <Frame open={notice.collapsed === false}>
        {Frame === 'details' ? <summary>{heading}</summary> : heading}
        {text && text.split(/(?<=\.\n)/).map((paragraph) => <p>{prose(paragraph)}</p>)}
        {next && <p>{prose(next)}</p>}
        {applicableEntries(notice.groups).map((group) => [
          group.title && <h4>{group.title}</h4>,
          <CollapsibleLines lines={group.lines} first={6} />,
        ])}
        <Facts facts={notice.facts} />
        {applicableEntries(notice.questions).map(questionField)}
        <Actions actions={notice.actions} label={title} />
        {applicableEntries(notice.commands).map((on) => {
          const copy = { id: 'copy', on, title: `Copy ${on}`, icon: 'copy' };
          return (
            <div class={on.startsWith('#') ? 'muted' : 'command'}>
              <code>{on}</code>
              {!on.startsWith('#') && <IconButton {...copy} onClick={() => onAction?.(copy)} />}
            </div>
          );
        })}
      </Frame>
      {code && (
        <details class="code">
          <summary aria-label={`Details: ${title}`}>Details</summary>
          <code>{code}</code>
        </details>
      )}
    </>
  );
}

export function Actions({ actions, label }: { actions: List<Action>; label: string }) {
  const { onAction } = useContext(HandlerContext);
  if (applicableEntries(actions).length === 0) return null;
  return (
    <div class="actions" role="group" aria-label={label}>
      {applicableEntries(actions).map((action) => (
        <Button
          key={action.id + (action.on ?? '')}
          {...action}
          onClick={() => onAction?.(action)}
        />
      ))}
    </div>
  );
}

export function Facts({ facts }: { facts: List<Fact> }) {
  return (
    <dl class="facts">
      {factsWithValues(facts).map(([name, value, { as, detail, tone, actions }]) => {
        const [first, ...others] = valueLines(value, as);
        return (
          <div class="fact">
            <dt>{name}</dt>
            <dd>
              {tone && <Icon name={TONE_ICONS[tone]} class={`inline ${tone}`} />}
              {first}
              {applicableEntries([...others, detail]).map((line) => (
                <span class="second"> {line}</span>
              ))}
            </dd>
            {actions && (
              <dd>
                <Actions actions={actions} label={name} />
              </dd>
            )}
          </div>
        );
      })}
    </dl>
  );
}

function valueLines(value: string | number, as: FactOptions['as']) {
  if (as === 'code') return [<code>{value}</code>];
  if (typeof value === 'number') {
    return as === 'bytes'
      ? [bytesText(value), value >= 1000 && counted(value, 'byte')]
      : [countText(value)];
  }
  if (as !== 'time') return [prose(value)];
  return [<time dateTime={value}>{fullTimeText(value)}</time>, <Age time={value} />];
}

export function questionField(question: Question) {
  const { key, effect, secret, options, submit } = question;
  // A button has no label, so its explanation comes first.
  const isButton = options?.length === 1 && submit !== undefined;
  // The label of a secret already has it.
  const text = effect && !secret && (
    <p class={`second effect${isButton ? ' before' : ''}`}>{withUnbrokenCounts(effect)}</p>
  );
  return (
    <Fragment key={key}>
      {isButton && text}
      <QuestionField question={question} />
      {!isButton && text}
    </Fragment>
  );
}

function QuestionField({ question }: { question: Question }) {
  const { key, title, value = '', options, submit, disabled } = question;
  const { onAnswer } = useContext(HandlerContext);
  const [typed = String(value), setTyped] = useState<string>();
  useLayoutEffect(() => (submit === undefined ? undefined : setTyped(undefined)), [value]);
  const answer = (reply: string | boolean) => onAnswer?.(key, reply);
  const field = { name: key, label: title, disabled, onChange: answer };
  const button = (text: string, reply: string, isAnswered = false) => (
    <Button title={text} disabled={disabled || isAnswered} onClick={() => answer(reply)} />
  );
  if (question.secret) {
    return (
      <div class="question" role="group" aria-label={title}>
        <span>{`${title}: ${question.effect ?? (value ? 'given' : 'not given')}`}</span>
        {button('Choose File…', 'file')}
        {button('Enter…', 'text')}
        {value && button('Clear', 'forget')}
      </div>
    );
  }
  const only = options?.length === 1 ? options[0]?.value : undefined;
  if (only && submit) return <div class="question">{button(submit, only, value === only)}</div>;
  const isListed = options?.some((option) => option.value === value);
  if (typeof value === 'boolean') return <Checkbox {...field} value={value} />;
  const send = () => (typed.trim() === '' ? undefined : answer(typed));
  const onChange = (text: string): void => {
    setTyped(text);
    if (submit === undefined) answer(text);
  };
  const onKeyDown = (event: KeyboardEvent) =>
    event.key === 'Enter' && !event.isComposing ? send() : undefined;
  return (
    <div class="question">
      {options ? (
        <Select
          {...field}
          value={value}
          options={isListed ? options : [{ value, label: value || 'Not answered' }, ...options]}
        />
      ) : (
        <TextField {...field} onChange={onChange} onKeyDown={onKeyDown} value={typed} />
      )}
      {submit && <Button id="submit" on={key} title={submit} disabled={disabled} onClick={send} />}
    </div>
  );
}
