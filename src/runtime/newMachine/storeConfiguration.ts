import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { readTakeover, writeConfiguration } from '../../backupFolder/clusterRecords';
import { type StoredConfiguration, storedEntryOf } from '../../core/config/storedEntry';
import { toErrorInfo } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { armor } from '../../openpgp/armor';
import { loadSystem } from '../../systems/catalog';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { backupFolderOptions } from '../storage/backupFolderOptions';

/**
 * Stores a cluster's configuration next to its backups, with their encryption. Without encryption none is stored, because
 * addresses and paths would be readable at each location. A failure is only a warning.
 */
export async function storeConfiguration(
  { config, backupFolder, connected, encryption }: ResolvedCluster,
  { clock, log }: RunContext,
): Promise<void> {
  const folder = join(backupFolder, connected.name);
  const system = await loadSystem(connected.system);
  try {
    if (encryption.kind === 'none') {
      await writeConfiguration(folder, undefined);
      return;
    }
    // Until the restore, only the lost machine's configuration describes the backups.
    if (!config || !system || (await readTakeover(folder))?.awaitsRestore) return;
    const stored: StoredConfiguration = {
      version: 1,
      written: clock.now().toISOString(),
      vault: await openBackupFolder(backupFolderOptions(backupFolder, log)).id(),
      entry: storedEntryOf(config, system),
    };
    const plain = Readable.from([Buffer.from(JSON.stringify(stored, undefined, 2))]);
    const { stream } = await (await loadEncryptor()).encrypt(plain, encryption);
    await writeConfiguration(folder, armor(await buffer(stream)));
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    log.warn(
      `The configuration of "${connected.name}" was not stored with its backups. ${message} ${next}`,
    );
  }
}
