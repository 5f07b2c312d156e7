import { NAMED_ZONE, parsePastTime } from '../../core/time/pastTime';
import type { PastTime } from '../../core/time/pastTime';
import { zonedTimeText } from '../../core/time/zonedTime';
import { machineZone } from '../../core/time/timeZone';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';

/** The times of `--since` and `--at`, in milliseconds since 1970. */
export interface Period {
  since: number | undefined;
  at: number | undefined;
}

/** What JavaScript understands in a date. It skips other words, as in "banana 2026". */
const DATE_WORD =
  /^(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|mon|tue|wed|thu|fri|sat|sun|([ap]m|t|z|utc?|gmt|[ecmp][sd]t)$)/i;

/**
 * Reads the time of `--at`.
 *
 * @throws `cli.usage`
 */
export function parseAt(cli: Cli, text: string, zone: string): number {
  return parseOrThrow(cli, text, zone).time;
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
  const since = texts.since === undefined ? undefined : parseSince(cli, texts.since, zone);
  const at = texts.at === undefined ? undefined : parseAt(cli, texts.at, zone);
  const from = since === undefined ? '' : ` since ${zonedTimeText(since, zone)}`;
  const until = at === undefined ? '' : ` until ${zonedTimeText(at, zone)}`;
  cli.out.announce(`Listing backups${from}${until}.`);
  return { since, at };
}

function parseSince(cli: Cli, text: string, zone: string): number {
  return releasedMeaningOf(text) ?? parseOrThrow(cli, text, zone).start;
}

/** Scripts rely on how `--since` reads a date with its year: as JavaScript does, and also in the future. */
function releasedMeaningOf(text: string): number | undefined {
  const time = Date.parse(text);
  if (Number.isNaN(time) || !/\d{4}/.test(text) || NAMED_ZONE.test(text)) return undefined;
  const words = text.replace(/\(.*\)/, '').match(/[a-z]+/gi) ?? [];
  return words.every((word) => DATE_WORD.test(word)) ? time : undefined;
}

function parseOrThrow(cli: Cli, text: string, zone: string): PastTime {
  // "yesterday 14:00" is on the user's own clock.
  const parsed = parsePastTime(text, zone, cli.services.clock.now(), machineZone());
  if ('problem' in parsed) throw cliErrors.usage(parsed.problem);
  if (parsed.warning !== undefined) cli.out.alert(parsed.warning);
  return parsed;
}
