import { Readable } from 'node:stream';
import { textToRaw } from '../../../../core/util/fileName';
import { isCancellation, messageOf } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { HELPER_MOUNT, type HelperContainers } from '../../helperContainers/helperContainers';
import { tarOfEmptyEntries, type EmptyEntry } from '../../../../archives/tar/emptyEntries';
import { TarReader } from '../../../../archives/tar/tarReader';
import { definitionId, type Definition } from '../../archive/layout';
import type { RestoreSource } from '../../changes/model';
import { containerVolumes } from '../../objects/containers/references';

/** The tar of an empty volume is smaller, also with extended headers. */
const MAX_EMPTY_BYTES = 4096;
const WRITE_TIMEOUT_SECONDS = 60;

/** Lists the volumes of a container whose content in the backup may be empty. */
export function possiblyEmptyVolumes(
  { value, node }: Definition,
  { contents }: Pick<RestoreSource, 'contents'>,
): string[] {
  return containerVolumes(value).filter(
    (name) =>
      (contents.get(definitionId('volume', name, node))?.bytes ?? Infinity) <= MAX_EMPTY_BYTES,
  );
}

/**
 * Notes the owners and modes of the empty ones of these volumes. When the engine creates a container, it gives them
 * those of the image's folders. `nocopy` would prevent that, but would stay in the container's settings.
 *
 * @returns a function that sets them again
 */
export async function noteEmptyVolumes(
  volumes: readonly string[],
  helpers: HelperContainers,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<() => Promise<void>> {
  const tops = new Map<string, EmptyEntry>();
  for (const volume of volumes) {
    try {
      const top = await helpers.use({ volume }, signal, async (id) =>
        onlyEntryOf(await helpers.read(id, signal), volume),
      );
      if (top !== undefined) tops.set(volume, top);
    } catch (error) {
      if (signal.aborted || isCancellation(error)) throw error;
      log.warn(`The volume ${volume} may get its owner from an image: ${messageOf(error)}`);
    }
  }
  return async () => {
    for (const [volume, top] of tops) {
      const options = { timeout: WRITE_TIMEOUT_SECONDS, signal };
      await helpers.use({ volume, writable: true }, signal, (id) =>
        helpers.write(id, Readable.from([tarOfEmptyEntries([top])]), options),
      );
    }
  };
}

async function onlyEntryOf(tar: Readable, volume: string): Promise<EmptyEntry | undefined> {
  const entries: EmptyEntry[] = [];
  const reader = new TarReader(
    {
      entry: ({ mode, uid, gid, mtime }) =>
        entries.push({ path: textToRaw(HELPER_MOUNT), mode, uid, gid, mtime }),
    },
    { what: `The tar of the volume ${volume}`, allowTrailingZeros: true },
  );
  for await (const chunk of tar as AsyncIterable<Buffer>) {
    reader.push(chunk);
    if (entries.length > 1) return undefined;
  }
  return entries[0];
}
