import { post } from '../components/page';
import './policy.css';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type {
  ClusterRequest,
  PolicyRequest,
  ShownPolicy,
} from '../../runtime/messages/policyMessages';
import type { EditedPolicy } from '../../core/config/editPolicy';
import { defined } from '../../core/util/defined';
import { effectivePolicy } from '../../core/policy/effectivePolicy';
import type { Action } from '../../core/model/sheet';
import { planNotices } from '../../sheets/planLines';
import { policyFormSheet } from '../../sheets/policy';
import {
  policyChangeText,
  forecastPolicy,
  forecastSection,
  prunedTable,
} from '../../sheets/policyForecast';
import { Button, Icon, Region } from '../components/controls';
import { Actions, SectionView, SheetView } from '../components/sheet';
import { TableView } from '../components/table';
import {
  type Drafts,
  isUnchanged,
  type PolicyDraft,
  type PolicySubject,
  subjectsOf,
  toDraft,
  validateDraft,
  withUsersZone,
} from './draft';
import { PolicyFields } from './fields';
import { Forecast } from './forecast';
import { spansFor, timeRangeOf } from './spans';
import { machineZone } from '../../core/time/timeZone';

/** The forecast waits for a pause in typing. */
const DEBOUNCE_MS = 150;

export const send: (request: PolicyRequest | ClusterRequest) => void = post;
export const onAction = ({ id, on }: Action) => post({ type: id, ...defined({ on }) });

/** The form for a cluster's policy. A platform's own limits have a tab for each kind of environment. */
export function PolicyForm(props: {
  shown: ShownPolicy;
  drafts: Drafts;
  /** The ID of the selected subject. */
  tab: string;
  /** @param draft undefined if nothing is changed */
  onDraft: (subject: string, draft: PolicyDraft | undefined) => void;
  onTab: (subject: string) => void;
  onFocus: (selector: string) => void;
}) {
  const { shown, drafts, tab, onDraft, onTab, onFocus } = props;
  const subjects = subjectsOf(shown);
  const subject = subjects.find(({ id }) => id === tab) ?? subjects[0];
  if (!subject) return <SheetView sheet={policyFormSheet(shown)} onAction={onAction} />;

  const onChange = (input: PolicyDraft, focus?: string) => {
    onDraft(subject.id, isUnchanged(input, subject) ? undefined : input);
    if (focus !== undefined) onFocus(focus);
  };
  const select = (index: number) => {
    onTab(subjects.at(index % subjects.length)?.id ?? '');
    onFocus(fallbackFocusSelector(shown));
    if (shown.review) send({ type: 'back' });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const at = subjects.indexOf(subject);
    const next = { ArrowRight: at + 1, ArrowLeft: at - 1, Home: 0, End: -1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    select(next);
  };
  const panel = { role: 'tabpanel', id: 'panel', 'aria-labelledby': `tab-${subject.id}` } as const;
  return (
    <SheetView sheet={policyFormSheet(shown)} onAction={onAction}>
      {shown.settings && (
        <div role="tablist" aria-label="Parts of the policy" onKeyDown={onKeyDown}>
          {subjects.map(({ id, title }, index) => (
            <button
              role="tab"
              id={`tab-${id}`}
              aria-selected={id === subject.id}
              aria-controls="panel"
              tabIndex={id === subject.id ? 0 : -1}
              onClick={() => select(index)}
            >
              {title ? `${title} limits` : 'Cluster Backup'}
              {drafts[id] && ' · edited'}
            </button>
          ))}
        </div>
      )}
      <div key={subject.id} {...(shown.settings && panel)}>
        <SubjectForm
          shown={shown}
          subject={subject}
          input={drafts[subject.id]}
          onChange={onChange}
        />
      </div>
    </SheetView>
  );
}

/** Selector of the control that gets the focus when the focused one disappears. */
export const fallbackFocusSelector = ({ settings }: ShownPolicy) =>
  settings ? '[aria-selected=true]' : '#refresh';

function SubjectForm(props: {
  shown: ShownPolicy;
  subject: PolicySubject;
  /** Undefined if nothing is changed. */
  input: PolicyDraft | undefined;
  onChange: (draft: PolicyDraft, focus?: string) => void;
}) {
  const { shown, subject, input } = props;
  const { review, settings, busy, at = '' } = shown;
  const draft = input ?? toDraft(subject);
  const { problems, warnings, edited } = validateDraft(draft, subject);
  const [lastPart, setLastPart] = useState('schedules');
  const [lastValid, setLastValid] = useState(input && edited);
  useEffect(() => {
    if (!input) setLastValid(undefined);
    const timer = setTimeout(() => setLastValid(input && (edited ?? lastValid)), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [input, at]);
  const previewed = input && lastValid;
  const { effect, view } = useMemo(
    () => buildPreview(shown, subject, previewed, !edited),
    [shown, previewed, !edited],
  );
  const effectAt = (part: string) =>
    part === lastPart && (
      <p id="effect" aria-live="polite">
        {edited && effect}
      </p>
    );
  const onChange = (next: PolicyDraft, part: string, focus?: string) => {
    setLastPart(part);
    props.onChange(withUsersZone(draft, next, subject, machineZone()), focus);
  };
  const cancel = () => {
    props.onChange(toDraft(subject));
    send({ type: 'leave' });
  };
  const isPlatform = subject.storage === 'platform';
  const locked = !isPlatform || settings?.editable === true ? undefined : settings?.editable;
  const status = input ? statusText(Object.keys(problems).length) : 'No unsaved changes.';
  const canReview = !!input && !!edited && !busy;
  const save = () => {
    if (review) onAction({ id: 'save', on: String(review.number), title: 'Save' });
    else if (canReview) send({ type: 'review', kind: subject.id, edited, saves: true });
  };
  useLayoutEffect(() => {
    const saveByKey = (event: KeyboardEvent) => {
      if (event.key !== 's' || event.altKey || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      save();
    };
    addEventListener('keydown', saveByKey);
    return () => removeEventListener('keydown', saveByKey);
  });
  const title = subject.title
    ? `What the platform keeps for ${subject.title}`
    : 'Retention and schedule';
  return (
    <>
      {review?.kind === subject.id ? (
        <Review {...review} title={subject.title} busy={busy} />
      ) : (
        <Region id="policy" title={title}>
          <PolicyFields
            shown={shown}
            subject={subject}
            draft={draft}
            problems={problems}
            locked={locked}
            onChange={onChange}
            effectAt={effectAt}
          />
          <div class={input ? 'draft changed' : 'draft'} hidden={locked !== undefined}>
            {input &&
              warnings.map((text) => (
                <p>
                  <Icon name="warning" class="inline warning" /> {text}
                </p>
              ))}
            <div class="actions" role="group" aria-label="Your changes">
              <Button
                id="review-change"
                title="Review the Change…"
                icon="diff"
                hint={status}
                disabled={!canReview}
                onClick={() => edited && send({ type: 'review', kind: subject.id, edited })}
              />
              <Button
                title="Save"
                icon="save"
                primary={canReview}
                disabled={!canReview}
                onClick={save}
              />
              <Button title="Cancel" disabled={!!busy} onClick={cancel} />
              <p class="muted">{status}</p>
            </div>
          </div>
        </Region>
      )}
      {view}
    </>
  );
}

function statusText(invalid: number): string {
  if (invalid === 0) return 'Your changes are not saved yet.';
  return `${invalid === 1 ? 'One field is' : `${invalid} fields are`} not valid.`;
}

/** Previews the effects of the current policy and of the edited one. */
function buildPreview(
  shown: ShownPolicy,
  subject: PolicySubject,
  own: EditedPolicy | undefined,
  isStale: boolean,
) {
  const from = new Date(shown.at ?? 0);
  const current = effectivePolicy(subject);
  const changed = own && effectivePolicy({ ...subject, own });
  const canDraw = (policy?: EditedPolicy) => spansFor([policy], from).length > 0;
  const spans = canDraw(changed ?? current)
    ? spansFor([current, changed].filter(canDraw), from)
    : [];
  const policies = new Map<string, EditedPolicy>();
  if (canDraw(current) && !subject.isUnknown) policies.set('Current policy', current ?? {});
  if (changed) policies.set('With the change', changed);
  const forecast = (
    <Forecast
      shown={shown}
      subject={subject}
      from={from}
      spans={spans}
      policies={policies}
      isStale={isStale}
    />
  );
  if (subject.storage === 'platform') return { view: forecast };
  const range = spans[0] && { ...timeRangeOf(from, spans[0]), name: spans[0].name };
  const before = forecastPolicy(shown, current, from, canDraw(current) ? range : undefined);
  const after = changed && forecastPolicy(shown, changed, from, range);
  const pruned = prunedTable(shown, before, after);
  const view = (
    <>
      {pruned.rows.length > 0 && <TableView table={pruned} />}
      {forecast}
      <SectionView {...forecastSection(shown, before, after)} />
    </>
  );
  return { view, effect: after && policyChangeText(shown, before, after) };
}

type ReviewProps = NonNullable<ShownPolicy['review']> & {
  title: string | undefined;
  busy: ShownPolicy['busy'];
};

function Review({ title, items, request, asks, number, busy }: ReviewProps) {
  const isBlocked = items.some(({ severity }) => severity === 'blocker');
  const noWarnings = request ? 'No warnings.' : 'Saving deletes no backup.';
  const actions = [
    {
      id: 'save',
      on: String(number),
      title: asks ? 'Save…' : 'Save',
      icon: request ? 'cloud-upload' : 'save',
      hint: asks ? 'Asks you to confirm first' : 'Writes the file',
      primary: !isBlocked,
      disabled: isBlocked || !!busy,
    },
    { id: 'back', title: 'Back', icon: 'arrow-left', disabled: !!busy },
    { id: 'diff', title: 'Show Difference', icon: 'diff', disabled: !!busy },
  ];
  return (
    <section>
      <SectionView
        id="review"
        title={title ? `Review: ${title}` : 'Review the change'}
        text={
          busy === 'saving'
            ? 'Saving…'
            : 'Nothing has been changed yet. The editor next to this page shows the difference.'
        }
        notices={items.length > 0 ? planNotices(items) : [{ tone: 'good', title: noWarnings }]}
      />
      {request && (
        <Region id="request" title="What will be sent">
          <pre class="request command">
            <code>{request}</code>
          </pre>
        </Region>
      )}
      <Actions actions={actions} label="This change" />
      {isBlocked && <p class="error">The change can’t be sent: there is a blocker; see above.</p>}
    </section>
  );
}
