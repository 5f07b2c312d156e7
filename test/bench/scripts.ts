import { type BenchRow, type Measured, memory } from './measure';

/** Encrypts with the same cost for the passphrase as a backup. It needs `$PASSPHRASE`. */
export const GPG =
  'gpg --batch --no-autostart --no-symkey-cache --pinentry-mode loopback --passphrase "$PASSPHRASE" --s2k-count 65011712 -q';

const LIMIT_MB = 250;

/** A command, the time of a script that does the same, and the target for their ratio. */
type Pair = [ours: Measured, script: Pick<Measured, 'ms'>, atMost: number];

/** Returns a row for each command, and one for the memory of all. */
export function rowsAgainstScripts(
  floor: string,
  pairs: Readonly<Record<string, Pair>>,
  memoryRow: string,
): BenchRow[] {
  const times = Object.entries(pairs).map(([what, [ours, script, atMost]]): BenchRow => ({
    what,
    floor,
    floorValue: script.ms,
    ours: ours.ms,
    unit: 'ms',
    atMost,
  }));
  const runs = Object.values(pairs)
    .map(([ours]) => ours)
    .filter(({ rss }) => !Number.isNaN(rss));
  return [...times, { ...memory(memoryRow, ...runs), floorValue: LIMIT_MB }];
}
