import { existsSync } from 'node:fs';
import { InvalidArgumentError } from 'commander';
import type { StoredBackup } from '../../core/backups/backup';
import { isRemote } from '../../core/copies/copyAddress';
import { secondsBefore } from '../../core/history/backupAtTime';
import { parsePastTime } from '../../core/history/pastTime';
import { tryParse } from '../../core/util/catchErrors';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { absolutePath } from '../terminal/terminal';

export interface ListOptions {
  limit?: number;
  since?: Date;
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

const END_OF_TIME = new Date('9999-12-31');

/** The units of `--since`. */
const UNIT_MS = { m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const;

/**
 * Parses a date (`2026-05-03`) or an age (`12h`, `7d`).
 *
 * @throws `InvalidArgumentError`
 */
export function parseSince(text: string): Date {
  const [, count, unit] = /^(\d+)([mhdw])$/.exec(text) ?? [];
  const time =
    count === undefined
      ? Date.parse(text)
      : Date.now() - Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
  if (Number.isNaN(time)) {
    throw new InvalidArgumentError('Use a date like 2026-05-03, or an age like 12h, 7d or 2w.');
  }
  return new Date(time);
}

export function filterOf(cli: Cli, { since, label: prefix = '', at }: ListOptions): Filter {
  const times = new Map<string, number>();
  // A wrong time is refused even if there is no backup. Only the zone of a cluster tells whether it is in the future.
  const parsed = at === undefined ? undefined : parsePastTime(at, 'UTC', END_OF_TIME);
  if (parsed !== undefined && 'problem' in parsed) throw cliErrors.usage(parsed.problem);
  const timeIn = (zone: string, text: string) => {
    const time = times.get(zone) ?? parseAt(cli, text, zone);
    times.set(zone, time);
    return time;
  };
  return (created, label = '', zone = 'UTC') => {
    const until = at === undefined ? undefined : timeIn(zone, at);
    if (!label.startsWith(prefix)) return false;
    if (created === undefined) return since === undefined && until === undefined;
    if (since !== undefined && created < since.getTime()) return false;
    return until === undefined || secondsBefore({ created }, until) >= 0;
  };
}

export function isSelected(
  filter: Filter,
  { created, files }: StoredBackup,
  zone?: string,
): boolean {
  return filter(created, files[0].manifest.label, zone);
}

/**
 * Reads the time of `--at`.
 *
 * @throws `cli.usage`
 */
export function parseAt(cli: Cli, text: string, zone: string): number {
  const parsed = parsePastTime(text, zone, cli.services.clock.now());
  if ('problem' in parsed) throw cliErrors.usage(parsed.problem);
  if (parsed.warning !== undefined) cli.out.alert(parsed.warning);
  return parsed.time;
}

/** Whether the text of `list --at` is the address of copies, and not a time. */
export function isAddress({ terminal }: Cli, text: string): boolean {
  if (isRemote(text) || /^[.~]|^[^\d].*:/.test(text)) return true;
  if (/[/\\]/.test(text) && !/^\d/.test(text)) return true;
  return tryParse(() => existsSync(absolutePath(terminal, text))) === true;
}
