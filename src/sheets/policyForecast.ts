import type { ShownPolicy } from '../runtime/messages/policyMessages';
import type { EditedPolicy } from '../core/config/editPolicy';
import { locationText } from '../core/copies/copyAddress';
import { forecastCopies } from '../core/policy/copyForecast';
import { deletedOnSaving, prunableIds } from '../core/policy/effectivePolicy';
import { forecastBackupFolder, storageDuringPeriod } from '../core/retention/forecastBackupFolder';
import { pendingBackupOf } from '../core/schedule/backupDue';
import { applicableEntries, type Fact, type Section, type Table } from '../core/model/sheet';
import { pageText } from '../text/escape';
import { capitalised, ageText, bytesText, copiesText, counted } from '../text/figures';
import { dayText, timeText } from '../text/localTime';
import { AGENT_ACTION } from './policy';
import { textColumns } from './retention';
import { backupsIn, decideInStorages, prunedStorages } from '../core/policy/prunedStorages';
import { limitsManualBackups } from '../core/retention/manualRule';
import { moreBackupsText } from './backupRetention';
import { olderFirst } from '../core/backups/order';
import { labelText } from '../core/backups/safetyName';
import type { PolicyBackup } from '../core/backups/policyBackup';

export type PolicyForecast = ReturnType<typeof forecastPolicy>;

/**
 * Forecasts what a policy does with a cluster's backups.
 *
 * @param range the period for the storage forecast; without it, storage is not forecast
 */
export function forecastPolicy(
  shown: ShownPolicy,
  policy: EditedPolicy | undefined,
  from: Date,
  range?: { until: Date; name: string },
) {
  const { backups: all = [], key = '', modes = [] } = shown;
  const storages = prunedStorages(modes, policy);
  const backups = backupsIn(storages[0], all);
  const decided = decideInStorages(storages, all, from, shown.runTimes);
  const due = policy && pendingBackupOf(policy, key, backups, from, shown.lastScheduled);
  return {
    policy,
    due,
    next: (due?.due ? from : due?.next)?.getTime(),
    pruned: { ...decided, ids: prunableIds(decided) },
    storage: range && forecastStorage({ ...shown, backups }, policy ?? {}, { from, ...range }),
  };
}

function forecastStorage(
  { backups = [], copies = [], key = '', lastScheduled }: ShownPolicy,
  policy: EditedPolicy,
  range: { from: Date; until: Date; name: string },
) {
  const { backups: all, size } = forecastBackupFolder(policy, backups, range.from, range.until, {
    key,
    lastScheduled,
  });
  const { highest } = storageDuringPeriod(all, range);
  // The forecast starts with the backup that is due, which does not exist yet.
  const now = all.reduce((sum, { existing, bytes }) => (existing ? sum + bytes : sum), 0);
  const peak =
    highest.bytes <= now
      ? `no increase within the ${range.name}`
      : `highest within the ${range.name}: ${bytesText(highest.bytes)}, on ${timeText(highest.at)}`;
  const samples = counted(size.count, size.of === 'scheduled' ? 'scheduled backup' : 'backup');
  const detail = `Estimate for future backups, based on the last ${samples}: ${bytesText(size.bytes)} each.`;
  const locations = forecastCopies(copies, policy, backups, { ...range, key }).map((one) =>
    copiesText({ ...one, place: pageText(locationText(one.to)) }, range.name),
  );
  const facts: Fact[] = [
    size.of === 'none'
      ? ['Storage', 'Can’t be estimated before the first backup.']
      : highest.bytes === 0 && now === 0
        ? ['Storage', 'Can’t be estimated, because the sizes of the backups are not known.']
        : ['Storage', `Now ${bytesText(now)}; ${peak}.`, { detail }],
    ...locations.map((text): Fact => ['Copies', text]),
  ];
  return { now, highest: highest.bytes, facts };
}

/** Builds the section with the next and the last run, what runs the schedules, and what a prune would delete. */
export function forecastSection(
  shown: ShownPolicy,
  current: PolicyForecast,
  changed?: PolicyForecast,
): Section {
  const { due, pruned, storage } = changed ?? current;
  const missed = due?.missedSince && `No backup was made at ${timeText(due.missedSince)}`;
  const next = due?.due ? 'Due now' : due && timeText(due.next);
  const stopped = pruned.ids.size > 0 && pruned.stopped;
  const title = shown.runs?.here
    ? 'This editor runs the schedules while it is open.'
    : 'The schedules must run in the background, or in VS Code.';
  return {
    id: 'now',
    title: changed ? 'With the change, from now on' : 'From now on',
    facts: [
      ['Next scheduled backup', next ?? 'None: there is no schedule', { detail: missed }],
      lastRunFact(shown),
      ...(storage?.facts ?? []),
    ],
    notices: [
      due &&
        !shown.runs?.byAgent && {
          tone: 'info',
          title: shown.runs?.server ? `${shown.runs.server} must run the schedules.` : title,
          actions: [
            AGENT_ACTION,
            shown.runs?.here && { id: 'setting', title: 'Open Setting', icon: 'settings-gear' },
          ],
        },
      stopped && { ...stopped, tone: 'warning', icon: 'shield', title: 'Pruning is paused' },
    ],
  };
}

function lastRunFact({ runs, backups = [] }: ShownPolicy): Fact {
  const newest = backups.reduce((at, one) => (one.scheduled ? Math.max(at, one.created) : at), 0);
  const logged = runs?.last && { ...runs.last, at: Date.parse(runs.last.started) };
  const { at, state } = logged && logged.at >= newest ? logged : { at: newest, state: 'done' };
  if (at === 0) return ['Last scheduled run', 'No runs yet'];
  const result = state === 'done' ? 'Succeeded' : capitalised(state);
  return ['Last scheduled run', `${result}, ${ageText(at)}`, { detail: timeText(at) }];
}

/** Lists the backups that are due for deletion, and those that `keepManual` deletes later. */
export function prunedTable(
  { backups = [] }: ShownPolicy,
  current: PolicyForecast,
  changed?: PolicyForecast,
): Table {
  const { policy, pruned } = changed ?? current;
  const onSaving = changed && deletedOnSaving(policy, current.pruned, pruned);
  const decisions = new Map(pruned.decisions.map((decision) => [decision.id, decision]));
  const whenText = (backup: PolicyBackup) => {
    const { keep, endsAt, endsAfter } = decisions.get(backup.id) ?? {};
    if (onSaving?.has(backup.id)) return 'When you save';
    if (pruned.ids.has(backup.id)) return keep ? 'When pruning continues' : 'At the next prune';
    if (!limitsManualBackups(policy)) return undefined;
    const count = Math.min(endsAfter ?? Infinity, backup.pushedOutAfter ?? Infinity);
    const ends = applicableEntries([
      endsAt !== undefined && `with the first backup after ${timeText(endsAt)}`,
      count < Infinity && `when ${moreBackupsText(count, backup)}`,
    ]);
    return capitalised(ends.join(', or '));
  };
  const rows = backups.toSorted(olderFirst).flatMap((backup) => {
    const { id, created, label, bytes } = backup;
    const text = whenText(backup);
    if (!text) return [];
    const name = {
      text: timeText(created),
      value: created,
      lines: applicableEntries([label && labelText(label)]),
    };
    const { why, staysBecause } = decisions.get(id) ?? {};
    const reason = pruned.ids.has(id) ? why : staysBecause && `or later: ${staysBecause}`;
    const tone = onSaving?.has(id) ? ('warning' as const) : undefined;
    return {
      cells: [name, { text, tone, lines: applicableEntries([reason]) }, bytes || 'not known'],
    };
  });
  const columns = [
    ...textColumns('Backup', 'Deleted'),
    { title: 'Size', figures: 'bytes' } as const,
  ];
  const title = 'When backups are deleted';
  return { id: 'pruned', title, noun: ['backup', 'backups'], columns, rows };
}

/** Describes the effect of a change, in up to three sentences. */
export function policyChangeText(
  { backups = [] }: ShownPolicy,
  before: PolicyForecast,
  after: PolicyForecast,
): string {
  const deleted = deletedOnSaving(after.policy, before.pruned, after.pruned);
  const oldest = backups.toSorted(olderFirst).find(({ id }) => deleted.has(id));
  const [previousBytes, bytes = 0] = [before.storage?.highest, after.storage?.highest];
  const comparison = previousBytes === undefined ? '' : ` instead of ${bytesText(previousBytes)}`;
  return applicableEntries([
    oldest
      ? `Saving deletes ${counted(deleted.size, 'backup')}, ${deleted.size > 1 ? 'the oldest ' : ''}from ${dayText(oldest.created)}.`
      : 'Saving deletes no backup.',
    after.next !== before.next &&
      (after.next === undefined
        ? 'No more backups will be made automatically.'
        : after.due?.due
          ? `A backup is due at once, and the next one on ${timeText(after.due.next)}.`
          : `The next one is made ${timeText(after.next)}.`),
    after.due &&
      bytes > 0 &&
      bytes !== previousBytes &&
      `The backups will take ${bytesText(bytes)} at most${comparison}.`,
  ]).join(' ');
}
