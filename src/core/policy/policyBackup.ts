import { defined } from '../defined';
import type { Backup } from '../model';

/** What a policy has to know of a backup. Plain data. */
export interface PolicyBackup {
  id: string;
  /** When it was begun: milliseconds since 1970. */
  created: number;
  /** Made by a schedule; else by hand, where adopted files belong, or before a restore. */
  scheduled: boolean;
  /** Made before a restore. */
  safety?: true;
  /** Something of the cluster was left out by choice. */
  part?: true;
  pinned: boolean;
  /** When it was last restored from: milliseconds since 1970. */
  restored?: number;
  /** What the last check found; `none`: it was never checked. */
  check: 'ok' | 'damaged' | 'none';
  /** When that was: milliseconds since 1970. */
  checked?: number;
  /** What it lacks though it was asked for, by its ids: such a backup never counts as the last good one. */
  incomplete?: readonly string[];
  /** A platform could not finish it: its moment is still without a backup. */
  failed?: true;
  /** The manifest is there and its file is not. */
  missing: boolean;
  bytes: number;
  /** When its restore was rehearsed last (milliseconds since 1970), and whether it went well. */
  rehearsed?: { at: number; isGood: boolean };
  /** Addresses of the places that have a copy. */
  copies?: readonly string[];
  /** Stored by the platform, which nobody can copy from: only what is in the vault is copied. */
  hosted?: true;
  /** Only backups that hold alike are compared by their size: format, mode, what was taken, what is missing. */
  alike: string;
}

/** A backup of a vault as a policy sees it. */
export function policyBackup({ manifest, state }: Backup): PolicyBackup {
  const { id, created, origin, pin, restored, verification, bytes } = manifest;
  const { format, mode, scope, incomplete, encryption } = manifest;
  return {
    id,
    created: Date.parse(created),
    scheduled: origin.kind === 'schedule',
    ...(origin.kind === 'safety' && { safety: true }),
    ...(isPart(scope) && { part: true }),
    pinned: pin === true,
    ...(restored !== undefined && { restored: Date.parse(restored) }),
    check: checkOf(manifest),
    ...(verification !== undefined && { checked: Date.parse(verification.at) }),
    missing: state === 'missing',
    ...defined({ incomplete }),
    bytes,
    ...(manifest.drill !== undefined && {
      rehearsed: { at: Date.parse(manifest.drill.at), isGood: manifest.drill.result === 'ok' },
    }),
    ...defined({ copies: manifest.copies?.map(({ at }) => at) }),
    alike: JSON.stringify([format, mode, scope, encryption.kind, incomplete]),
  };
}

/**
 * What has been checked. Stored bytes that are as they were tell as much as was known of them before: of a file that was
 * never opened, nothing.
 */
function checkOf({ verification, sha256 }: Backup['manifest']): PolicyBackup['check'] {
  if (verification === undefined) return 'none';
  const { result, of } = verification;
  return result === 'ok' && of === 'stored' && sha256.content === undefined ? 'none' : result;
}

/** Whether something was left out by choice; a choice of parts says itself where it was none. */
export function isPart(scope: Backup['manifest']['scope']): boolean {
  return (scope?.only ?? []).length > 0 || (scope?.parts !== undefined && scope.whole !== true);
}
