import * as z from 'zod';
import { configErrors } from '../../../../core/config/configErrors';
import type { FolderDecisions, ListEdit, MountedFolders } from '../../../../core/ports';
import { foldersField } from '../../config/folderFields';
import { normalizedPath } from '../../objects/folders/mounts';
import { isSkippedPath } from '../../objects/folders/pathRules';
import { matchesPatterns, patternFor, startOf } from '../../../shared/pathPatterns';
import { desktopPath } from '../../desktop/folderNames';
import { isWithin } from '../../../../core/util/posixPaths';

function decidedIn(connection: unknown) {
  const { folders } = z.object({ folders: foldersField }).parse(connection);
  return { include: folders?.include ?? [], exclude: folders?.exclude ?? [] };
}

/** See `MountedFolders.decisions`. */
export function folderDecisions(connection: unknown): FolderDecisions {
  const { include, exclude } = decidedIn(connection);
  const isExcluded = matchesPatterns(exclude);
  return ({ path, isFile }) => {
    // A path from a manifest may be anything, and the patterns accept only real ones.
    if (!/^\/[^/]/.test(path)) return undefined;
    if (isExcluded(path, isFile !== true)) return 'excluded';
    return include.some((one) => isWithin(path, normalizedPath(one))) ? 'included' : undefined;
  };
}

/** See `MountedFolders.edits`. */
export const folderEdits: MountedFolders['edits'] = (cluster, { include, exclude }) => [
  ...editsForFolders(cluster, { include, exclude: exclude.filter((one) => !isOfVolume(one)) }),
  ...exclude.flatMap(editsForVolumes),
];

const isOfVolume = (pattern: string) => pattern.startsWith('volume/');

/**
 * Volumes have a list of their own, so that a pattern which was written for folders never takes files out of their
 * backups. A path of the machine means nothing in a volume.
 */
function editsForVolumes(pattern: string): ListEdit[] {
  if (!isOfVolume(pattern)) {
    const name = pattern.replace(/^!/, '');
    const isPath = desktopPath(name).startsWith('/') || startOf(name) !== undefined;
    return isPath ? [] : [{ path: ['excludeInVolumes', '*'], add: [pattern], remove: [] }];
  }
  const [, volume, path] = /^volume\/([^/]+\/[^/]+)(?:\/?|(\/.+))$/.exec(pattern) ?? [];
  if (volume === undefined) {
    throw configErrors.badFolder({
      message: `"${pattern}" does not name a node and a volume.`,
      next: 'Enter the path as "ls" prints it, such as "volume/node1/data/cache".',
    });
  }
  return path === undefined
    ? [{ path: ['excludeVolumes'], add: [volume], remove: [] }]
    : [{ path: ['excludeInVolumes', volume], add: [path], remove: [] }];
}

const editsForFolders: MountedFolders['edits'] = ({ connection, backupFolder }, choice) => {
  const before = decidedIn(connection);
  const paths = choice.include.map(includedPath);
  choice.exclude.forEach(assertIsPattern);
  for (const path of [...paths, ...choice.exclude.filter((one) => one.startsWith('/'))]) {
    assertNotSkipped(normalizedPath(path), backupFolder);
  }
  const exact = paths.map((path) => patternFor(desktopPath(path)));
  const reversed = before.exclude.filter((one) =>
    exact.includes(desktopPath(one).replace(/\/$/, '')),
  );
  const exclude = [...before.exclude.filter((one) => !reversed.includes(one)), ...choice.exclude];
  for (const path of paths) assertNotExcluded(path, exclude);
  const isNewlyExcluded = matchesPatterns(choice.exclude);
  const outdated = before.include.filter((path) => isNewlyExcluded(normalizedPath(path), true));
  return [
    { path: ['folders', 'include'], add: paths, remove: outdated },
    { path: ['folders', 'exclude'], add: choice.exclude, remove: reversed },
  ];
};

function includedPath(path: string): string {
  if (desktopPath(path).startsWith('/')) return normalizedPath(path);
  throw configErrors.badFolder({
    message: `"${path}" is not an absolute path.`,
    next: 'Enter the path on the engine’s machine, starting with "/".',
  });
}

function assertIsPattern(pattern: string): void {
  if (pattern.trim() !== '' && !pattern.startsWith('#')) return;
  throw configErrors.badFolder({
    message: `The pattern "${pattern}" matches nothing.`,
    next: 'Enter a path, or a pattern such as "cache/" or "*.log". Write "\\#" for a leading "#".',
  });
}

function assertNotSkipped(path: string, backupFolder: string): void {
  if (!isSkippedPath(path, { backupFolder, dockerData: undefined })) return;
  const reason = isWithin(path, backupFolder)
    ? 'it belongs to the backup folder'
    : path === '/'
      ? 'it is the whole machine'
      : 'it belongs to the operating system or to Docker';
  throw configErrors.badFolder({ message: `${path} is never backed up, because ${reason}.` });
}

function assertNotExcluded(path: string, patterns: readonly string[]): void {
  if (!matchesPatterns(patterns)(path, true)) return;
  const pattern = patterns.findLast((one) => matchesPatterns([one])(path, true)) ?? '';
  throw configErrors.badFolder({
    message: `${path} can't be included, because the pattern "${pattern}" excludes it.`,
    next: 'Remove or change that pattern under "folders" in the configuration.',
  });
}
