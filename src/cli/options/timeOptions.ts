import { parsePastTime } from '../../core/time/pastTime';
import { zonedTimeText } from '../../core/time/zonedTime';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';

/** The times of `--since` and `--at`, in milliseconds since 1970. */
export interface Period {
  since: number | undefined;
  at: number | undefined;
}

/**
 * Reads the time of `--at`.
 *
 * @throws `cli.usage`
 */
export function parseAt(cli: Cli, text: string, zone: string): number {
  return parseTime(cli, text, zone, 'time');
}

/**
 * Reads the times that limit a list, and prints how they were read.
 *
 * @throws `cli.usage`
 */
export function parsePeriod(
  cli: Cli,
  texts: { since?: string; at?: string },
  zone: string,
): Period {
  const { since: start } = texts;
  const since = start === undefined ? undefined : parseTime(cli, start, zone, 'start');
  const at = texts.at === undefined ? undefined : parseAt(cli, texts.at, zone);
  const from = since === undefined ? '' : ` since ${zonedTimeText(since, zone)}`;
  const until = at === undefined ? '' : ` until ${zonedTimeText(at, zone)}`;
  cli.out.announce(`Listing backups${from}${until}.`);
  return { since, at };
}

/**
 * Reads a time in the cluster's zone.
 *
 * @param edge what a day without a time means: its end for `--at`, its start for `--since`
 */
function parseTime(cli: Cli, text: string, zone: string, edge: 'time' | 'start'): number {
  const parsed = parsePastTime(text, zone, cli.services.clock.now());
  if ('problem' in parsed) throw cliErrors.usage(parsed.problem);
  if (parsed.warning !== undefined) cli.out.alert(parsed.warning);
  return parsed[edge];
}
