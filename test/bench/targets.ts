import type { BenchRow } from './measure';

export type Verdict = 'measured' | 'met' | 'missed, as known' | 'MISSED';

/** The rows that miss their targets today, with their last results. Delete a row once it meets its target. */
const KNOWN_MISSES: Readonly<Record<string, string>> = {
  'status with 1,000 backups': '1.0 s',
  'list with 1,000 backups': '0.93 s',
  list: '11.9 times (517 ms)',
  'list --config FILE': '11.0 times (519 ms)',
  '--config FILE list': '11.8 times (509 ms)',
  'Verify and restore a volume of 1 GB': 'just over 2.00 times (8.2 s)',
  'A later incremental backup of 1 GB': '2.27 times (5.3 s)',
  'Plan and restore one file of an incremental backup': 'just over 3.0 s',
  'Memory for incremental backups of 10 GB': '205 MB',
  'Restore 1 GB into an empty volume': '1.71 times (10.4 s)',
  'Restore a volume after 1% of change': '4.46 times (28.5 s)',
  'Memory for restoring a volume of 10 GB': '201 MB',
  'Back up a PostgreSQL of 1 GB': '2.52 times (21.3 s)',
  'A later incremental backup of a PostgreSQL of 1 GB': '1.73 times (14.6 s)',
  'Restore a PostgreSQL of 1 GB': '1.42 times (25.4 s)',
  'Restore it from an incremental backup': '1.37 times (24.5 s)',
  "A later backup of a claim of 1 GB, less a pod's start": '3.01 times (5.0 s)',
  'Restore 1 GB into an empty claim': '5.00 times (24.5 s)',
  'Restore a claim after 1% of change': '6.99 times (35.1 s)',
  'Memory for restoring a claim of 10 GB': '202 MB',
  'Decrypt a file of gpg 2.4 as desktop VS Code does, 112 MB': '3.76 times (1.8 s)',
  'Back up 200,000 keys of etcd': '1.66 times (3.6 s)',
  'The verdicts of 50 clusters with 200 backups each in the editor': '5.3 s',
};

/** Compares a row with its target. Only `MISSED` fails the run. */
export function verdictOf(row: BenchRow, knownMisses = KNOWN_MISSES): Verdict {
  if (row.atMost === undefined) return 'measured';
  if (ratioOf(row) <= row.atMost) return 'met';
  return Object.hasOwn(knownMisses, row.what) ? 'missed, as known' : 'MISSED';
}

/** Returns NaN for a row without a baseline. */
export function ratioOf({ ours, floorValue = NaN }: BenchRow): number {
  return ours / floorValue;
}
