/* UCP still lists a backup as successful after its file was deleted, or its manager was lost. */
import type { Readable } from 'node:stream';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { HostedListing } from '../../../core/model/model';
import type { ReachedEngines } from '../../docker/cluster/engines';
import { isStatus } from '../../docker/engine/errors';
import type { RunHelpers } from '../../docker/helperContainers/runHelpers';
import type { ApiBackup } from '../api/apiSchemas';
import {
  checkDownloadable,
  fileLocationOf,
  findStoringEngine,
  toHostedBackup,
} from './backupState';

const MISSING = 'Its file no longer exists on the manager.';

/**
 * Looks for the files on which the verdict rests: up to the newest that exists, and up to the newest unencrypted one that
 * exists. Users delete older files by hand.
 *
 * @param listed newest first
 */
export async function withCheckedFiles(
  listed: readonly ApiBackup[],
  reached: ReachedEngines | string,
  helpers: RunHelpers,
  signal: AbortSignal,
): Promise<HostedListing> {
  const listing: HostedListing = { backups: [], warnings: [] };
  const mounts = new Map<string, Promise<FileReader>>();
  let seeksNewest = true;
  let seeksPlain = true;
  for (const backup of listed) {
    const hosted = toHostedBackup(backup, checkDownloadable(backup, reached));
    listing.backups.push(hosted);
    const isPlain = hosted.encrypted === false;
    if (hosted.state !== 'ready' || !(seeksNewest || (seeksPlain && isPlain))) continue;
    const exists = await hasFile(backup, reached, { helpers, mounts }, signal);
    if (exists !== false) seeksNewest = false;
    if (exists !== false && isPlain) seeksPlain = false;
    if (exists === false)
      Object.assign(hosted, { state: 'failed', error: MISSING, fetch: MISSING });
    else if (exists !== true)
      listing.warnings.push(`It is not known whether ${hosted.name} still exists. ${exists}`);
  }
  return listing;
}

type FileReader = (name: string) => Promise<Readable>;

/**
 * @param mounts one for each manager and folder, because UCP may list hundreds of deleted files
 * @returns the reason, if it is not known
 */
async function hasFile(
  backup: ApiBackup,
  reached: ReachedEngines | string,
  { helpers, mounts }: { helpers: RunHelpers; mounts: Map<string, Promise<FileReader>> },
  signal: AbortSignal,
): Promise<boolean | string> {
  if (typeof reached === 'string') return reached;
  const manager = findStoringEngine(backup, reached);
  const location = fileLocationOf(backup);
  if (manager === undefined || location === undefined) return checkDownloadable(backup, reached);
  const mount = async (): Promise<FileReader> => {
    const containers = await helpers.on(manager.engine);
    const container = await containers.create({ folder: location.folder }, signal);
    return (name) => containers.readFile(container, name, signal);
  };
  const key = `${manager.node}:${location.folder}`;
  const mounted = mounts.get(key) ?? mount();
  mounts.set(key, mounted);
  try {
    const tar = await (await mounted)(location.name);
    tar.destroy();
    return true;
  } catch (error) {
    throwIfCancelled(signal);
    return isMissingFile(error) ? false : messageOf(error);
  }
}

/** A missing folder fails when it is mounted, and a missing file when it is read. */
export function isMissingFile(error: unknown): boolean {
  if (isStatus(error, 404)) return true;
  return isStatus(error, 400) && /does not exist|no such file/i.test(messageOf(error));
}
