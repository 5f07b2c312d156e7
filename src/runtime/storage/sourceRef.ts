import type { HostedRef } from '../../core/model/model';

/** A reference to a stored backup, a file, or a backup on the platform. */
export type SourceRef =
  BackupRef | { kind: 'file'; path: string } | ({ kind: 'hosted' } & HostedRef);

/** Leads to all files of one state: those in the backup folder, then the copies. */
export interface BackupRef {
  kind: 'backup';
  /** A backup folder, or the address of a location. */
  backupFolder: string;
  /** Any ID that the backup has had. */
  id: string;
  /** The cluster's name, which is needed to find a backup that exists only as a copy. */
  cluster?: string;
  /** The addresses of the configured locations. Those that the manifests record are tried too. */
  locations?: readonly string[];
}
