import { posix } from 'node:path';
import { defined } from '../../../../core/util/defined';
import type { DockerEngine } from '../../engine/engine';
import { definitionId, PROJECT_LABEL, type Definition } from '../../archive/layout';
import { composeService, containerLabels, isTransient } from '../../objects/containers/order';
import { machinePathOf } from '../../objects/folders/folder';
import { idleMountsOf, pathMountsOf } from '../../objects/folders/mounts';
import { isSkippedPath, type MachinePaths } from '../../objects/folders/pathRules';
import { matchesPatterns } from '../../../shared/pathPatterns';
import type { BuildFolder } from './buildFolders';
import { POST_START, readComposeModel } from './composeModel';
import { unknownMountNotes, withIdleMounts } from './idleServices';
import { INLINE_FILES, readInlineFiles, RECREATE_COMMAND } from './inlineFiles';
import { unreadText, type FileState, type MachineFiles } from './machineFiles';
import { mountedFileName, type MountedFile } from '../../objects/mountedFiles';
import type { Omission } from '../../objects/omissions';
import { wantedFilesOf, type Deployment, type WantedFile } from './wantedFiles';
import { DEPLOY_LABELS } from '../../data/dumps/dumpOwners';
import { composeCallOf } from '../../objects/containers/composeCall';
import { isWithin } from '../../../../core/util/posixPaths';
import { mapConcurrently } from '../../../../core/util/concurrent';

/** How many files of one machine are read in parallel. */
const CONCURRENCY = 4;
/** For a secret that can't be looked at. */
const PRIVATE_FILE = { Mode: 0o600, UID: 0, GID: 0 };

/** An engine's machine, as a backup of its projects' files sees it. */
export interface FileMachine {
  node: string;
  engine: DockerEngine;
  files: Pick<MachineFiles, 'read' | 'paths'>;
  own: MachinePaths;
  exclude: readonly string[];
  /** Whether the backup contains the values of secrets. */
  withValues: boolean;
  /** The definitions are not stored, so the folders above the files are not read. */
  skipsParents?: boolean;
}

/** Something that a backup lacks. */
export interface FileProblem {
  /** The IDs of the definitions that it concerns. */
  about: string[];
  /** How the list of what is protected shows it. A file that is `unreadable` makes the backup incomplete. */
  entry: Omission | { id: string; cause: 'unreadable' };
  note?: string;
}

export interface ProjectFiles {
  /** The files, and the projects' containers with what their Compose files add. */
  definitions: Definition[];
  /** Values of secrets, by their IDs. */
  values: Map<string, Buffer>;
  problems: FileProblem[];
  buildFolders: BuildFolder[];
}

/** Files that are read even if no project has them. */
export interface NamedFiles {
  /** These are read even if they are excluded. */
  selected: readonly Pick<WantedFile, 'path' | 'kind'>[];
  /** The paths of secrets, which need not exist. */
  known: readonly string[];
}

/**
 * Reads the files of the Compose projects on one machine.
 *
 * @param users its containers, and the swarm's services
 */
export async function readProjectFiles(
  machine: FileMachine,
  users: readonly Definition[],
  named: NamedFiles,
  signal: AbortSignal,
): Promise<ProjectFiles> {
  const deployments = await readDeployments(machine, users);
  const found = await readFiles(machine, users, deployments, named);
  const reader = { engine: machine.engine, paths: machine.files.paths };
  for (const deployment of deployments) {
    const about = deployment.containers.map(({ id }) => id);
    const report = (reason: string, note = reason, ids = about) =>
      found.problems.push({
        about: ids,
        note,
        entry: projectLack(machine, deployment.call.project, reason),
      });
    for (const gap of deployment.model.gaps) report(gap, gapNote(deployment));
    for (const note of unknownMountNotes(deployment, users)) report(note);
    for (const path of deployment.model.buildFolders)
      found.buildFolders.push({ node: machine.node, project: deployment.call.project, path });
    for (const container of deployment.containers) {
      const files = await readInlineFiles(
        container,
        deployment.model,
        reader,
        found.values,
        signal,
      );
      const service = composeService(container.value) ?? '';
      const added = defined({
        [INLINE_FILES]: files.length === 0 ? undefined : files,
        [DEPLOY_LABELS]: deployment.model.deployLabels.get(service),
        [POST_START]: deployment.model.hooked.has(service) || undefined,
      });
      found.definitions.push({ ...container, value: { ...container.value, ...added } });
      for (const { Path } of files.filter(({ File }) => File === undefined)) {
        const note = `Not in the backup: ${Path} in the container ${container.name}. After a restore, run ${RECREATE_COMMAND}.`;
        report(`${Path} in the container ${container.name} can't be read.`, note, [container.id]);
      }
    }
  }
  return found;
}

/** Finds the secret files that the projects on a machine have. */
export async function findSecretFiles(
  machine: FileMachine,
  users: readonly Definition[],
): Promise<Definition[]> {
  const deployments = await readDeployments(machine, users);
  const { definitions } = await readFiles({ ...machine, skipsParents: true }, users, deployments, {
    selected: [],
    known: [],
  });
  return definitions.filter(({ kind }) => kind === 'secret');
}

async function readFiles(
  machine: FileMachine,
  users: readonly Definition[],
  deployments: readonly Deployment[],
  { selected, known }: NamedFiles,
): Promise<ProjectFiles> {
  const found: ProjectFiles = {
    definitions: [],
    values: new Map(),
    problems: [],
    buildFolders: [],
  };
  const isExcluded = matchesPatterns(machine.exclude);
  const mounts = [
    ...users.flatMap(pathMountsOf),
    ...deployments.flatMap(({ containers }) => containers.flatMap(idleMountsOf)),
  ];
  const ofProjects = wantedFilesOf(deployments, mounts);
  const wanted = new Map(
    ofProjects.filter(({ path }) => !isExcluded(path, false)).map((file) => [file.path, file]),
  );
  for (const path of known) {
    const file = wanted.get(path);
    if (file?.kind === 'secret' || isExcluded(path, false)) continue;
    const { project, containers = [] } = file ?? {};
    // As for a mounted secret, no note is due if it is missing.
    wanted.set(path, {
      path,
      kind: 'secret',
      project,
      containers,
      isNeeded: true,
      isMounted: true,
    });
  }
  for (const file of selected) {
    const { project, containers = [] } = ofProjects.find(({ path }) => path === file.path) ?? {};
    wanted.set(file.path, { ...file, project, containers, isNeeded: true, isMounted: false });
  }
  for (const { path, kind, containers, isNeeded } of ofProjects) {
    if (!isNeeded || wanted.has(path)) continue;
    found.problems.push({
      about: containers.map((one) => definitionId('container', one, machine.node)),
      entry: { id: definitionId(kind, mountedFileName(path), machine.node), cause: 'intended' },
    });
  }
  await mapConcurrently([...wanted.values()], CONCURRENCY, (file) => addFile(found, machine, file));
  // Reads ahead for the loop, whose order matters.
  await mapConcurrently(found.definitions, CONCURRENCY, (one) =>
    machine.files.paths.realPath(machinePathOf(one)),
  );
  for (const link of [...found.definitions]) {
    const file = wanted.get(machinePathOf(link));
    const path = await siblingTargetOf(machinePathOf(link), machine);
    if (file === undefined || path === undefined || isExcluded(path, false)) continue;
    link.value['Link'] = posix.basename(path);
    if (wanted.has(path)) continue;
    wanted.set(path, { ...file, path });
    await addFile(found, machine, { ...file, path });
  }
  const sources = [...new Set(mounts.map(({ source }) => source))].filter(
    (path) => !isSkippedPath(path, machine.own) && !isExcluded(path, true),
  );
  const secrets = found.definitions.filter(({ kind }) => kind === 'secret').map(machinePathOf);
  for (const secret of secrets.sort().flatMap((path) => wanted.get(path) ?? [])) {
    for (const path of await mountedNamesOf(secret.path, sources, machine)) {
      if (wanted.get(path)?.kind === 'secret' || isExcluded(path, false)) continue;
      wanted.set(path, { ...secret, path });
      found.definitions = found.definitions.filter((one) => machinePathOf(one) !== path);
      await addFile(found, machine, { ...secret, path });
    }
  }
  return found;
}

/** Returns the target of a symbolic link if it is in the same folder, as `mailcow.conf` is for `.env`. */
async function siblingTargetOf(path: string, { files }: FileMachine) {
  const folder = posix.dirname(path);
  const target = await files.paths.realPath(path);
  const sibling = posix.join(folder, posix.basename(target));
  const isSibling = posix.dirname(target) === (await files.paths.realPath(folder));
  return isSibling && sibling !== path ? sibling : undefined;
}

/** Lists the paths under which mounts show the target of a symbolic link. They are as secret as the link. */
async function mountedNamesOf(link: string, sources: readonly string[], { files }: FileMachine) {
  const target = await files.paths.realPath(link);
  const names: string[] = [];
  for (const source of target === link ? [] : sources) {
    const real = await files.paths.realPath(source);
    if (isWithin(target, real)) names.push(posix.join(source, posix.relative(real, target)));
  }
  return names;
}

/** The containers of a project can come from calls with different files. */
function readDeployments({ files }: FileMachine, containers: readonly Definition[]) {
  const byCall = new Map<string, Omit<Deployment, 'model'>>();
  for (const container of containers) {
    const call = composeCallOf(containerLabels(container.value));
    if (call === undefined || isTransient(container.value)) continue;
    const others = byCall.get(JSON.stringify(call))?.containers ?? [];
    byCall.set(JSON.stringify(call), { call, containers: [...others, container] });
  }
  return mapConcurrently([...byCall.values()], CONCURRENCY, async (one): Promise<Deployment> => {
    // The model asks for its first Compose file only after it has the variables.
    const [first = ''] = one.call.composeFiles;
    const [model] = await Promise.all([
      readComposeModel(one.call, (path) => files.read(path)),
      first.startsWith('/') ? files.read(first) : undefined,
    ]);
    return withIdleMounts({ ...one, model }, containers);
  });
}

/** All that a project lacks is one entry, so that one answer accepts it. */
function projectLack({ node }: FileMachine, project: string, reason: string): Omission {
  return { id: `compose/${node}/${project}`, cause: 'projectFilesMissing', reason };
}

function gapNote({ call, model }: Deployment): string {
  return (
    `Files of the project ${call.project} may be missing from the backup. ${model.gaps.join(' ')} ` +
    'Its read-only files count as secrets, but an env_file in a mounted folder may be stored as data. ' +
    `Keep a copy of its Compose files, and run ${RECREATE_COMMAND} after a restore.`
  );
}

async function addFile(found: ProjectFiles, machine: FileMachine, wanted: WantedFile) {
  const { node, files, own } = machine;
  const { path, kind, project, containers, isNeeded } = wanted;
  const name = mountedFileName(path);
  const id = definitionId(kind, name, node);
  const about = [id, ...containers.map((one) => definitionId('container', one, node))];
  const report = (
    reason: string,
    entry: FileProblem['entry'] = projectLack(machine, project ?? name, reason),
  ) => found.problems.push({ about, entry, note: `Not in the backup: ${reason}` });
  if (isSkippedPath(path, own)) {
    if (isNeeded) report(`${path} is in a folder that backups skip. Keep a copy of it.`);
    return;
  }
  const file = await files.read(path);
  const isKeptOut = file.state !== 'read' && isKeptOutOfFolders(wanted, file, machine);
  if (file.state === 'unknown') report(unreadText(path, file), { id, cause: 'unreadable' });
  else if (file.state !== 'read' && (isKeptOut || (isNeeded && !wanted.isMounted))) {
    report(unreadText(path, file));
  }
  if (file.state !== 'read' && !isKeptOut) return;
  const value: MountedFile = {
    Spec: { Name: name, Labels: project === undefined ? {} : { [PROJECT_LABEL]: project } },
    File: 'header' in file ? file.header : PRIVATE_FILE,
    Parents: machine.skipsParents ? [] : await files.paths.parents(path),
    Containers: containers,
  };
  if (file.state === 'read') {
    value.Modified = file.modified.getTime() / 1000;
    if (kind === 'secret') found.values.set(id, file.bytes);
    else value.Spec.Data = file.bytes.toString('base64');
  }
  found.definitions.push({ id, kind, name, node, ...defined({ stack: project }), value });
}

/** Whether an unread secret gets a definition without a value, so that it is not stored as data instead. */
function isKeptOutOfFolders(
  { kind, isNeeded }: WantedFile,
  { state }: FileState,
  { withValues }: FileMachine,
): boolean {
  if (kind !== 'secret' || withValues) return false;
  // A folder is a secret only if it is declared as one.
  return state === 'large' || state === 'unknown' || (state === 'folder' && isNeeded);
}
