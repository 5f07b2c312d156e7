import type { Fact } from './sheet';

/** The facts of a backup that rows, tooltips and pages arrange. All take the names from here, so they can be reworded. */
export const FACT = {
  label: 'Label',
  cluster: 'Cluster',
  clusterType: 'Cluster type',
  machine: 'Made on',
  created: 'Created',
  origin: 'Origin',
  snapshot: 'Snapshot',
  source: 'Backup of',
  size: 'Size',
  added: 'Added',
  unpacked: 'Size of contents',
  raftIndex: 'Raft index',
  raftTerm: 'Raft term',
  formatVersion: 'Format version',
  mode: 'Mode',
  sincePreviousBackup: 'Since previous backup',
  verified: 'Verified',
  fileVerified: 'File verified',
  stored: 'Stored',
  kept: 'Kept',
  rehearsal: 'Rehearsal',
  copy: 'Copy',
  encryption: 'Encryption',
  note: 'Note',
};

/** It can be below the size of the file, because packing and encrypting add to small contents. */
export function unpackedFact(bytes: number | undefined, remark?: string): Fact {
  const detail = `before packing, compression and encryption${remark ? `; ${remark}` : ''}`;
  return [FACT.unpacked, bytes, { as: 'bytes', detail }];
}

/** Where in its cluster's history a snapshot was made. */
export interface Position {
  index?: number | undefined;
  term?: number | undefined;
}

/** Only a Raft index has a term. Without one, `index` is a revision of the keys. */
export const indexTitle = ({ term }: Position): string =>
  term === undefined ? 'Revision' : FACT.raftIndex;
