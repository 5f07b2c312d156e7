import { awaitAll } from '../../../core/util/concurrent';
import { defined } from '../../../core/util/defined';
import {
  type ClusterBackupError,
  coreErrors,
  isClusterBackupError,
  rewordError,
  hasCode,
} from '../../../core/errors';
import type { BackupRequest, BackupSource, RunContext, StoppedDump } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { addDatabases } from '../../../databases/backup/databaseAmounts';
import {
  type ServerOutcome,
  loadedIds,
  streamFailures,
} from '../../../databases/backup/serverBackup';
import { uncheckedDumpGaps } from '../../../databases/userCommand';
import {
  streamArchive,
  type SwarmArchiveWriter,
  type DatabaseSummary,
} from '../archive/archiveWriter';
import { WalkableSwarmChecker } from '../browse/walker';
import { isMountedFile } from '../objects/mountedFiles';
import { isEmptyBackup, planBackup, type BackupPlan } from './backupPlan';
import { startColdBackup } from '../swarm/raftState';
import { requestedParts } from '../inventory/scope';
import type { DockerConnections } from '../cluster/connections';
import { writeContents } from './writeContents';
import { containsPlace, withFilesReadAgain, type ArchiveHead, halfRestoredIn } from './stoppedData';
import { DatabaseWatch } from './databaseWatch';
import { findHelperGaps } from './helperGaps';
import { inventoryOf } from './inventory';
import { recordOfStopped } from './serviceParts';

/**
 * Reads all definitions, rejects an impossible request, and then streams the archive. However the stream ends, paused
 * containers are resumed. `connections.close()` waits for that, and removes what is left on the engines.
 *
 * @throws `core.unsupported`, `swarm.*`, `docker.*`
 */
export async function startBackup(
  connections: DockerConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupSource> {
  const { mode, scope } = request;
  if (mode !== 'live' && mode !== 'consistent') {
    throw coreErrors.unsupported({ message: `Docker has no backup mode "${mode}".` });
  }
  const parts = requestedParts(scope);
  if (parts.includes('raft')) {
    const { swarmFolder } = connections.connection;
    const connectError = await connections.main(context.signal).then(
      () => undefined,
      (error: unknown) => {
        if (!isClusterBackupError(error) || error.category === 'cancelled') throw error;
        return error;
      },
    );
    if (connectError !== undefined) {
      // Dumps and images belong to definitions and volumes.
      const needsEngine = parts.includes('definitions') || parts.includes('volumes');
      if (needsEngine || swarmFolder === undefined) throw withColdBackupHint(connectError);
      return startColdBackup(connections, swarmFolder, context);
    }
  }
  context.progress({ phase: 'Reading the definitions' });
  const plan = await planBackup(connections, { ...request, mode }, context);
  return streamBackup(connections, plan, request, context);
}

/** Extends the error for an unreachable engine with how to back up the Raft state of a stopped engine. */
function withColdBackupHint(error: ClusterBackupError): ClusterBackupError {
  const cold =
    'To copy the Raft state while the engine is stopped, back up only this part (`--part raft --no-part definitions ' +
    '--no-part volumes`), with `swarmFolder` set in the cluster’s entry.';
  return rewordError(error, ({ next }) => ({ next: `${next} ${cold}` }));
}

function safetyBackupError(cause: Error): Error {
  if (!hasCode(cause, 'swarm.changedMeanwhile')) return cause;
  const next = 'Stop the project or the services that write to it, then restore again.';
  return rewordError(cause, () => ({ next }));
}

function streamBackup(
  connections: DockerConnections,
  plan: BackupPlan,
  { encryption, purpose, standstill, knownDatabases }: BackupRequest,
  context: RunContext,
): BackupSource {
  const notes = [...plan.manifest.notes];
  const incomplete = [...plan.incomplete];
  const lose = (id: string, reason: string) => {
    incomplete.push(id);
    notes.push(`Left out: ${id}. ${reason}`);
  };
  for (const place of new Set(standstill?.places)) {
    if (!containsPlace(plan, place) && !incomplete.includes(place))
      lose(place, 'It is excluded, or was not found.');
  }
  // No restore follows an incomplete safety backup, so nothing is stopped for it.
  const needsStop =
    incomplete.length === 0 && (plan.groups.length > 0 || plan.definitions.some(isMountedFile));
  let readLive: ReadonlyMap<string, string> = new Map();
  let helperGaps: BackupSource['gaps'] = [];
  const databases = purpose
    ? undefined
    : new DatabaseWatch(plan, connections.connection, knownDatabases);
  const { stream, checker, done, uncompressedBytes } = streamArchive(
    context,
    async (archive, run) => {
      const { dumps, images, secrets, stoppedDumps } = plan.serviceParts;
      const stop =
        standstill && needsStop
          ? {
              begin: () => standstill.begin(),
              writeHead: async () =>
                writeHead(archive, plan, await withFilesReadAgain(connections, plan, lose, run)),
            }
          : undefined;
      if (stop === undefined) await writeHead(archive, plan, { ...plan, secrets });
      if (stop || plan.raft || plan.groups.length + dumps.length + images.length > 0) {
        const note = (text: string) => notes.push(text);
        const [{ failed, live, keyFiles }, gaps] = await awaitAll([
          writeContents(connections, plan, archive, run, note, { stop, databases }),
          purpose ? [] : findHelperGaps(connections, plan, run),
        ]);
        helperGaps = gaps;
        if (encryption?.kind === 'none' && keyFiles.length > 0) notes.push(keyFilesNote(keyFiles));
        readLive = live;
        incomplete.push(...failed.keys());
        const [reason] = failed.values();
        const isLost =
          failed.size ===
          plan.groups.flatMap(({ volumes }) => volumes).length + (plan.raft === undefined ? 0 : 1);
        if (reason !== undefined && isLost && isEmptyBackup(plan.definitions, [], undefined))
          throw purpose === 'safety' ? safetyBackupError(reason) : reason;
      }
      const outcomes = databases?.outcomes(readLive) ?? [];
      const { missing, warnings } = streamFailures(outcomes);
      for (const [id, { message }] of missing) lose(id, message);
      notes.push(...warnings);
      await archive.finish(
        context.clock.now(),
        summarizeDatabases(outcomes, stoppedDumps, incomplete),
      );
    },
    new WalkableSwarmChecker(),
  );
  connections.keepOpenUntil(done);
  return {
    stream,
    checker,
    ...defined({ systemVersion: plan.version, folders: plan.folders }),
    ...(plan.manifest.swarm?.id && { origin: { clusterId: plan.manifest.swarm.id } }),
    get size() {
      return plan.size();
    },
    get uncompressedBytes() {
      return uncompressedBytes();
    },
    notes,
    incomplete,
    get gaps() {
      const dumps = purpose ? [] : plan.serviceParts.dumps;
      const unchecked = dumps.flatMap(({ id, isUnchecked }) => (isUnchecked ? id : []));
      return [...uncheckedDumpGaps(unchecked), ...(helperGaps ?? [])];
    },
    halfRestored: halfRestoredIn(plan),
    get readLive() {
      return [...readLive.keys()];
    },
    async inventory(read) {
      const found = await databases?.inventory(readLive, incomplete, context);
      const inventory = await inventoryOf(connections, plan, read, context, found);
      // The helpers are removed while the backup is saved. Repositories may still need theirs.
      if (!purpose && plan.incremental === undefined) connections.dismissHelpers();
      return {
        ...inventory,
        isUnread: addDatabases(inventory.stored, databases?.outcomes(readLive) ?? []),
      };
    },
    hasMissedPause: (found) => databases?.hasMissedPause(found) === true,
  };
}

function summarizeDatabases(
  outcomes: readonly ServerOutcome[],
  stoppedDumps: readonly StoppedDump[],
  incomplete: readonly string[],
): DatabaseSummary {
  if (outcomes.length + stoppedDumps.length === 0) return {};
  const tables = outcomes.flatMap(({ server: { id, dump } }) =>
    dump?.contents && dump.isStored ? [[id, dump.contents] as const] : [],
  );
  const stopped = stoppedDumps.map((dump) => [dump.id, recordOfStopped(dump).contents] as const);
  const unneeded = outcomes
    .flatMap(({ server }) => server.streams)
    .flatMap(({ id, isStored }) => (isStored || incomplete.includes(id) ? [] : id));
  return {
    databases: Object.fromEntries([...tables, ...stopped]),
    loads: loadedIds(outcomes),
    ...(unneeded.length > 0 && { unneeded }),
  };
}

async function writeHead(
  archive: SwarmArchiveWriter,
  plan: BackupPlan,
  { definitions, secrets }: ArchiveHead,
): Promise<void> {
  const halfRestored = halfRestoredIn(plan);
  await archive.manifest({ ...plan.manifest, ...(halfRestored.length > 0 && { halfRestored }) });
  for (const definition of definitions) await archive.definition(definition);
  for (const [id, value] of secrets) await archive.secret(id, value);
  for (const { name, yaml } of plan.stacks) await archive.stack(name, yaml);
}

function keyFilesNote(files: readonly string[]): string {
  return `These files look like keys, and are stored without encryption: ${truncatedListText(files, 3)}. Encrypt the backups, or exclude the files.`;
}
