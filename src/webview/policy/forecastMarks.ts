import type { ForecastBackup } from '../../core/retention/lifetimes';
import { keepingRules } from '../../sheets/retention';
import type { TimeRange } from '../timeline/axis';
import type { Mark } from '../timeline/shapes';

const DAY_MS = 86_400_000;

/** @param backups those that exist at the time `at`, oldest first */
export function forecastMarks(backups: readonly ForecastBackup[], at: Date): Mark[] {
  return backups.map((backup) => ({
    id: backup.id,
    time: backup.made.getTime(),
    style: backup.existing ? 'info' : 'good',
    text: [backup.existing ? 'exists today' : 'future', ...keepingRules(backup, at)].join(' · '),
  }));
}

/** Returns the time that the scheduled backups span. One old manual backup would squeeze them. */
export function forecastRange(backups: readonly ForecastBackup[], at: Date): TimeRange {
  const until = at.getTime();
  const automated = backups.filter((backup) => backup.automated);
  const times = (automated.length > 0 ? automated : backups).map(({ made }) => made.getTime());
  return { from: times.reduce((a, b) => Math.min(a, b), until - DAY_MS), until };
}

/** `every day: 7 · every week: 4`. A backup counts for each rule that keeps it. */
export function ruleCountsText(backups: readonly ForecastBackup[], at: Date): string {
  const counts = new Map<string, number>();
  for (const rule of backups.toReversed().flatMap((backup) => keepingRules(backup, at)))
    counts.set(rule, (counts.get(rule) ?? 0) + 1);
  return [...counts].map(([rule, count]) => `${rule}: ${count}`).join(' · ');
}
