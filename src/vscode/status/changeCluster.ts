import { changeSetting, type SettingName } from '../../flows/setup/change/changeSetting';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { PALETTE_CAPABILITIES as CAN } from '../commands/paletteCapabilities';
import { hasCopies } from '../commands/filters';
import type { Services } from '../services';
import { followRename } from './clusterPanel';
import type { ClusterEntry } from '../store/clusterStore';
import { addedEntry, editorCaller } from '../clusters/editorCaller';

const COMMANDS: Record<SettingName, [title: string, applies?: (entry: ClusterEntry) => boolean]> = {
  connection: ['Change Address or Login'],
  name: ['Rename Cluster'],
  backupFolder: ['Change Backup Folder', CAN.backupFolder],
  location: ['Remove Location', hasCopies],
  recipient: ['Remove Recipient', CAN.recipient],
};

/** Changes one setting of a cluster, with the questions of the set-up. */
export async function changeCluster(
  services: Services,
  setting: SettingName,
  argument?: ClusterArgument,
): Promise<void> {
  const [title, applies] = COMMANDS[setting];
  const entry = await chooseCluster(services, argument, 'Select a cluster', applies);
  const machine = services.machines.of(entry);
  const caller = await editorCaller(services, machine, title);
  const config = await changeSetting(caller, entry.config, entry.definition, setting);
  const changed = addedEntry(services, machine, config);
  if (changed === undefined) return;
  if (changed.key !== entry.key) await followRename(services, entry, changed);
  await services.store.refreshBackups(changed);
  await services.store.refreshHealth(changed);
}
