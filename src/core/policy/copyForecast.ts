import type { CopyTarget, VaultRetention } from '../config/policy';
import { forecastVault, presentInVault, storageOver } from '../retention/forecastVault';
import { isSound } from '../retention/guards';
import type { Rhythm } from '../schedule/moments';
import type { PolicyBackup } from './policyBackup';

/** What lies at a place of copies and will, as far as the vault knows of it. */
export interface CopyForecast {
  to: string;
  /** How long they stay there is said for the place alone. */
  own: boolean;
  /** Once what is missing there now was copied. */
  count: number;
  bytes: number;
  /** The most that they take within the time. */
  most: number;
}

/**
 * What will lie at each place of copies, by `forecastVault`: the policy makes the backups, and the place's own rule or the
 * policy says how long their copies stay. Nobody asks the place, so copies whose backup has gone from the vault are not in it.
 */
export function forecastCopies(
  copies: readonly CopyTarget[],
  policy: VaultRetention & Rhythm,
  backups: readonly PolicyBackup[],
  { from, until, key }: { from: Date; until: Date; key: string },
): CopyForecast[] {
  return copies.map(({ to, keep }) => {
    const copied = backups.flatMap((one): PolicyBackup[] => {
      if (isSound(one)) return [one];
      // What became of the vault's file is not that of its copy.
      return one.copies?.includes(to) === true ? [{ ...one, missing: false, check: 'ok' }] : [];
    });
    const there = forecastVault(policy, copied, from, until, { key, keep }).backups;
    const now = presentInVault(there, from).filter(({ existing }) => existing);
    const bytes = now.reduce((sum, one) => sum + one.bytes, 0);
    const most = storageOver(there, { from, until }).highest.bytes;
    return { to, own: keep !== undefined, count: now.length, bytes, most };
  });
}
