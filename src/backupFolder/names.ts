import { join } from 'node:path';
import { CLUSTER_NAME_PATTERN, labelForFileName, type Manifest } from '../core/model/model';
import { isPartialScope } from '../core/backups/policyBackup';
import type { BackupName } from '../core/ports';
import { backupFolderErrors } from '../host/fs/errors';
import { DEAD_SUFFIX, UPDATING_SUFFIX } from '../host/locks/suffixes';

/** The manifest next to each backup. */
export const MANIFEST_SUFFIX = '.manifest.json';
/** A backup that is being written. */
export const PARTIAL_SUFFIX = '.partial';
/** The owner file that exists from the first step of a deletion to the last. */
export const DELETING_SUFFIX = '.deleting';
/** A manifest that has not been renamed yet. */
export const TEMP_SUFFIX = '.tmp';
export { DEAD_SUFFIX, UPDATING_SUFFIX };
/** A cluster's lock: a folder whose time is the heartbeat, and a file that names the holder. */
export const LOCK = '.lock';
export const LOCK_HOLDER = '.lock.json';
/** A separate lock for verification, so that a slow one blocks no other work. */
export const CHECK_LOCK = '.verify.lock';
/** The prefix of the locks for copying. Each target location has its own. */
export const COPY_LOCK = '.copy.lock';

/** The file in a backup folder's root that contains its ID. */
export const IDENTITY_FILE = '.vault.json';
/** The folder in a backup folder's root that has the IDs of its backups. */
export const KNOWN_IDS_FOLDER = '.ids';
/** Records the last scheduled time that got its backup. */
export const LAST_SCHEDULED_FILE = '.schedule.json';
/** Records that notifications about a cluster were not delivered. */
export const UNDELIVERED_FILE = '.undelivered.json';
/** Records that a cluster was added from a location. */
export const TAKEOVER_FILE = '.takeover.json';
/** In a cluster's folder: see `Lineage.continues`. */
export const CONTINUES_FILE = '.continues.json';
/** Records that a location has copies of another cluster, or that the user has confirmed the new one. */
export const OTHER_CLUSTER_FILE = '.other-cluster.json';
/** Records the places that restores have written to another node or path. */
export const MOVED_FILE = '.moved.json';
export { RENAMES_FILE } from '../core/backups/renamedClusters';
/** The index of a cluster's backups. */
export const INDEX_FILE = '.notes';

export const ULID = /^[0-9A-HJKMNP-TV-Z]{26}$/;
/** Someone who restores by hand takes the last name, so a backup without a known time must sort first. */
const UNDATED = '00000000T000000Z-undated';
const ENDING = /^(\.[A-Za-z0-9]{1,16}){1,4}$/;

/**
 * Returns `<cluster>-<UTC yyyymmddThhmmssZ>[-<label>]-<last 6 of the ULID>.snap[.gpg]`, which is unique, descriptive
 * and sorts by time.
 *
 * @throws `vault.badRequest` if a part is not valid in a file name
 */
export function backupFileName(name: BackupName): string {
  const { id, cluster, namedAfter = cluster, created, label, ending } = name;
  assertValidClusterName(cluster);
  assertValidClusterName(namedAfter);
  if (!ULID.test(id)) throw backupFolderErrors.badRequest({ message: `"${id}" is not a ULID.` });
  if (!ENDING.test(ending)) {
    throw backupFolderErrors.badRequest({ message: `"${ending}" is not a file ending.` });
  }
  const time =
    created
      ?.toISOString()
      .replace(/\.\d+Z$/, 'Z')
      .replace(/[-:]/g, '') ?? UNDATED;
  const parts = [namedAfter, time, labelForFileName(label), id.slice(-6).toLowerCase()];
  return parts.filter((part) => part !== '').join('-') + ending;
}

/**
 * Marks the name of a safety, partial or incomplete backup: `….safety.snap`, `….part.swarm.tar`,
 * `….incomplete.swarm.tar`. Someone who restores by hand sees only file names.
 */
export function markedFileName(
  file: string,
  ending: string,
  { origin, scope, incomplete }: Pick<Manifest, 'origin' | 'scope' | 'incomplete'>,
): string {
  const mark =
    (origin.kind === 'safety' && 'safety') ||
    (isPartialScope(scope) && 'part') ||
    (incomplete !== undefined && 'incomplete');
  return mark === false ? file : `${file.slice(0, -ending.length)}.${mark}${ending}`;
}

const GENERATED_NAME = /-\d{8}T\d{6}Z-(.+-)?[0-9a-hjkmnp-tv-z]{6}\./;

/** Whether `backupFileName` generated this name. Such a file is written only once. */
export function isGeneratedName(file: string): boolean {
  return GENERATED_NAME.test(file);
}

/** @throws `vault.badRequest` for a name that cannot be a folder of the backup folder */
export function assertValidClusterName(cluster: string): void {
  if (CLUSTER_NAME_PATTERN.test(cluster)) return;
  throw backupFolderErrors.badRequest({
    message: `"${cluster}" can't be used as the name of a cluster.`,
  });
}

/** Whether a name has no path, is not hidden, and has no character that is special on any system. */
export function isPlainName(file: string): boolean {
  // eslint-disable-next-line no-control-regex -- exactly these must not be in a name
  return file !== '' && !file.startsWith('.') && !/[/\\:*?"<>|\u0000-\u001f]/.test(file);
}

const RESERVED_SUFFIXES = [
  MANIFEST_SUFFIX,
  PARTIAL_SUFFIX,
  DELETING_SUFFIX,
  TEMP_SUFFIX,
  DEAD_SUFFIX,
  UPDATING_SUFFIX,
];

/** Whether a file of this name would be taken for one of our own, and perhaps cleaned up. */
export const isReservedName = (file: string): boolean => hasEnding(file, RESERVED_SUFFIXES);

/** An empty ending stands for a name without a dot. */
export function hasEnding(file: string, endings: readonly string[]): boolean {
  return endings.some((ending) => (ending === '' ? !file.includes('.') : file.endsWith(ending)));
}

/**
 * Returns the path of a backup's file, which is never outside its cluster's folder.
 *
 * @throws `vault.outside` if the manifest's names would lead out of the backup folder
 */
export function backupPath(root: string, { cluster, file }: { cluster: string; file: string }) {
  if (CLUSTER_NAME_PATTERN.test(cluster) && isPlainName(file)) return join(root, cluster, file);
  throw backupFolderErrors.outside({
    message: `The manifest of "${cluster}" refers to the file "${file}" outside the backup folder.`,
  });
}
