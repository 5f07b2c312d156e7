import { areDumpsOn, dumpsObstacle, withDumpsOn } from '../../core/config/databases';
import { isPauseOn, planPause } from '../../core/protection/allowPause';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { BACK_UP, filterOf } from '../commands/filters';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { fitSummaryDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { currentEntry } from './chooseFolders';

const WITH_PAUSE = 'Allow Pause';
const WITHOUT_PAUSE = 'Protect without Pause';

const hasDumps = filterOf<ClusterEntry>(PALETTE_CAPABILITIES.dumps, {
  text: 'None of your clusters runs containers.',
});

/** *Set Up Database Backups…*: sets `databases`, and `pause` if the user allows it, in the configuration. */
export async function dumpDatabases(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseCluster(services, argument, 'Select a cluster', hasDumps);
  const { ui } = services;
  const { config, definition, backups } = currentEntry(services, chosen);
  const pause = planPause(config, definition, backups);
  if (pause.isNeeded) {
    const isOn = areDumpsOn(config);
    const answer = await ui.decide({
      ...fitSummaryDialog(
        isOn
          ? `Allow a short pause for ${config.name}?`
          : `Protect the databases of ${config.name}?`,
        pause.affected,
        [!isOn && 'Backups then run database programs. With the pause:', ...pause.effects],
        ['A container with SQLite may be paused for a moment in any case.'],
      ),
      buttons: isOn || isPauseOn(config) ? [WITH_PAUSE] : [WITH_PAUSE, WITHOUT_PAUSE],
    });
    await changeConfigText(services, configFileOf(chosen), (text) =>
      answer === WITH_PAUSE ? pause.apply(text) : withDumpsOn(text, config),
    );
  }
  const entry = currentEntry(services, chosen);
  const next = dumpsObstacle(entry.config, entry.definition);
  if (next !== undefined)
    return void ui.warn({ text: `The databases of ${config.name} are not protected yet.`, next });
  const text = `New backups of ${config.name} protect its databases.`;
  notify(ui.info, text, [BACK_UP.button, BACK_UP.command, { entry }]);
}
