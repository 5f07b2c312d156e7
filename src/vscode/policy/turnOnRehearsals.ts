import { rehearsalsOff, withRehearsalsOn } from '../../core/config/rehearsalsOff';
import { formatIntervalText } from '../../core/time/interval';
import { changeConfigText } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

/** Turns on the rehearsals that a recovery has left off. */
export async function turnOnRehearsals(
  { store, ui }: Services,
  { config }: ClusterEntry,
): Promise<void> {
  const off = rehearsalsOff(config);
  if (off === undefined) return;
  await changeConfigText(config.file, (text) => withRehearsalsOn(text, config));
  await store.reload();
  void ui.info(`${config.name} is rehearsed ${formatIntervalText(off.every).toLowerCase()}.`);
}
