import { parentName, type RawName } from '../../../../core/util/fileName';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { BLOCKER_CODES, cannotRestore } from '../../changes/model';
import type { LiveFiles } from './liveFiles';
import { fileId, type SavedFiles } from './savedFiles';
import type { TargetFolder } from '../../data/folders/write/targetFolder';

interface GuardedFolder {
  id: string;
  target: Pick<TargetFolder, 'isForbidden' | 'isKept'> & { isExcluded?: boolean };
  saved: SavedFiles;
  live: LiveFiles;
  /** The changes for files that a safety backup lacks. */
  deletions: readonly EngineFileChange[];
}

/** Blocks the changes of single files that would write or delete what a restore of their whole folder or volume would not. */
export function guardFiles(
  changes: readonly EngineFileChange[],
  { id, target, saved, live, deletions }: GuardedFolder,
): EngineFileChange[] {
  const deletedIds = new Set(deletions.filter(isActiveChange).map((change) => change.id));
  const deletedFiles = [...live.files]
    .filter(([name, { type }]) => type !== 'directory' && deletedIds.has(fileId(id, name, false)))
    .map(([name]) => name);
  const hasOtherFiles = (folder: RawName) =>
    (live.inFolders.get(folder)?.files ?? 0) >
    deletedFiles.filter((name) => name.startsWith(`${folder}/`)).length;
  const reasons = new Map<string, string>();
  for (const [name, state] of saved.files) {
    const file = fileId(id, name, state.type === 'directory');
    const now = live.files.get(name);
    const isStray =
      parentName(name) !== '' && saved.files.get(parentName(name))?.type !== 'directory';
    if (isStray || target.isForbidden(name, state)) {
      reasons.set(file, 'A restore never writes to this path.');
    } else if (now !== undefined && (target.isExcluded === true || target.isKept(name, now))) {
      reasons.set(file, 'It is excluded, so it is not replaced. Move it away first.');
    } else if (hasOtherFiles(name)) {
      // The folder may contain excluded files or other file systems.
      reasons.set(file, 'A folder with files has this name. Move it away first.');
    }
  }
  return changes.map((change) => {
    const reason = change.action === 'leave' ? undefined : reasons.get(change.id);
    if (reason === undefined) return change;
    const { destructive: _, ...rest } = change;
    return { ...rest, ...cannotRestore(BLOCKER_CODES.unsafeContent, reason) };
  });
}
