import type { Requirement } from '../../backups/restorable';
import { type ErrorInfo, toErrorInfo } from '../../errors';
import type { Manifest } from '../../model/model';
import type { RunContext, BackupFolder } from '../../ports';
import { lastGoodBackups } from '../../retention/alwaysKept';
import { VERSION } from '../../version';
import { folderSource } from '../storedSource';
import { damagedVerification, findStoredDamage } from '../verifySource';
import { isDatedBy, type PolicyBackup } from '../../backups/policyBackup';
import { lastGoodOfPlaces } from '../../protection/lastGood';

/** The maximum age of a verification that a prune may rely on. */
const MAX_VERIFICATION_AGE_MS = 7 * 86_400_000;

/**
 * Returns the backups that must be intact before others are deleted: the newest one, and those you would restore from.
 *
 * @param backups newest first
 */
export function requiredBackups(
  backups: readonly PolicyBackup[],
  requirement: Requirement,
  now: number,
): PolicyBackup[] {
  const byAge = backups.filter((backup) => isDatedBy(backup, now)).reverse();
  const lastGood = [...lastGoodBackups(byAge, requirement, now), ...lastGoodOfPlaces(byAge).keys()];
  return [...new Set([...byAge.slice(-1), ...lastGood])];
}

/** Whether a backup's last verification is too old, or was made with a wrong clock. */
export function needsVerification(
  { checked = -Infinity, check }: PolicyBackup,
  now: number,
): boolean {
  return check !== 'damaged' && Math.abs(now - checked) > MAX_VERIFICATION_AGE_MS;
}

/**
 * Verifies the checksum of a backup's file, and saves the result in its manifest if possible.
 *
 * @returns whether the file matches its manifest
 * @throws if the file can't be read
 */
export async function matchesManifest(
  backupFolder: BackupFolder,
  id: string,
  context: RunContext,
): Promise<boolean> {
  const backup = await backupFolder.get(id);
  if (backup === undefined) return false;
  const source = folderSource(backupFolder, backup);
  const damage = await findStoredDamage(source, 'Verifying the backup that will be kept', context);
  const at = context.clock.now().toISOString();
  try {
    await backupFolder.update(id, (manifest) => withChecksumResult(manifest, at, damage));
  } catch (error) {
    context.log.warn(
      `The result of the verification could not be saved: ${toErrorInfo(error).message}`,
    );
  }
  return damage === undefined;
}

/** An unchanged file keeps its previous result with a new date. A backup that was never decrypted stays unverified. */
function withChecksumResult(
  manifest: Manifest,
  at: string,
  damage: ErrorInfo | undefined,
): Manifest {
  const { verification } = manifest;
  if (damage !== undefined) return { ...manifest, verification: damagedVerification(at, damage) };
  if (verification === undefined) return manifest;
  return { ...manifest, verification: { ...verification, at, by: VERSION } };
}
