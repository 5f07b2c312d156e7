import type { DataContent } from '../../../../core/model/incrementalData';
import type { ChangeResult } from '../../../../core/model/model';
import type { DataReader, RunContext } from '../../../../core/ports';
import { isLenient } from '../../../../databases/load/loadLine';
import { isLog } from '../../../../databases/record';
import { restoreDatabase } from '../../../../databases/load/restoreDatabase';
import { TemporaryServer } from '../../../../databases/load/temporaryServer';
import { volumeId } from '../../archive/storedData';
import { withDatabasePod } from '../../data/helper/databasePod';
import type { DatabaseLoad, DataWriting } from './fill';

export async function* dumpBytes(
  data: DataReader,
  content: DataContent,
  { signal, progress }: RunContext,
): AsyncGenerator<Buffer> {
  const phase = `Loading ${content.id}`;
  let done = 0;
  for await (const chunk of data.dump(content, signal)) {
    progress({ phase, done: (done += chunk.length), total: content.bytes, unit: 'bytes' });
    yield chunk;
  }
}

/** A load follows the files of its claim, which a wrong mount must not cost. */
export async function checkMounts(
  { run }: DataWriting,
  loads: readonly DatabaseLoad[],
): Promise<void> {
  for (const { dump, request } of loads) {
    const { image, mount } = request.database;
    const saved = dump.database;
    if (isLog(saved) || (image === saved.image.name && mount.target === saved.mount.target))
      continue;
    await withDatabasePod(run, { ...request, isUnmounted: true }, (container) =>
      TemporaryServer.checkMount(container, saved, mount.target, run.context.signal),
    );
  }
}

/** Call it while the claim is marked, or mark it in `beforeWriting`. @param node of the helper that had the claim last */
export async function runLoads(
  { run, data, choices }: DataWriting,
  loads: readonly DatabaseLoad[],
  { node, beforeWriting }: { node?: string | undefined; beforeWriting?: () => Promise<void> },
): Promise<Pick<ChangeResult, 'message' | 'problem'>> {
  const problems: string[] = [];
  for (const { dump, content, request, only, fallback } of loads) {
    // A claim may allow only one pod.
    await run.helpers.take(volumeId(request))?.stop();
    const restore = {
      server: dump.database,
      dump: { chunks: dumpBytes(data, content, run.context), bytes: content.bytes },
      within: request.database.mount.target,
      only,
      fallback,
      beforeWriting,
      isLenient: isLenient(choices),
    };
    const found = await withDatabasePod(run, { ...request, node }, (container) =>
      restoreDatabase(container, restore, run.context),
    );
    problems.push(...found);
  }
  const loaded = loads.flatMap(({ dump, content }) =>
    isLog(dump.database) ? [] : `Loaded ${content.id}.`,
  );
  return {
    ...(loaded.length > 0 && { message: loaded.join(' ') }),
    ...(problems.length > 0 && { problem: problems.join(' ') }),
  };
}
