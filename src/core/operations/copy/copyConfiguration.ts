import { CONFIGURATION_FILE } from '../../config/storedEntry';
import { hasCode, throwIfCancelled, toErrorInfo } from '../../errors';
import { locationText } from '../../copies/copyAddress';
import type { RunContext } from '../../ports';
import { hasText } from './copyFiles';
import type { OpenLocation } from './copyTypes';

/**
 * Gives a location the cluster's stored configuration. A failure is only a warning, because the copies open without it.
 *
 * @param isDue writes it without comparing: that renews its lock, and works with a key that may not read
 */
export async function copyConfiguration(
  { backupFolder, store, cluster, to }: OpenLocation,
  isDue: boolean,
  { signal, log }: RunContext,
): Promise<void> {
  const name = `${cluster}/${CONFIGURATION_FILE}`;
  const differsFrom = (text: string) =>
    store
      .read(name, signal)
      .then(async (stored) => !(await hasText(stored, text)))
      .catch((error: unknown) => !hasCode(error, 'copies.denied'));
  try {
    const text = await backupFolder.readConfiguration?.(cluster);
    if (text !== undefined && (isDue || (await differsFrom(text))))
      await store.write(name, text, signal);
  } catch (error) {
    throwIfCancelled(signal);
    const { message, next } = toErrorInfo(error);
    log.warn(
      `The configuration of "${cluster}" was not copied to ${locationText(to)}. ${message} ${next}`,
    );
  }
}
