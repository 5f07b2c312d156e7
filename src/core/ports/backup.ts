import type { Readable } from 'node:stream';
import type { BackupChoices } from '../model';
import type { PlanLine } from '../plan';
import type { EncryptionRequest } from './encryption';
import type { SnapshotReport } from './snapshot';

/** The choices as an adapter gets them. */
export interface BackupRequest extends BackupChoices {
  mode: string;
  /** How the cluster's backups are encrypted, for a system that can do it itself. */
  encryption?: EncryptionRequest | undefined;
}

/** Bytes on their way from a cluster, and what the cluster said about them. */
export interface BackupSource {
  stream: Readable;
  /** Product version as the cluster reports it. */
  systemVersion?: string;
  /** Bytes to expect, where the system says; may become known on the way. */
  size?: number | undefined;
  /**
   * Lasting remarks for the manifest, e.g. "answered by a follower 120 ms behind the leader". May grow until the
   * stream has ended.
   */
  notes: string[];
  /**
   * Ids of what was asked for and could not be read, though it might have been (`volume/node1/data`); a note says why.
   * May grow until the stream has ended. What a system never gives away or a person left out is a note only.
   */
  incomplete?: string[];
  /**
   * Ids of what a consistent backup had to read while something may have written to it; a note says why. It is there, and
   * the backup counts as complete. May grow until the stream has ended.
   */
  readLive?: string[];
  /**
   * The stream is an OpenPGP message already, made with the passphrase asked for. It is stored as it comes, and opened
   * beside that to be checked.
   */
  sealed?: boolean;
  /** What is told while it arrives; left out: that it is being backed up. */
  phase?: string;
  /** Where it comes from, for the manifest: what a later restore has to compare. No secret. */
  origin?: Readonly<Record<string, string>>;
  /**
   * What the check of the stream found, where the system reads its archive as it writes it: nobody else has to. To be
   * asked when the stream has ended.
   *
   * @throws errors of area `snapshot`
   */
  report?(): Promise<SnapshotReport>;
  /** The system's own rule of a sound backup, where the bytes alone can't tell. Throws an error of area `snapshot`; may add to `notes`. */
  judge?(report: SnapshotReport): void;
}

/** What is known of a backup before it starts. Plain data. */
export interface BackupPlan {
  /** What happens, what stops, what is not in it; a blocker stops it. */
  items: PlanLine[];
  /** Which server takes it. */
  on?: string;
  /** Those that could: chosen from in `BackupRequest.on`. */
  candidates?: { name: string; description: string }[];
}
