import { defined } from '../../core/util/defined';
import { backupOfFile, type StoredBackup } from '../../core/backups/backup';
import { toPolicyBackup } from '../../core/backups/policyBackup';
import type { BackupFile, Manifest } from '../../core/model/model';
import type { BackupFolderProblem } from '../../core/ports';
import type { PolicyFacts } from '../../sheets/backup';
import type { FoundBackup, ListedBackup } from './lookupTypes';
import { addedBytesOf, sizeOf } from '../../core/backups/sizes';

/** A backup in the `--json` output. Fields may be added, never changed. */
export interface BackupDocument {
  manifest: Manifest;
  path: string;
  /** In bytes. Both equal `manifest.bytes`, unless the backup is incremental. */
  size: number;
  added: number;
  vault: string;
  state: BackupFile['state'];
  /** The decision of the cluster's policy, if it has one. */
  policy?: PolicyFacts;
  /** All IDs that the backup has had. */
  ids: string[];
  /** When the cluster was in this state, in ISO 8601. Absent if it is not known. */
  takenAt?: string;
  purpose: 'scheduled' | 'manual' | 'safety' | 'imported';
  /** Its files in the backup folder, and at the locations that were listed. */
  files: {
    id: string;
    path: string;
    location?: string;
    state: FileState;
    hidden?: BackupFile['hidden'];
  }[];
}

type FileState = 'intact' | 'damaged' | 'missing' | 'unknown';

export function backupDocument(
  found: FoundBackup | ListedBackup,
  policy?: PolicyFacts,
): BackupDocument {
  const { backup, backupFolder } = found;
  const { manifest, path, state } = backup;
  const stored = 'stored' in found ? found.stored : backupOfFile(backup);
  const takenAt = stored.undated ? undefined : new Date(stored.created).toISOString();
  return {
    manifest,
    path,
    vault: backupFolder,
    state,
    ...defined({ policy, takenAt }),
    size: sizeOf(manifest),
    added: addedBytesOf(manifest),
    ids: stored.ids,
    purpose: purposeOf(stored),
    files: stored.files.map((file) => ({
      id: file.manifest.id,
      path: file.path,
      ...defined({ location: file.location, hidden: file.hidden }),
      state: fileStateOf(file),
    })),
  };
}

function purposeOf({ safety, scheduled, files }: StoredBackup): BackupDocument['purpose'] {
  if (safety) return 'safety';
  if (scheduled) return 'scheduled';
  return files.every(({ manifest }) => manifest.origin.kind === 'adopted') ? 'imported' : 'manual';
}

function fileStateOf(file: BackupFile): FileState {
  if (file.mayLackData) return 'unknown';
  const { missing, check } = toPolicyBackup(file);
  return missing
    ? 'missing'
    : ({ ok: 'intact', damaged: 'damaged', none: 'unknown' } as const)[check];
}

/** Returns the `unreadable` field of the `--json` output, which is omitted if everything could be read. */
export function unreadableDocument(problems: readonly BackupFolderProblem[]) {
  const unreadable = problems.map(({ path, error: { code, category, message, next } }) => ({
    path,
    error: { code, category, message, next },
  }));
  return unreadable.length === 0 ? {} : { unreadable };
}
