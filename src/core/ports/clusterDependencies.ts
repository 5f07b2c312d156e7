import type { DatabaseHost } from './databases';
import type { Adapter } from './adapter';
import type { DecryptionSecrets, EncryptionRequest, Encryptor } from './encryption';
import type { SnapshotFormat } from './format';
import type { SystemDefinition } from './system';
import type { BackupFolder, BackupReader } from './backupFolder';
import type { Repositories } from './repositories';
import type { BackupFile } from '../model/model';

/** Everything that an operation on one cluster needs. The caller assembles it. */
export interface ClusterDependencies {
  name: string;
  definition: SystemDefinition;
  adapter: Adapter;
  backupFolder: BackupFolder;
  format: SnapshotFormat;
  encryptor: Encryptor;
  encryption: EncryptionRequest;
  decryption: DecryptionSecrets;
  /** Set if the cluster type has databases. */
  databaseHost?: DatabaseHost;
  /** Set if the cluster type can make incremental backups. */
  repositories?: Repositories | undefined;
  /** Lists the cluster's copies at all locations that respond. `unknown` says why there may be more. A first backup is compared with `expected`, and not with the `others`. */
  listCopies?: (signal: AbortSignal) => Promise<{
    files: BackupFile[];
    expected?: BackupFile[];
    others?: string[];
    unknown: string[];
  }>;
  /** Runs work that reads the location of one of these copies. */
  withLocation?: <T>(at: string, work: (copies: BackupReader) => Promise<T>) => Promise<T>;
}
