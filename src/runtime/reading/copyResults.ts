import { openBackupFolder } from '../../backupFolder/backupFolder';
import { updateCopyManifest } from '../../backupFolder/copies/copyManifest';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { joinAddress, locationText, nameInAddress } from '../../core/copies/copyAddress';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupFile, Verification } from '../../core/model/model';
import { type CopyRecord, recordCopy } from '../../core/operations/copy/copyRecords';
import { recordDamage, verificationOfDamage } from '../../core/operations/verify/recordDamage';
import type { BackupFolder, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { userFolders } from '../../host/environment/userFolders';
import { openCopyLocation } from '../storage/copyLocation';
import { foldersWithId } from '../storage/knownBackupFolders';

type Context = Pick<RunContext, 'signal' | 'clock' | 'log'>;

/**
 * Records what reading a copy has shown: under `copies` in the backup folder, and in the copy's own manifest if the
 * result differs from the one there. Either may be read-only. The result of the backup folder's own file stays.
 */
export async function recordCopyResult(
  source: { backup: BackupFile; copy: string; inFolder?: BackupFile | undefined },
  verification: Verification,
  backupFolder: BackupFolder | undefined,
  context: Context,
): Promise<void> {
  const { backup, copy: location, inFolder } = source;
  const warn = warnAbout(backup, context);
  if (backupFolder === undefined || inFolder === undefined)
    await recordInSourceFolder(backup, verification, context);
  else {
    const update = withResult(backup, verification);
    await recordCopy(backupFolder, inFolder.manifest.id, location, update, context).catch(warn);
  }
  // The current manifest of a hidden copy is not its own.
  if (!changesResult(backup, verification) || backup.hidden !== undefined) return;
  if (backupFolder !== undefined && (await isReadForTest(backup, backupFolder))) return;
  await saveInOwnManifest(location, backup, verification, context.signal).catch(warn);
}

/** Whether a test of a recovery reads another machine's copy. The backup folder may be lost, and then has no record. */
async function isReadForTest(
  { manifest }: BackupFile,
  backupFolder: BackupFolder,
): Promise<boolean> {
  const takeover = await backupFolder.records.takeover
    .read(manifest.cluster)
    .catch(() => undefined);
  if (takeover?.isTest !== true) return false;
  // The manifests in an old backup folder do not name it.
  return manifest.vault === undefined || manifest.vault !== (await backupFolder.id());
}

/** Records the damage of a file in a local folder, which may be a backup folder or a location. */
export async function recordLocalDamage(
  folder: Pick<BackupFolder, 'update'>,
  file: BackupFile,
  damage: ErrorInfo,
  context: Context,
): Promise<void> {
  await recordDamage(folder, file, damage, context);
  await recordInSourceFolder(file, verificationOfDamage(damage, context.clock.now()), context);
}

/**
 * For a file that was opened by its address or path: if it is a copy from a backup folder of this user, records a changed
 * result there. The verdict relies on that record, and does not always list the locations.
 */
export async function recordInSourceFolder(
  copy: BackupFile,
  verification: Verification,
  context: Context,
): Promise<void> {
  const { vault, cluster, file } = copy.manifest;
  const isNews = verification.result === 'damaged' || changesResult(copy, verification);
  if (vault === undefined || !isNews) return;
  for (const folder of await foldersWithId(userFolders(process.env).state, vault)) {
    const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
    const inFolder = await backupFolder.list(cluster).catch(() => []);
    const original = inFolder.find(({ manifest: { id, copies = [] } }) =>
      [id, ...copies.map(({ encrypted }) => encrypted?.id)].includes(copy.manifest.id),
    );
    if (original === undefined) continue;
    const { id } = original.manifest;
    const record = original.manifest.copies?.find(
      ({ at }) => joinAddress(at, `${cluster}/${file}`) === copy.path,
    );
    if (record === undefined) continue;
    const update = withResult(copy, verification);
    await recordCopy(backupFolder, id, record.at, update, context).catch(warnAbout(copy, context));
  }
}

function changesResult({ manifest }: BackupFile, { result }: Verification): boolean {
  return (manifest.verification?.result === 'damaged') !== (result === 'damaged');
}

function withResult(
  { manifest }: BackupFile,
  { at, result, code = '', message = '' }: Verification,
) {
  return (_: string, before: Partial<CopyRecord> = {}): Partial<CopyRecord> => {
    const { verified, pin, locked, encrypted } = before;
    const made = defined({ verified, pin, locked, encrypted });
    if (result === 'ok') return { ...made, checked: at };
    return { ...made, damaged: { id: manifest.id, at, code, message } };
  };
}

function warnAbout({ path }: BackupFile, { signal, log }: Context) {
  return (error: unknown) => {
    throwIfCancelled(signal);
    const { message } = toErrorInfo(error);
    log.warn(`The result for the copy ${locationText(path)} could not be saved: ${message}`);
  };
}

async function saveInOwnManifest(
  location: string,
  { path }: BackupFile,
  verification: Verification,
  signal: AbortSignal,
): Promise<void> {
  const store = withCopyTimeouts(await openCopyLocation(location), locationText(location));
  try {
    const name = nameInAddress(location, path);
    await updateCopyManifest(store, { address: location, name, signal }, { verification });
  } finally {
    store.close();
  }
}
