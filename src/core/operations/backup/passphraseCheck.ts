import { advise, commandPart } from '../../advice';
import { backupsOf } from '../../backups/backup';
import { configErrors } from '../../config/configErrors';
import { newPassphraseProblem } from '../../config/secrets';
import { toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { BackupReader, DecryptionSecrets, ClusterDependencies, RunContext } from '../../ports';

type Dependencies = Pick<
  ClusterDependencies,
  'backupFolder' | 'name' | 'encryption' | 'decryption' | 'encryptor'
>;

/**
 * Refuses a passphrase if neither it nor a previous one opens the newest encrypted backup. The passphrase is then
 * probably mistyped, and nobody could open what it encrypts.
 *
 * @param outcome a sentence about what was not done
 * @throws `config.otherPassphrase`
 */
export async function assertPassphraseOpensNewest(
  deps: Dependencies,
  outcome = 'Nothing was backed up.',
): Promise<void> {
  const newest = await unopenedNewest(deps, deps.decryption);
  if (newest !== undefined) throw otherPassphraseError(deps, newest, outcome);
}

/**
 * The same for a backup folder without backups. A copy that can't be read refuses nothing.
 *
 * @param restoredId an older backup whose passphrase is also accepted
 */
export async function assertPassphraseOpensCopy(
  deps: Dependencies & Pick<ClusterDependencies, 'withLocation'>,
  copies: readonly BackupFile[],
  restoredId?: string,
): Promise<void> {
  const backups = backupsOf(copies.filter(provesPassphrase));
  const newest = backups[0]?.files[0];
  if (deps.encryption.kind !== 'passphrase' || newest === undefined) return;
  const isWrongFor = async (copy: BackupFile) =>
    copy.location !== undefined &&
    (await deps
      .withLocation?.(copy.location, (backupFolder) =>
        isWrongPassphrase({ ...deps, backupFolder }, copy, deps.decryption),
      )
      .catch(() => false)) === true;
  if (!(await isWrongFor(newest))) return;
  const restored = backups.slice(1).find(({ id }) => id === restoredId)?.files[0];
  if (restored === undefined || (await isWrongFor(restored)))
    throw otherPassphraseError(deps, newest, 'Nothing was backed up.');
}

/**
 * The same for the first backup of a cluster that was added from a location. If that can't be listed, only the safety
 * backup of the restore shows the passphrase.
 */
export async function assertPassphraseOpensRecovered(
  deps: Dependencies & Pick<ClusterDependencies, 'withLocation' | 'listCopies'>,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<void> {
  const { backupFolder, name, encryption, decryption } = deps;
  if (encryption.kind !== 'passphrase') return;
  const takeover = await backupFolder.records.takeover.read(name);
  if (takeover === undefined) return;
  const inFolder = await backupFolder.list(name);
  if (inFolder.some(provesPassphrase)) return;
  const { files = [], unknown = [] } = (await deps.listCopies?.(signal)) ?? {};
  if (unknown.length === 0 || files.some(provesPassphrase))
    return assertPassphraseOpensCopy(deps, files, takeover.restored);
  const safety = inFolder.find(hasPassphrase);
  if (safety !== undefined && (await isWrongPassphrase(deps, safety, decryption)))
    throw otherPassphraseError(deps, safety, 'Nothing was backed up.');
}

function otherPassphraseError(deps: Dependencies, newest: BackupFile, outcome: string) {
  return configErrors.otherPassphrase({
    message: `The passphrase does not open the newest encrypted backup, ${newest.manifest.file}. ${outcome}`,
    next: advise`Correct the passphrase. If you have changed it, also keep the previous one (see "Changing the passphrase" in docs/encryption.md). If the previous one is lost, run ${commandPart('backUp', deps.name, '--new-passphrase')} once.`,
  });
}

/** Whether the configured passphrase alone fails to open the newest encrypted backup. False if that is not known. */
export async function mayBeMistyped(deps: Dependencies): Promise<boolean> {
  if (deps.encryption.kind !== 'passphrase') return false;
  const { passphrase } = deps.encryption;
  return (await unopenedNewest(deps, { passphrase }).catch(() => undefined)) !== undefined;
}

async function unopenedNewest(deps: Dependencies, secrets: DecryptionSecrets) {
  if (deps.encryption.kind !== 'passphrase') return undefined;
  const newest = await newestWithPassphrase(deps);
  return newest && (await isWrongPassphrase(deps, newest, secrets)) ? newest : undefined;
}

/**
 * Applies the rule for new passphrases, unless the passphrase opens the newest encrypted backup.
 *
 * @throws `config.weakPassphrase`
 */
export async function assertPassphraseFollowsRule(deps: Dependencies): Promise<void> {
  if (deps.encryption.kind !== 'passphrase') return;
  const { passphrase } = deps.encryption;
  const problem = newPassphraseProblem(passphrase);
  if (problem === undefined) return;
  const newest = await newestWithPassphrase(deps);
  if (newest !== undefined && !(await isWrongPassphrase(deps, newest, { passphrase }))) return;
  throw configErrors.weakPassphrase({
    message: `The new passphrase of "${deps.name}" can't be used. ${problem}`,
  });
}

/** A safety backup does not count: its passphrase was not checked, or is that of the backup that was restored. */
function provesPassphrase(file: BackupFile): boolean {
  return hasPassphrase(file) && file.manifest.origin.kind !== 'safety';
}

function hasPassphrase({ manifest, state }: BackupFile): boolean {
  return state === 'present' && manifest.encryption.kind === 'passphrase';
}

async function newestWithPassphrase({
  backupFolder,
  name,
}: Dependencies): Promise<BackupFile | undefined> {
  return (await backupFolder.list(name)).find(provesPassphrase);
}

async function isWrongPassphrase(
  { backupFolder, encryptor }: Pick<Dependencies, 'encryptor'> & { backupFolder: BackupReader },
  backup: BackupFile,
  secrets: DecryptionSecrets,
): Promise<boolean> {
  const stored = await backupFolder.read(backup);
  try {
    const plain = await encryptor.decrypt(stored, secrets);
    plain.on('error', () => undefined).destroy();
    return false;
  } catch (error) {
    // Other problems of that backup are no reason to refuse the passphrase.
    return toErrorInfo(error).code === 'openpgp.wrongPassphrase';
  } finally {
    stored.destroy();
  }
}
