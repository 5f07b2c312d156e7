import { posix } from 'node:path';
import { adviceText, advise, type Advice, commandPart } from '../../../../../core/advice';
import type { Manifest } from '../../../../../core/model/model';
import type { BackupRequest, RunContext } from '../../../../../core/ports';
import { defined } from '../../../../../core/util/defined';
import { truncatedListText } from '../../../../../text/figures';
import { swarmErrors } from '../../../errors';
import {
  definitionId,
  PROJECT_LABEL,
  STACK_LABEL,
  type Definition,
  type LeftOut,
  type LeftOutObject,
} from '../../../archive/layout';
import { engineNodeName } from '../../../inventory/readDefinitions';
import type { BackupSelection } from '../../../inventory/scope';
import { machinePathOf, type MountedFolder } from '../../../objects/folders/folder';
import { namedPath } from '../../../objects/folders/namedPath';
import type { Omission } from '../../../objects/omissions';
import { decideFolders, examine, type DecidedPath } from './decideFolders';
import { projectOf, userNamesOf, type MountedPath } from './findMounts';
import { composeFilesOf, exclusionNotes, linkNote } from './folderNotes';
import { folderSourceOf, type FolderMachine, type FolderSource } from './folderSource';
import { examineFormer, formerNote, formerPathsOf } from './formerFolders';
import { onEachMachine, type FolderCluster, type MachineMounts } from './machines';
import { storedPathsOf } from './nesting';
import { skippedFolder } from './skippedFolders';
import { usedPatterns } from './usedPatterns';
import { isWithin } from '../../../../../core/util/posixPaths';

/** The definition of a folder whose content is backed up. */
export interface PlannedFolder extends Definition {
  source: FolderSource;
  /** All names under which containers can mount it. */
  paths: string[];
  /** Where each of these is inside it, without symbolic links. Its top is the empty path. */
  offsets: ReadonlyMap<string, string>;
  /** Its path without symbolic links. */
  realPath: string;
}

export function isPlannedFolder(definition: Definition): definition is PlannedFolder {
  return 'source' in definition;
}

/** What a backup does with the mounted folders and files. */
export interface FolderPlan extends LeftOut {
  folders: PlannedFolder[];
  /** For the backup's manifest. */
  known: NonNullable<Manifest['folders']>;
  undecided: (DecidedPath & { node: string })[];
  omissions: Omission[];
  notes: string[];
  /** The patterns of `folders.exclude` that match something. */
  usedPatterns: string[];
}

export const NO_FOLDERS: FolderPlan = {
  folders: [],
  known: [],
  undecided: [],
  omissions: [],
  notes: [],
  usedPatterns: [],
  left: [],
  incomplete: [],
};

type FolderRequest = Pick<BackupRequest, 'knownFolders' | 'purpose'>;
type FolderContext = Pick<RunContext, 'signal' | 'log'> & Partial<Pick<RunContext, 'progress'>>;

/**
 * Finds the folders that the chosen containers and services mount, and those that the scope names. A safety backup gets
 * only the named ones, because a restore names all that it overwrites.
 *
 * @param isForDisplay as in `decideFolders`
 * @throws `swarm.unknownItem` if a named path can't be backed up
 */
export async function planFolders(
  from: FolderCluster,
  { only, definitions }: Pick<BackupSelection, 'only' | 'definitions'>,
  request: FolderRequest,
  context: FolderContext,
  isForDisplay = false,
): Promise<FolderPlan> {
  const nodes = from.reached.all.map((one) => engineNodeName(one, from.cluster.nodes));
  const named = (only ?? []).flatMap((one) => (one.kind === 'folder' ? namedPath(one, nodes) : []));
  const ids = new Set(definitions.map(({ id }) => id));
  const isChosen = ({ uses }: MountedPath) =>
    request.purpose !== 'safety' &&
    (only === undefined || uses.some(({ user }) => ids.has(user.id)));
  const isStillWanted = (one: MountedPath) =>
    request.purpose !== 'safety' &&
    (only?.some(({ kind, name }) => kind === 'stack' && name === projectOf(one)) ?? true);
  const { exclude } = from.connections.folders;
  const plans = await onEachMachine(from, request.knownFolders, context, async (on) => {
    const paths = named.flatMap(({ node, path }) => (node === on.node ? path : []));
    const mounted = on.mounted.filter((one) => isChosen(one) && !paths.includes(one.path));
    const former = formerPathsOf(on.decisions.known, on.mounted).filter(isStillWanted);
    const containers = definitions.filter(
      (one) => one.kind === 'container' && one.node === on.node,
    );
    const known = [...on.mounted, ...former, ...composeFilesOf(containers)].map(({ path }) => path);
    if (mounted.length + paths.length + former.length === 0) {
      const notes = exclusionNotes(containers, [], exclude);
      return { ...NO_FOLDERS, notes, usedPatterns: await usedPatterns(exclude, known) };
    }
    const machine = await on.open();
    const decisions = { ...on.decisions, include: [...on.decisions.include, ...paths] };
    const decided = await decideFolders(machine, mounted, decisions, context, isForDisplay);
    for (const path of paths) decided.push(await examineNamed(machine, on, path, request));
    decided.push(...(await examineFormer(machine, former, decided)));
    const plan = await planMachine(machine, decided, from.connections.cluster.name);
    const inside = { stored: plan.folders.flatMap((one) => one.paths), paths: machine.paths };
    return {
      ...plan,
      notes: [...exclusionNotes(containers, decided, exclude), ...plan.notes],
      usedPatterns: await usedPatterns(exclude, known, inside),
    };
  });
  return {
    folders: plans.flatMap((one) => one.folders),
    known: plans.flatMap((one) => one.known),
    undecided: plans.flatMap((one) => one.undecided),
    omissions: plans.flatMap((one) => one.omissions),
    notes: plans.flatMap((one) => one.notes),
    usedPatterns: plans.flatMap((one) => one.usedPatterns),
    left: plans.flatMap((one) => one.left),
    incomplete: plans.flatMap((one) => one.incomplete),
  };
}

async function examineNamed(
  machine: FolderMachine,
  { node, mounted }: MachineMounts,
  path: string,
  { purpose }: FolderRequest,
): Promise<DecidedPath> {
  const secret = machine.projectFiles.find(
    (one) => one.kind === 'secret' && machinePathOf(one) === path,
  );
  if (secret !== undefined && purpose === undefined) {
    throw swarmErrors.unknownItem({
      message: `${path} on ${node} is a secret of a project, and is not backed up as data.`,
      next: `Back up its project, or select it as ${secret.id}.`,
    });
  }
  const owner = mounted.find((one) => one.path === path)?.owner;
  const found = await examine(machine, { path, uses: [], owner, isInProject: false });
  const problems: Partial<Record<DecidedPath['state'], [string, string]>> = {
    missing: ['does not exist', 'Check the path.'],
    skipped: ['is never backed up', 'Choose a folder with data of your containers.'],
    excluded: ['is excluded', 'Remove its pattern from `folders.exclude`.'],
  };
  // Only a path that the user has typed must exist.
  const problem = purpose === undefined ? problems[found.state] : undefined;
  if (problem === undefined) return found;
  throw swarmErrors.unknownItem({ message: `${path} on ${node} ${problem[0]}.`, next: problem[1] });
}

async function planMachine(
  machine: FolderMachine,
  decided: readonly DecidedPath[],
  cluster: string,
): Promise<Omit<FolderPlan, 'usedPatterns'>> {
  const { node } = machine;
  const readable = decided.filter((one) => one.state === 'included' && one.error === undefined);
  const stored = storedPathsOf(readable);
  const folders: PlannedFolder[] = [];
  const known: FolderPlan['known'] = [];
  const omissions = decided
    .filter(({ state }) => state === 'skipped')
    .map((one) => skippedFolder(one, machine));
  const notes = [
    ...decided.map((one) => missingNote(one, node)),
    ...omissions.flatMap((one) => (one.cause === 'intended' ? [] : one.reason)),
  ];
  // No container tells which files of an unmounted folder are secrets.
  const formerSecrets = readable.flatMap(({ former }) => former?.secrets ?? []);
  const secrets = machine.projectFiles.filter(({ kind }) => kind === 'secret').map(machinePathOf);
  for (const one of stored) {
    const { path, realPath, isFile, former } = one;
    const hidden = former === undefined ? [] : formerSecrets;
    const inner = stored.flatMap((other) =>
      other !== one && isWithin(other.path, path) ? other.path : [],
    );
    const source = await folderSourceOf(machine, path, isFile, [...inner, ...hidden]);
    folders.push(await plannedFolder(machine, one, source, readable));
    const lacking = source.folder.Without.filter((name) =>
      [...secrets, ...hidden].some(
        (at) => at === name || at === realPath + name.slice(path.length),
      ),
    );
    known.push({
      ...knownEntry(one, node),
      ...defined({ project: projectOf(one) }),
      ...(lacking.length > 0 && { secrets: lacking }),
    });
    notes.push(formerNote(one, node), await linkNote(one, node, machine.paths));
  }
  const left = decided.flatMap((one): LeftOutObject[] => {
    const why = whyLeftOut(one, cluster);
    return why === undefined ? [] : [{ kind: 'folder', name: one.path.slice(1), node, ...why }];
  });
  const undecided = decided.filter(({ state }) => state === 'undecided');
  return {
    folders,
    known: [...known, ...undecided.map((one) => knownEntry(one, node))],
    undecided: undecided.map((one) => ({ ...one, node })),
    notes: [...new Set(notes)].filter((note) => note !== undefined),
    omissions,
    left,
    incomplete: left
      .filter(({ reason }) => reason === 'notKept')
      .map(({ name }) => definitionId('folder', name, node)),
  };
}

function knownEntry(
  { path, reason, isFile }: DecidedPath,
  node: string,
): FolderPlan['known'][number] {
  return { node, path, ...defined({ undecided: reason }), ...(isFile && { isFile }) };
}

async function plannedFolder(
  machine: FolderMachine,
  stored: DecidedPath,
  source: FolderSource,
  all: readonly DecidedPath[],
): Promise<PlannedFolder> {
  const { node } = machine;
  const { path, realPath, owner } = stored;
  const stack = projectOf(stored);
  const label = owner?.kind === 'service' ? STACK_LABEL : PROJECT_LABEL;
  const value: MountedFolder = {
    ...source.folder,
    Labels: stack === undefined ? {} : { [label]: stack },
    Parents: await machine.paths.parents(path),
  };
  const aliases = all
    .filter((one) => isWithin(one.realPath, realPath))
    .filter((one) => !value.Without.some((inner) => isWithin(one.path, inner)));
  const offsets = new Map(
    [stored, { path: realPath, realPath }, ...aliases].map((one) => [
      one.path,
      posix.relative(realPath, one.realPath),
    ]),
  );
  const { Name: name } = value;
  return {
    id: definitionId('folder', name, node),
    kind: 'folder',
    name,
    node,
    ...defined({ stack }),
    value,
    source,
    realPath,
    paths: [...offsets.keys()],
    offsets,
  };
}

function whyLeftOut(
  one: DecidedPath,
  cluster: string,
): Pick<LeftOutObject, 'reason' | 'message' | 'undecided'> | undefined {
  if (one.reason !== undefined) {
    return {
      reason: 'notChosen',
      message: adviceText(undecidedAdvice(one.reason, cluster)),
      undecided: one.reason,
    };
  }
  if (one.state === 'excluded') {
    return {
      reason: 'notChosen',
      message: 'It was excluded at the time of the backup (`folders.exclude`).',
    };
  }
  if (one.error !== undefined) return { reason: 'notKept', message: one.error.message };
  const uses = one.uses.filter(({ state }) => state === 'running');
  if (one.state !== 'missing' || uses.length === 0) return undefined;
  const users = truncatedListText(userNamesOf({ uses }));
  return {
    reason: 'notKept',
    message: `It was moved or deleted while it is mounted by ${users}. Put it back, or recreate the containers.`,
  };
}

/** Says why a folder needs a decision, and how to make it. */
export function undecidedAdvice(reason: string, cluster: string): Advice {
  const why = reason === 'large' ? 'It has over 10 GB.' : 'It is not in a project’s folder.';
  return advise`${why} To include or exclude it, run ${commandPart('chooseFolders', cluster)}.`;
}

function missingNote(one: DecidedPath, node: string): string | undefined {
  const states = new Set(one.uses.map(({ state }) => state));
  const users = truncatedListText(userNamesOf(one));
  if (one.state === 'missing' && states.has('stopped') && !states.has('running')) {
    return `${one.path} on ${node} does not exist. Only stopped containers mount it: ${users}.`;
  }
  return undefined;
}
