import { isHostedByDefault, isHostedMode } from '../../core/backups/hostedPolicy';
import { turnOnEncryption } from '../encryption/encryptBackups';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';
import type { ConfirmedBackup } from './askBackup';

const ENCRYPT = 'Encrypt…';

/**
 * *Add Cluster…* does not ask for encryption if the platform stores the backups, so the first export does.
 *
 * @returns undefined if the user cancels
 */
export async function offerEncryption(
  services: Services,
  backup: ConfirmedBackup,
): Promise<ConfirmedBackup | undefined> {
  const { ui, store } = services;
  const { definition, config, backups } = backup.entry;
  const wasAsked =
    !isHostedByDefault(definition) ||
    definition.capabilities.exports !== undefined ||
    backups.some(({ hosted }) => !hosted);
  if (wasAsked || config.encryption !== 'none' || isHostedMode(backup.entry, backup.choices.mode))
    return backup;
  const decision = await ui.decide({
    ...fitDialog(`Encrypt the exports of ${config.name}?`, [
      'Without encryption, anyone with the file can read the databases, and secret variables are left out.',
    ]),
    buttons: [ENCRYPT, 'Export Unencrypted'],
  });
  if (decision === undefined) return undefined;
  if (decision !== ENCRYPT) return backup;
  const entry = await turnOnEncryption(services, backup.entry, (text) => void ui.warn(text));
  return entry && { ...backup, entry, cluster: await store.resolve(entry, 'storedOrPrompt') };
}
