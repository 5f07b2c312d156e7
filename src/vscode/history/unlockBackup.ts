import { withEarlierSecrets } from '../../runtime/secrets/earlierSecrets';
import type { DecryptionSecrets } from '../../core/ports';
import { timeText } from '../../text/localTime';
import { askDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ListedBackup } from '../store/clusterStore';

/** Asks for a backup's passphrase or key until it is right, and adds it to the earlier secrets. */
export async function unlockBackup(
  services: Services,
  { entry, backup }: ListedBackup,
  earlier: DecryptionSecrets,
): Promise<DecryptionSecrets> {
  const { id, created, encryption } = backup.files[0].manifest;
  const kind = encryption.kind === 'openpgp' ? 'openpgp' : 'passphrase';
  const name = `the backup from ${timeText(created)}`;
  const stored = { backupFolder: entry.config.backupFolder, cluster: entry.config.name, id };
  for (let isRetry = false; ; isRetry = true) {
    const decryption = await askDecryption(services, entry, name, kind, isRetry);
    if (await services.machines.of(entry).call('canDecrypt', { ...stored, decryption }))
      return withEarlierSecrets(decryption, earlier);
  }
}
