import { isIP } from 'node:net';
import type { UcpInstallation } from '../installed';
import type { UcpImage } from '../images';
import type { Membership } from '../health/managerHealth';

/** Everything that the restore plan is derived from. */
export interface RestoreFacts {
  /** Host name of the engine's machine. */
  node: string;
  backup: {
    /** From the manifest; undefined for a file outside a backup folder. */
    version?: string | undefined;
    /** Id of the swarm it was made on. */
    instance?: string | undefined;
    /** Names in the controller's certificate; undefined where none was found. */
    sans?: readonly string[] | undefined;
    /** The vendor's rule that the backup meets; undefined if it meets none. */
    rule?: string | undefined;
  };
  /** Oldest first. */
  images: readonly UcpImage[];
  /** Returns undefined for a version of another product, such as MKE 4. */
  repositoryOf: (version: string) => string | undefined;
  installed: UcpInstallation;
  swarm: Membership;
  /** Addresses at which other nodes may reach the engine, best first. */
  addresses: readonly string[];
  /** The timeout of `uninstall-ucp`, in seconds. */
  uninstallLimit: number;
  answers: Readonly<Record<string, string>>;
  accepted: ReadonlySet<string>;
  /** The unlock key of the swarm, if it was given. It never appears in the plan. */
  unlockKey?: string | undefined;
}

/** The ID of the unlock key among the secret values. */
export const UNLOCK_KEY_ID = 'secret/unlockKey';

/** Whether a text is valid for `--host-address`: an address or an interface name. */
export function isHostAddress(text: string): boolean {
  return isIP(text) !== 0 || /^[A-Za-z0-9][A-Za-z0-9_.:@-]{0,62}$/.test(text);
}

/** Whether a text is valid for `--san`: a name or an address. */
export function isCertificateName(text: string): boolean {
  if (isIP(text) !== 0) return true;
  return text.length <= 253 && /^(\*\.)?[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_])?$/.test(text);
}

export function isUnlockKey(text: string): boolean {
  return /^SWMKEY-1-[A-Za-z0-9+/]{40,60}={0,2}$/.test(text);
}

/** Splits the additional certificate names that the user entered. */
export function parseCertificateNames(answer: string | undefined): string[] {
  return [...new Set((answer ?? '').split(/[\s,]+/).filter((name) => name !== ''))];
}

/** Returns the address that the user entered for the new swarm. */
export function chosenHostAddress({ answers }: Pick<RestoreFacts, 'answers'>): string | undefined {
  return answers['hostAddress']?.trim() || undefined;
}

/** Additional options of `restore` in 3.2 and later, by the key of their answer. */
export const RESTORE_OPTIONS = {
  dataPathAddress: '--data-path-addr',
  swarmPort: '--swarm-grpc-port',
};

/** Whether the user chose to ignore the vendor's minimum memory and disk. */
export function forcesMinimums({ answers }: Pick<RestoreFacts, 'answers'>): boolean {
  return answers['minimums'] === 'ignore';
}

/** Decodes the unlock key from the secret values, which are base64. */
export function unlockKeyOf(secretValues: Readonly<Record<string, string>>): string | undefined {
  const encoded = secretValues[UNLOCK_KEY_ID];
  // A file usually ends with a newline, which is not part of the key.
  return encoded === undefined ? undefined : Buffer.from(encoded, 'base64').toString('utf8').trim();
}
