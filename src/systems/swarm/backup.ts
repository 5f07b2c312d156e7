import { defined } from '../../core/defined';
import { ClusterBackupError, coreErrors, isClusterBackupError } from '../../core/errors';
import type { BackupRequest, BackupSource, RunContext } from '../../core/ports';
import { streamArchive, type SwarmArchiveWriter } from './archive/archiveWriter';
import { isNothing, planBackup, type BackupPlan } from './backupPlan';
import { coldBackup } from './raftState';
import { ContentReader } from './contentReader';
import { Journal } from '../shared/docker/cluster/journal';
import type { DockerEngine } from '../shared/docker/engine/engine';
import { volumeFolder } from './archive/layout';
import { groupText } from './pause/groups';
import { HeldContents } from './pause/heldContents';
import { QuietReading } from './pause/quietReading';
import { partsOf } from './scope';
import type { SwarmConnections } from './connections';
import { writeServiceParts } from './services';

/**
 * Reads all definitions, rejects an impossible request, and then streams the archive. However the stream ends, paused
 * containers are resumed and nothing is left on an engine. `connections.close()` waits for that.
 *
 * @throws `core.unsupported`, `swarm.*`, `docker.*`
 */
export async function startBackup(
  connections: SwarmConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupSource> {
  const { mode, scope } = request;
  if (mode !== 'live' && mode !== 'consistent') {
    throw coreErrors.unsupported({ message: `Docker Swarm has no backup mode "${mode}".` });
  }
  const parts = partsOf(scope);
  if (parts.includes('raft')) {
    const { swarmFolder } = connections.connection;
    const silence = await connections.main(context.signal).then(
      () => undefined,
      (error: unknown) => {
        if (!isClusterBackupError(error) || error.category === 'cancelled') throw error;
        return error;
      },
    );
    if (silence !== undefined) {
      if (parts.length > 1 || swarmFolder === undefined) throw stopped(silence);
      return coldBackup(connections, swarmFolder, context);
    }
  }
  context.progress({ phase: 'Reading the definitions' });
  const plan = await planBackup(connections, mode, scope, context);
  return streamBackup(connections, plan, context);
}

/** Extends the error for an unreachable engine with how to back up the Raft state of a stopped engine. */
function stopped({ code, category, message, next }: ClusterBackupError): ClusterBackupError {
  const cold =
    'To copy the Raft state while the engine is stopped, back up only this part (`--part raft --no-part definitions ' +
    '--no-part volumes`), with `swarmFolder` set in the cluster’s entry.';
  return new ClusterBackupError({ code, category, message, next: `${next} ${cold}` });
}

function streamBackup(
  connections: SwarmConnections,
  plan: BackupPlan,
  context: RunContext,
): BackupSource {
  const notes = [...plan.manifest.notes];
  const incomplete = [...plan.incomplete];
  const readLive: string[] = [];
  const { stream, report, over } = streamArchive(context, async (archive, run) => {
    await archive.manifest(plan.manifest);
    for (const definition of plan.definitions) await archive.definition(definition);
    for (const [id, value] of plan.more.secrets) await archive.secret(id, value);
    for (const { name, yaml } of plan.stacks) await archive.stack(name, yaml);
    const { dumps, images } = plan.more;
    if (plan.groups.length + dumps.length + images.length > 0 || plan.raft !== undefined) {
      const { failed, live } = await writeContents(connections, plan, archive, run, (text) =>
        notes.push(text),
      );
      readLive.push(...live);
      incomplete.push(...failed.keys());
      const [reason] = failed.values();
      const isLost =
        failed.size === plan.manifest.volumes.length + (plan.raft === undefined ? 0 : 1);
      if (reason !== undefined && isLost && isNothing(plan.definitions, [], undefined))
        throw reason;
    }
    await archive.finish(context.clock.now());
  });
  connections.keepFor(over);
  return {
    stream,
    report,
    ...defined({ systemVersion: plan.version }),
    get size() {
      return plan.size();
    },
    notes,
    incomplete,
    readLive,
  };
}

/** Writes the contents of volumes and the Raft state to the archive. */
async function writeContents(
  connections: SwarmConnections,
  plan: BackupPlan,
  archive: SwarmArchiveWriter,
  context: RunContext,
  note: (text: string) => void,
): Promise<{
  /** The errors of the contents that could not be read, by ID. */
  failed: ReadonlyMap<string, Error>;
  /** The IDs of volumes in a consistent backup that may have been written to while they were read. */
  live: string[];
}> {
  const { engineOf, rules, sizes, groups, raft } = plan;
  const journal = await Journal.begin(connections.journals, 'backup', context.log);
  const reader = new ContentReader(archive, journal.run, connections.pauses, context, note);
  const helpers = (engine: DockerEngine) => reader.helpersOn(engine);
  const quiet =
    rules === undefined
      ? undefined
      : new QuietReading({ connections, rules, engineOf, helpers, sizes, note }, context);
  const live: string[] = [];
  try {
    for (const group of groups) {
      if (quiet === undefined) {
        await reader.volumes(group.volumes, engineOf);
        continue;
      }
      // Prepare as much as possible before any container is paused.
      for (const volume of group.volumes) await reader.prepare(engineOf(volume), volume);
      const held = HeldContents.open(archive, connections.scratch, context.log);
      const why = await quiet
        .read(group, (done, isPaused) =>
          reader.volumes(group.volumes, engineOf, done, held?.during(isPaused)),
        )
        .finally(() => held?.close());
      const volumes = group.volumes.filter(({ id }) => !reader.failed.has(id));
      if (why === undefined || volumes.length === 0) continue;
      live.push(...volumes.map(({ id }) => id));
      for (const { node = '', name } of volumes) archive.readLive(volumeFolder(node, name), why);
      note(`Read live: ${groupText(volumes)}. ${why}`);
    }
    const missing = await writeServiceParts(plan.more, plan.engines, archive, context);
    for (const [id, reason] of missing) {
      reader.failed.set(id, new Error(reason));
      note(`Left out: ${id}. ${reason}`);
    }
    if (raft !== undefined) await reader.folder(raft.engine, raft.path);
    await quiet?.healthy();
  } finally {
    await quiet?.close();
    const clean = await reader.close();
    if (clean) await journal.clear();
    else journal.leave();
  }
  return { failed: reader.failed, live };
}
