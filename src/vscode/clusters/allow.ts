import { editConfig } from '../../core/config/edit';
import { PERMISSIONS, relayOfferText, type Permission } from '../../core/config/permissions';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { BACK_UP, filterOf } from '../commands/filters';
import { lacksPermission } from '../commands/paletteCapabilities';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { notify } from '../ui/messages/notify';
import { currentEntry } from './chooseFolders';
import { askPermission } from '../../flows/setup/askPermission';
import { editorDialog } from '../ui/editorDialog';

/** *Include Data of All Nodes…* and the like: asks, and sets the field in the configuration. */
export async function allow(
  services: Services,
  field: Permission,
  argument?: ClusterArgument,
): Promise<void> {
  const filter = filterOf<ClusterEntry>(lacksPermission(field), {
    text: 'None of your clusters needs this permission.',
  });
  const chosen = await chooseCluster(services, argument, 'Select a cluster', filter);
  const { config, definition, health } = chosen;
  if (field === 'incremental') {
    const { name, encryption } = config;
    await services.machines.of(chosen).call('assertCanBeIncremental', { name, encryption });
  }
  const hasNodes = field === 'relay' && health.state === 'known';
  const nodes = hasNodes ? relayOfferText(definition, {}, health.status) : undefined;
  if (!(await askPermission(editorDialog(services.ui, config.name), field, nodes))) return;
  await changeConfigText(services, configFileOf(chosen), (text) =>
    editConfig(text, ['clusters', config.name, field], true),
  );
  const entry = currentEntry(services, chosen);
  const text = `New backups of ${config.name} ${PERMISSIONS[field].gain}.`;
  notify(services.ui.info, text, [BACK_UP.button, BACK_UP.command, { entry }]);
}
