import { areDumpsOn, dumpsObstacle, withDumpsOn } from '../../core/config/databases';
import type { ClusterArgument } from '../commands/choose';
import { chooseCluster } from '../commands/choose';
import { BACK_UP, filterOf } from '../commands/filters';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { changeConfigText } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { currentEntry } from './chooseFolders';

const hasDumps = filterOf<ClusterEntry>(PALETTE_CAPABILITIES.dumps, {
  text: 'None of your clusters runs containers.',
});

/** *Turn On Database Dumps…*: sets `databases` in the configuration. */
export async function dumpDatabases(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseCluster(services, argument, 'Select a cluster', hasDumps);
  if (chosen === undefined) return;
  const { ui, store } = services;
  const { config } = currentEntry(services, chosen);
  if (!areDumpsOn(config)) {
    const answer = await ui.decide({
      ...fitDialog(
        `Dump the databases of ${config.name}?`,
        ['Each backup then runs the programs of your databases in their containers.'],
        ['For SQLite, it may pause a container for a moment instead.'],
      ),
      buttons: ['Turn On'],
    });
    if (answer === undefined) return;
    await changeConfigText(config.file, (text) => withDumpsOn(text, config));
    await store.reload();
  }
  const entry = currentEntry(services, chosen);
  const next = dumpsObstacle(entry.config, entry.definition);
  if (next !== undefined) return void ui.warn({ text: `${config.name} has no dumps yet.`, next });
  const text = `New backups of ${config.name} have dumps of its databases.`;
  notify(ui.info, text, [BACK_UP.button, BACK_UP.command, { entry }]);
}
