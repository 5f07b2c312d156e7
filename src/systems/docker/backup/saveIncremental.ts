import { hasCode, throwIfCancelled } from '../../../core/errors';
import type { IncrementalData } from '../../../core/model/incrementalData';
import type {
  ComparedPlace,
  NodeRepository,
  Progress,
  ProgressUpdate,
  RunContext,
} from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
import { afterAll } from '../../../core/util/afterAll';
import { type DataStore, type Stage, backUpData } from '../../../databases/backup/backUpData';
import { storeKey, type Preparation } from '../cluster/preparation';
import type { HelperContainers } from '../helperContainers/helperContainers';
import type { DockerEngine } from '../engine/engine';
import type { BackupPlan } from './backupPlan';
import { isDataInUse } from './stoppedData';
import { dumpOutput, dumpTaskOf } from '../data/dumps/dumpOutput';
import type { IncrementalPlan } from '../data/incremental/backup/incrementalPlan';
import { NodeBackup, type Pausing, type SavedData } from '../data/incremental/backup/nodeBackup';
import type { SqlitePause } from '../data/pause/sqlitePause';
import { imageId } from '../archive/layout';
import { layoutOf } from '../archive/versions';
import { imageTar, recordOfStopped } from './serviceParts';
import type { VolumeGroup } from '../data/pause/volumeGroups';
import { machinePathOf } from '../objects/folders/folder';

interface DataBackup {
  plan: BackupPlan;
  incremental: IncrementalPlan;
  helpers: (engine: DockerEngine) => HelperContainers;
  /** Of the restore for which a safety backup is made. */
  preparation: Preparation;
  pausing: Pausing | undefined;
  sqlite: SqlitePause | undefined;
  /** Stops the programs for a safety backup. */
  stopPrograms: (() => Promise<void>) | undefined;
}

type RepositoryOf = (node: string) => Promise<NodeRepository>;

/**
 * Stores a backup's volumes, mounted folders, dumps and large images in the repositories of their nodes.
 *
 * @throws if a repository can't be written, or restic could store nothing
 */
export async function saveData(
  backup: DataBackup,
  context: RunContext,
): Promise<Pick<SavedData, 'failed' | 'live'> & { stored: IncrementalData }> {
  const { repositories, bucket } = backup.incremental;
  const data: SavedData = { contents: new Map(), failed: new Map(), live: [], added: 0 };
  const opened = new Map<string, NodeRepository>();
  const repositoryOf: RepositoryOf = async (node) => {
    const repository = opened.get(node) ?? (await repositories.open(node, bucket, context));
    opened.set(node, repository);
    return repository;
  };
  const { serviceParts, engines, manifest } = backup.plan;
  const { dumps, servers, stoppedDumps, images, tasks } = serviceParts;
  // Only the engine has a command's output and an image's tar, so these pass through this machine.
  const saveStream = async (
    id: string,
    open: () => [node: string, bytes: AsyncIterable<Buffer>],
    fail: (error: Error) => unknown = (error) => data.failed.set(id, error),
  ) => {
    try {
      const [node, bytes] = open();
      const saved = await (await repositoryOf(node)).saveStream(id, bytes, context.signal);
      for (const content of saved.contents) data.contents.set(content.id, content);
      data.added += saved.added;
    } catch (error) {
      throwIfCancelled(context.signal);
      fail(asError(error));
    }
  };
  const store: DataStore = {
    async storeOwnDumps() {
      for (const dump of dumps)
        await saveStream(dump.id, () => {
          const task = dumpTaskOf(dump, tasks);
          const [node = ''] = [...engines].find(([, engine]) => engine === task.engine) ?? [];
          return [node, dumpOutput(dump, task, context)];
        });
    },
    async storeStreams(streams) {
      for (const stream of streams) {
        const node = servers.find((server) => server.backup === stream.server)?.node ?? '';
        await saveStream(
          stream.id,
          () => [node, stream.read(context)],
          (error) => (stream.failure = error),
        );
      }
    },
    storePlaces: (stage) => saveNodes(backup, stage, repositoryOf, data, context),
  };
  await backUpData(
    servers.map((server) => server.backup),
    store,
    context,
  );
  for (const dump of stoppedDumps) {
    await backup.stopPrograms?.();
    await saveStream(
      dump.id,
      () => [recordOfStopped(dump).node, dump.read(context)],
      (error) => {
        throw error;
      },
    );
  }
  for (const image of layoutOf(manifest).images === 'inRepositories' ? images : [])
    await saveStream(imageId(image.name), () => [
      image.nodes[0] ?? '',
      imageTar(image, engines, context),
    ]);
  const { failed, live, added } = data;
  const contents = [...data.contents.values()];
  const failure = [...failed.values()].find((error) => hasCode(error, /^restic\./));
  if (contents.length === 0 && failure !== undefined) throw failure;
  const used = [...opened.values()]
    .map(({ ref }) => ref)
    .filter(({ name }) => contents.some(({ repository }) => repository === name));
  return { failed, live, stored: { repositories: used, contents, added } };
}

/** All nodes work at once. An error that concerns the whole backup stops the others. */
async function saveNodes(
  {
    plan,
    incremental: { image, bucket },
    helpers,
    preparation,
    pausing,
    sqlite,
    stopPrograms,
  }: DataBackup,
  stage: Stage,
  repositoryOf: RepositoryOf,
  data: SavedData,
  context: RunContext,
): Promise<void> {
  if (plan.staged[stage].length === 0) return;
  const stop = new AbortController();
  const signal = AbortSignal.any([context.signal, stop.signal]);
  const progressOf = jointProgress(context.progress);
  const nodes = [...plan.engines].flatMap(([node, engine]) => {
    const groups = plan.staged[stage].filter(
      ({ volumes: [one] }) => one && plan.engineOf(one) === engine,
    );
    return groups.length === 0 ? [] : { node, engine, groups };
  });
  const jointStop = stopPrograms && {
    readsAhead: await isDataInUse(plan, signal),
    begin: afterAll(nodes.length, stopPrograms),
  };
  const saveNode = async ({ node, engine, groups }: (typeof nodes)[number]) => {
    const needsNetwork = bucket !== undefined;
    const writer = preparation.writers.get(engine.where);
    const host = {
      node,
      engine,
      helpers: helpers(engine),
      image,
      needsNetwork,
      shared: writer?.needsNetwork === needsNetwork ? writer.shared : undefined,
    };
    const own = { ...context, signal, progress: progressOf(node) };
    const backup = new NodeBackup(host, await repositoryOf(node), data, own, sqlite);
    await (jointStop
      ? backup.runWithStop(groups, {
          ...jointStop,
          compared: comparedIn(groups, engine, preparation),
        })
      : backup.run(groups, pausing));
  };
  await Promise.all(nodes.map((one) => saveNode(one).catch((error: unknown) => stop.abort(error))));
  throwIfCancelled(context.signal);
  if (stop.signal.aborted) throw asError(stop.signal.reason);
}

function comparedIn(
  groups: readonly VolumeGroup[],
  engine: DockerEngine,
  { compared }: Preparation,
) {
  const found = new Map<string, ComparedPlace>();
  for (const place of groups.flatMap(({ volumes }) => volumes)) {
    const store =
      place.kind === 'folder' ? { folder: machinePathOf(place) } : { volume: place.name };
    const comparison = compared.get(storeKey(engine, store));
    if (comparison !== undefined) found.set(place.id, comparison);
  }
  return found;
}

/** Adds up the bytes of several nodes, whose own figures would take turns. */
function jointProgress(progress: Progress): (node: string) => Progress {
  const latest = new Map<string, ProgressUpdate>();
  const sum = (field: 'done' | 'total') =>
    [...latest.values()].reduce((bytes, update) => bytes + (update[field] ?? 0), 0);
  return (node) => (update) => {
    if (update.unit === 'bytes') latest.set(node, update);
    const phase = `Reading the data on ${latest.size} nodes`;
    progress(
      latest.size < 2 ? update : { phase, done: sum('done'), total: sum('total'), unit: 'bytes' },
    );
  };
}
