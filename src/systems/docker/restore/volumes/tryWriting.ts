import { Readable } from 'node:stream';
import { textToRaw } from '../../../../core/util/fileName';
import { rewordError, throwIfCancelled } from '../../../../core/errors';
import { tarOfEmptyEntries } from '../../../../archives/tar/emptyEntries';
import { HELPER_MOUNT, type HelperContainers } from '../../helperContainers/helperContainers';

const TIMEOUT_SECONDS = 60;

/** Uploads a tar as a restore does, but to a helper without mounts. It has no data, because the disk may be full. */
export async function tryWriting(helpers: HelperContainers, signal: AbortSignal): Promise<void> {
  const tar = tarOfEmptyEntries([{ path: textToRaw(`${HELPER_MOUNT}/`), mode: 0o700 }]);
  try {
    const container = await helpers.createWithMounts([], signal);
    await helpers.write(container, Readable.from([tar]), { timeout: TIMEOUT_SECONDS, signal });
  } catch (error) {
    throwIfCancelled(signal);
    throw rewordError(error, ({ message }) => ({ message: `${message} Nothing was changed.` }));
  }
}
