import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { RunContext, StoredCopy } from '../../ports';
import {
  MANIFEST_SUFFIX,
  hasText,
  isIntactCopy,
  isManifestOnly,
  isVisibleCopy,
  manifestText,
  putData,
  writeCopyManifest,
} from './copyFiles';
import type { OpenLocation, UnreadableCopy } from './copyTypes';

/**
 * Moves copies out of the folders of the cluster's previous names, newest first. The new manifest is written before
 * the file is moved, so that a complete copy exists at all times. If the location refuses the move, the copies are
 * used in their old folder.
 */
export async function moveRenamed(
  location: OpenLocation,
  copies: readonly StoredCopy[],
  unreadable: readonly UnreadableCopy[],
  { signal, progress, log }: RunContext,
): Promise<void> {
  const { store, backupFolder, cluster, to } = location;
  const old = copies.filter(
    ({ name, backup }) => !name.startsWith(`${cluster}/`) && !backup.hidden,
  );
  if (store.move === undefined || old.length === 0) return;
  progress({ phase: `Moving copies at ${to}` });
  const { refilledFrom = [] } = (await backupFolder.records.takeover.read(cluster)) ?? {};
  // Also the backup folders that the cluster was moved from.
  const { folderIds: earlier } = await backupFolder.records.lineage.read(cluster);
  const folderIds = [undefined, await backupFolder.id(), ...earlier, ...refilledFrom];
  // If a folder of the backup folder was copied instead of renamed, two clusters have the same backups.
  const others = (await backupFolder.list()).filter(({ manifest }) => manifest.cluster !== cluster);
  const otherClusterIds = new Set(others.map(({ manifest }) => manifest.id));
  const unreadableCopies = new Set(unreadable.map(({ name }) => name));
  const intactNames = new Set(copies.flatMap((one) => (isVisibleCopy(one) ? one.name : [])));
  try {
    for (const copy of old) {
      const { manifest } = copy.backup;
      const name = `${cluster}/${manifest.file}`;
      if (
        otherClusterIds.has(manifest.id) ||
        !folderIds.includes(manifest.vault) ||
        unreadableCopies.has(name)
      )
        continue;
      await store.assertUnlocked?.(copy.name, signal);
      const moved = { ...manifest, cluster };
      if (!intactNames.has(name)) {
        if (!isIntactCopy(copy)) continue;
        // Test deleting first, so that nothing is written to a location that forbids it.
        await store.remove(name, signal);
        // Other copies may need the repository in the old folder, so it is not moved.
        await putData(location, name, manifest);
        await writeCopyManifest(store, name, moved, signal);
        await store.move(copy.name, name, signal).catch(async (error: unknown) => {
          const files = await store.list(cluster, signal);
          if (!files.some((file) => file.name === name))
            await store.remove(name + MANIFEST_SUFFIX, signal);
          throw error;
        });
        intactNames.add(name);
      } else if (!isManifestOnly(copy)) {
        // Both folders may be the same, through a link or because letter case is ignored.
        await writeCopyManifest(store, name, moved, signal);
        const other = await store.read(copy.name + MANIFEST_SUFFIX, signal);
        if (await hasText(other, manifestText(moved))) return;
        await store.remove(copy.name, signal);
      }
      await store.remove(copy.name + MANIFEST_SUFFIX, signal);
    }
  } catch (error) {
    throwIfCancelled(signal);
    const { code, message } = toErrorInfo(error);
    const isRefused = code.startsWith('copies.') && code !== 'copies.unreachable';
    if (!isRefused && code !== 'vault.notWritable') throw error;
    log.info(`${cluster}: copies at ${to} stay in the folder with the old name: ${message}`);
  }
}
