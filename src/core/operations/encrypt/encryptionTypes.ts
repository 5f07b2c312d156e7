import type { ErrorInfo } from '../../errors';
import type { Manifest } from '../../model';
import type { BackupFolder, CopyStore, EncryptionWarning } from '../../ports';
import type { ReencryptDependencies } from '../backup/reencrypt';
import type { LocationAccess } from '../copy/lockedLocation';

export interface EncryptionDependencies
  extends LocationAccess, Omit<ReencryptDependencies, 'ending' | 'otherIds'> {
  /** The addresses of the configured locations. */
  locations: readonly string[];
  /** All files in the backup folder, also those that are no backups. */
  allFiles: Pick<CopyStore, 'list' | 'read'>;
  /** Returns the ending of a backup's encrypted file, with the dot. */
  endingOf(manifest: Manifest): string;
  /**
   * Runs work with an empty backup folder that nothing lists, and deletes that afterwards. The caller has the lock of
   * the location.
   */
  withTemporaryFolder<T>(to: string, work: (folder: BackupFolder) => Promise<T>): Promise<T>;
}

/** A file that lacks the configured encryption. */
export interface OutdatedFile {
  file: string;
  /** The backup folder, or the address of a location. */
  at: string;
  /** `old`: another passphrase, or other keys. */
  encryption: 'none' | 'old' | 'unknown';
}

/** A file that keeps its encryption, and why. */
export interface LeftFile extends Omit<OutdatedFile, 'file'> {
  /** Missing if the files at a location are not known. */
  file?: string;
  /** Stable. */
  reason:
    | 'damaged'
    | 'needsPassphrase'
    | 'needsKey'
    | 'unreachable'
    | 'refused'
    | 'unknownFile'
    | 'notConfigured'
    | 'keptVersion'
    | 'failed';
  error: Omit<ErrorInfo, 'detail'>;
}

/** What is replaced, or was, and what is not. */
export interface Replacements {
  /** In the backup folder. */
  files: OutdatedFile[];
  copies: OutdatedFile[];
  left: LeftFile[];
}

export interface EncryptionPlan extends Replacements {
  /** The index opens with a file that lacks the configured encryption, or no longer exists. */
  isIndexOutdated: boolean;
  /** About the public keys. */
  warnings: EncryptionWarning[];
  /** The checksums of the files that the configured passphrase opens, because each test takes a moment. */
  current: string[];
}
