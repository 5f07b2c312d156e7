import { type ErrorInfo, hasCode, toErrorInfo } from '../../errors';
import type { BackupFile, Verification } from '../../model/model';
import type { BackupFolder, RunContext } from '../../ports';
import { VERSION } from '../../version';
import { writeIfPossible } from '../optionalWrite';
import type { StoredSource } from '../storedSource';
import { damagedVerification, findStoredDamage } from '../verifySource';
import { isDataDamage } from '../../incremental/dataDamage';

/** Returns the manifest's entry for damage that a reader found. */
export function verificationOfDamage(damage: ErrorInfo, now: Date): Verification {
  const at = now.toISOString();
  const { code, message } = damage;
  return code.startsWith('verify.')
    ? damagedVerification(at, damage)
    : { at, by: VERSION, result: 'damaged', code, message };
}

/** Records that a file in the backup folder is damaged. A failure to do so is only a warning. */
export async function recordDamage(
  backupFolder: Pick<BackupFolder, 'update'>,
  { manifest }: BackupFile,
  damage: ErrorInfo,
  { clock, log }: Pick<RunContext, 'clock' | 'log'>,
): Promise<void> {
  // Damaged data can be healed, so damage of the file takes its place.
  if (manifest.verification?.result === 'damaged' && !isDataDamage(manifest.verification)) return;
  const verification = verificationOfDamage(damage, clock.now());
  const consequence = `The damage of ${manifest.file} could not be recorded.`;
  const saving = backupFolder.update(manifest.id, (before) => ({ ...before, verification }));
  await writeIfPossible(saving, consequence, log).catch((error: unknown) => {
    log.warn(`${toErrorInfo(error).message} ${consequence}`);
  });
}

/** The errors with which a restore ends if its backup has changed since the plan. They also have other causes. */
const CHANGED_SOURCE_CODES = /^core\.(planChanged|restoreIncomplete)$|^(snapshot|openpgp)\./;

/** Reports damage if a restore has failed because the file no longer matches its checksum. */
export async function reportDamageBehind(
  error: unknown,
  source: StoredSource,
  context: RunContext,
): Promise<void> {
  if (source.backup === undefined || !hasCode(error, CHANGED_SOURCE_CODES)) return;
  const phase = 'The restore has failed. Verifying the backup';
  // The restore's own error matters more, also if the user cancels now.
  const damage = await findStoredDamage(source, phase, context).catch(() => undefined);
  if (damage !== undefined) await source.onDamage?.(damage);
}
