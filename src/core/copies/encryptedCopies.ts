// A cluster that is encrypted may still have unencrypted backups from earlier. Their copies are encrypted on the way.
import { advise, commandPart } from '../advice';
import type { BackupFile, Manifest } from '../model/model';
import { locationText } from './copyAddress';

export const ENCRYPTED_ENDING = /\.(gpg|pgp|asc)$/;

export const isPlain = ({ manifest }: Pick<BackupFile, 'manifest'>): boolean =>
  manifest.encryption.kind === 'none';

/** Returns a manifest of the backup folder as it describes the copy at a location. */
export function manifestAt(to: string, manifest: Manifest): Manifest {
  const encrypted = manifest.copies?.find(({ at }) => at === to)?.encrypted;
  if (encrypted === undefined) return manifest;
  // It is encrypted only as well as the file.
  const { revert: _, ...rest } = manifest;
  return { ...rest, ...encrypted, previousIds: [manifest.id, ...(manifest.previousIds ?? [])] };
}

/** Returns what a file's manifest records of its copy, if that was encrypted on the way. */
export function encryptedRecord(source: BackupFile, copy: BackupFile | undefined) {
  if (copy === undefined || !isPlain(source) || isPlain(copy)) return undefined;
  const { id, file, bytes, sha256, encryption } = copy.manifest;
  return { id, file, bytes, sha256, encryption };
}

/** Whether a file's manifest records an unencrypted copy at a location. */
export function hasPlainCopyAt(to: string, file: BackupFile): boolean {
  const record = file.manifest.copies?.find(({ at }) => at === to);
  return isPlain(file) && record !== undefined && record.encrypted === undefined;
}

/** Says why a cluster's backups are not copied to a bucket or remote, and what ends that. */
export function undecidedEncryption(cluster: string, to: string) {
  return {
    message: `Unencrypted backups of "${cluster}" are not copied to ${locationText(to)}, because the configuration has no "encryption".`,
    next: advise`Turn encryption on with ${commandPart('encrypt', cluster)}. If anyone who can read the location may read the secrets in the backups, set "encryption": "none" instead.`,
  };
}
