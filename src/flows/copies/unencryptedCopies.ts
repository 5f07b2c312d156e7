import { filesInFolder, isStored } from '../../core/backups/backup';
import type { ClusterConfig } from '../../core/config/parse';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import type { Connection } from '../../servers/workers/caller';
import type { ConfirmQuestion, Dialog } from '../dialog';

export interface CopyingCaller {
  dialog: Dialog;
  machine: Connection;
  /** Set if the question about unencrypted copies has a button that encrypts the backups. */
  encryption?: {
    confirmOrOffer(question: ConfirmQuestion): Promise<boolean | 'encrypt'>;
    /** Returns the cluster as it is afterwards, also if the user has changed nothing. */
    run(): Promise<ClusterConfig>;
  };
}

/**
 * Asks before unencrypted backups go to a bucket or an rclone remote. A script is warned, and goes on.
 *
 * @param backups `existing` for a single copy, which later backups do not follow
 */
export async function mayCopyTo(
  caller: CopyingCaller,
  config: ClusterConfig,
  address: string,
  backups: 'existing' | 'existingAndNew',
): Promise<boolean> {
  if (!isRemote(address)) return true;
  const { dialog, machine, encryption } = caller;
  const isOff = config.encryption === 'none';
  const isAtRisk =
    (isOff && backups === 'existingAndNew') || (await hasUnencryptedFiles(machine, config));
  if (!isAtRisk) return true;
  const finding = `${isOff ? 'The' : 'Some'} backups of ${config.name} are not encrypted.`;
  const risk = `Anyone who can read ${locationText(address)} can read the secrets in them.`;
  const question = { id: 'unencryptedCopies', accept: 'Copy Unencrypted', proposed: 'no' } as const;
  if (!dialog.canAsk) {
    dialog.note(`${finding} ${risk}`, 'warning');
    return true;
  }
  if (encryption === undefined) {
    const mustRead = [`${finding} ${risk}`];
    return dialog.confirm({ ...question, prompt: 'Copy them unencrypted?', mustRead });
  }
  const answer = await encryption.confirmOrOffer({
    ...question,
    prompt: finding,
    mustRead: [risk],
  });
  if (answer !== 'encrypt') return answer;
  // The user may have cancelled, or left the existing backups as they are.
  return mayCopyTo(caller, await encryption.run(), address, backups);
}

async function hasUnencryptedFiles(
  machine: Connection,
  { name, system, backupFolder }: ClusterConfig,
): Promise<boolean> {
  const cluster = { name, system, backupFolder };
  const { backups } = await machine.call('clusterBackups', { cluster, locations: 'never' });
  return backups
    .filter(isStored)
    .flatMap(filesInFolder)
    .some(({ manifest }) => manifest.encryption.kind === 'none');
}
