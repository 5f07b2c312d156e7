import { isAtLeast } from '../../../core/util/versions';

/*
 * The `backup` command of UCP and MKE writes an uncompressed tar, or an OpenPGP message around it. It contains the
 * engine's descriptions of UCP's containers (`./ucp-controller.json`), then UCP's named volumes as `./<volume>/<path>`
 * (`./ucp-controller-server-certs/key.pem`).
 *
 * The archive does not record which version wrote it: only our manifest does.
 *
 * Sources: the backup of UCP 2.0 itself (docker/orca, bootstrap/backup); a user's listing of a backup of MKE 3.4.5;
 * docker/docs ee/admin/backup/back-up-ucp.md, ee/ucp/ucp-architecture.md; docs.mirantis.com, MKE 3.4 to 3.8, "Backup
 * procedure".
 */

import { EMPTY_NAME, type RawName } from '../../../core/util/fileName';

/** The file extension of a backup of UCP or MKE in a backup folder. UCP's own files have no specific one. */
export const UCP_ENDING = '.ucp.tar';

/** Without this key, nobody could log in to the restored cluster. */
export const SERVER_KEY = 'ucp-controller-server-certs/key.pem';
/** Volumes that 3.2 and later leave out. They identify an older backup. */
export const LEGACY_VOLUMES: readonly string[] = ['ucp-metrics-data', 'ucp-node-certs'];

/** The volumes of UCP (ee/ucp/ucp-architecture.md). There may be others. */
export const UCP_VOLUMES: readonly string[] = [
  'ucp-auth-api-certs',
  'ucp-auth-store-certs',
  'ucp-auth-store-data',
  'ucp-auth-worker-certs',
  'ucp-auth-worker-data',
  'ucp-client-root-ca',
  'ucp-cluster-root-ca',
  'ucp-controller-client-certs',
  'ucp-controller-server-certs',
  'ucp-kv',
  'ucp-kv-certs',
  'ucp-metrics-data',
  'ucp-metrics-inventory',
  'ucp-node-certs',
];

/** Matches the names of UCP's volumes, including those that the architecture page does not list. */
export const UCP_FOLDER = /^ucp-[A-Za-z0-9_.-]{1,200}$/;

/** Returns the volume of an entry: the first part of its path, or "" for the root. */
export function volumeOf(path: RawName): RawName {
  return path.split('/').find((part) => part !== '' && part !== '.') ?? EMPTY_NAME;
}

/** UCP was renamed to MKE in 3.3. */
export function productName(version: string | undefined): 'UCP' | 'MKE' {
  return isAtLeast(version, '3.3') ? 'MKE' : 'UCP';
}

/** `Docker UCP 3.2.5`, `Mirantis MKE 3.8.1`. */
export function productTitle(version: string): string {
  const vendor = productName(version) === 'MKE' ? 'Mirantis' : 'Docker';
  return `${vendor} ${productName(version)} ${version.replace(/^v/, '')}`;
}

/** The displayed fields of a certificate in the archive. */
export interface UcpCertificate {
  /** Member of the archive, without `./`. */
  path: string;
  subject: string;
  issuer: string;
  /** DNS names and addresses. */
  names: string[];
  /** ISO 8601. */
  notBefore: string;
  notAfter: string;
  isCa: boolean;
}

/** A certificate that expires within this many days gets a warning. */
const EXPIRY_WARNING_DAYS = 30;

export function expiryState(notAfter: string, now: Date): 'expired' | 'soon' | 'later' {
  const remainingMs = Date.parse(notAfter) - now.getTime();
  return remainingMs < 0
    ? 'expired'
    : remainingMs < EXPIRY_WARNING_DAYS * 86_400_000
      ? 'soon'
      : 'later';
}

/** A volume of the archive. */
export interface UcpVolume {
  name: string;
  files: number;
  /** The total size of its files. */
  bytes: number;
  /** False if the archive ends or is damaged in this volume. */
  whole: boolean;
}

/** The vendor's rule for valid backups, and the result for one archive. */
export interface UcpRule {
  /** `current`: written by 3.2 or later, judging by its volumes. */
  id: 'current' | 'older';
  files: number;
  /** Files and folders, which is what the vendor counts. */
  entries: number;
  /** The number of entries that the vendor expects. Fewer cause a warning, not an error. */
  needed: number;
  /** Required members that are missing. */
  missing: string[];
  holds: boolean;
}

/** MKE 3.4 to 3.8, "Backup procedure": at least 27. A real backup of 3.4.5 has exactly that many, including folders. */
const MIN_ENTRIES = 27;
/** UCP up to 3.2, "Back up UCP": more than 100. */
const LEGACY_MIN_ENTRIES = 101;

/**
 * Evaluates the rule. Only the controller's key is required. The number of entries is just reported, because it differs
 * between versions.
 *
 * @param has whether a member exists and is not empty
 */
export function evaluateRule(
  volumes: Iterable<string>,
  counts: Pick<UcpRule, 'files' | 'entries'>,
  has: (member: string) => boolean,
): UcpRule {
  const found = new Set(volumes);
  const isOlder = LEGACY_VOLUMES.every((name) => found.has(name));
  const missing = has(SERVER_KEY) ? [] : [SERVER_KEY];
  return {
    id: isOlder ? 'older' : 'current',
    ...counts,
    needed: isOlder ? LEGACY_MIN_ENTRIES : MIN_ENTRIES,
    missing,
    holds: missing.length === 0,
  };
}

/** Returns why a backup is not valid, as a sentence. */
export function ruleProblem({ missing }: UcpRule): string {
  return `The backup can't be restored: ${missing.join(', ')} is missing or empty, and nobody can log in without it.`;
}

/** Returns a warning if a valid backup has unusually few entries. */
export function fewEntriesWarning({ entries, needed }: UcpRule): string | undefined {
  if (entries >= needed) return undefined;
  return `It has ${entries} files and folders, but the vendor's documentation expects at least ${needed}.`;
}
