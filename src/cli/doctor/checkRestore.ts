import type { ClusterConfig } from '../../core/config/parse';
import { locationText } from '../../core/copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model';
import type { BackupFolder } from '../../core/ports';
import { isFullyRestorable } from '../../core/recovery/recoverySheet';
import { ageText, counted } from '../../text/figures';
import type { Check, CheckFinding } from './check';
import { withCopiesAsBackupFolder } from './checkCopies';
import type { Cli } from '../cli';
import { resolveDecryptionSecrets } from '../secrets';

/** Limited because testing a passphrase is slow by design. */
const MAX_BACKUPS_TRIED = 20;

/**
 * Finds the newest complete, intact backup that can be opened on this machine: in the backup folder, or else in a copy.
 */
export async function checkRestore(cli: Cli, cluster: ClusterConfig): Promise<CheckFinding> {
  const failures: CheckFinding[] = [];
  for (const { to } of [{ to: undefined }, ...(cluster.policy?.copies ?? [])]) {
    const location = to === undefined ? 'the backup folder' : locationText(to);
    const search = (backupFolder: BackupFolder) =>
      findNewestRestorable(cli, cluster, backupFolder, location);
    try {
      const found = await (to === undefined
        ? cli.services.openFolderOrCopies(cluster.backupFolder, cli.context.log).then(search)
        : withCopiesAsBackupFolder(cli, to, search));
      if (found?.backup !== undefined) return found;
      if (found !== undefined) failures.push(found);
    } catch (error) {
      const { message, next } = toErrorInfo(error);
      failures.push({
        state: 'bad',
        message: `The backups in ${location} are not known: ${message}`,
        next,
      });
    }
  }
  const next = `Run "cluster-backup create ${cluster.name}".`;
  return failures[0] ?? { state: 'bad', message: 'No complete and intact backup was found.', next };
}

/**
 * Compares the newest complete backups with their checksums until one matches, and records damage for the other checks.
 * The agent skips this and relies on the policy's `verify`, because it would read whole backups every few minutes.
 */
export async function findDamage(
  { services, context }: Cli,
  cluster: ClusterConfig,
): Promise<Check[]> {
  const { damagedVerification, findStoredDamage } =
    await import('../../core/operations/verify/verifySource');
  const backupFolder = await services.openFolderOrCopies(cluster.backupFolder, context.log);
  const next = `Check the disk of the backup folder, then run "cluster-backup create ${cluster.name}".`;
  const checks: Check[] = [];
  // `checkBackupFolder` reports this error.
  const backups = await backupFolder.list(cluster.name).catch(() => []);
  for (const backup of backups.filter(isFullyRestorable).slice(0, MAX_BACKUPS_TRIED)) {
    const { id, file, bytes, verification: last } = backup.manifest;
    // Another program may have rewritten an imported file. Only `verify` can distinguish that from damage.
    if (last === undefined && backup.manifest.origin.kind === 'adopted') break;
    const source = { name: file, size: bytes, backup, open: () => backupFolder.read(backup) };
    const problem = await findStoredDamage(source, `Verifying ${file}`, context).catch(toErrorInfo);
    throwIfCancelled(context.signal);
    if (problem === undefined) break;
    checks.push({
      of: cluster.name,
      what: 'backups',
      state: 'bad',
      message: problem.message,
      next,
    });
    if (!problem.code.startsWith('verify.')) continue;
    const verification = damagedVerification(services.clock.now().toISOString(), problem);
    // In a read-only backup folder, the damage is reported without being recorded.
    await backupFolder
      .update(id, (manifest) => ({ ...manifest, verification }))
      .catch(() => undefined);
  }
  return checks;
}

async function findNewestRestorable(
  cli: Cli,
  cluster: ClusterConfig,
  backupFolder: BackupFolder,
  location: string,
): Promise<CheckFinding | undefined> {
  const { name, encryption } = cluster;
  const backups = (await backupFolder.list(name))
    .filter(isFullyRestorable)
    .slice(0, MAX_BACKUPS_TRIED);
  const now = cli.services.clock.now();
  let firstError: { message: string; next: string } | undefined;
  for (const backup of backups) {
    throwIfCancelled(cli.context.signal);
    const error = await assertDecryptable(cli, cluster, backupFolder, backup).then(
      () => undefined,
      toErrorInfo,
    );
    firstError ??= error;
    if (error !== undefined) continue;
    const { id, created, verification } = backup.manifest;
    const verified = verification ? `verified ${ageText(verification.at, now)}` : 'never verified';
    const newer = firstError ? ` A newer backup does not open: ${firstError.message}` : '';
    const message = `The newest intact backup that opens here is ${id} in ${location}, made ${ageText(created, now)} and ${verified}.${newer}`;
    const next =
      firstError?.next ?? (verification ? undefined : `Run "cluster-backup verify ${id}".`);
    return { state: next === undefined ? 'ok' : 'warning', message, next, backup: id, at: created };
  }
  if (firstError === undefined) return undefined;
  const message = `No backup opens here (tried the newest ${counted(backups.length, 'backup')} in ${location}): ${firstError.message}`;
  // Keeping the private key on another machine is good practice.
  if (
    encryption !== 'none' &&
    'publicKeys' in encryption &&
    encryption.privateKeyFile === undefined
  ) {
    const next =
      'Run "cluster-backup doctor" on the machine with the private key, or set "privateKeyFile".';
    return { state: 'warning', message, next };
  }
  return { state: 'bad', message, next: firstError.next };
}

/** Decrypts only the beginning. */
async function assertDecryptable(
  cli: Cli,
  cluster: ClusterConfig,
  backupFolder: BackupFolder,
  backup: BackupFile,
): Promise<void> {
  if (backup.manifest.encryption.kind === 'none') return;
  const secrets = await resolveDecryptionSecrets({ ...cli, interactive: false }, cluster);
  const decryptor = await (await import('../../app/createClusterDependencies')).loadEncryptor();
  const stream = (await backupFolder.read(backup)).on('error', () => undefined);
  try {
    (await decryptor.decrypt(stream, secrets)).on('error', () => undefined).destroy();
  } finally {
    stream.destroy();
  }
}
