import { useMemo, useState } from 'preact/hooks';
import type { ShownPolicy } from '../../runtime/messages/policyMessages';
import type { EditedPolicy } from '../../core/config/editPolicy';
import { byGroup, forecastBackups, backupsPresentAt } from '../../core/retention/forecast';
import { forecastBackupFolder, storageAt } from '../../core/retention/forecastBackupFolder';
import { addInterval } from '../../core/time/interval';
import { retentionPolicyOf } from '../../core/config/retentionPolicy';
import { applicableEntries } from '../../core/model/sheet';
import {
  backupsOnDateTable,
  forecastDatesTable,
  forecastSummaryText,
} from '../../sheets/retention';
import { bytesText, counted } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { Expander, Region, Select } from '../components/controls';
import { TableView } from '../components/table';
import { Legend, Timeline } from '../timeline/timeline';
import type { PolicySubject } from './draft';
import { forecastMarks, forecastRange, ruleCountsText } from './forecastMarks';
import { type Span, timeRangeOf } from './spans';
import { backupsIn, prunedStorages } from '../../core/policy/prunedStorages';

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
  'There is no forecast, because the platform does not report how long it keeps backups.';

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
      <BackupsOnDate key={span.id} {...props} span={span} group={group} />
    </Region>
  );
}

const areBackupsKnown = ({ backups }: ShownPolicy, { storage, existing }: PolicySubject) =>
  (storage === 'platform' ? existing : backups) !== undefined;

function noteText({ shown, subject, policies, isStale }: Props): string {
  const zone = [...policies.values()].at(-1)?.timeZone ?? 'UTC';
  const local = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return applicableEntries([
    areBackupsKnown(shown, subject)
      ? 'Future backups made by hand are not included.'
      : 'Existing backups could not be read, so only future backups are shown.',
    subject.storage !== 'platform' &&
      shown.platform?.settings &&
      'The platform’s own retention is not included.',
    isStale && 'Some fields are not valid: the last valid values are shown.',
    subject.storage === 'backupFolder' &&
      zone !== local &&
      `Times are in your time zone (${local}). The days of the policy are in ${zone}.`,
  ]).join(' ');
}

/** A date that can be moved, and for each policy the backups that exist on that date. */
function BackupsOnDate(props: Props & { span: Span; group: string }) {
  const { shown, subject, from, policies, span, group } = props;
  const { until } = timeRangeOf(from, span);
  const versionOf = ([title, policy]: [string, EditedPolicy]) => {
    const { backups: ours = [], key = '', modes = [], lastScheduled } = shown;
    const [storage] = prunedStorages(modes, policy);
    const backupFolder =
      subject.storage === 'platform'
        ? undefined
        : forecastBackupFolder(policy, backupsIn(storage, ours), from, until, {
            key,
            lastScheduled,
          });
    const onPlatform = byGroup(subject.existing ?? []).get(group) ?? [];
    const backups =
      backupFolder?.backups ?? forecastBackups(retentionPolicyOf(policy), onPlatform, from, until);
    const sizeText = (at: Date) =>
      backupFolder?.size.bytes ? `, ${bytesText(storageAt(backupFolder.backups, at))}` : '';
    return { title, backups, sizeText };
  };
  const versions = useMemo(() => [...policies].map(versionOf), [policies, group]);
  const [showsMonths, setShowsMonths] = useState(false);
  const max = Math.floor((until.getTime() - from.getTime()) / span.step);
  // The end shows best how the backups thin out with age.
  const [position, setPosition] = useState(max);
  const areKnown = areBackupsKnown(shown, subject);
  if (areKnown && versions.every(({ backups }) => backups.length === 0))
    return <p>This policy applies to no backup yet, and none will be made by it.</p>;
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
  const lanes = versions.map(({ title, sizeText }, index) => {
    const backups = [now, after][index] ?? [];
    return {
      id: title,
      label: `${title}: backups on ${timeText(at)}`,
      marks: forecastMarks(backups, at),
      header: (
        <>
          <strong>{title}</strong>
          <span class="second">{counted(backups.length, 'backup') + sizeText(at)}</span>
        </>
      ),
      footer: <p class="second rules">{ruleCountsText(backups, at)}</p>,
    };
  });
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
      <h3 id="at">Backups on {timeText(at)}</h3>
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
      <Timeline lanes={lanes} range={forecastRange([...now, ...(after ?? [])], at)} />
      <Legend names={{ info: 'Exists today', good: 'Future' }} />
      {table.rows.length > 0 && (
        <Expander id="on-date" title="Show the backups on this date">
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
