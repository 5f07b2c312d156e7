import type { Manifest } from '../../../../../core/model/model';
import type { RunContext } from '../../../../../core/ports';
import { machinePathOf } from '../../../objects/folders/folder';
import { normalizedPath } from '../../../objects/folders/mounts';
import { isSkippedPath } from '../../../objects/folders/pathRules';
import { matchesPatterns } from '../../../../shared/pathPatterns';
import type { MountedPath } from './findMounts';
import { folderSourceOf, measureFolder, type FolderMachine, type FolderSize } from './folderSource';
import { isWithin } from '../../../../../core/util/posixPaths';
import { mapConcurrently } from '../../../../../core/util/concurrent';

/** A project's folder that is larger when it is first seen needs the user's decision. */
const LARGE_FOLDER_BYTES = 10e9;
/** While the user waits, the time limits for a size that decides, and for one that is only shown. */
const MEASURING_SECONDS = { deciding: 30, shown: 3 };
/** How many paths of one machine are looked at in parallel. */
export const PATH_CONCURRENCY = 4;

export type UndecidedReason = 'outside' | 'large';

/** A path, and what a backup does with it. */
export interface DecidedPath extends MountedPath {
  /** `elsewhere`: it is a config or secret. */
  state: 'included' | 'excluded' | 'undecided' | 'skipped' | 'elsewhere' | 'missing';
  isFile: boolean;
  /** The path without symbolic links. */
  realPath: string;
  reason?: UndecidedReason;
  /** Why the engine can't read it. */
  error?: Error;
  size?: FolderSize;
}

/** The decisions for one machine. */
export interface FolderDecisions {
  include: readonly string[];
  known: NonNullable<Manifest['folders']>;
}

/** Applies the user's and earlier backups' decisions. `unmeasured` means that the size decides. */
export function decisionFor(
  { path, isInProject }: Pick<MountedPath, 'path' | 'isInProject'>,
  { include, known }: FolderDecisions,
): 'included' | 'unmeasured' | UndecidedReason {
  const included = [
    ...include.map(normalizedPath),
    ...known.flatMap((one) => (one.undecided === undefined ? one.path : [])),
  ];
  if (included.some((folder) => isWithin(path, folder))) return 'included';
  if (!isInProject) return 'outside';
  return known.some((one) => one.path === path && one.undecided === 'large')
    ? 'large'
    : 'unmeasured';
}

/**
 * Decides on the mounted paths of one machine.
 *
 * @param mounted each folder before its contents
 * @param isForDisplay also measures undecided folders, and limits the time
 */
export async function decideFolders(
  machine: FolderMachine,
  mounted: readonly MountedPath[],
  decisions: FolderDecisions,
  { signal, progress }: Pick<RunContext, 'signal'> & Partial<Pick<RunContext, 'progress'>>,
  isForDisplay: boolean,
): Promise<DecidedPath[]> {
  const decided: DecidedPath[] = [];
  const include = [...decisions.include];
  for (const one of await mapConcurrently(mounted, PATH_CONCURRENCY, (at) =>
    examine(machine, at),
  )) {
    if (one.state !== 'included') {
      decided.push(one);
      continue;
    }
    let decision = decisionFor(one, decisions);
    // What lies in an included folder is in the backup anyway.
    if (include.some((folder) => isWithin(one.realPath, folder))) decision = 'included';
    if (decision === 'unmeasured' && one.error === undefined) {
      progress?.({ phase: `Measuring ${one.path} on ${machine.node}` });
      const seconds = isForDisplay ? MEASURING_SECONDS.deciding : undefined;
      one.size = await sizeOf(machine, one, signal, seconds);
      if (one.size.bytes > LARGE_FOLDER_BYTES) decision = 'large';
    }
    if (decision === 'large' || decision === 'outside') {
      decided.push({ ...one, state: 'undecided', reason: decision });
      continue;
    }
    include.push(one.realPath);
    decided.push(one);
  }
  const shown = isForDisplay ? decided.filter(({ state }) => state === 'undecided') : [];
  await mapConcurrently(shown, PATH_CONCURRENCY, async (one) => {
    if (one.reason === 'large') one.size ??= { bytes: LARGE_FOLDER_BYTES, isPartial: true };
    else one.size = await sizeOf(machine, one, signal, MEASURING_SECONDS.shown);
  });
  return decided;
}

/** Measures a path up to the size of a large folder. */
async function sizeOf(
  machine: FolderMachine,
  { path, isFile }: DecidedPath,
  signal: AbortSignal,
  seconds: number | undefined,
): Promise<FolderSize> {
  const status = await machine.paths.status(path);
  if (isFile && status.state === 'exists') return { bytes: status.size, isPartial: false };
  const source = await folderSourceOf(machine, path, isFile);
  return measureFolder(machine.helpers, source, { bytes: LARGE_FOLDER_BYTES, seconds }, signal);
}

/** Looks at a path. It counts as included unless its name or its type rules that out. */
export async function examine(machine: FolderMachine, mounted: MountedPath): Promise<DecidedPath> {
  const { path } = mounted;
  const unseen = { ...mounted, isFile: false, realPath: path };
  const isExcluded = matchesPatterns(machine.exclude);
  if (!path.startsWith('/') || isSkippedPath(path, machine.own))
    return { ...unseen, state: 'skipped' };
  if (machine.projectFiles.some((file) => machinePathOf(file) === path)) {
    return { ...unseen, state: 'elsewhere' };
  }
  // An excluded share is not touched, because it may not respond.
  if (isExcluded(path, false)) return { ...unseen, state: 'excluded' };
  const status = await machine.paths.status(path);
  const isFile = status.state === 'exists' && status.type === 'file';
  if (isExcluded(path, !isFile)) return { ...unseen, state: 'excluded' };
  if (status.state === 'missing') return { ...unseen, state: 'missing' };
  if (status.state === 'unknown') return { ...unseen, state: 'included', error: status.error };
  const realPath = await machine.paths.realPath(path);
  const isSkipped = status.type === 'special' || isSkippedPath(realPath, machine.own);
  return { ...mounted, isFile, realPath, state: isSkipped ? 'skipped' : 'included' };
}
