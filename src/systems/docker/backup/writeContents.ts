import { isClusterBackupError } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { beginRunJournal } from '../helperContainers/runJournal';
import type { DockerEngine } from '../engine/engine';
import type { SwarmArchiveWriter } from '../archive/archiveWriter';
import { dataOf, type Definition, contentFolders, imagesOf } from '../archive/layout';
import type { DockerConnections } from '../cluster/connections';
import type { IncrementalPlan } from '../data/incremental/backup/incrementalPlan';
import { saveData } from './saveIncremental';
import { ContentSpool } from '../data/pause/contentSpool';
import { PausingReader } from '../data/pause/pausingReader';
import type { SqlitePause } from '../data/pause/sqlitePause';
import type { DatabaseWatch } from './databaseWatch';
import type { BackupPlan } from './backupPlan';
import { ContentCopier } from './contentCopier';
import { contentFolderOf, contentsText } from '../data/contents';
import { writeServiceParts, type ServiceParts } from './serviceParts';

/** How a safety backup reads data that programs use. */
export interface SafetyStop {
  begin: () => Promise<void>;
  /** Call it after the stop, because the head has the files of projects. */
  writeHead: () => Promise<void>;
}

interface Writing {
  stop: SafetyStop | undefined;
  connections: DockerConnections;
  plan: BackupPlan;
  archive: SwarmArchiveWriter;
  reader: ContentCopier;
  /** Undefined for a live backup. */
  quiet: PausingReader | undefined;
  /** Undefined for a safety backup and a comparison. */
  sqlite: SqlitePause | undefined;
  note: (text: string) => void;
  /** Records that contents of a consistent backup may have been written to. */
  markLive: (volumes: readonly Definition[], reason: string) => void;
}

/** Writes the contents of volumes, mounted folders, dumps, images and the Raft state. */
export async function writeContents(
  connections: DockerConnections,
  plan: BackupPlan,
  archive: SwarmArchiveWriter,
  context: RunContext,
  note: (text: string) => void,
  { stop, databases }: { stop: SafetyStop | undefined; databases: DatabaseWatch | undefined },
): Promise<{
  /** The errors of the contents that could not be read, by ID. */
  failed: ReadonlyMap<string, Error>;
  /** The IDs of volumes in a consistent backup that may have been written to while they were read. */
  live: string[];
  /** The files in folders that look like keys. */
  keyFiles: readonly string[];
}> {
  const { engineOf, rules, pauseRules, sizes, raft, incremental, serviceParts } = plan;
  const limitSeconds = incremental?.pauseSeconds ?? connections.connection.timeouts.pause;
  const journal = await beginRunJournal(connections.journals, 'backup', context.log);
  const helpers = (engine: DockerEngine) => reader.helpersOn(engine);
  const pausing = { connections, engineOf, helpers, limitSeconds, note };
  const quiet = rules && new PausingReader({ ...pausing, rules, sizes }, context);
  // It reads single files, so the sizes of the places do not count.
  const forSqlite =
    pauseRules &&
    new PausingReader(
      { ...pausing, rules: pauseRules, sizes: Promise.resolve(new Map()) },
      context,
    );
  const sqlite = databases?.sqlitePause(forSqlite && { reader: forSqlite, limit: limitSeconds });
  const reader = new ContentCopier(archive, journal.run, connections, context, note, sqlite);
  const live: string[] = [];
  const markLive: Writing['markLive'] = (all, reason) => {
    const volumes = all.filter(({ id }) => !reader.failed.has(id));
    if (volumes.length === 0) return;
    live.push(...volumes.map(({ id }) => id));
    for (const volume of volumes) archive.readLive(contentFolderOf(volume), reason);
    note(`Read live: ${contentsText(volumes)}. ${reason}`);
  };
  const writing = { connections, plan, archive, reader, quiet, sqlite, note, markLive, stop };
  try {
    await databases?.listContainers(context);
    const writeParts = async (parts: Partial<Pick<ServiceParts, 'dumps' | 'images'>>) => {
      const some = { ...serviceParts, dumps: [], images: [], ...parts };
      for (const [id, reason] of await writeServiceParts(some, plan.engines, archive, context)) {
        reader.failed.set(id, new Error(reason));
        note(`Left out: ${id}. ${reason}`);
      }
    };
    const { dumps, images } = serviceParts;
    const inFile = contentFolders(plan.manifest);
    const at = inFile.indexOf(imagesOf(plan.manifest)[0]?.folder ?? '');
    const areImagesFirst = at === 0 && incremental === undefined && stop === undefined;
    if (areImagesFirst) await writeParts({ images });
    if (incremental === undefined) await copyToArchive(writing, context);
    else await saveToRepositories(writing, incremental, context);
    if (incremental === undefined) await writeParts({ dumps });
    if (at >= 0 && !areImagesFirst) await writeParts({ images });
    if (raft !== undefined) await reader.copyRaftFolder(raft.engine, raft.path);
    await Promise.all([quiet?.waitUntilHealthy(), forSqlite?.waitUntilHealthy()]);
  } finally {
    await Promise.all([quiet?.close(), forSqlite?.close()]);
    const clean = await reader.close();
    if (clean) await journal.clear();
    else journal.leaveForCleanup();
  }
  return { failed: reader.failed, live, keyFiles: reader.keyFiles };
}

async function copyToArchive(
  { connections, plan: { groups, engineOf }, archive, reader, quiet, markLive, stop }: Writing,
  context: RunContext,
): Promise<void> {
  if (stop !== undefined) {
    for (const one of groups.flatMap(({ volumes }) => volumes)) {
      await reader.prepare(engineOf(one), one);
    }
    await stop.begin();
    await stop.writeHead();
  }
  for await (const group of quiet?.split(groups) ?? groups) {
    if (quiet === undefined) {
      await reader.copyVolumes(group.volumes, engineOf);
      continue;
    }
    // Prepare as much as possible before any container is paused.
    for (const volume of group.volumes) await reader.prepare(engineOf(volume), volume);
    const buffered = ContentSpool.open(archive, connections.openTempFile, context.log);
    const liveReason = await quiet
      .read(group, (done, isPaused) => {
        // Without room in the spool, contents reach the archive during the pause.
        archive.skipCompressionWhile(isPaused);
        const buffer = buffered?.whilePaused(isPaused);
        return reader.copyVolumes(group.volumes, engineOf, { done, buffer, isPaused: isPaused() });
      })
      .finally(() => buffered?.close());
    if (liveReason !== undefined) markLive(group.volumes, liveReason);
  }
}

async function saveToRepositories(
  { connections, plan, archive, reader, quiet, sqlite, note, markLive, stop }: Writing,
  incremental: IncrementalPlan,
  context: RunContext,
): Promise<void> {
  const helpers = (engine: DockerEngine) => reader.helpersOn(engine);
  const { name: cluster } = connections.cluster;
  const pausing = quiet && { reader: quiet, limitSeconds: incremental.pauseSeconds, cluster, note };
  const backup = { plan, incremental, helpers, pausing, sqlite, stopPrograms: stop?.begin };
  const { stored, failed, live } = await saveData(backup, context);
  await stop?.begin();
  await stop?.writeHead();
  for (const [id, error] of failed) reader.failed.set(id, error);
  for (const error of new Set(failed.values())) {
    const ids = [...failed].flatMap(([id, one]) => (one === error ? id : []));
    const next = isClusterBackupError(error) ? ` ${error.next}` : '';
    note(`Left out: ${truncatedListText(ids)}. ${error.message}${next}`);
  }
  for (const { volumes, reason } of live) markLive(volumes, reason);
  const incomplete = dataOf(plan.manifest).flatMap(({ id, folder }) => {
    const message = failed.get(id)?.message;
    return message === undefined ? [] : { folder, message };
  });
  archive.incremental(stored, incomplete);
}
