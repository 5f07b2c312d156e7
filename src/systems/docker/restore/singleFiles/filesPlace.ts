import type { Place, PlaceAccess } from '../../../../core/ports';
import { stopsOf } from '../../../../core/model/changeGuards';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import type { PlanLine } from '../../../../core/model/plan';
import type { RestoreChoices } from '../../../../core/model/model';
import {
  destructiveChanges,
  isActiveChange,
  isFolderTime,
} from '../../../../core/model/restoreChoices';
import { listText } from '../../../../text/figures';
import { blockedPlaces } from '../../../../core/model/restoreRecord';
import { pathsDownTo } from '../../../../core/operations/replace/marks';
import { MANY_FILES } from '../../../../core/operations/replace/finishChoices';
import { parentName, shownToRaw } from '../../../../core/util/fileName';
import { warning } from '../../../../core/model/planLines';
import {
  BLOCKER_CODES,
  type DefinitionChange,
  type Planning,
  acceptsBlocker,
  decideOverwrite,
} from '../../changes/model';
import type { Definition } from '../../archive/layout';
import type { FileSelection } from './savedFiles';
import type { VolumeFiles } from './liveFiles';
import { blockedByUsers, withStops } from '../../compose/projects/stops';
import { placeIdOf } from '../../changes/placeIds';

/** The plan for the chosen files of one volume or folder. */
export interface PlannedFiles {
  changes: EngineFileChange[];
  /** Absent if nothing is written. */
  place?: Place;
  /** A change of the whole volume or folder, which names what is stopped. */
  stopping?: DefinitionChange;
}

export function replacesFiles(changes: readonly EngineFileChange[]): boolean {
  return destructiveChanges(changes).length > 0;
}

/** Bringing back missing files overwrites nothing, so programs keep running for that. */
export function stopsUsers(changes: readonly EngineFileChange[], choices: RestoreChoices): boolean {
  return replacesFiles(changes) && !acceptsBlocker(choices, BLOCKER_CODES.volumeInUse);
}

/** @param definition the volume or folder in the backup */
export function planFilesPlace(
  decided: readonly EngineFileChange[],
  definition: Definition,
  selection: FileSelection,
  planning: Planning,
): PlannedFiles {
  const id = placeIdOf(definition, undefined, planning);
  // A mark ends only when its files are written.
  const isMarked = blockedPlaces(planning.target.records ?? []).has(id);
  const changes = decided
    .map((change) =>
      isMarked && change.action === 'leave' && isFile(change)
        ? { ...change, ...decideOverwrite(['content'], 'An earlier restore did not finish.') }
        : change,
    )
    .map((change) => withSavedId(change, definition, id));
  const active = changes.filter(isActiveChange);
  if (active.length === 0) return { changes };
  const marks = (planning.target.records ?? []).flatMap((record) => record.marks);
  const marked = new Set(marks.flatMap((mark) => (mark.id === id ? (mark.paths ?? []) : [])));
  const paths = writtenPaths(changes, definition, selection, marked);
  const place: Place = {
    id,
    paths,
    ...(paths.length > 0 &&
      active.every(canGoBackAlone) && { savedFiles: paths.map((path) => id + (path || '/')) }),
    isReplaced: replacesFiles(active),
    savedAs: active.some(({ action }) => action === 'update') ? id : undefined,
  };
  if (!stopsUsers(active, planning.choices)) return { changes, place };

  const { kind, name } = definition;
  const whole: DefinitionChange = {
    id: definition.id,
    kind,
    name,
    action: 'update',
    chosen: true,
    bytes: 0,
  };
  const blocked = blockedByUsers([whole], planning).get(whole.id);
  if (blocked !== undefined)
    return { changes: changes.map((one) => (isActiveChange(one) ? { ...one, ...blocked } : one)) };
  const [stopping = whole] = withStops([whole], planning);
  const stops = stopsOf(stopping);
  const [first] = destructiveChanges(active);
  return {
    changes: changes.map((one) => (one === first ? { ...one, ...stops } : one)),
    place,
    stopping,
  };
}

const isFile = ({ id }: EngineFileChange) => !id.endsWith('/');

/** The safety backup has the present name of the node, and the file that a folder replaces. */
function withSavedId(
  change: EngineFileChange,
  definition: Definition,
  place: string,
): EngineFileChange {
  const path = change.id.slice(definition.id.length);
  const savedAs = place + (change.destructive ? path.replace(/\/$/, '') : path);
  return change.action === 'update' && savedAs !== change.id ? { ...change, savedAs } : change;
}

/** Only a restore of the whole place deletes a new file that is half written. A database's log may be new. */
function canGoBackAlone(change: EngineFileChange): boolean {
  if (!isFile(change)) return isFolderTime(change);
  const { action, code, differences } = change;
  return action === 'update' && code !== BLOCKER_CODES.otherKind && !differences?.includes('log');
}

/**
 * Names exactly the files that are written, so that finishing ends the mark although it keeps the others. A selected
 * folder stands for its files if all of them are written, and there are many files or a mark names that folder.
 */
function writtenPaths(
  changes: readonly EngineFileChange[],
  definition: Definition,
  selection: FileSelection,
  marked: ReadonlySet<string>,
): string[] {
  const pathOf = ({ id }: EngineFileChange) => id.slice(definition.id.length);
  const files = changes.filter(isFile);
  const written = files.filter(isActiveChange).map(pathOf);
  const kept = files.filter((file) => !isActiveChange(file)).map(pathOf);
  const aboveKept = new Set(kept.flatMap(pathsDownTo));
  const standsForFiles = (path: string) =>
    (written.length > MANY_FILES || marked.has(path)) &&
    !aboveKept.has(path) &&
    pathsDownTo(path).some((above) => selection.paths.has(above.slice(1)));
  const named = written.map((path) => pathsDownTo(path).find(standsForFiles) ?? path);
  // Earlier releases have marked each selected path, also a folder without files.
  const selected = [...selection.paths.keys()].map((path) => path && `/${path}`);
  return [...new Set([...named, ...selected.filter(standsForFiles)])];
}

export function stoppedForFilesLines(planned: readonly PlannedFiles[]): PlanLine[] {
  const names = planned.flatMap(({ stopping }) => [
    ...(stopping?.stops ?? []),
    ...(stopping?.stopsContainers ?? []),
  ]);
  if (names.length === 0) return [];
  // Docker keeps only one previous spec, which the stop replaces.
  const rollback = planned.some(({ stopping }) => stopping?.stops)
    ? ' Afterwards, "docker service rollback" no longer reverts their last deploy.'
    : '';
  return [
    warning(
      'swarm.stoppedForFiles',
      `Stopped, and started again: ${listText([...new Set(names)])}`,
      `They could write to the files that are replaced.${rollback}`,
      { stops: [...new Set(names)] },
    ),
  ];
}

/** As `PlaceAccess.look`, for changes that only create. What is below a new folder need not be asked for. */
export async function lookAtNewFiles(
  files: VolumeFiles,
  volume: string,
  changes: readonly EngineFileChange[],
): ReturnType<PlaceAccess['look']> {
  const created = changes.filter(({ action }) => action === 'create');
  const paths = new Set(
    created.map(({ id }) => shownToRaw(id.slice(volume.length + 1).replace(/\/$/, ''))),
  );
  for (const path of paths)
    if (!paths.has(parentName(path)) && (await files.exists(path))) return 'hasData';
  return 'missing';
}
