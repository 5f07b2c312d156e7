import { posix } from 'node:path';
import { type RawName, rawToText, textToRaw } from '../../../../../core/util/fileName';
import type { NodeEngine } from '../../../cluster/engines';
import type { HelperMount } from '../../../helperContainers/helperContainers';
import type { RunHelpers } from '../../../helperContainers/runHelpers';
import { isHardwareDevice } from '../../../../../archives/tar/entryChecker';
import type { Definition } from '../../../archive/layout';
import type { DockerConnections } from '../../../cluster/connections';
import { folderSourceOf, type FolderMachine } from '../backup/folderSource';
import { machinePathOf, type MountedFolder } from '../../../objects/folders/folder';
import { findMachinePaths } from '../machine';
import { PathReader, type PathStatus } from '../pathReader';
import { isLeftOutOf, isSkippedPath } from '../../../objects/folders/pathRules';
import { isMountedFile, isPlainPath } from '../../../objects/mountedFiles';
import { pathsInUse } from './pathsInUse';
import { isWithin } from '../../../../../core/util/posixPaths';
import { type EntryTest, excludedEntryTest } from '../../volumePaths';

/** A machine that paths are restored on. It remembers what it has read. */
export interface TargetMachine extends FolderMachine {
  on: NodeEngine;
}

export async function openMachine(
  swarm: DockerConnections,
  on: NodeEngine,
  run: RunHelpers,
  signal: AbortSignal,
): Promise<TargetMachine> {
  const helpers = await run.on(on.engine);
  return {
    on,
    node: on.node,
    helpers,
    paths: new PathReader(helpers, signal),
    own: await findMachinePaths(swarm, on, signal),
    exclude: swarm.folders.exclude,
    projectFiles: [],
  };
}

/** Says why a restore must not write to a path, also if symbolic links of the machine lead to such a place. */
export async function refusalOf(machine: TargetMachine, path: string): Promise<string | undefined> {
  if (!isPlainPath(path) || !path.startsWith('/') || path.endsWith('/'))
    return 'Its path is not safe, so nothing is written there.';
  const real = isSkippedPath(path, machine.own) ? path : await machine.paths.realPath(path);
  if (!isSkippedPath(real, machine.own)) return undefined;
  const subject = real === path ? path : `${path} leads to ${real}, which`;
  return `${subject} belongs to the system, to Docker or to the backup folder. Restore it to another folder.`;
}

/** A folder or file of the backup, and the path that it is restored to. */
export interface SavedFolder {
  /** As in the backup, also after a move. */
  folder: MountedFolder;
  path: string;
  /** For a volume with `o: bind`, as `excludedIn`. */
  excluded?: readonly string[] | undefined;
}

/** The place of a folder on the target. Names are relative to it. */
export interface TargetFolder extends SavedFolder {
  machine: TargetMachine;
  realPath: string;
  status: PathStatus;
  /** Reads the existing files, without the subfolders that are left out. */
  mount: HelperMount;
  /** Whether an entry is never written: the backup lacks it on purpose, or it is skipped. */
  isForbidden: EntryTest;
  /** Whether an existing entry is neither compared, overwritten nor deleted. */
  isKept: EntryTest;
  /** What other objects use below it. These stay, unless the content has them. */
  nested: RawName[];
  /** Whether today's configuration excludes all of it, so that no safety backup would contain it. */
  isExcluded: boolean;
}

/** @param others the objects of the backup and of the target on this machine */
export async function findTargetFolder(
  machine: TargetMachine,
  saved: SavedFolder,
  others: { saved: readonly Definition[]; live: readonly Definition[] },
): Promise<TargetFolder> {
  const { folder, path } = saved;
  const realPath = await machine.paths.realPath(path);
  const status = await machine.paths.status(realPath);
  const isFile = status.state === 'exists' ? status.type !== 'folder' : folder.Type === 'file';
  const today = await folderSourceOf(machine, path, isFile);
  const isExcluded = isLeftOutOf(today.folder)(path, !isFile);
  const lacks = saved.excluded ? excludedEntryTest(saved.excluded) : entryTestOf(folder);
  const isSkipped = entryTestOf({ ...today.folder, Exclude: [] });
  const isLeftOutToday = isExcluded ? isSkipped : entryTestOf(today.folder);
  const restored = others.saved.filter((one) => one.kind === 'folder' || isMountedFile(one));
  const used = [...pathsInUse(others.live), ...restored.map(machinePathOf)];
  const nested = [path, realPath].flatMap((top) =>
    used.flatMap((one) => (one !== top && isWithin(one, top) ? posix.relative(top, one) : [])),
  );
  return {
    ...saved,
    machine,
    realPath,
    status,
    mount: today.mount,
    isForbidden: (name, entry) => lacks(name, entry) || isSkipped(name, entry),
    isKept: (name, entry) =>
      isHardwareDevice(entry) || lacks(name, entry) || isLeftOutToday(name, entry),
    nested: [...new Set(nested)].map(textToRaw),
    isExcluded,
  };
}

function entryTestOf(folder: Pick<MountedFolder, 'Name' | 'Exclude' | 'Without'>): EntryTest {
  if (folder.Exclude.length + folder.Without.length === 0) return () => false;
  const isLeftOut = isLeftOutOf(folder);
  return (name, { type }) =>
    name !== '' && isLeftOut(posix.join('/', folder.Name, rawToText(name)), type === 'directory');
}
