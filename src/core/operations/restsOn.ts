import { toErrorInfo } from '../errors';
import type { ErrorInfo } from '../errors';
import type { Manifest } from '../model';
import type { PolicyBackup } from '../policy/policyBackup';
import type { RunContext, Vault } from '../ports';
import { lastGood } from '../retention/guards';
import { VERSION } from '../version';
import { damagedAt, damageOf } from './verifySource';

/** So old (ms) a check may be for others to be deleted on the strength of it. */
const OLD = 7 * 86_400_000;

/**
 * The backups that a deletion of others rests on: the newest one, and those that a cluster would be restored from.
 *
 * @param backups newest first
 */
export function restsOn(backups: readonly PolicyBackup[], now: number): PolicyBackup[] {
  const byAge = backups.filter(({ created }) => created <= now).reverse();
  const indexes = new Set([byAge.length - 1, ...lastGood(byAge, now)]);
  return [...indexes].flatMap((index) => byAge[index] ?? []);
}

/** Whether only an old check vouches for a backup, or one made under a clock that was wrong. */
export function isLongUnread({ checked = -Infinity, check }: PolicyBackup, now: number): boolean {
  return check !== 'damaged' && Math.abs(now - checked) > OLD;
}

/**
 * Reads the stored bytes of a backup and keeps what was found in its manifest, where that can be written.
 *
 * @returns whether they are as they were written
 * @throws what keeps them from being read
 */
export async function isAsWritten(vault: Vault, id: string, context: RunContext): Promise<boolean> {
  const backup = await vault.get(id);
  if (backup === undefined) return false;
  const { file: name, bytes: size } = backup.manifest;
  const source = { name, size, backup, open: () => vault.read(backup) };
  const damage = await damageOf(source, 'Verifying the backup that will be kept', context);
  const at = context.clock.now().toISOString();
  try {
    await vault.update(id, (manifest) => noted(manifest, at, damage));
  } catch (error) {
    context.log.warn(
      `The result of the verification could not be saved: ${toErrorInfo(error).message}`,
    );
  }
  return damage === undefined;
}

/** Bytes that are as they were say what was known of them before, and no more: one that was never opened stays so. */
function noted(manifest: Manifest, at: string, damage: ErrorInfo | undefined): Manifest {
  const { verification } = manifest;
  if (damage !== undefined) return { ...manifest, verification: damagedAt(at, damage) };
  if (verification === undefined) return manifest;
  return { ...manifest, verification: { ...verification, at, by: VERSION } };
}
