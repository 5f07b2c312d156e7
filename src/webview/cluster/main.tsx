import { startPage, useMessages, useSavedState } from '../components/page';
import './cluster.css';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Action } from '../../core/model/sheet';
import type { ShownPolicy } from '../../runtime/messages/policyMessages';
import { withPolicyNotices } from '../../sheets/policy';
import { SheetView } from '../components/sheet';
import {
  type Drafts,
  hasDrafts,
  isUnchanged,
  parseDrafts,
  type PolicyDraft,
  subjectsOf,
} from '../policy/draft';
import { fallbackFocusSelector, onAction, PolicyForm, send } from '../policy/form';

/** Lets the editor store the unsaved input of all tabs. */
function keep(drafts: Drafts): void {
  send({ type: 'keep', draft: hasDrafts(drafts) ? JSON.stringify(drafts) : '' });
}

/** The page of a cluster: the values of its settings, or the form for its policy. */
function ClusterPage() {
  const [shown, setShown] = useState<ShownPolicy>();
  const [drafts, setDrafts] = useSavedState<Drafts>('drafts', {});
  const [tab, setTab] = useSavedState('tab', '');
  const setFocus = useFocus();
  /** The selector of the button that has opened the form. */
  const opener = useRef('h1');

  useMessages(({ shown: next }: { shown: ShownPolicy }) => {
    const nextDrafts = { ...(!shown && next.draft ? parseDrafts(next.draft) : {}), ...drafts };
    for (const subject of subjectsOf(next)) {
      const draft = nextDrafts[subject.id];
      if (!draft || (next.saved !== subject.id && !isUnchanged(draft, subject))) continue;
      nextDrafts[subject.id] = undefined;
      keep(nextDrafts);
    }
    if (!hasDrafts(nextDrafts)) delete next.draft;
    if (shown && !shown.values !== !next.values) scrollTo(0, 0);
    if (next.values) {
      if (shown && !shown.values) setFocus(next.saved ? '.banner h2' : opener.current);
    } else if (next.review && next.review.number !== shown?.review?.number) {
      setTab(next.review.kind);
      setFocus('#review-title');
    } else if (!next.review && shown?.review) {
      setFocus(
        nextDrafts['cluster'] && !next.busy ? '#review-change' : fallbackFocusSelector(next),
      );
    } else if (shown && !hasFields(shown) && hasFields(next)) {
      setFocus('#policy-title');
    }
    setDrafts(nextDrafts);
    setShown(next);
  });

  if (!shown) return null;
  if (shown.values) {
    const press = (action: Action) => {
      const id = document.activeElement?.id;
      opener.current = id ? `#${CSS.escape(id)}` : 'h1';
      onAction(action);
    };
    const sheet = withPolicyNotices(shown.values, shown, hasDrafts(drafts));
    return <SheetView sheet={sheet} onAction={press} />;
  }
  const onDraft = (subject: string, draft: PolicyDraft | undefined) => {
    const nextDrafts = { ...drafts, [subject]: draft };
    setDrafts(nextDrafts);
    keep(nextDrafts);
    // "Not saved yet" was about the input before this change.
    const { draft: restored, ...rest } = shown;
    if (restored !== undefined) setShown(rest);
  };
  return (
    <PolicyForm
      shown={shown}
      drafts={drafts}
      tab={tab}
      onDraft={onDraft}
      onTab={setTab}
      onFocus={setFocus}
    />
  );
}

const hasFields = ({ values, at }: ShownPolicy) => values === undefined && at !== undefined;

/** Returns a function that focuses an element after the next drawing. If the focused one is removed, the title gets the focus. */
function useFocus(): (selector: string) => void {
  const [request, setRequest] = useState<{ selector: string }>();
  const previous = document.activeElement;
  useLayoutEffect(() => {
    if (request) focusOn(request.selector);
  }, [request]);
  useLayoutEffect(() => {
    const isLost = previous?.isConnected === false && document.activeElement === document.body;
    if (isLost && document.hasFocus()) focusOn('h1', { preventScroll: true });
  });
  return (selector) => setRequest({ selector });
}

function focusOn(selector: string, options?: FocusOptions): void {
  const element = document.querySelector<HTMLElement>(selector);
  if (element?.matches('h1, h2')) element.tabIndex = -1;
  element?.focus(options);
}

startPage(<ClusterPage />);
