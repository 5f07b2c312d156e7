import * as z from 'zod';
import { isCancellation, messageOf } from '../../../core/errors';
import type { Log, RunContext } from '../../../core/ports';
import { listText } from '../../../text/figures';
import { callEngine } from '../../docker/engine/callEngine';
import type { NodeEngine, ReachedEngines } from '../../docker/cluster/engines';
import {
  removeEngineObject,
  removeLeftovers,
} from '../../docker/helperContainers/helperContainers';
import {
  Journal,
  journalFields,
  readInterruptedJournals,
  removeJournal,
  type StoredRun,
} from '../../shared/journal';
import {
  describeInterruptedRuns as helperRuns,
  resumeRuns as removeHelpers,
} from '../../docker/cluster/resume';
import type { DockerEngine } from '../../docker/engine/engine';
import { isStatus } from '../../docker/engine/errors';
import type { UcpConnections } from '../api/connections';
import { ucpErrors } from '../errors';
import { containerSchema, containerListSchema, containerNameOf } from '../installed';

const entrySchema = z.object({
  /** Id of the container. */
  id: z.string(),
  name: z.string(),
});
/** A UCP container that was running before a command that may stop it. */
type ContainerEntry = z.infer<typeof entrySchema>;

const journalSchema = z.object({
  ...journalFields,
  /** The UCP command. */
  command: z.string(),
  /** Host name of the manager it runs on. */
  node: z.string(),
  containers: z.array(entrySchema),
});
type RecordedUcpRun = StoredRun<z.infer<typeof journalSchema>>;

/** Records what a UCP command may leave behind on a manager: its own container, and the containers that it stopped. */
export type UcpCommandJournal = Journal<ContainerEntry>;

export function beginUcpJournal(
  folder: string,
  command: string,
  node: string,
  log: Log,
): Promise<UcpCommandJournal> {
  return Journal.begin(folder, (containers) => ({ command, node, containers }), log);
}

export function readInterruptedUcpRuns(folder: string): Promise<RecordedUcpRun[]> {
  return readInterruptedJournals(folder, journalSchema);
}

/** The timeout for requests that must also complete after a cancellation. */
const REQUEST_TIMEOUT_MS = 60_000;
/** UCP's containers are named `ucp-controller`, `ucp-kv` and so on. The command container is named `ucp`. */
const UCP_CONTAINER_NAME = /^ucp-[a-z0-9]/;

/** Lists UCP's running containers on a manager. Swarm tasks are left out, because the swarm restarts them. */
export async function listRunningUcpContainers(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<ContainerEntry[]> {
  const filters = { name: ['ucp-'], status: ['running'] };
  const request = { purpose: 'list the containers of UCP', signal };
  const list = await callEngine(
    engine,
    (docker) => docker.listContainers({ filters }),
    request,
    containerListSchema,
  );
  return list
    .filter((one) => UCP_CONTAINER_NAME.test(containerNameOf(one)))
    .filter(({ Labels }) => Labels?.['com.docker.swarm.task.id'] === undefined)
    .map((one) => ({ id: one.Id, name: containerNameOf(one) }));
}

/**
 * Starts the containers that ran before and are stopped now, even after a cancellation. Removed containers are skipped.
 *
 * @returns the names of the started containers, and a sentence for each failure
 */
export async function restartUcpContainers(
  engine: DockerEngine,
  entries: readonly ContainerEntry[],
  log: Log,
): Promise<{ started: string[]; problems: string[] }> {
  const started: string[] = [];
  const problems: string[] = [];
  for (const { id, name } of entries) {
    const request = (purpose: string) => ({
      purpose,
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    try {
      const inspectRequest = request(`look at ${name}`);
      const { State } = await callEngine(
        engine,
        (docker) => docker.getContainer(id).inspect(),
        inspectRequest,
        containerSchema,
      );
      if (State.Running === true) continue;
      await callEngine(
        engine,
        (docker) => docker.getContainer(id).start(),
        request(`start ${name}`),
      );
      started.push(name);
      log.info(`Started ${name} on ${engine.where} again.`);
    } catch (error) {
      if (isStatus(error, 404)) continue;
      problems.push(`${name} can't be started again yet: ${messageOf(error)}`);
    }
  }
  return { started, problems };
}

/*
 * Up to 3.1, UCP's `backup` starts a second container, which works on a copy of the store in a volume. It removes both
 * itself. If it is killed, both remain, and no other backup starts while the volume exists (docker/orca,
 * bootstrap/backup/backup.go and bootstrap/client/phase2.go).
 */
const SECOND_PHASE_WORKER = 'ucp-phase2';
const SECOND_PHASE_CONTAINERS = [SECOND_PHASE_WORKER, 'ucp-kv-backup'];
const SECOND_PHASE_VOLUME = 'ucp-kv-backup';

/** Removes what a killed backup left behind. */
export async function removeSecondPhase(engine: DockerEngine): Promise<void> {
  for (const name of SECOND_PHASE_CONTAINERS) {
    await removeEngineObject(engine, 'container', name, { force: true, v: true });
  }
  await removeEngineObject(engine, 'volume', SECOND_PHASE_VOLUME);
}

/**
 * Removes the leftovers of an earlier backup. Call it after the command container was created.
 *
 * @throws `ucp.busy` while the second container of another backup runs
 */
export async function clearSecondPhase(engine: DockerEngine, signal: AbortSignal): Promise<void> {
  const request = { purpose: 'look for another backup', signal };
  const worker = await callEngine(
    engine,
    (docker) => docker.getContainer(SECOND_PHASE_WORKER).inspect(),
    request,
    containerSchema,
  ).catch((error: unknown) => {
    if (isStatus(error, 404)) return undefined;
    throw error;
  });
  if (worker?.State.Running === true) {
    throw ucpErrors.busy({
      message: `On ${engine.where} the container ${SECOND_PHASE_WORKER} of another backup runs.`,
      next: `Wait until it has finished. If you no longer need that backup: docker rm --force ${SECOND_PHASE_WORKER}.`,
    });
  }
  await removeSecondPhase(engine);
}

/** Describes what interrupted runs left behind, from their journals alone. */
export async function describeInterruptedRuns(connections: UcpConnections): Promise<string[]> {
  const interrupted = await readInterruptedUcpRuns(connections.journals);
  const runs = interrupted.map(({ command, node, since, containers }) =>
    containers.length === 0
      ? `a ${command} on ${node} of ${since} was interrupted; its container has to be removed`
      : `a ${command} on ${node} of ${since} was interrupted; its container has to be removed, and ${listText(containers.map(({ name }) => name))} may be stopped`,
  );
  // Also the helper containers of interrupted downloads.
  return [...runs, ...(await helperRuns(connections.engines))];
}

/**
 * Removes the containers of interrupted runs, and starts the containers that they stopped. What fails is reported, and
 * stays in the journal for the next attempt.
 */
export async function cleanUpInterruptedRuns(
  connections: UcpConnections,
  context: RunContext,
): Promise<string[]> {
  const interrupted = await readInterruptedUcpRuns(connections.journals);
  const helpers = await removeHelpers(connections.engines, context);
  if (interrupted.length === 0) return helpers;
  const reached = await connections.engines.reach(context.signal, context.log, { anyMain: true });
  const messages: string[] = [...helpers];
  for (const run of interrupted) {
    context.progress({ phase: `Cleaning up after a ${run.command} on ${run.node}` });
    const { done, problems } = await cleanUpRun(run, reached, context);
    if (problems.length === 0) await removeJournal(run.path);
    messages.push(...done, ...problems);
  }
  return messages;
}

/** Each restore plan inspects UCP's volumes, which show whether the restore had started to write. */
const RESTORE_INTERRUPTED =
  'The restore is incomplete. Restore again: the new plan shows what is installed now.';

async function cleanUpRun(
  { run, command, node, containers }: RecordedUcpRun,
  reached: ReachedEngines,
  context: RunContext,
): Promise<{ done: string[]; problems: string[] }> {
  const on: NodeEngine | undefined = reached.all.find((one) => one.node === node);
  if (on === undefined) {
    return {
      done: [],
      problems: [
        `Could not connect to the engine of ${node}, so the containers of an interrupted ${command} are still there.`,
      ],
    };
  }
  try {
    const removed = await removeLeftovers(on.engine, run, context.log);
    // Only backups that use a second container stop other containers.
    if (command === 'backup' && containers.length > 0) await removeSecondPhase(on.engine);
    const { started, problems } = await restartUcpContainers(on.engine, containers, context.log);
    return {
      done: [
        ...(removed.containers > 0 ? [`Removed the container of a ${command} on ${node}.`] : []),
        ...(command === 'restore' ? [RESTORE_INTERRUPTED] : []),
        ...(started.length > 0 ? [`Started ${listText(started)} on ${node} again.`] : []),
      ],
      problems: problems.map((problem) => `On ${node}, ${problem}`),
    };
  } catch (error) {
    if (isCancellation(error)) throw error;
    return {
      done: [],
      problems: [`Could not clean up after a ${command} on ${node}: ${messageOf(error)}`],
    };
  }
}
