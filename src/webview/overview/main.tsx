import { useEffect, useMemo, useState } from 'preact/hooks';
import type {
  BackupKey,
  OverviewMessage,
  OverviewRequest,
  ShownCluster,
} from '../../runtime/messages/overviewMessages';
import { capitalised, counted } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { Button, Icon, SearchField } from '../components/controls';
import {
  announceToScreenReader,
  post,
  startPage,
  useMessages,
  useSavedState,
} from '../components/page';
import type { Mark, MarkStyle } from '../timeline/shapes';
import { AmountShape, SizeShape } from '../timeline/symbols';
import { type Lane, Legend, Timeline } from '../timeline/timeline';
import { clusterLane } from './clusterLane';
import { RANGES, defaultRange, timeRangeOf } from './ranges';
import './overview.css';

const send: (request: OverviewRequest) => void = post;

/** With more clusters, the page gets a filter. */
const MAX_UNFILTERED = 8;
const NO_MARKS: readonly Mark[] = [];

const STATE_WORDS: Record<ShownCluster['state'] | 'attention', string> = {
  restorable: 'restorable',
  attention: 'restorable, but with a problem',
  atRisk: 'restorable, but at risk',
  notRestorable: 'not restorable',
  unknown: 'unknown',
  unchecked: 'not checked yet',
};

const STYLE_NAMES: Partial<Record<MarkStyle, string>> = {
  good: 'Restorable backup',
  info: 'Only its copy is left',
  open: 'Not verified',
  minor: 'Made before a restore, or of only a part or another environment',
  warning: 'Has a problem',
  bad: 'Damaged, missing or failed',
};

function Page() {
  const [shown, setShown] = useState<OverviewMessage>();
  const [revealed, setRevealed] = useState<{ key: string }>();
  useMessages((message: OverviewMessage) => {
    setShown((before) => ({ ...message, marks: { ...before?.marks, ...message.marks } }));
    if (message.reveal !== undefined) setRevealed({ key: message.reveal });
  });
  if (shown?.clusters === undefined) return <p class="head muted">Reading the configuration…</p>;
  const { clusters, mistake } = shown;
  return (
    <>
      <Headline clusters={clusters} />
      {mistake !== undefined && (
        <div class="banner warning">
          <Icon name="warning" class="warning" />
          <div>
            <p>{mistake}</p>
            <Button
              title="Open Configuration"
              onClick={() => send({ type: 'openConfiguration' })}
            />
          </div>
        </div>
      )}
      {clusters.length > 0 ? (
        <Clusters {...shown} clusters={clusters} revealed={revealed} />
      ) : (
        <section>
          <div class="actions">
            <Button primary title="Add Cluster…" onClick={() => send({ type: 'addCluster' })} />
            <Button title="Add Server…" onClick={() => send({ type: 'addServer' })} />
          </div>
        </section>
      )}
    </>
  );
}

const groupOf = ({ state, verdict }: ShownCluster) =>
  state === 'restorable' && verdict.tone !== 'good' ? 'attention' : state;

function Headline({ clusters }: { clusters: readonly ShownCluster[] }) {
  const groups = Object.entries(STATE_WORDS).flatMap(([state, word]) => {
    const ofState = clusters.filter((one) => groupOf(one) === state);
    return ofState[0] ? { ...ofState[0].verdict, text: `${ofState.length} ${word}` } : [];
  });
  const summary = groups.map(({ text }) => text).join(', ');
  useEffect(() => announceToScreenReader(summary), [summary]);
  return (
    <header class="head">
      <h1>{headlineText(clusters)}</h1>
      <ul class="counts">
        {groups.map(({ icon, tone, text }) => (
          <li>
            <Icon name={icon} class={tone} /> {text}
          </li>
        ))}
      </ul>
    </header>
  );
}

/** A cluster at risk has a backup to restore from, so it counts. */
function headlineText(clusters: readonly ShownCluster[]): string {
  if (clusters.length === 0) return 'No cluster is configured yet';
  // A count would read as if the remaining clusters could not be restored.
  if (clusters.some(({ state }) => state === 'unchecked')) return 'Listing the backups…';
  if (clusters.every(({ state }) => state === 'unknown'))
    return 'It is not known what can be restored';
  const { length } = clusters.filter(({ state }) => state === 'restorable' || state === 'atRisk');
  return `${length} of ${counted(clusters.length, 'cluster')} can be restored`;
}

function Clusters(
  props: OverviewMessage & { clusters: ShownCluster[]; revealed: { key: string } | undefined },
) {
  const { clusters, marks, now, revealed } = props;
  const [rangeTitle, setRangeTitle] = useSavedState('range', '');
  const [filter, setFilter] = useState('');
  const [selected, setSelected] = useState<readonly BackupKey[]>([]);
  const marksOf = ({ key }: ShownCluster) => marks[key] ?? NO_MARKS;
  const all = useMemo(() => clusters.flatMap(marksOf), [clusters, marks]);
  const times = useMemo(() => all.map(({ time }) => time), [all]);
  const range = RANGES.find(({ title }) => title === rangeTitle) ?? defaultRange(times, now);
  const hasFilter = clusters.length > MAX_UNFILTERED;
  const matching = clusters.filter((one) => !hasFilter || matches(one, filter));
  useEffect(() => setFilter(''), [revealed]);
  useEffect(() => {
    const heading = document.querySelector<HTMLElement>('.revealed h2');
    heading?.scrollIntoView({ block: 'center' });
    heading?.focus();
  }, [revealed, matching.some(({ key }) => key === revealed?.key) && filter === '']);

  const onChoose = (mark: Mark, adds: boolean, lane: Lane) => {
    const backup = { cluster: lane.id, id: mark.id };
    const [first] = selected;
    const [cluster, other] = [lane.id, first?.cluster].map((key) =>
      clusters.find((one) => one.key === key),
    );
    if (!adds || !cluster?.canCompare) {
      setSelected([backup]);
      send({ type: 'open', backup });
    } else if (selected.some(({ id }) => id === mark.id)) {
      setSelected(selected.filter(({ id }) => id !== mark.id));
    } else if (first && other?.type.title === cluster.type.title) {
      setSelected([first, backup]);
      send({ type: 'compare', backups: [first, backup] });
    } else {
      setSelected([backup]);
      announceToScreenReader(
        `Selected ${timeText(mark.time)}. Select a second backup to compare them.`,
      );
    }
  };
  const ringNames = clusters
    .filter((one) => marksOf(one).some(({ style }) => style === 'open'))
    .map(({ isRemembered }) => (isRemembered ? 'not known now' : 'not verified'));
  const open = capitalised([...new Set(ringNames)].join(', or '));
  const styles = new Set<string>(all.map(({ style }) => style));
  return (
    <>
      <div class="toolbar">
        <div class="ranges" role="group" aria-label="Time range">
          {RANGES.map(({ title }) => (
            <button
              type="button"
              aria-pressed={title === range.title}
              onClick={() => setRangeTitle(title)}
            >
              {title}
            </button>
          ))}
        </div>
        {hasFilter && (
          <SearchField label="Filter the clusters" value={filter} onChange={setFilter} />
        )}
      </div>
      <div onKeyDown={({ key }) => key === 'Escape' && setSelected([])}>
        <Timeline
          lanes={matching.map((one) => clusterLane(one, marksOf(one), one.key === revealed?.key))}
          range={timeRangeOf(range, times, now)}
          endsNow
          selected={selected.map(({ id }) => id)}
          onChoose={onChoose}
        />
      </div>
      {matching.length === 0 && <p class="head muted">No cluster matches the filter.</p>}
      {all.length > 0 && (
        <footer>
          <Legend
            names={Object.fromEntries(
              Object.entries({ ...STYLE_NAMES, open }).filter(([style]) => styles.has(style)),
            )}
          >
            {all.some(({ amount }) => amount) && (
              <span>
                <AmountShape /> Changed objects
              </span>
            )}
            {all.some(({ size }) => size) && (
              <span>
                <SizeShape /> Size of the backups
              </span>
            )}
          </Legend>
          <p class="second">
            Click or Enter opens a backup.
            {clusters.some(({ canCompare }) => canCompare) &&
              ' Shift+click or Space on two compares them.'}
          </p>
        </footer>
      )}
    </>
  );
}

function matches({ name, type, verdict, problems }: ShownCluster, filter: string): boolean {
  const text = [name, type.title, verdict.label, ...problems].join(' ').toLowerCase();
  return text.includes(filter.trim().toLowerCase());
}

startPage(<Page />);
