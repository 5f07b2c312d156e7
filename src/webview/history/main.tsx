import './history.css';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  type HistoryRequest,
  type ListedVersion,
  NOW,
  type ShownHistory,
  VERSIONS_PER_PAGE,
} from '../../runtime/messages/historyMessages';
import type { Sheet } from '../../core/model/sheet';
import { CHANGE_WORDS, versionTexts } from '../../sheets/versions';
import { pageText } from '../../text/escape';
import { counted, countText } from '../../text/figures';
import { Button } from '../components/controls';
import { post, startPage, useMessages, useSavedState } from '../components/page';
import { SheetView } from '../components/sheet';
import type { Mark } from '../timeline/shapes';
import { Legend, Timeline } from '../timeline/timeline';
import { CurrentEntry, currentTitle, entryId, VersionEntry, type View } from './entries';

const send: (request: HistoryRequest) => void = post;

const CHANGE_STYLES = { added: 'good', changed: 'info', removed: 'bad' } as const;
const VIEWS: Record<View, string> = { changes: 'Changes', values: 'Values' };

function HistoryPage() {
  const [shown, setShown] = useState<ShownHistory>();
  useMessages((message: { shown: ShownHistory }) => setShown(message.shown));
  if (shown === undefined) return null;
  const { cluster, path, progress, versions } = shown;
  return (
    <SheetView
      sheet={sheetOf(shown)}
      onAction={({ id, on }) => send({ type: id as HistoryRequest['type'], on })}
    >
      {versions === undefined ? (
        progress !== undefined && <progress class="waiting" aria-label={progress} />
      ) : (
        <Versions key={`${cluster} ${path}`} shown={shown} versions={versions} />
      )}
    </SheetView>
  );
}

function sheetOf({ cluster, path, versions, covering, notices, progress }: ShownHistory): Sheet {
  const count = versions?.filter(({ kind }) => kind !== undefined).length;
  const summary = count && `${counted(count, 'version')} in ${counted(covering.length, 'backup')}`;
  const isBusy = progress !== undefined;
  return {
    title: pageText(path),
    subtitle: [cluster, summary, isBusy && `${progress}…`].filter(Boolean).join(' · '),
    notices: [
      ...notices,
      count === 0 && {
        tone: 'info',
        title: `No backup ${notices.length > 0 ? 'that was read ' : ''}contains this object.`,
        actions: [{ id: 'chooseObject', title: 'Select Another Object…' }],
      },
    ],
    actions: [
      isBusy
        ? { id: 'cancel', title: 'Cancel', icon: 'circle-slash' }
        : { id: 'refresh', title: 'Refresh', icon: 'refresh' },
    ],
  };
}

function Versions({ shown, versions }: { shown: ShownHistory; versions: ListedVersion[] }) {
  const { first, values, canRestore, progress } = shown;
  const [view, setView] = useSavedState<View>('view', 'changes');
  const [selected, setSelected] = useState<string>();
  /** The entry that gets the focus as soon as its page is shown. */
  const awaited = useRef<string | undefined>(undefined);
  const reveal = () => {
    const entry = awaited.current && document.getElementById(entryId(awaited.current));
    if (!entry) return;
    awaited.current = undefined;
    entry.focus({ preventScroll: true });
    entry.scrollIntoView({ block: 'nearest' });
  };
  useLayoutEffect(reveal);
  const select = (id: string) => {
    setSelected(id);
    awaited.current = id;
    send({ type: 'show', on: id });
    reveal();
  };
  const page = versions.slice(first, first + VERSIONS_PER_PAGE);
  const turnButton = (title: string, to: ListedVersion | undefined) => (
    <Button title={title} disabled={!to} onClick={() => to && select(to.id)} />
  );
  const shared = { view, selected, send, isReading: progress !== undefined };
  return (
    <>
      {versions.length > 0 && (
        <VersionTimeline shown={shown} selected={selected} onChoose={select} />
      )}
      <section aria-labelledby="versions-title">
        <div class="section-head versions-head">
          <h2 id="versions-title">Versions</h2>
          <div class="views" role="group" aria-label="What to show">
            {(Object.keys(VIEWS) as View[]).map((one) => (
              <button type="button" aria-pressed={one === view} onClick={() => setView(one)}>
                {VIEWS[one]}
              </button>
            ))}
          </div>
        </div>
        <ol class="versions" aria-labelledby="versions-title">
          {first === 0 && <CurrentEntry {...shared} shown={shown} />}
          {page.map((version, at) => (
            <VersionEntry
              key={version.id}
              {...{ ...shared, version, canRestore }}
              before={versions[first + at + 1]}
              value={values[version.id]}
            />
          ))}
        </ol>
        {versions.length > VERSIONS_PER_PAGE && (
          <nav class="actions pages" aria-label="Pages">
            {turnButton('Show Newer', versions[first - VERSIONS_PER_PAGE])}
            <span class="muted">
              {countText(first + 1)} to {countText(first + page.length)} of{' '}
              {countText(versions.length)}
            </span>
            {turnButton('Show Older', versions[first + VERSIONS_PER_PAGE])}
          </nav>
        )}
      </section>
    </>
  );
}

function VersionTimeline(props: {
  shown: ShownHistory;
  selected: string | undefined;
  onChoose: (id: string) => void;
}) {
  const { shown, selected, onChoose } = props;
  const { versions = [], covering, current } = shown;
  const { marks, range } = useMemo(() => {
    const dated = versions.filter(({ undated }) => !undated).reverse();
    const marks = dated.map((version): Mark => ({
      id: version.id,
      time: Date.parse(version.created),
      style: CHANGE_STYLES[version.change],
      text: versionTexts(version).title,
    }));
    const until = Math.max(Date.now(), marks.at(-1)?.time ?? 0);
    marks.push({ id: NOW, time: until, style: 'open', text: currentTitle(current) });
    const oldest = Math.min(marks[0]?.time ?? until, Date.parse(covering[0] ?? '') || until);
    return { marks, range: { from: Math.min(oldest, until - 60_000), until } };
  }, [versions, covering, current]);
  const { added, changed, removed } = CHANGE_WORDS;
  return (
    <section aria-label="Timeline">
      <Timeline
        lanes={[{ id: 'versions', label: 'Versions', marks }]}
        range={range}
        selected={selected === undefined ? [] : [selected]}
        onChoose={({ id }) => onChoose(id)}
      />
      <Legend names={{ good: added, info: changed, bad: removed, open: 'Now' }} />
    </section>
  );
}

startPage(<HistoryPage />);
