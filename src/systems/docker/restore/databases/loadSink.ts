import { PassThrough } from 'node:stream';
import { asError, succeeds } from '../../../../core/util/catchErrors';
import type { RestoreChoices } from '../../../../core/model/model';
import type { RunContext } from '../../../../core/ports';
import { isLenient } from '../../../../databases/load/loadLine';
import {
  type DatabaseRestore,
  restoreDatabase,
  SCRATCH_MOUNT,
} from '../../../../databases/load/restoreDatabase';
import type { DatabaseDump } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import { fallbackOf } from '../../changes/loads';
import type { RestoreSource } from '../../changes/model';
import { assertContentUnchanged } from '../../changes/source';
import { withDatabaseContainer } from '../../data/databases/databaseContainer';
import { untilWritable } from '../../engine/untilWritable';
import type { HelperMount } from '../../helperContainers/helperContainers';
import type { ImageHost } from '../../helperContainers/runningHelper';
import { otherMounts } from '../../../../databases/load/otherMounts';
import type { DataMount } from '../../data/databases/dataMounts';
import { PathReader } from '../../data/folders/pathReader';
import { callEngine } from '../../engine/callEngine';
import type { TemporaryContainer } from '../../../../databases/load/temporaryServer';
import { isLog } from '../../../../databases/record';
import { SECRETS_MOUNT, type ServiceFile, writeServiceFiles } from './serviceFiles';
import { isWithin } from '../../../../core/util/posixPaths';

/** Where a dump is loaded. */
export interface LoadTarget extends Pick<DatabaseRestore, 'only' | 'beforeWriting'> {
  host: ImageHost;
  /** As the server's own container has it. */
  mount: HelperMount & { target: string };
  /** The container's own value of `Server.folderVariable`. */
  Env: string[];
  /** All that the server's own container mounts. */
  mounts: readonly (DataMount | ServiceFile)[];
}

/**
 * Loads a dump while it streams by. A failure does not end the walk of the archive.
 *
 * @param onDone gets sentences about what did not come back, or the failure
 */
export function loadSink(
  dump: DatabaseDump,
  open: () => Promise<LoadTarget>,
  from: { source: RestoreSource; choices: RestoreChoices; context: RunContext },
  onDone: (outcome: string[] | Error) => Promise<void> | void,
): ContentSink {
  const { source, choices, context } = from;
  const checked = source.dumps.get(dump.id);
  const total = checked?.bytes ?? 0;
  const input = new PassThrough({ highWaterMark: 1 << 20 }).on('error', () => undefined);
  const load = async () => {
    const target = await open();
    const { mount, only, beforeWriting } = target;
    const request = {
      server: dump.database,
      dump: { chunks: input, bytes: total },
      within: mount.target,
      only,
      beforeWriting,
      fallback: fallbackOf(dump, source),
      isLenient: isLenient(choices),
    };
    return withLoadContainer(dump, target, context.signal, (container) =>
      restoreDatabase(container, request, context),
    );
  };
  const outcome = load()
    .catch(asError)
    .finally(() => input.destroy());
  let done = 0;
  return {
    async write(chunk) {
      context.progress({
        phase: `Loading ${dump.id}`,
        done: (done += chunk.length),
        total,
        unit: 'bytes',
      });
      if (!input.destroyed && !input.write(Buffer.from(chunk))) await untilWritable(input);
    },
    async end(summary) {
      try {
        assertContentUnchanged(dump.id, summary, checked);
        input.end();
      } catch (error) {
        input.destroy(asError(error));
      }
      await onDone(await outcome);
    },
    async abort(error) {
      input.destroy(error);
      await outcome;
      await onDone(error);
    },
  };
}

/** Runs work with a container that has the stopped server's data, and what else the server mounts. */
export async function withLoadContainer<T>(
  dump: DatabaseDump,
  { host, mount, Env, only, ...server }: LoadTarget,
  signal: AbortSignal,
  work: (container: TemporaryContainer) => Promise<T>,
): Promise<T> {
  const wanted = otherMounts(server.mounts, mount.target).filter(({ target }) =>
    isNeeded(target, dump),
  );
  const files = wanted.filter((other) => 'content' in other);
  const stores = wanted.flatMap((other) => ('content' in other ? [] : other));
  const others = await existingMounts(host, stores, signal);
  const scratch = only ? [{ temporary: 'volume', target: SCRATCH_MOUNT } as const] : [];
  const secrets = files.some(({ isSecret }) => isSecret) ? [SECRETS_MOUNT] : [];
  const mounts = [{ ...mount, writable: true }, ...others, ...scratch, ...secrets];
  return withDatabaseContainer(host, { mounts, Env }, signal, async (container) => {
    await writeServiceFiles(container, files, signal);
    return work(container);
  });
}

/** A log needs only the server's archive, which shows the timelines that were used. */
function isNeeded(mountTarget: string, { database }: DatabaseDump): boolean {
  const archive = database.settings['timeline_archive'];
  return !isLog(database) || (archive !== undefined && isWithin(archive, mountTarget));
}

/** The engine creates no container with a mount that is missing, and the dump may not need it. */
async function existingMounts(
  { engine, helpers }: ImageHost,
  mounts: readonly DataMount[],
  signal: AbortSignal,
): Promise<DataMount[]> {
  const paths = new PathReader(helpers, signal);
  const exists = async (mount: DataMount) => {
    if ('folder' in mount) {
      const status = await paths.status(mount.folder);
      return status.state === 'exists' && status.type !== 'special';
    }
    const request = { purpose: `look at volume ${mount.volume}`, signal };
    return succeeds(
      callEngine(engine, (docker) => docker.getVolume(mount.volume).inspect(), request),
    );
  };
  const existing: DataMount[] = [];
  for (const mount of mounts) if (await exists(mount)) existing.push(mount);
  return existing;
}
