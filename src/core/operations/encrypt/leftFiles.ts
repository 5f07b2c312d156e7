import { errorTable, isCancellation, toErrorInfo } from '../../errors';
import { isRefusal } from '../copy/copyFiles';
import { isDamageCode } from '../verifySource';
import type { LeftFile } from './encryptionTypes';

/** Re-encrypting has left a file without the configured encryption. */
export const encryptErrors = errorTable('encrypt', {
  /** A file in a cluster's folder has no readable manifest, or is a copy from another backup folder. */
  unknownFile: {
    category: 'refused',
    next: 'If you need the file, encrypt it with gpg or move it away. Otherwise delete it.',
  },
  /** Copies were made at a location that is not in the configuration. */
  notConfigured: {
    category: 'refused',
    next: 'Add the location to "copies" and re-encrypt again, or delete its copies.',
  },
  /** An incremental backup can't be re-encrypted for public keys, because its repository needs a passphrase. */
  incremental: {
    category: 'refused',
    next: 'Keep its passphrase until the backup is pruned. Or turn it into one file with "cluster-backup export".',
  },
  /** A bucket keeps a version of a deleted copy. */
  keptVersion: {
    category: 'refused',
    next: 'Delete the old versions of the file in the bucket. With an object lock, this is possible only after its retention period.',
  },
});

const REASONS: Readonly<Record<string, LeftFile['reason']>> = {
  'copies.locked': 'keptVersion',
  'core.needsPassphrase': 'needsPassphrase',
  'config.otherPassphrase': 'needsPassphrase',
  'core.needsKey': 'needsKey',
  'copies.unreachable': 'unreachable',
  'vault.notMounted': 'unreachable',
  'vault.notImported': 'unknownFile',
  'encrypt.incremental': 'refused',
  'encrypt.unknownFile': 'unknownFile',
  'encrypt.notConfigured': 'notConfigured',
  'encrypt.keptVersion': 'keptVersion',
};

/** Returns a file with the reason why it is left. @throws `cause` if it is a cancellation */
export function leftFile(file: Omit<LeftFile, 'reason' | 'error'>, cause: unknown): LeftFile {
  if (isCancellation(cause)) throw cause;
  const { detail: _, ...error } = toErrorInfo(cause);
  if (isDamageCode(error.code)) {
    const next = 'A damaged file is not re-encrypted. Delete it if you no longer need it.';
    return { ...file, reason: 'damaged', error: { ...error, next } };
  }
  const reason = REASONS[error.code] ?? (isRefusal(error) ? 'refused' : 'failed');
  return { ...file, reason, error };
}
