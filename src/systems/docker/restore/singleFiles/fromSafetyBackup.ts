/*
 * The safety backup of a restore of single files has only the paths that the restore has written: `files` in its
 * manifest. A path that is listed there, but is not stored, did not exist. So going back deletes it.
 */
import { parentFolders, type RawName, shownToRaw } from '../../../../core/util/fileName';
import type { ItemSelector, RestoreChoices } from '../../../../core/model/model';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import {
  conflictPolicyOf,
  isActiveChange,
  selectorMatches,
  selectorOfId,
} from '../../../../core/model/restoreChoices';
import type { Definition } from '../../archive/layout';
import {
  BLOCKER_CODES,
  decideOverwrite,
  type Decision,
  type Planning,
  type RestoreSource,
} from '../../changes/model';
import { placeIdOf } from '../../changes/placeIds';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import { policiesOf } from './decideFiles';
import type { LiveFiles } from './liveFiles';
import { fileId, type FileSelection, type SavedFiles } from './savedFiles';

/** The code of a change that deletes its path. */
const NOT_SAVED = 'notInBackup';

export const isDeletion = (change: EngineFileChange): boolean =>
  change.code === NOT_SAVED && isActiveChange(change);

/** In such a backup, a volume or folder stands for the paths that are saved of it. */
export function withSavedFiles(
  choices: RestoreChoices,
  { manifest: { files }, definitions, contents }: RestoreSource,
): RestoreChoices {
  if (files === undefined) return choices;
  const places = definitions.filter(({ id }) => contents.has(id));
  // Where the restore has written a folder, the backup may have a file.
  const ofAnyType = (file: string) =>
    selectorOfId(contents.has(file.slice(0, -1)) ? file : file.replace(/\/$/, ''));
  const filesOf = (selector: ItemSelector) => {
    const selectedId = `${selector.kind}/${selector.name}`;
    if (files.includes(selectedId)) return [ofAnyType(selectedId)];
    const selected = places.filter((place) => selectorMatches(selector, place));
    const own = files.filter((file) => selected.some(({ id }) => file.startsWith(`${id}/`)));
    return selector.name.endsWith('/') || own.length === 0 ? [selector] : own.map(ofAnyType);
  };
  return { ...choices, only: choices.only?.flatMap(filesOf) ?? files.map(ofAnyType) };
}

/**
 * Lists the paths that did not exist, as far as they are selected by their own names. A selected folder deletes nothing.
 * Nor does a name with a final slash, because a file of that name would not have been read.
 */
export function lackingPaths(
  { manifest: { files = [] } }: RestoreSource,
  { id, selection, saved }: { id: string; selection: FileSelection; saved: SavedFiles },
): RawName[] {
  return files
    .filter((file) => file.startsWith(`${id}/`))
    .map((file) => file.slice(id.length + 1).replace(/\/$/, ''))
    .filter((path) => path !== '' && selection.paths.get(path) === false)
    .map(shownToRaw)
    .filter((path) => !saved.files.has(path));
}

interface Lacking {
  /** The volume or folder in the backup. */
  definition: Definition;
  lacking: readonly RawName[];
  live: LiveFiles;
  target: TargetFolder | undefined;
}

/** Deletes the lacking paths that exist now. A folder stays if it also has other files. */
export function decideDeletions(
  { definition, lacking, live, target }: Lacking,
  planning: Planning,
): EngineFileChange[] {
  const { choices, target: cluster } = planning;
  const place = placeIdOf(definition, undefined, planning);
  const marks = (cluster.records ?? []).flatMap((record) => record.marks);
  const marked = new Set(marks.flatMap(({ id, paths = [] }) => (id === place ? paths : [])));
  const idOf = (path: RawName) => fileId(definition.id, path, false);
  const isReplaced = (path: RawName) =>
    choices.except?.includes(idOf(path)) !== true &&
    conflictPolicyOf(choices, idOf(path), policiesOf(idOf(path))) === 'replace';
  const isKept = (path: RawName) => {
    const now = live.files.get(path);
    return now !== undefined && (target?.isExcluded === true || target?.isKept(path, now) === true);
  };
  const isFile = (path: RawName) => ![undefined, 'directory'].includes(live.files.get(path)?.type);
  const deletedFiles = lacking.filter((path) => isFile(path) && isReplaced(path) && !isKept(path));
  const hasOtherFiles = (folder: RawName) => {
    const deleted = deletedFiles.filter((path) => parentFolders(path).includes(folder));
    return live.filesBelow(folder) > deleted.length;
  };
  const decide = (path: RawName): Decision | undefined => {
    // A mark ends only with a change of its path.
    if (!live.files.has(path))
      return marked.has(idOf(path).slice(definition.id.length))
        ? { action: 'leave', code: NOT_SAVED }
        : undefined;
    if (isKept(path) || hasOtherFiles(path)) return undefined;
    const reason = 'It did not exist when this backup was made';
    return isReplaced(path)
      ? { ...decideOverwrite(['content'], `${reason}, and is deleted.`), code: NOT_SAVED }
      : {
          action: 'conflict',
          code: BLOCKER_CODES.differs,
          reason: `${reason}. "replace" deletes it.`,
        };
  };
  return lacking.flatMap((path) => {
    const id = idOf(path);
    const { kind, name } = selectorOfId(id);
    const decision = decide(path);
    return decision
      ? { id, kind, name, chosen: choices.except?.includes(id) !== true, ...decision }
      : [];
  });
}
