import { mapConcurrently } from '../../../../../core/util/concurrent';
import { truncatedListText } from '../../../../../text/figures';
import { isPlainPath } from '../../../objects/mountedFiles';
import { examine, PATH_CONCURRENCY, type DecidedPath, type FolderDecisions } from './decideFolders';
import type { MountedPath } from './findMounts';
import type { FolderMachine } from './folderSource';

/** Lists the paths that earlier backups included, and that nothing mounts, as after `compose down`. */
export function formerPathsOf(
  known: FolderDecisions['known'],
  mounted: readonly Pick<MountedPath, 'path'>[],
): MountedPath[] {
  return known
    .filter(({ path, undecided }) => undecided === undefined && isPlainPath(path))
    .filter(({ path }) => !mounted.some((one) => one.path === path))
    .map(({ path, project, secrets = [] }) => ({
      path,
      uses: [],
      owner: undefined,
      isInProject: false,
      former: { project, secrets },
    }));
}

/** Keeps those that are neither gone nor excluded, nor mounted through a link. */
export async function examineFormer(
  machine: FolderMachine,
  former: readonly MountedPath[],
  decided: readonly DecidedPath[],
): Promise<DecidedPath[]> {
  const found = await mapConcurrently(former, PATH_CONCURRENCY, (one) => examine(machine, one));
  return found.filter(
    ({ state, realPath }) =>
      state === 'included' && !decided.some((one) => one.realPath === realPath),
  );
}

/** Says that a backup has the data of a project, but not the project. */
export function formerNote({ path, former }: MountedPath, node: string): string | undefined {
  if (former === undefined) return undefined;
  const { project, secrets } = former;
  const note = `Nothing mounts ${path} on ${node}. It is backed up until you exclude or delete it.`;
  const down =
    project === undefined
      ? ''
      : ` If the project ${project} is down, its containers and Compose files are only in earlier backups.`;
  const left = secrets.length === 0 ? '' : ` Left out as secrets: ${truncatedListText(secrets)}.`;
  return note + down + left;
}
