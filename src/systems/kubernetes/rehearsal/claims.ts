import { hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { DataContent } from '../../../core/model/incrementalData';
import type { DatabaseRehearsal, DataReader, RunContext } from '../../../core/ports';
import { mostGrowth } from '../../../restic/read/inPlace/helperFiles';
import { truncatedListText } from '../../../text/figures';
import { dumpId, type StoredData, type StoredVolume, volumeId } from '../archive/storedData';
import type { KubernetesConnections } from '../connections';
import { DataRun } from '../data/dataRun';
import { startHelper } from '../data/helper/startHelper';
import { MOUNT } from '../data/helper/helperPod';
import { afterOtherHelpers, workWith } from '../data/helper/withHelper';
import { unpackRequest } from '../restore/data/fill';
import { assertNodeCanSpare } from './nodeSpace';

/**
 * Restores each claim into a temporary volume in the real cluster. Where that fails, its data is read on this machine,
 * which tells a damaged backup from a cluster that has no room for it.
 *
 * @throws `restic.*` if the backup is at fault
 */
export async function rehearseClaims(
  connections: KubernetesConnections,
  { incremental, volumes, dumps }: StoredData,
  data: DataReader,
  context: RunContext,
): Promise<Omit<DatabaseRehearsal, 'databases'>> {
  const onlyRead: string[] = [];
  let restored = 0;
  let isReachable = true;
  for (const content of incremental.contents) {
    const volume = volumes.find((one) => volumeId(one) === content.id);
    if (volume === undefined) continue;
    const bucket = incremental.repositories.find(({ name }) => name === content.repository);
    await data.assertPresent(content, context.signal);
    await data.allowBucketKeysInHelpers(content, bucket?.address, context.signal);
    try {
      if (isReachable) {
        await restoreClaim(await DataRun.open(connections, context), data, volume, content);
        restored++;
        continue;
      }
    } catch (error) {
      throwIfCancelled(context.signal);
      isReachable = !hasCode(error, /^http\./);
      // The reason may name files, and the notes are not encrypted.
      context.log.warn(`${content.id} was not restored: ${messageOf(error)}`);
    }
    await readAll(data, content, context);
    onlyRead.push(content.id);
  }
  const own = dumps.filter(({ database }) => database === undefined).map(dumpId);
  const line = (title: string, ids: string[]) =>
    ids.length === 0 ? [] : `${title}: ${truncatedListText(ids.sort())}.`;
  return {
    ...(restored > 0 && { restored: { volume: restored } }),
    notes: [
      line('Only read, because the cluster gave them no temporary volume', onlyRead),
      line('Not loaded, because they come from your own commands', own),
    ].flat(),
  };
}

/** restic reads each written file again, and compares it with the snapshot. */
async function restoreClaim(
  run: DataRun,
  data: DataReader,
  volume: StoredVolume,
  content: DataContent,
): Promise<void> {
  const { context } = run;
  context.progress({ phase: `Starting a helper for ${content.id}` });
  const request = { ...volume, user: volume.user, access: 'write', isUnmounted: true } as const;
  const helper = await afterOtherHelpers(run, volume.namespace, () => startHelper(run, request));
  await workWith(run, helper, async ({ shell, isRoot }) => {
    await assertNodeCanSpare(helper, MOUNT, mostGrowth(content), context.signal);
    const unpacking = { ...unpackRequest({ content }, 'Restoring'), keepsTop: !isRoot };
    await data.unpack(shell, unpacking, context);
  });
  // The next one needs its space.
  await helper.stop();
}

async function readAll(data: DataReader, content: DataContent, { signal, progress }: RunContext) {
  let done = 0;
  for await (const chunk of data.dump(content, signal))
    progress({ phase: `Reading ${content.id}`, done: (done += chunk.length), unit: 'bytes' });
}
