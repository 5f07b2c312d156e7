import { rehearsalsOff, withRehearsalsOn } from '../../core/config/rehearsalsOff';
import { formatIntervalText } from '../../core/time/interval';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

/** Turns on the rehearsals that a recovery has left off. */
export async function turnOnRehearsals(services: Services, entry: ClusterEntry): Promise<void> {
  const { config } = entry;
  const off = rehearsalsOff(config);
  if (off === undefined) return;
  await changeConfigText(services, configFileOf(entry), (text) => withRehearsalsOn(text, config));
  void services.ui.info(
    `${config.name} is rehearsed ${formatIntervalText(off.every).toLowerCase()}.`,
  );
}
