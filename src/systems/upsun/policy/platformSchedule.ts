import { compareIntervals, parseInterval } from '../../../core/time/interval';
import type { Environment, ProjectSettings } from '../api/apiSchemas';
import { policyOf, retentionSchema } from './dataRetention';

/**
 * Returns the shortest interval at which the platform backs up an environment.
 *
 * @param settings undefined if they could not be read; the default is then assumed
 */
export function platformScheduleOf(
  settings: ProjectSettings | undefined,
  { type = '' }: Environment,
): string | undefined {
  const stored = retentionSchema.safeParse(settings).data?.data_retention;
  const { schedules } = policyOf(stored, type).policy;
  return schedules
    .flatMap(({ interval: text, count }) => {
      const interval = parseInterval(text, 'platform');
      return interval && count > 0 ? { text, interval } : [];
    })
    .sort((a, b) => compareIntervals(a.interval, b.interval))[0]?.text;
}
