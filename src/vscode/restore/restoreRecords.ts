// Reads the record of a restore, and finds the backups that it names.
import { isRemote, splitAddress } from '../../core/copies/copyAddress';
import { coreErrors } from '../../core/errors';
import type { WayOut } from '../../core/model/restoreRecord';
import type { OpenedRecord } from '../../core/operations/restore/recordDetails';
import type { DecryptionSecrets } from '../../core/ports';
import { backupSourceOf, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { withEarlierSecrets } from '../../runtime/secrets/earlierSecrets';
import { askDecryption, configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ChosenSource } from './chosenSource';

/** The parameters of the operation `recordedRestore`. */
export interface RecordAddress {
  cluster: ResolvedCluster;
  id: string;
  decryption: DecryptionSecrets;
}

/**
 * Reads a record, and asks for the passphrase or key of its details until they open.
 *
 * @returns the record if there is one, and the secrets that have opened it
 * @throws `core.cancelled`
 */
export async function unlockRecord(
  services: Services,
  entry: ClusterEntry,
  address: Omit<RecordAddress, 'decryption'>,
): Promise<{ opened: OpenedRecord | undefined; decryption: DecryptionSecrets }> {
  const configured = await configuredDecryption(services, entry);
  let decryption = configured;
  for (let isRetry = false; ; isRetry = true) {
    const params = { ...address, decryption };
    const opened = await services.machines.of(entry).call('recordedRestore', params);
    const kind = opened && lockOf(services, entry, opened);
    if (kind === undefined) return { opened, decryption };
    const subject = `the backups of ${entry.config.name}`;
    const entered = await askDecryption(services, entry, subject, kind, isRetry);
    decryption = withEarlierSecrets(entered, configured);
  }
}

/** Returns the encryption of details that did not open. It is that of the safety backup. */
function lockOf({ store }: Services, entry: ClusterEntry, opened: OpenedRecord) {
  const { record, finish, revert } = opened;
  const { canFinish, canGoBack, safetyBackup } = record;
  const isLocked = canFinish ? !finish : canGoBack && safetyBackup !== undefined && !revert;
  if (!isLocked) return undefined;
  const listed = store.findBackup(entry, safetyBackup ?? record.backup);
  const kind = listed?.backup.files[0].manifest.encryption.kind ?? 'none';
  if (kind !== 'none') return kind;
  const { encryption } = entry.config;
  if (encryption !== 'none') return 'publicKeys' in encryption ? 'openpgp' : 'passphrase';
  // A file from elsewhere has its own encryption.
  return listed === undefined && record.path !== undefined ? 'passphrase' : undefined;
}

/**
 * @param knownSecrets have opened the record, and may open the backup too
 * @throws `core.unknownBackup`
 */
export async function recordedSource(
  services: Services,
  entry: ClusterEntry,
  { backup: id, path, platform }: Pick<WayOut, 'backup' | 'path'> & RecordedPlatform,
  knownSecrets: DecryptionSecrets,
): Promise<ChosenSource> {
  if (platform !== undefined)
    return { ref: { kind: 'hosted', id, group: platform.group }, name: id, configured: {} };
  const listed = services.store.findBackup(entry, id);
  const configured = withEarlierSecrets(
    await configuredDecryption(services, listed?.entry ?? entry),
    knownSecrets,
  );
  if (
    path !== undefined &&
    (await services.machines.of(entry).call('modifiedTime', { path })) !== undefined
  )
    return { ref: { kind: 'file', path }, name: path, configured };
  if (listed !== undefined)
    return { ref: backupSourceOf(listed.entry, id), name: listed.backup.files[0].path, configured };
  const copy = path !== undefined && isRemote(path) ? splitAddress(path) : undefined;
  if (copy !== undefined)
    return { ref: { kind: 'backup', backupFolder: copy.address, id }, name: copy.file, configured };
  throw coreErrors.unknownBackup({
    message: `The restore needs a backup that is not available here. It is ${path ?? id}.`,
    next: 'Continue on the machine that began the restore, or restore the data from any backup and replace what exists.',
  });
}

interface RecordedPlatform {
  platform?: { group?: string | undefined } | undefined;
}
