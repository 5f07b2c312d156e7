import { useMemo, useState } from 'preact/hooks';
import type { ShownPolicy } from '../../app/messages/policyMessages';
import type { EditedPolicy } from '../../core/config/editPolicy';
import { byGroup, forecastBackups, backupsPresentAt } from '../../core/retention/forecast';
import { forecastBackupFolder, storageAt } from '../../core/retention/forecastBackupFolder';
import { addInterval } from '../../core/retention/interval';
import { retentionPolicyOf } from '../../core/retention/settings';
import { applicableEntries } from '../../core/sheet';
import {
  backupsOnDateTable,
  forecastDatesTable,
  forecastSummaryText,
} from '../../sheets/retention';
import { bytesText } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { Expander, Region, Select } from '../components/controls';
import { TableView } from '../components/table';
import type { PolicySubject } from './draft';
import { chartText, lanesOf, timeRangeOf, tickText, ticksOf } from './timeline';
import type { Lane, Span, TimeRange } from './timeline';

interface Props {
  shown: ShownPolicy;
  subject: PolicySubject;
  from: Date;
  spans: Span[];
  /** By title: the current policy, then the edited one. */
  policies: Map<string, EditedPolicy>;
  /** Some fields are not valid. */
  isStale: boolean;
}

const TOO_DENSE_TEXT =
  'The forecast does not support schedules with more than one backup per minute.';
const NO_FORECAST_TEXT =
  'There is no forecast, because the platform does not report how long it keeps backups. Enter a policy to see its effect.';

/** Shows which backups will exist on each date. */
export function Forecast(props: Props) {
  const { subject, spans, policies } = props;
  const [spanId, setSpanId] = useState('');
  const span = spans.find(({ id }) => id === spanId) ?? spans[0];
  // A platform's policy applies to each environment separately.
  const names = [...byGroup(subject.existing ?? []).keys()];
  const [chosen, setGroup] = useState<string>();
  const group = names.find((name) => name === chosen) ?? names[0] ?? '';
  if (!span || policies.size === 0)
    return <section>{span ? NO_FORECAST_TEXT : TOO_DENSE_TEXT}</section>;
  const lengths = spans.map(({ id, name }) => ({ value: id, label: `Next ${name}` }));
  const groups = names.map((value) => ({ value, label: value || '(not named)' }));
  return (
    <Region id="preview" title="Forecast">
      <p class="muted">{noteText(props)}</p>
      <div class="actions">
        <Select<string> label="Show" value={span.id} options={lengths} onChange={setSpanId} />
        {groups.length > 1 && (
          <Select<string> label="Backups of" value={group} options={groups} onChange={setGroup} />
        )}
      </div>
      <Timeline key={span.id} {...props} span={span} group={group} />
    </Region>
  );
}

function noteText({ shown, subject, policies, isStale }: Props): string {
  const zone = [...policies.values()].at(-1)?.timeZone ?? 'UTC';
  const local = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return applicableEntries([
    (subject.existing ?? shown.backups)
      ? 'Existing backups, and those that the schedules will make. Future backups made by hand are not included.'
      : 'Existing backups could not be read, so only future backups are shown.',
    shown.platform?.settings && 'The platform’s own retention is not included.',
    isStale && 'Some fields are not valid: the last valid values are shown.',
    subject.storage === 'backupFolder' &&
      zone !== local &&
      `Times are in your time zone (${local}). The days of the policy are in ${zone}.`,
  ]).join(' ');
}

/** A chart for each policy, a date that can be moved, and the backups on that date. */
function Timeline(props: Props & { span: Span; group: string }) {
  const { shown, subject, from, policies, span, group } = props;
  const range = timeRangeOf(from, span);
  const { until } = range;
  const versionOf = ([title, policy]: [string, EditedPolicy]) => {
    const { backups: inBackupFolder = [], key = '' } = shown;
    const backupFolder = shown.settings
      ? undefined
      : forecastBackupFolder(policy, inBackupFolder, from, until, { key });
    const onPlatform = byGroup(subject.existing ?? []).get(group) ?? [];
    const backups =
      backupFolder?.backups ?? forecastBackups(retentionPolicyOf(policy), onPlatform, from, until);
    const sizeText = (at: Date) =>
      backupFolder?.size.count
        ? `Total size: ${bytesText(storageAt(backupFolder.backups, at))}.`
        : '';
    return { title, backups, sizeText, lanes: lanesOf(backups, retentionPolicyOf(policy), range) };
  };
  const versions = useMemo(() => [...policies].map(versionOf), [policies, group]);
  const [position, setPosition] = useState(0);
  const [showsMonths, setShowsMonths] = useState(false);
  const max = Math.floor((until.getTime() - from.getTime()) / span.step);
  const moveTo = (to: number) => setPosition(Math.min(max, Math.max(0, Math.round(to))));
  const onKeyDown = (event: KeyboardEvent) => {
    const steps = { PageUp: span.page, PageDown: -span.page }[event.key];
    if (steps === undefined) return;
    event.preventDefault();
    moveTo(position + steps);
  };
  const at = new Date(from.getTime() + position * span.step);
  const [now = [], after] = versions.map(({ backups }) => backupsPresentAt(backups, at));
  const summaries = applicableEntries([now, after]).map((backups) =>
    forecastSummaryText(backups, at),
  );
  const table = backupsOnDateTable('Backups on this date', now, at, {
    after,
    end: until,
    maxRows: 60,
  });
  const months = Array.from({ length: 13 }, (_, number) =>
    addInterval(from, { number, unit: 'M' }),
  );
  const dates = months.filter((date) => date <= until);
  return (
    <>
      {versions.map(({ title, lanes }) => (
        <figure>
          <figcaption>{title}</figcaption>
          <Chart
            {...{ title, lanes, stretch: range, span, at }}
            onMove={(share) => moveTo(share * max)}
          />
        </figure>
      ))}
      <input
        type="range"
        class="slider"
        id="date"
        max={max}
        value={position}
        aria-label="Date"
        aria-valuetext={`${timeText(at)}: ${summaries.join('; with the change: ')}`}
        onInput={(event) => moveTo(event.currentTarget.valueAsNumber)}
        onKeyDown={onKeyDown}
      />
      <p class="legend muted">
        <span class="existing">existing</span> <span class="future">future</span> To change the
        date, use the slider, its arrow and page keys, or the chart.
      </p>
      <div id="at">
        <h3>{timeText(at)}</h3>
        {versions.map(({ title, sizeText }, index) => (
          <p>
            <strong>{title}:</strong> {summaries[index]}. {sizeText(at)}
          </p>
        ))}
      </div>
      {table.rows.length > 0 && (
        <Expander
          id="on-date"
          title="Show the backups on this date"
          startsOpen={subject.storage === 'platform'}
        >
          <TableView table={table} />
        </Expander>
      )}
      <details onToggle={(event) => setShowsMonths(event.currentTarget.open)}>
        <summary>Show as a table, month by month</summary>
        {showsMonths &&
          versions.map(({ title, backups }) => (
            <TableView key={title} table={forecastDatesTable(title, backups, dates)} />
          ))}
      </details>
    </>
  );
}

/** Heights in pixels. */
const [TITLE_PX, MAX_LANE_PX, MAX_LINE_PX, GAP_PX, AXIS_PX] = [18, 84, 9, 8, 20];
/** Percent of the width, so that a short-lived backup is still visible. */
const MIN_BAR_PERCENT = 0.3;

/** Backups as bars over time. Horizontal positions are percentages, so it fits any width. */
function Chart(props: {
  title: string;
  lanes: Lane[];
  stretch: TimeRange;
  span: Span;
  at: Date;
  onMove: (share: number) => void;
}) {
  const { title, lanes, stretch: range, span, at, onMove } = props;
  const start = range.from.getTime();
  const x = (time: number | Date) =>
    (100 * (Number(time) - start)) / (range.until.getTime() - start);
  const heightOf = ({ lines }: Lane) => Math.min(MAX_LANE_PX, MAX_LINE_PX * lines);
  const topOf = (index: number) =>
    lanes.slice(0, index).reduce((y, lane) => y + TITLE_PX + heightOf(lane) + GAP_PX, 0);
  const drawLane = (lane: Lane, index: number) => {
    const [y, height] = [topOf(index), heightOf(lane)];
    const path = (existing: boolean) =>
      lane.bars
        .filter((bar) => bar.existing === existing)
        .map(({ from, to, line }) => {
          const left = Math.min(x(from), 100 - MIN_BAR_PERCENT);
          return `M${left} ${line + 0.5}H${Math.max(x(to) - 0.05, left + MIN_BAR_PERCENT)}`;
        });
    return (
      <g data-lane={lane.id}>
        <text x={4} y={y + 12}>
          {lane.title}
        </text>
        <svg
          y={y + TITLE_PX}
          height={height}
          viewBox={`0 0 100 ${lane.lines}`}
          preserveAspectRatio="none"
        >
          <path class="existing" d={path(true).join('')} />
          <path class="future" d={path(false).join('')} />
        </svg>
      </g>
    );
  };
  const bars = useMemo(() => lanes.map(drawLane), [lanes]);
  if (lanes.length === 0) return <p class="muted">There are no backups, and none will be made.</p>;
  const bottom = topOf(lanes.length);
  const lineAt = (time: Date) => ({ x1: `${x(time)}%`, x2: `${x(time)}%`, y2: bottom });
  // A narrow page has room for every second month or day, and for no label at its right edge.
  const isMinor = (tick: Date, index: number) =>
    x(tick) > 84 ||
    (span.id === 'year' && tick.getMonth() % 2 === 1) ||
    (span.id === 'week' && index % 2 === 1);
  const drag = (event: PointerEvent & { currentTarget: SVGSVGElement }) => {
    const { currentTarget: chart, pointerId } = event;
    if (event.type === 'pointerdown') chart.setPointerCapture(pointerId);
    const { left, width } = chart.getBoundingClientRect();
    if (chart.hasPointerCapture(pointerId)) onMove((event.clientX - left) / width);
  };
  return (
    <svg
      class="chart"
      role="img"
      aria-label={chartText(title, lanes, range)}
      height={bottom + AXIS_PX}
      onPointerDown={drag}
      onPointerMove={drag}
    >
      {ticksOf(range, span.id).map((tick, index) => (
        <g class={isMinor(tick, index) ? 'tick minor' : 'tick'}>
          <line {...lineAt(tick)} />
          <text x={`${x(tick)}%`} y={bottom + 14}>
            {x(tick) < 93 && tickText(tick, span.id)}
          </text>
        </g>
      ))}
      {bars}
      <line class="date" {...lineAt(at)} />
    </svg>
  );
}
