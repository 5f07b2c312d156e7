import type { BenchRow } from './measure';

export type Verdict = 'met' | 'within its ceiling' | 'FAILED';

/**
 * The highest ratio of each row that misses its target, or has none. A ceiling is about 10% above the last measured
 * ratio, on the slower processor if both were measured. Lower it when the row gets faster, and delete it when the row
 * meets its target.
 */
export const CEILINGS: Readonly<Record<string, number>> = {
  // backup
  'Back up 200,000 keys of Consul': 2.3,
  // claimRestore
  'Restore 1 GB into an empty claim, less the wait for its pod': 4.3,
  'Restore a claim after 1% of change': 6.4,
  'Memory for restoring a claim of 1 GB': 1.15,
  // claims
  "A later backup of a claim of 1 GB, less a pod's start": 3.6,
  // commandLine
  'Back up a Consul of 200 keys': 14,
  'Show its backup': 8,
  'Show the contents of its backup': 11.5,
  // consul
  'Back up 200 Consul keys': 1.18,
  'Restore 200 Consul keys': 1.19,
  'Restore one of 200 Consul keys': 1.85,
  'Plan --only kv/ of 10,000 Consul keys: CPU': 2.15,
  'Back up 100,000 Consul keys': 1.24,
  'Restore 100,000 Consul keys': 1.14,
  'Plan an undo of 100,000 Consul keys: memory': 1.27,
  // contents
  'Open the contents of 200,000 keys': 6.1,
  'Find a value in 200,000 keys': 4.1,
  'Compare two backups of 200,000 keys': 1.8,
  // copies
  'Copy 1 GB into a bucket': 1.3,
  // databases
  'Back up a PostgreSQL of 1 GB': 4.5,
  'A later incremental backup of a PostgreSQL of 1 GB': 2.2,
  'Restore a PostgreSQL of 1 GB': 1,
  'Longest time between two commits during a backup': 0.3,
  'Restore a table of 10 MB into a PostgreSQL of 1 GB': 1.3,
  'Restore that table from an incremental backup': 0.85,
  'Longest write to another table meanwhile': 0.5,
  // etcd
  'Back up 200,000 keys of etcd': 1.7,
  'Inspect 200,000 keys of etcd': 11,
  // eventLoop
  'Activation of the extension': 4.2,
  // everyday
  'Back up a small project with PostgreSQL, less 0.5 s': 4.2,
  'Roll back a small project, with its safety backup': 4.7,
  'Roll back a small project as the editor does': 5.9,
  // files
  'The stop for a rollback of files': 1.2,
  'A backup of files in one file': 1.85,
  'The first incremental backup of files': 2.1,
  'A later backup of files, less 1 s': 4.2,
  'Restore files into an empty volume': 2.3,
  'A rollback of files': 6.4,
  'Memory for a backup of files in one file': 1.25,
  'Memory for incremental backups and restores of files': 1.18,
  'An incremental backup: a million files': 15.5,
  // incremental
  'Stored after 1% of the rows were changed at random': 0.06,
  'Plan and restore one file of an incremental backup': 2.8,
  // inspect
  'Verify 200,000 keys': 1.55,
  // kubernetes
  'Back up 20,000 Kubernetes objects': 0.64,
  // manyBackups
  'status with 1,000 backups': 15,
  'list with 1,000 backups': 15,
  // mountedFolder
  'Back up a mounted folder': 3.5,
  'Back up a mounted folder as the editor does': 3.5,
  "Plan a folder's rollback": 4.4,
  "Plan a folder's rollback as the editor does": 6.3,
  'Roll back a mounted folder': 6.4,
  // oneFile
  'Back up media into one file': 1.9,
  'Restore media from one file, less 3 s': 4.8,
  'Back up logs into one file': 1.6,
  'Restore logs from one file, less 3 s': 4.7,
  // raft
  'Back up 100 MB of Nomad': 1.4,
  'Back up 100 MB of Nomad: memory': 1.35,
  // relay
  'Start the relay with five nodes': 2.3,
  // repair
  'In one file: roll back, less 10 s, 1 GB': 3.65,
  'In one file: roll back, less 10 s, 10 GB': 6.4,
  'In one file: cat, 1 GB': 1.75,
  'Incremental: roll back, 10 GB': 4.7,
  'Memory for repairs, 1 GB': 1.4,
  'Memory for repairs, 10 GB': 1.15,
  // ssh
  'Back up a small project over ssh': 1.7,
  'Restore a small project over ssh': 2.4,
  // stackRollback
  'Roll back a stack, with its safety backup': 3.3,
  // swarm
  "Back up a swarm's services": 7.3,
  "Back up a swarm's services as the editor does": 10,
  'Plan for unchanged services': 6.1,
  'Plan for deleted services': 4.8,
  'Plan for deleted services as the editor does': 5.9,
  // verdicts
  'The verdicts of 50 clusters with 200 backups each in the editor': 3,
};

/** A row with neither a target nor a ceiling fails too. */
export function verdictOf(row: BenchRow, ceilings = CEILINGS): Verdict {
  const isWithin = (limit: number | undefined) => limit !== undefined && ratioOf(row) <= limit;
  if (isWithin(row.atMost)) return 'met';
  return isWithin(ceilings[row.what]) ? 'within its ceiling' : 'FAILED';
}

export function ratioOf({ ours, floorValue }: BenchRow): number {
  return ours / floorValue;
}
