import { createHash } from 'node:crypto';
import type { Definition } from '../../archive/layout';
import type { RestoreSource } from '../../changes/model';
import { externalStorageOf } from '../../objects/volumeStorage';

const ON_OWN_DISK = { Driver: 'local', Scope: 'local', Options: {} };

/** The volume into which a rehearsal restores a mounted folder or file. */
export function rehearsalVolumeOf(folderId: string): string {
  return `cluster-backup-folder-${createHash('sha256').update(folderId).digest('hex').slice(0, 16)}`;
}

/**
 * Returns the backup with a volume in place of each mounted folder or file, and each volume on the engine's own disk. So a
 * rehearsal writes to no path of its machine and to no share, and deletes the files with its other volumes. IDs do not change.
 */
export function foldersAsVolumes(source: RestoreSource): RestoreSource {
  const definitions = source.definitions.map((definition): Definition => {
    if (definition.kind === 'volume' && externalStorageOf(definition) !== undefined)
      return { ...definition, value: { ...definition.value, ...ON_OWN_DISK } };
    if (definition.kind !== 'folder' || !source.contents.has(definition.id)) return definition;
    const name = rehearsalVolumeOf(definition.id);
    const value = { Name: name, Labels: {}, ...ON_OWN_DISK };
    return { ...definition, kind: 'volume', name, value };
  });
  return { ...source, definitions };
}
