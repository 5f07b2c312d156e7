import { backupsOf, isUsableFile, type StoredBackup } from '../../core/backups/backup';
import { newestRestorable } from '../../core/backups/restorable';
import type { ClusterConfig } from '../../core/config/parse';
import { locationText } from '../../core/copies/copyAddress';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import type { BackupReader } from '../../core/ports';
import { ageText } from '../../text/figures';
import type { Check, CheckFinding } from './check';
import { withLocationReader } from './checkCopies';
import type { Cli } from '../cli';
import { resolveDecryptionSecrets } from '../secrets';
import type { PasswordKeys } from '../../restic/passwords';
import { actionCommand, programCall } from '../terminal/programCall';

/** Limited because each is read to its end. */
const MAX_FILES_READ = 20;

/** Checks that the verdict's backup can be opened on this machine: in the backup folder, or else in a copy. */
export async function checkRestore(
  cli: Cli,
  cluster: ClusterConfig,
  backup: StoredBackup | undefined,
): Promise<CheckFinding> {
  const { name, encryption } = cluster;
  if (backup === undefined) {
    const next = `Run "${actionCommand('backUp', name)}".`;
    return { state: 'bad', message: 'No restorable backup was found.', next };
  }
  const { id, created, undated } = backup;
  const errors: ErrorInfo[] = [];
  for (const file of backup.files.filter(isUsableFile)) {
    const error = await assertDecryptable(cli, cluster, file).then(() => undefined, toErrorInfo);
    throwIfCancelled(cli.context.signal);
    if (error !== undefined) {
      errors.push(error);
      continue;
    }
    const { location, manifest } = file;
    const where = location === undefined ? 'the backup folder' : locationText(location);
    const now = cli.services.clock.now();
    const verified =
      manifest.verification && `, and was verified ${ageText(manifest.verification.at, now)}`;
    const message = `Backup ${id} in ${where} opens here${verified ?? ''}.`;
    const at = undated ? undefined : new Date(created).toISOString();
    return { state: 'ok', message, backup: id, at };
  }
  const message = `Backup ${id} does not open here: ${errors[0]?.message ?? ''}`;
  // Keeping the private key on another machine is good practice.
  if (
    encryption !== 'none' &&
    'publicKeys' in encryption &&
    encryption.privateKeyFile === undefined
  ) {
    const next = `Run "${programCall()} status --deep" on the machine with the private key, or set "privateKeyFile".`;
    return { state: 'warning', message, next };
  }
  return { state: 'bad', message, next: errors[0]?.next };
}

/**
 * Compares the newest restorable backup with its checksum until one matches, and records damage for the other checks.
 * The agent skips this and relies on the policy's `verify`, because it would read whole backups every few minutes.
 */
export async function findDamage(
  { services, context }: Cli,
  cluster: ClusterConfig,
): Promise<Check[]> {
  const { findStoredDamage } = await import('../../core/operations/verifySource');
  const { recordDamage } = await import('../../core/operations/verify/recordDamage');
  const backupFolder = await services.openFolder(cluster.backupFolder, context.log);
  const next = `Check the disk of the backup folder, then run "${actionCommand('backUp', cluster.name)}".`;
  const checks: Check[] = [];
  // `checkBackupFolder` reports this error.
  let files = await backupFolder.list(cluster.name).catch(() => []);
  while (checks.length < MAX_FILES_READ) {
    const backup = newestRestorable(backupsOf(files), cluster, services.clock.now())?.files[0];
    if (backup === undefined) break;
    const { id, file, bytes } = backup.manifest;
    const source = { name: file, size: bytes, backup, open: () => backupFolder.read(backup) };
    const problem = await findStoredDamage(source, `Verifying ${file}`, context).catch(toErrorInfo);
    throwIfCancelled(context.signal);
    if (problem === undefined) break;
    const message = `Backup ${id}: ${problem.message}`;
    checks.push({ of: cluster.name, what: 'backups', state: 'bad', message, next });
    if (problem.code.startsWith('verify.'))
      await recordDamage(backupFolder, backup, problem, context);
    files = files.filter((one) => one !== backup);
  }
  return checks;
}

/** Decrypts only the beginning, and opens the repositories of an incremental backup. */
async function assertDecryptable(
  cli: Cli,
  cluster: ClusterConfig,
  file: BackupFile,
): Promise<void> {
  if (file.manifest.encryption.kind === 'none') return;
  const secrets = await resolveDecryptionSecrets({ ...cli, interactive: false }, cluster);
  const decryptor = await (
    await import('../../runtime/cluster/createClusterDependencies')
  ).loadEncryptor();
  const decrypt = async (storage: BackupReader) => {
    const stream = (await storage.read(file)).on('error', () => undefined);
    try {
      (await decryptor.decrypt(stream, secrets)).on('error', () => undefined).destroy();
    } finally {
      stream.destroy();
    }
    await assertRepositoriesOpen(cli, file, { encryptor: decryptor, decryption: secrets });
  };
  if (file.location !== undefined) return withLocationReader(cli, file.location, decrypt);
  return decrypt(await cli.services.openFolder(cluster.backupFolder, cli.context.log));
}

/** Reads one snapshot's record from each repository, which needs neither its index nor its data. */
async function assertRepositoriesOpen(
  { services, context: { signal } }: Cli,
  { path, manifest, hasHiddenData }: BackupFile,
  keys: PasswordKeys,
): Promise<void> {
  const { incremental } = manifest;
  if (incremental === undefined) return;
  const { folderOfFile } = await import('../../runtime/storage/dataOfSource');
  const { openRepository } = await import('../../restic/read/openRepository');
  const options = {
    ...keys,
    backups: folderOfFile(path),
    state: (await services.folders()).state,
    ...(hasHiddenData && { hiddenCopy: manifest }),
  };
  const snapshots = new Map(incremental.contents.map((one) => [one.repository, one.snapshot]));
  for (const [name, snapshot] of snapshots) {
    const repository = await openRepository(name, options, signal);
    await repository.run(['cat', '--no-lock', 'snapshot', snapshot], { purpose: 'open', signal });
  }
}
