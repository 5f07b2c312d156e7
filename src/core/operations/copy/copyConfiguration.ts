import { CONFIGURATION_FILE, configurationFileOf } from '../../config/storedEntry';
import { hasCode, throwIfCancelled, toErrorInfo } from '../../errors';
import { locationText } from '../../copies/copyAddress';
import type { RunContext } from '../../ports';
import { hasText } from './copyFiles';
import type { OpenLocation } from './copyTypes';

/**
 * Gives a location the cluster's stored configuration. A failure is only a warning, because the copies open without it.
 *
 * @param state.isShared another backup folder has copies there, and its configuration must stay
 * @param state.isDue writes it without comparing: that renews its lock, and works with a key that may not read
 */
export async function copyConfiguration(
  { backupFolder, store, cluster, to }: OpenLocation,
  { isDue, isShared }: Record<'isDue' | 'isShared', boolean>,
  { signal, log }: RunContext,
): Promise<void> {
  const differsFrom = (name: string, text: string) =>
    store
      .read(name, signal)
      .then(async (stored) => !(await hasText(stored, text)))
      .catch((error: unknown) => !hasCode(error, 'copies.denied'));
  try {
    const text = await backupFolder.records.configuration.read(cluster);
    if (text === undefined) return;
    const hasOwnName =
      isShared || (await backupFolder.records.takeover.read(cluster)) !== undefined;
    const id = hasOwnName ? await backupFolder.id() : undefined;
    const name = `${cluster}/${id === undefined ? CONFIGURATION_FILE : configurationFileOf(id)}`;
    if (isDue || (await differsFrom(name, text))) await store.write(name, text, signal);
  } catch (error) {
    throwIfCancelled(signal);
    const { message, next } = toErrorInfo(error);
    log.warn(
      `The configuration of "${cluster}" was not copied to ${locationText(to)}. ${message} ${next}`,
    );
  }
}
