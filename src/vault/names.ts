import { join } from 'node:path';
import { CLUSTER_NAME_PATTERN, labelProblem } from '../core/model';
import type { Manifest } from '../core/model';
import { isPart } from '../core/policy/policyBackup';
import type { Vault } from '../core/ports';
import { vaultErrors } from './errors';

/** Beside each backup: what the vault knows of it. */
export const MANIFEST = '.manifest.json';
/** A backup while it is written. */
export const PARTIAL = '.partial';
/** Held while a manifest is replaced. */
export const UPDATING = '.updating';
/** Stands beside a backup from the first step of its deletion to the last. */
export const DELETING = '.deleting';
/** A manifest that is not yet in its place. */
export const TEMP = '.tmp';
/** A marker taken away from a process that has died. */
export const DEAD = '.dead';
/** The lock of a cluster: a folder whose time is the heartbeat, and who holds it. */
export const LOCK = '.lock';
export const LOCK_HOLDER = '.lock.json';
/** The same for the one who reads backups back: a slow check holds up nobody. */
export const CHECK_LOCK = '.verify.lock';
export const CHECK_LOCK_HOLDER = '.verify.lock.json';
/** The same for copying. Each location that backups are copied to has a lock of its own, whose name starts like this. */
export const COPY_LOCK = '.copy.lock';

/** In the root of a vault: that it is one, and which. */
export const MARK = '.vault.json';
/** Which planned moment got the last backup of a schedule. */
export const SERVED = '.schedule.json';

const ULID = /^[0-9A-HJKMNP-TV-Z]{26}$/;
const ENDING = /^(\.[A-Za-z0-9]{1,16}){1,4}$/;

export type BackupName = Parameters<Vault['create']>[0];

/**
 * `<cluster>-<UTC yyyymmddThhmmssZ>[-<label>]-<last 6 of the ULID>.snap[.gpg]`: sorts by time, says what it is, and never
 * meets another.
 *
 * @throws `vault.badRequest` for a name that is not fit for a file
 */
export function backupFileName({ id, cluster, created, label, ending }: BackupName): string {
  checkClusterName(cluster);
  if (!ULID.test(id)) throw vaultErrors.badRequest({ message: `"${id}" is not a ULID.` });
  if (!ENDING.test(ending)) {
    throw vaultErrors.badRequest({ message: `"${ending}" is not a file ending.` });
  }
  const problem = label === undefined ? undefined : labelProblem(label);
  if (problem !== undefined) throw vaultErrors.badRequest({ message: problem });
  const time = created
    .toISOString()
    .replace(/\.\d+Z$/, 'Z')
    .replace(/[-:]/g, '');
  const parts = [cluster, time, ...(label ? [label] : []), id.slice(-6).toLowerCase()];
  return parts.join('-') + ending;
}

/**
 * The name of a backup that is not a complete one of the cluster as it ran: `….safety.snap`, `….part.swarm.tar`,
 * `….incomplete.swarm.tar`. Who restores by hand sees nothing but names.
 */
export function markedFileName(
  file: string,
  ending: string,
  { origin, scope, incomplete }: Pick<Manifest, 'origin' | 'scope' | 'incomplete'>,
): string {
  const mark =
    (origin.kind === 'safety' && 'safety') ||
    (isPart(scope) && 'part') ||
    (incomplete !== undefined && 'incomplete');
  return mark === false ? file : `${file.slice(0, -ending.length)}.${mark}${ending}`;
}

const OWN_NAME = /-\d{8}T\d{6}Z-(.+-)?[0-9a-hjkmnp-tv-z]{6}\./;

/** Whether a file is called as `backupFileName` calls them: it is written once, and never again. */
export function isOwnName(file: string): boolean {
  return OWN_NAME.test(file);
}

/** @throws `vault.badRequest` for a name that cannot be a folder of the vault */
export function checkClusterName(cluster: string): void {
  if (CLUSTER_NAME_PATTERN.test(cluster)) return;
  throw vaultErrors.badRequest({ message: `"${cluster}" can't be used as the name of a cluster.` });
}

/** A plain file name: no path, no hidden file, nothing that any system reads as more than a name. */
export function isPlainName(file: string): boolean {
  // eslint-disable-next-line no-control-regex -- exactly these must not be in a name
  return file !== '' && !file.startsWith('.') && !/[/\\:*?"<>|\u0000-\u001f]/.test(file);
}

/**
 * Where a backup's file lies; never outside its cluster's folder.
 *
 * @throws `vault.outside` when the manifest's names would lead out of the vault
 */
export function backupPath(root: string, { cluster, file }: { cluster: string; file: string }) {
  if (CLUSTER_NAME_PATTERN.test(cluster) && isPlainName(file)) return join(root, cluster, file);
  throw vaultErrors.outside({
    message: `The manifest of "${cluster}" refers to the file "${file}" outside the vault.`,
  });
}
