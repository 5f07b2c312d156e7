import type { StoredBackup } from '../../core/backups/backup';
import { secondsBefore } from '../../core/backups/order';
import { defined } from '../../core/util/defined';
import type { Cli } from '../cli';
import type { Period } from './timeOptions';

export interface ListOptions {
  limit?: number;
  since?: string;
  label?: string;
  at?: string;
  copies?: string;
}

/** Whether the options select a backup. `created` is undefined if it is not known. */
export type Filter = (
  created: number | undefined,
  label: string | undefined,
  zone?: string,
) => boolean;

/** The backups that the options select, and how their times were read. */
export interface Selection {
  filter: Filter;
  /** Returns the members for the `--json` output. */
  document: () => object;
}

/**
 * @param zones of the listed clusters: a wrong time is refused even if they have no backup
 * @throws `cli.usage`
 */
export async function selectionOf(
  cli: Cli,
  options: ListOptions,
  zones: readonly string[],
): Promise<Selection> {
  const hasLabel: Filter = (_, label = '') => label.startsWith(options.label ?? '');
  if ((options.since ?? options.at) === undefined)
    return { filter: hasLabel, document: () => ({}) };
  const { parsePeriod } = await import('./timeOptions');
  const periods = new Map<string, Period>();
  const periodIn = (zone: string) => {
    const period = periods.get(zone) ?? parsePeriod(cli, options, zone);
    periods.set(zone, period);
    return period;
  };
  for (const zone of zones.length === 0 ? ['UTC'] : zones) periodIn(zone);
  const iso = (time?: number) => (time === undefined ? undefined : new Date(time).toISOString());
  return {
    filter(created, label, zone = 'UTC') {
      const { since = -Infinity, at = Infinity } = periodIn(zone);
      if (created === undefined || !hasLabel(created, label)) return false;
      return created >= since && secondsBefore({ created }, at) >= 0;
    },
    document: () => ({
      periods: [...periods].map(([timeZone, { since, at }]) => ({
        timeZone,
        ...defined({ since: iso(since), at: iso(at) }),
      })),
    }),
  };
}

export function isSelected(
  filter: Filter,
  { created, files }: StoredBackup,
  zone?: string,
): boolean {
  return filter(created, files[0].manifest.label, zone);
}
