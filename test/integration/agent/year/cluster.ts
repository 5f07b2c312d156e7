import { Readable } from 'node:stream';
import { coreErrors } from '../../../../src/core/errors';
import type {
  Adapter,
  Encryptor,
  BackupFolder,
  ClusterDependencies,
} from '../../../../src/core/ports';
import { lettersFormat, lettersSystem } from '../../../unit/core/mocks';

/** The state of the cluster that changes during the year. */
export interface MockClusterState {
  reachable(): boolean;
  /** Bytes of the next backup. */
  size(): number;
}

/** Encryption is not part of this simulation. */
const noEncryption: Encryptor = {
  detect: () => Promise.resolve({ kind: 'none', keyIds: [] }),
  encrypt: () => Promise.reject(new Error('Nothing is encrypted here.')),
  decrypt: () => Promise.reject(new Error('Nothing is encrypted here.')),
  encryptionOf: () => Promise.resolve({ kind: 'none' }),
  sessionKey: () => Promise.reject(new Error('Nothing is encrypted here.')),
};

export const CLUSTER = 'prod';

/** A cluster whose backups are short texts of a given size. */
export function clusterDependencies(
  backupFolder: BackupFolder,
  cluster: MockClusterState,
): ClusterDependencies {
  let made = 0;
  const adapter: Partial<Adapter> = {
    backup: () => {
      if (!cluster.reachable()) {
        return Promise.reject(coreErrors.unexpected({ message: 'Nobody answers.' }));
      }
      const text = `${++made} `.padEnd(cluster.size() - 'end'.length, 'backup ') + 'end';
      return Promise.resolve({ stream: Readable.from([Buffer.from(text)]), notes: [] });
    },
  };
  return {
    name: CLUSTER,
    definition: lettersSystem(),
    adapter: adapter as Adapter,
    backupFolder,
    format: lettersFormat,
    encryptor: noEncryption,
    encryption: { kind: 'none' },
    decryption: {},
  };
}
