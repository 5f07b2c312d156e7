import type { RawName } from '../../../core/util/fileName';
import { DEFAULT_ENTRY_LIMITS } from '../../../archives/tar/entryChecker';
import type { EntryState } from '../../../archives/tar/entryStates';
import { joinSinks, type ContentSink } from '../archive/walkArchive';
import type { EntrySelection } from '../data/entryListings';
import type { KeptSelections } from '../data/keptSelections';
import type { SavedBackup } from '../data/incremental/restore/walkBackup';
import { assertContentUnchanged, buildRestoreSource } from './source';

/** Allows devices in the archive, because the plan decides on each one separately. */
export const FILE_RESTORE_LIMITS = { ...DEFAULT_ENTRY_LIMITS, devices: true };

export interface WantedEntries {
  selection: EntrySelection;
  /** What is read of a repository. Default: all. */
  paths?: RawName[];
  /** Gets the entries' bytes, if these are to be written. */
  kept?: KeptSelections | undefined;
  onEntry: (path: RawName, state: EntryState) => void;
}

/**
 * Reports entries of volumes and folders. The backup is read once for all that are not listed yet.
 *
 * @param wanted by the IDs of the contents
 * @throws `snapshot.*`, `core.planChanged`
 */
export async function readSavedEntries(
  backup: SavedBackup,
  wanted: ReadonlyMap<string, WantedEntries>,
): Promise<void> {
  const unlisted = new Map<string, ContentSink>();
  for (const [id, content] of buildRestoreSource(backup.head, backup.report).contents) {
    const request = wanted.get(id);
    if (request === undefined) continue;
    const { selection, onEntry, kept } = request;
    // Nothing else verifies the data in a repository, so each plan reads what is not kept.
    const isInRepository = backup.inRepositories.has(content.folder);
    const isKept = kept?.has(content.sha256, selection) === true;
    const listed =
      isInRepository && !isKept ? undefined : backup.listings.find(content.sha256, selection);
    for (const entry of listed ?? []) onEntry(...entry);
    if (listed !== undefined) continue;
    const listing = backup.listings.record(id, selection, onEntry);
    const checking: ContentSink = {
      write: (chunk) => listing.write(chunk),
      async end(summary) {
        assertContentUnchanged(id, summary, content);
        if (!isInRepository || kept) await listing.end(summary);
      },
    };
    const keeping = kept && !isKept ? [kept.record(id, selection)] : [];
    unlisted.set(content.folder, joinSinks(checking, ...keeping));
  }
  if (unlisted.size === 0) return;
  await backup.walk({
    paths: (id) => wanted.get(id)?.paths,
    limits: FILE_RESTORE_LIMITS,
    content: (folder) => unlisted.get(folder),
  });
}
