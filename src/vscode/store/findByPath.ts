import { basename } from 'node:path';
import { backupSourceOf, type OnMachine } from '../../runtime/cluster/clusterEntry';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import { isRemote } from '../../core/copies/copyAddress';
import { isInside, samePath } from '../../core/util/paths';
import type { ClusterEntry, ClusterStore, ListedBackup } from './clusterStore';

const normalizeName = (name: string): string => name.normalize().toLowerCase();

type Entries = Pick<ClusterStore, 'entries'>;

/** Returns the backup that has a file with this path, and its cluster. */
export function findBackupByPath(
  { entries }: Entries,
  on: OnMachine,
  path: string,
): ListedBackup | undefined {
  // Compare names first: comparing paths is slower.
  const name = normalizeName(basename(path));
  for (const entry of entries.filter(({ server }) => server === on.server)) {
    const backup = entry.backups.find(({ files }) =>
      files.some(
        (one) =>
          one.path === path ||
          (normalizeName(one.manifest.file) === name && samePath(one.path, path)),
      ),
    );
    if (backup !== undefined) return { entry, backup };
  }
  return undefined;
}

/** Returns the cluster that lists the file as a backup, or else one whose backup folder contains the file. */
export function findClusterByPath(
  store: Entries,
  on: OnMachine,
  path: string,
): ClusterEntry | undefined {
  return (
    findBackupByPath(store, on, path)?.entry ??
    store.entries.find(
      ({ server, config }) => server === on.server && isInside(config.backupFolder, path),
    )
  );
}

/** Returns the source that reads a file. The path may be the address of a listed copy. */
export function sourceOfPath(store: Entries, on: OnMachine, path: string): SourceRef {
  const copy = isRemote(path) ? findBackupByPath(store, on, path) : undefined;
  return copy ? backupSourceOf(copy.entry, copy.backup.id) : { kind: 'file', path };
}
