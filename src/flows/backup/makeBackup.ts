import { isHostedByDefault } from '../../core/backups/hostedPolicy';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo, type ErrorInfo } from '../../core/errors';
import type { MadeBackup } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import type { ConfirmQuestion, Dialog } from '../dialog';

/** What the user has confirmed although it differs from the previous backup. */
export interface ConfirmedChanges {
  newCluster?: boolean | undefined;
  newPassphrase?: boolean | undefined;
}

export interface ChangeDialog extends Pick<Dialog, 'canAsk' | 'confirm'> {
  /** In a terminal, only the cluster's name confirms. */
  confirmByName(question: ConfirmQuestion & { inline: string }): Promise<boolean>;
}

/**
 * Makes a backup. If that is refused because the cluster or the passphrase has changed, it asks the user to confirm the
 * change, and tries again. --yes confirms neither change, because scripts always pass it.
 */
export async function makeBackup(
  backUp: (confirmed: ConfirmedChanges) => Promise<MadeBackup>,
  dialog: ChangeDialog,
  cluster: string,
  { yes = false, ...given }: ConfirmedChanges & { yes?: boolean | undefined } = {},
): Promise<MadeBackup> {
  let confirmed = given;
  for (;;) {
    try {
      return await backUp(confirmed);
    } catch (error) {
      if (!dialog.canAsk || yes) throw error;
      const change = await confirmChange(dialog, cluster, toErrorInfo(error), confirmed);
      if (change === undefined) throw error;
      confirmed = { ...confirmed, [change]: true };
    }
  }
}

/** Returns the change that the user has confirmed, or undefined if the user declines or the error is about something else. */
async function confirmChange(
  dialog: ChangeDialog,
  cluster: string,
  { code, message }: ErrorInfo,
  { newCluster, newPassphrase }: ConfirmedChanges,
): Promise<keyof ConfirmedChanges | undefined> {
  if (code === 'core.otherCluster' && !newCluster) {
    const isNew = await dialog.confirmByName({
      id: 'newCluster',
      prompt: `${cluster} seems to lead to another cluster now.`,
      inline: `To back up this cluster from now on, type "${cluster}"`,
      summary: [message],
      mustRead: [
        'Cancel if the address is wrong, or to restore it first.',
        'The last backup of the previous cluster will be pinned.',
      ],
      accept: 'Back Up New Cluster',
    });
    return isNew ? 'newCluster' : undefined;
  }
  if (code !== 'config.otherPassphrase' || newPassphrase) return undefined;
  const isNew = await dialog.confirm({
    id: 'newPassphrase',
    prompt: 'The passphrase does not open the newest encrypted backup.',
    inline: 'Use it as the new passphrase?',
    summary: [message],
    mustRead: [
      'If it is mistyped, correct it first.',
      'Existing backups still need the previous passphrase.',
    ],
    accept: 'Use as New Passphrase',
    proposed: 'no',
  });
  return isNew ? 'newPassphrase' : undefined;
}

/**
 * Whether to offer encryption before a cluster's first file is written. The setup has not asked for it if the platform
 * stores the backups.
 */
export function exportsUnencrypted(
  definition: SystemDefinition,
  { encryption }: Pick<ClusterConfig, 'encryption'>,
): boolean {
  // The setup of a cluster type with `exports` offers these files, and asks for their encryption.
  const wasAsked = !isHostedByDefault(definition) || definition.capabilities.exports !== undefined;
  return encryption === 'none' && !wasAsked;
}
