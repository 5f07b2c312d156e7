import { createHash } from 'node:crypto';
import type { Definition } from '../../archive/layout';
import type { RestoreSource } from '../../changes/model';

/** The volume into which a rehearsal restores a mounted folder or file. */
export function rehearsalVolumeOf(folderId: string): string {
  return `cluster-backup-folder-${createHash('sha256').update(folderId).digest('hex').slice(0, 16)}`;
}

/**
 * Returns the backup with a volume in place of each mounted folder or file. So a rehearsal writes to no path of its
 * machine, and deletes the files with its other volumes. IDs do not change.
 */
export function foldersAsVolumes(source: RestoreSource): RestoreSource {
  const definitions = source.definitions.map((definition): Definition => {
    if (definition.kind !== 'folder' || !source.contents.has(definition.id)) return definition;
    const name = rehearsalVolumeOf(definition.id);
    const value = { Name: name, Driver: 'local', Scope: 'local', Labels: {}, Options: {} };
    return { ...definition, kind: 'volume', name, value };
  });
  return { ...source, definitions };
}
