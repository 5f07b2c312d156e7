import type { RestoreChoices } from '../../../../core/model/model';
import type { PlannedChange, RestorePlanItem } from '../../../../core/model/plan';
import { blocker, info, warning } from '../../../../core/model/planLines';
import { defined } from '../../../../core/util/defined';
import { cloneJson, isObject, listAt, objectAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { machinePathOf } from '../../objects/folders/folder';
import { normalizedPath } from '../../objects/folders/mounts';
import { isMountedFile, isPlainPath } from '../../objects/mountedFiles';
import { type PlanInput, type RestoreSource } from '../../changes/model';
import { shortListText } from '../../changes/decideNetwork';
import {
  bindDeviceOf,
  pathsInUse,
  PROJECT_FILE_LABELS,
  PROJECT_FOLDER_LABEL,
  projectFolderOf,
} from '../../data/folders/write/pathsInUse';
import { isRehearsal } from '../../changes/rehearsal';
import { foldersAsVolumes } from './foldersAsVolumes';
import { windowsPath } from '../../desktop/folderNames';
import { isWithin } from '../../../../core/util/posixPaths';

/** Begins the answer that restores a path to another one: `folder:/srv/shop=/opt/shop`. */
export const MOVE_ANSWER = 'folder:';
export const IN_HOME = /^~(?:\/|$)/;

interface Move {
  from: string;
  to: string;
}
type Mover = (path: string) => string;

/** Lists the moves, the deepest first. */
function movesOf({ answers = {} }: RestoreChoices): Move[] {
  return Object.entries(answers)
    .filter(([key, to]) => key.startsWith(MOVE_ANSWER) && to !== '')
    .map(([key, to]) => ({
      from: normalizedPath(key.slice(MOVE_ANSWER.length)),
      to: IN_HOME.test(to) ? to : normalizedPath(to),
    }))
    .sort((a, b) => b.from.length - a.from.length);
}

/** Returns the backup as if everything at or below the answered paths had been at the new ones. IDs do not change. */
export function moveFolders(source: RestoreSource, choices: RestoreChoices): RestoreSource {
  if (isRehearsal(choices)) return foldersAsVolumes(source);
  const moves = movesOf(choices).filter((one) => problemOf(one, source) === undefined);
  if (moves.length === 0) return source;
  const move: Mover = (path) => {
    const plain = normalizedPath(path);
    const found = moves.find(({ from }) => isWithin(plain, from));
    return found === undefined ? path : found.to + plain.slice(found.from.length);
  };
  return { ...source, definitions: source.definitions.map((one) => moved(one, move)) };
}

export function hasPath(definition: Definition): boolean {
  return definition.kind === 'folder' || isMountedFile(definition);
}

export function moved(definition: Definition, move: Mover): Definition {
  const value = cloneJson(definition.value as JsonObject) as JsonObject;
  const change = (object: unknown, key: string, how = move) => {
    const text = isObject(object) ? object[key] : undefined;
    if (isObject(object) && typeof text === 'string') object[key] = how(text);
  };
  if (hasPath(definition)) {
    for (const parent of listAt(value, 'Parents')) change(parent, 'Path');
    return { ...definition, name: move(machinePathOf(definition)).slice(1), value };
  }
  if (bindDeviceOf(definition) !== undefined) change(value['Options'], 'device');
  const host = objectAt(value, 'HostConfig');
  const specs = ['Spec', 'PreviousSpec'].map((key) =>
    objectAt(value, key, 'TaskTemplate', 'ContainerSpec'),
  );
  for (const mount of [value, host, ...specs].flatMap((one) => listAt(one, 'Mounts'))) {
    if (isObject(mount) && (mount['Type'] ?? 'bind') === 'bind') change(mount, 'Source');
    change(objectAt(mount, 'VolumeOptions', 'DriverConfig', 'Options'), 'device');
  }
  if (Array.isArray(host['Binds'])) {
    host['Binds'] = host['Binds'].map((bind) =>
      typeof bind === 'string' ? bind.replace(/^\/[^:]*(?=:)/, move) : bind,
    );
  }
  const labels = objectAt(value, 'Config', 'Labels');
  change(labels, PROJECT_FOLDER_LABEL);
  for (const label of PROJECT_FILE_LABELS)
    change(labels, label, (paths) => paths.split(',').map(move).join(','));
  return { ...definition, value };
}

function problemOf({ from, to }: Move, { definitions }: RestoreSource): string | undefined {
  if (IN_HOME.test(to))
    return 'Your home folder is not on the machine of each engine, so "~" has no meaning. Give an absolute path.';
  if (!to.startsWith('/') || to === '/' || !isPlainPath(to) || /[:,]/.test(to))
    return 'Give an absolute path other than "/", without colons and commas.';
  const paths = definitions.filter(hasPath).map(machinePathOf);
  const outer = paths.find((path) => path !== from && isWithin(from, path));
  if (outer !== undefined) return `It is a part of ${outer}. Move that folder instead.`;
  if (from !== '/' && [...paths, ...pathsInUse(definitions)].some((path) => isWithin(path, from)))
    return undefined;
  return 'The backup has nothing at this path. Check its spelling.';
}

/** Reports the moves that are not possible. @param source before the moves */
export function moveBlockers(source: RestoreSource, choices: RestoreChoices): RestorePlanItem[] {
  return movesOf(choices).flatMap((one) => {
    const problem = problemOf(one, source);
    const title = `${one.from} can’t be restored to ${one.to}`;
    return problem === undefined ? [] : blocker('swarm.badFolder', title, problem);
  });
}

/** Offers another folder for the chosen projects and paths, and reports the moves. @param source before the moves */
export function moveNotices(
  source: RestoreSource,
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
  withoutParent: readonly string[] = [],
): RestorePlanItem[] {
  const moves = movesOf(choices).filter((one) => problemOf(one, source) === undefined);
  const chosen = new Set(changes.flatMap(({ id, chosen }) => (chosen ? id : [])));
  const written = source.definitions
    .filter(({ id }) => chosen.has(id))
    .flatMap((one) => (hasPath(one) ? machinePathOf(one) : (bindDeviceOf(one) ?? [])));
  const projects = source.definitions.flatMap((one) => projectFolderOf(one) ?? []);
  const tops = written.map((path) => projects.find((one) => isWithin(path, one)) ?? path);
  const offered = [...new Set([...tops, ...moves.map(({ from }) => from)])].sort();
  if (offered.length === 0) return [];
  const questions = offered.map((path) => ({
    answer: `${MOVE_ANSWER}${path}` as const,
    title: `Another path for ${windowsPath(path)}`,
    ...defined({ value: moves.find(({ from }) => from === path)?.to }),
    ...(projects.includes(path) && { folder: { path, lacksParent: withoutParent.includes(path) } }),
  }));
  const places = offered.map((path) => moves.find(({ from }) => from === path)?.to ?? path);
  const detail =
    moves.length === 0
      ? 'You can choose other folders.'
      : 'Mounts follow, but paths inside Compose files do not change. The next `docker compose up -d` recreates the containers whose mounts have moved.';
  const title = `Files that differ are restored to ${shortListText(places.map(windowsPath))}`;
  const commands = [...movedProjects(source, choices, changes).keys()].map(
    (name) => `\`docker compose -p ${name}\``,
  );
  const naming =
    commands.length === 0
      ? ''
      : ` Compose takes a project’s name from its folder, so use ${shortListText(commands)} there.`;
  return [info('swarm.folders', title, detail + naming, { questions })];
}

/** Returns the new folder of each chosen project that moves, by its name. */
function movedProjects(
  source: RestoreSource,
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
): Map<string, string> {
  const chosen = new Set(changes.flatMap(({ id, chosen }) => (chosen ? id : [])));
  const before = source.definitions.map(projectFolderOf);
  return new Map(
    moveFolders(source, choices).definitions.flatMap((one, index) => {
      const folder = chosen.has(one.id) ? projectFolderOf(one) : undefined;
      const isMoved = folder !== undefined && folder !== before[index];
      return isMoved && one.stack !== undefined ? [[one.stack, folder] as const] : [];
    }),
  );
}

/** A project keeps its name in another folder, so it takes the place of an existing one. @param source before the moves */
export function takeoverWarnings(
  source: RestoreSource,
  { choices, target }: Pick<PlanInput, 'choices' | 'target'>,
  changes: readonly PlannedChange[],
): RestorePlanItem[] {
  return [...movedProjects(source, choices, changes)].flatMap(([name, folder]) => {
    const live = target.definitions.filter(
      ({ kind, stack }) => stack === name && (kind === 'container' || kind === 'volume'),
    );
    if (live.length === 0 || live.some((one) => projectFolderOf(one) === folder)) return [];
    return warning(
      'swarm.projectExists',
      `Project ${name} exists already, and ${folder} does not get a copy of it`,
      'Its containers and volumes keep their names. "replace" moves the existing containers to that folder, and overwrites their volumes. For a copy, restore to another machine.',
    );
  });
}
