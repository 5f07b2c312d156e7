import { isUtf8 } from 'node:buffer';
import { shownToBytes, shownToRaw } from '../../../../core/util/fileName';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { Place } from '../../../../core/ports';
import type { PlannedFiles } from './filesPlace';
import type { LiveFiles } from './liveFiles';
import type { SavedFiles } from './savedFiles';

/** Each path takes several requests while the programs are stopped. */
const MAX_PATHS = 200;
/** An incremental backup reads more than this before the stop, and stores only what has changed. */
const MAX_BYTES_BESIDE_REPOSITORY = 256 << 20;

export interface ComparedPlace extends PlannedFiles {
  /** The ID of the volume or folder in the backup. */
  contentId: string;
  saved: SavedFiles;
  live: LiveFiles;
}

/**
 * Decides whether the safety backup has only the paths that the restore writes. Otherwise it has their whole volumes
 * and folders.
 *
 * @param isIncremental whether the cluster's backups are
 * @returns the places, and `BackupScope.files` if these are enough. Going back then deletes the `created` changes
 */
export function withOwnSafetyFiles(
  planned: readonly ComparedPlace[],
  isIncremental: boolean,
): { places: Place[]; files: string[] | undefined; created: Set<EngineFileChange> } {
  const saved = planned.filter(({ place }) => place?.savedAs !== undefined);
  const written = saved.flatMap(writtenFiles);
  const bytes = written.reduce((sum, { liveBytes }) => sum + liveBytes, 0);
  const isSmall =
    written.length <= MAX_PATHS && (!isIncremental || bytes <= MAX_BYTES_BESIDE_REPOSITORY);
  if (saved.length === 0 || !isSmall || !saved.every(canBeSavedInPart))
    return {
      places: planned.flatMap(({ place }) => place ?? []),
      files: undefined,
      created: new Set(),
    };
  const places = planned.flatMap((compared) => {
    const { place } = compared;
    if (place?.savedAs === undefined) return place ?? [];
    return { ...place, savedFiles: writtenFiles(compared).map(({ id }) => id) };
  });
  const created = saved.flatMap(({ changes }) =>
    changes.filter(({ action }) => action === 'create'),
  );
  return { places, files: written.map(({ id }) => id), created: new Set(created) };
}

/** Returns the IDs that the written files and folders have on the target, and how much each replaces. */
function writtenFiles({ changes, place, live, contentId }: ComparedPlace) {
  return changes.filter(isActiveChange).map(({ id }) => {
    const path = id.slice(contentId.length + 1);
    const name = shownToRaw(path.replace(/\/$/, ''));
    const liveBytes = (live.inFolders.get(name)?.bytes ?? 0) + (live.files.get(name)?.size ?? 0);
    return { id: `${place?.id ?? ''}/${path}`, liveBytes };
  });
}

function canBeSavedInPart(compared: ComparedPlace): boolean {
  const { saved, live, place } = compared;
  const ids = new Set(writtenFiles(compared).map(({ id }) => id));
  // Only the tar of a whole place shows all names of a file.
  const hasHardLinks =
    [...saved.files.values()].some(({ type }) => type === 'hardlink') ||
    new Set(live.files.values()).size < live.files.size;
  // Docker 20.10 does not find such a name when it is asked for it.
  const hasOtherEncoding = [...ids].some((id) => !isUtf8(shownToBytes(id)));
  // Going back has to end the mark, which may name a whole folder.
  const hasAllMarked = place?.paths?.every((path) => ids.has(place.id + path)) === true;
  return !hasHardLinks && !hasOtherEncoding && hasAllMarked;
}
