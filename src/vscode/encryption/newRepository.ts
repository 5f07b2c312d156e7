import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { EXPOSED_TEXT, NEW_REPOSITORY_TEXT } from '../../core/incremental/advice';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';

/** After a change of the passphrase, offers to store later incremental backups in a new repository. */
export async function offerNewRepository(
  { machines, ui }: Services,
  on: OnMachine,
  cluster: ResolvedCluster,
): Promise<void> {
  if (!(await machines.of(on).call('hasExposedRepository', { cluster }))) return;
  const { name } = cluster.connected;
  const answer = await ui.decide({
    ...fitDialog(`Start a new repository for ${name}?`, [EXPOSED_TEXT], [NEW_REPOSITORY_TEXT]),
    buttons: ['Start New'],
    leave: 'Not Now',
  });
  if (answer === undefined) return;
  await machines
    .of(on)
    .call('retireRepositories', { backupFolder: cluster.backupFolder, cluster: name });
  void ui.info(`The next backup of ${name} stores all data in a new repository.`);
}
