import { isClusterBackupError } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { type DataStore, backUpData } from '../../../databases/backup/backUpData';
import { dumpOutput, dumpTaskOf } from '../data/dumps/dumpOutput';
import type { DockerEngine } from '../engine/engine';
import { type VolumeGroup, wantsPause } from '../data/pause/volumeGroups';
import type { SwarmArchiveWriter } from '../archive/archiveWriter';
import { dataOf, type Definition, imagesOf } from '../archive/layout';
import type { DockerConnections } from '../cluster/connections';
import type { IncrementalPlan } from '../data/incremental/backup/incrementalPlan';
import { ArchiveStreams } from './archiveStreams';
import { saveData } from './saveIncremental';
import { ContentSpool } from '../data/pause/contentSpool';
import { PausingReader } from '../data/pause/pausingReader';
import type { SqlitePause } from '../data/pause/sqlitePause';
import type { DatabaseWatch } from './databaseWatch';
import type { BackupPlan } from './backupPlan';
import { ContentCopier } from './contentCopier';
import { contentFolderOf, contentsText } from '../data/contents';
import { writeImages } from './serviceParts';
import { awaitAll } from '../../../core/util/concurrent';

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
  /** Undefined if no place is read in a pause. */
  quiet: PausingReader | undefined;
  /** Undefined for a safety backup and a comparison. */
  sqlite: SqlitePause | undefined;
  note: (text: string) => void;
  /** Records that contents may have been written to, although they were to be read in a pause. */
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
  /** Why places that were to be read in a pause may have been written to, by their IDs. */
  live: ReadonlyMap<string, string>;
  /** The files in folders that look like keys. */
  keyFiles: readonly string[];
}> {
  const { engineOf, rules, pauseRules, sizes, raft, incremental, serviceParts } = plan;
  const limitSeconds = incremental?.pauseSeconds ?? connections.connection.timeouts.pause;
  const helpers = await connections.helpersFor('backup', context.log).begin();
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
  const reader = new ContentCopier(archive, helpers, connections, context, note, {
    sqlite,
    files: plan.manifest.files,
    comparisons: stop && connections.preparation.comparisons,
  });
  const live = new Map<string, string>();
  const markLive: Writing['markLive'] = (all, reason) => {
    const volumes = all.filter(({ id }) => !reader.failed.has(id));
    if (volumes.length === 0) return;
    for (const { id } of volumes) live.set(id, reason);
    for (const volume of volumes) archive.readLive(contentFolderOf(volume), reason);
    note(`Read live: ${contentsText(volumes)}. ${reason}`);
  };
  const writing = { connections, plan, archive, reader, quiet, sqlite, note, markLive, stop };
  try {
    await databases?.listContainers(context);
    const writeImagesIfDue = async () => {
      if (!imagesOf(plan.manifest).some(({ folder }) => folder === archive.nextContent)) return;
      for (const [id, reason] of await writeImages(serviceParts, plan.engines, archive, context))
        leaveOut(writing, id, new Error(reason));
    };
    await writeImagesIfDue();
    if (incremental === undefined) await copyToArchive(writing, context);
    else await saveToRepositories(writing, incremental, context);
    await writeImagesIfDue();
    if (raft !== undefined) await reader.copyRaftFolder(raft.engine, raft.path);
    await Promise.all([
      reader.finishLooks(),
      quiet?.waitUntilHealthy(),
      forSqlite?.waitUntilHealthy(),
    ]);
  } finally {
    await Promise.all([quiet?.close(), forSqlite?.close()]);
    await reader.close();
  }
  return { failed: reader.failed, live, keyFiles: reader.keyFiles };
}

function leaveOut({ reader, note }: Writing, id: string, error: Error): void {
  reader.failed.set(id, error);
  note(`Left out: ${id}. ${error.message}`);
}

async function copyToArchive(writing: Writing, context: RunContext): Promise<void> {
  const { connections, plan, archive, reader, stop } = writing;
  const { groups, staged, engineOf } = plan;
  const { dumps, servers, stoppedDumps, tasks } = plan.serviceParts;
  const places = groups.flatMap(({ volumes }) => volumes);
  const findAttributesOn = (engine: DockerEngine) =>
    reader.findAttributes(
      engine,
      places.filter((place) => engineOf(place) === engine),
    );
  const preparing = stop && reader.prepare(places, engineOf);
  await awaitAll([preparing, ...plan.withAttributes.map(findAttributesOn)]);
  if (stop !== undefined) {
    await stop.begin();
    await stop.writeHead();
  }
  const streams = new ArchiveStreams(archive, plan.manifest, connections.openTempFile, context);
  for (const dump of stoppedDumps)
    streams.add(dump.id, {
      read: () => dump.read(context),
      fail: (error) => {
        throw error;
      },
    });
  const store: DataStore = {
    storeOwnDumps() {
      for (const dump of dumps)
        streams.add(dump.id, {
          read: () => dumpOutput(dump, dumpTaskOf(dump, tasks), context),
          fail: (error) => leaveOut(writing, dump.id, error),
        });
      return streams.writeDue();
    },
    async storeStreams(all) {
      for (const stream of all) await streams.addOfServer(stream);
      await streams.writeDue();
    },
    async storePlaces(stage) {
      await copyGroups(staged[stage], writing, context);
      await streams.writeDue();
    },
  };
  await backUpData(
    servers.map(({ backup }) => backup),
    store,
    context,
  ).finally(() => streams.close());
}

async function copyGroups(
  groups: readonly VolumeGroup[],
  { connections, plan: { engineOf }, archive, reader, quiet, markLive }: Writing,
  context: RunContext,
): Promise<void> {
  for await (const group of quiet?.split(groups) ?? groups) {
    if (quiet === undefined || !wantsPause(group)) {
      const next = groups[groups.indexOf(group) + 1]?.volumes ?? [];
      await awaitAll([reader.copyVolumes(group.volumes, engineOf), reader.prepare(next, engineOf)]);
      continue;
    }
    // Prepare as much as possible before any container is paused.
    await awaitAll([reader.prepare(group.volumes, engineOf), reader.finishLooks()]);
    const buffered = ContentSpool.open(archive, connections.openTempFile, context.log);
    const liveReason = await quiet
      .read(group, (done, isPaused) => {
        // Without room in the spool, contents reach the archive during the pause.
        archive.skipCompressionWhile(isPaused);
        const buffer = buffered?.whilePaused(isPaused);
        return reader.copyVolumes(group.volumes, engineOf, { done, buffer, isPaused });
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
  const helpers = reader.helpersOn;
  const { name: cluster } = connections.cluster;
  const pausing = quiet && { reader: quiet, limitSeconds: incremental.pauseSeconds, cluster, note };
  const { preparation } = connections;
  const backup = {
    plan,
    incremental,
    helpers,
    preparation,
    pausing,
    sqlite,
    stopPrograms: stop?.begin,
  };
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
  const streams = plan.serviceParts.servers.flatMap((server) => server.backup.streams);
  const incomplete = dataOf(plan.manifest).flatMap(({ id, folder }) => {
    const message = (failed.get(id) ?? streams.find((stream) => stream.id === id)?.failure)
      ?.message;
    return message === undefined ? [] : { folder, message };
  });
  archive.incremental(stored, incomplete);
}
