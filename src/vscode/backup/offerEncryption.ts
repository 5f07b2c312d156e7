import { isHostedMode } from '../../core/backups/hostedPolicy';
import { exportsUnencrypted } from '../../flows/backup/makeBackup';
import { turnOnEncryption } from '../encryption/encryptBackups';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';
import type { ConfirmedBackup } from './askBackup';

const ENCRYPT = 'Encrypt…';

/** Asks before a cluster's first export, if the setup has not asked. */
export async function offerEncryption(
  services: Services,
  backup: ConfirmedBackup,
): Promise<ConfirmedBackup> {
  const { ui, store } = services;
  const { definition, config, backups } = backup.entry;
  const isFirstExport =
    !isHostedMode(backup.entry, backup.choices.mode) && backups.every(({ hosted }) => hosted);
  if (!isFirstExport || !exportsUnencrypted(definition, config)) return backup;
  const decision = await ui.decide({
    ...fitDialog(`Encrypt the exports of ${config.name}?`, [
      'Without encryption, anyone with the file can read the databases, and secret variables are left out.',
    ]),
    buttons: [ENCRYPT, 'Export Unencrypted'],
  });
  if (decision !== ENCRYPT) return backup;
  const entry = await turnOnEncryption(services, backup.entry, (text) => void ui.warn(text));
  return { ...backup, entry, cluster: await store.resolve(entry, 'storedOrPrompt') };
}
