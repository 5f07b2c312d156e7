import { heldAt } from '../core/retention/forecast';
import type { ForecastBackup } from '../core/retention/course';
import { rhythmText } from '../core/retention/interval';
import type {
  RetentionPolicy,
  RetentionOfKind,
  RetentionSettings,
} from '../core/retention/settings';
import { table, timeText } from '../text/terminal';
import { counted } from '../text/figures';

/** Backups that are there at a moment. */
interface Moment {
  at: Date;
  backups: readonly ForecastBackup[];
}

/** What holds for each kind, and what is there. */
export function settingsText({ kinds }: RetentionSettings): string {
  const rows = kinds.map((kind) => [
    kind.id,
    ...(kind.isDefault
      ? ['unknown', 'unknown', 'unknown']
      : [
          schedulesText(kind.policy),
          String(kind.policy.manualCount ?? '-'),
          String(kind.policy.maxBackups ?? '-'),
        ]),
    existingText(kind),
    kind.isDefault ? "the platform's default" : 'own',
  ]);
  const columns = ['KIND', 'AUTOMATED', 'MANUAL', 'MAXIMUM', 'EXISTING', 'POLICY'];
  return table(
    columns.map((title) => ({ title })),
    rows,
  );
}

/** A policy in words: `every day, the newest 7; by hand, the newest 2; 10 in all`. */
export function policyText(policy: RetentionPolicy): string {
  const { schedules, manualCount, maxBackups } = policy;
  const parts = schedules.map(
    ({ interval, count }) => `${rhythmText(interval)}, the newest ${count}`,
  );
  if (parts.length === 0) parts.push('no automated backups');
  if (manualCount !== undefined) parts.push(`manual, the newest ${manualCount}`);
  if (maxBackups !== undefined) parts.push(`up to ${maxBackups} in total`);
  return parts.join('; ');
}

/** How many there are at each moment, and what holds them. */
export function datesTable(moments: readonly Moment[]): string {
  return table(
    [
      { title: 'END OF' },
      { title: 'BACKUPS', align: 'right' },
      { title: 'MANUAL', align: 'right' },
      { title: 'OLDEST' },
      { title: 'KEPT BY' },
    ],
    moments.map(({ at, backups }) => [
      day(at),
      String(backups.length),
      String(backups.filter(({ automated }) => !automated).length),
      backups[0] === undefined ? '-' : day(backups[0].made),
      heldText({ at, backups }),
    ]),
  );
}

/** Each that is there at each moment, newest first. */
export function listTable(moments: readonly Moment[]): string {
  return moments
    .map(({ at, backups }) => {
      const head = `At the end of ${day(at)}: ${counted(backups.length, 'backup')}\n`;
      if (backups.length === 0) return head;
      const rows = [...backups]
        .reverse()
        .map((backup) => [
          timeText(backup.made.toISOString()),
          backup.existing ? backup.id : 'future',
          heldAt(backup, at).join(', '),
        ]);
      return head + table([{ title: 'MADE' }, { title: 'ID' }, { title: 'KEPT BY' }], rows);
    })
    .join('\n');
}

function schedulesText({ schedules }: RetentionPolicy): string {
  if (schedules.length === 0) return 'none';
  return schedules.map(({ interval, count }) => `${interval}=${count}`).join(' ');
}

function existingText({ existing }: RetentionOfKind): string {
  if (existing === undefined) return 'unknown';
  const automated = existing.filter((backup) => backup.automated).length;
  return `${automated} automated, ${existing.length - automated} manual`;
}

/** `1d 7, 1M 3`: one that two schedules hold counts for both. */
function heldText({ at, backups }: Moment): string {
  const counts = new Map<string, number>();
  for (const by of backups.flatMap((backup) => heldAt(backup, at))) {
    counts.set(by, (counts.get(by) ?? 0) + 1);
  }
  return [...counts].map(([by, count]) => `${by} ${count}`).join(', ') || '-';
}

function day(date: Date): string {
  return date.toISOString().slice(0, 10);
}
