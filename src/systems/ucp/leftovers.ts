import * as z from 'zod';
import { isCancellation, messageOf } from '../../core/errors';
import type { Log, RunContext } from '../../core/ports';
import { listText } from '../../text/figures';
import type { NodeEngine, ReachedEngines } from '../shared/docker/cluster/engines';
import { remove, removeLeftovers } from '../shared/docker/cluster/helperContainers';
import {
  journalFields,
  readRuns,
  removeJournal,
  RunJournal,
  type LeftRun,
} from '../shared/docker/cluster/journal';
import {
  interruptedRuns as helperRuns,
  resumeRuns as removeHelpers,
} from '../shared/docker/cluster/resume';
import type { DockerEngine } from '../shared/docker/engine/engine';
import { isStatus } from '../shared/docker/engine/errors';
import type { UcpConnections } from './connections';
import { ucpErrors } from './errors';
import { containerSchema, listedSchema, nameOf } from './installed';

const entrySchema = z.object({
  /** Id of the container. */
  id: z.string(),
  name: z.string(),
});
/** A UCP container that was running before a command that may stop it. */
type PartEntry = z.infer<typeof entrySchema>;

const journalSchema = z.object({
  ...journalFields,
  /** The UCP command. */
  command: z.string(),
  /** Host name of the manager it runs on. */
  node: z.string(),
  containers: z.array(entrySchema),
});
type LeftProductRun = LeftRun<z.infer<typeof journalSchema>>;

/** Records what a UCP command may leave behind on a manager: its own container, and the containers that it stopped. */
export class ProductJournal extends RunJournal<PartEntry> {
  private constructor(
    folder: string,
    private readonly command: string,
    private readonly node: string,
  ) {
    super(folder);
  }

  /** Creates the journal of a run. It is on disk when this resolves. */
  static begin(folder: string, command: string, node: string, log: Log): Promise<ProductJournal> {
    return new ProductJournal(folder, command, node).begun(log);
  }

  protected override content(containers: readonly PartEntry[]): Record<string, unknown> {
    return { command: this.command, node: this.node, containers };
  }
}

/** Reads all journals, oldest first. */
export function readProductRuns(folder: string): Promise<LeftProductRun[]> {
  return readRuns(folder, journalSchema);
}

/** The timeout for requests that must also complete after a cancellation. */
const MUST = 60_000;
/** UCP's containers are named `ucp-controller`, `ucp-kv` and so on. The command container is named `ucp`. */
const PART = /^ucp-[a-z0-9]/;

/** Lists UCP's running containers on a manager. Swarm tasks are left out, because the swarm restarts them. */
export async function runningParts(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<PartEntry[]> {
  const filters = JSON.stringify({ name: ['ucp-'], status: ['running'] });
  const request = { query: { filters }, purpose: 'list the containers of UCP', signal };
  const list = await engine.json('/containers/json', request, listedSchema);
  return list
    .filter((one) => PART.test(nameOf(one)))
    .filter(({ Labels }) => Labels?.['com.docker.swarm.task.id'] === undefined)
    .map((one) => ({ id: one.Id, name: nameOf(one) }));
}

/**
 * Starts the containers that ran before and are stopped now, even after a cancellation. Removed containers are skipped.
 *
 * @returns the names of the started containers, and a sentence for each failure
 */
export async function startParts(
  engine: DockerEngine,
  entries: readonly PartEntry[],
  log: Log,
): Promise<{ started: string[]; problems: string[] }> {
  const started: string[] = [];
  const problems: string[] = [];
  for (const { id, name } of entries) {
    const request = (purpose: string) => ({ purpose, signal: AbortSignal.timeout(MUST) });
    try {
      const path = `/containers/${id}`;
      const look = request(`look at ${name}`);
      const { State } = await engine.json(`${path}/json`, look, containerSchema);
      if (State.Running === true) continue;
      await engine.json(`${path}/start`, { method: 'POST', ...request(`start ${name}`) });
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
const WORKER = 'ucp-phase2';
const CONTAINERS = [WORKER, 'ucp-kv-backup'];
const VOLUME = 'ucp-kv-backup';

/** Removes what a killed backup left behind. */
export async function removeSecondPhase(engine: DockerEngine): Promise<void> {
  for (const name of CONTAINERS) {
    await remove(engine, `/containers/${name}`, { force: true, v: true });
  }
  await remove(engine, `/volumes/${VOLUME}`);
}

/**
 * Removes the leftovers of an earlier backup. Call it after the command container was created.
 *
 * @throws `ucp.busy` while the second container of another backup runs
 */
export async function clearSecondPhase(engine: DockerEngine, signal: AbortSignal): Promise<void> {
  const request = { purpose: 'look for another backup', signal };
  const worker = await engine
    .json(`/containers/${WORKER}/json`, request, containerSchema)
    .catch((error: unknown) => {
      if (isStatus(error, 404)) return undefined;
      throw error;
    });
  if (worker?.State.Running === true) {
    throw ucpErrors.busy({
      message: `On ${engine.where} the container ${WORKER} of another backup runs.`,
      next: `Wait until it has finished. If you no longer need that backup: docker rm --force ${WORKER}.`,
    });
  }
  await removeSecondPhase(engine);
}

/** Describes what interrupted runs left behind, from their journals alone. */
export async function interruptedRuns(connections: UcpConnections): Promise<string[]> {
  const left = (await readProductRuns(connections.journals)).filter(({ alive }) => !alive);
  const runs = left.map(({ command, node, since, containers }) =>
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
export async function resumeRuns(
  connections: UcpConnections,
  context: RunContext,
): Promise<string[]> {
  const left = (await readProductRuns(connections.journals)).filter(({ alive }) => !alive);
  const helpers = await removeHelpers(connections.engines, context);
  if (left.length === 0) return helpers;
  const reached = await connections.engines.reach(context.signal, context.log, { anyMain: true });
  const said: string[] = [...helpers];
  for (const run of left) {
    context.progress({ phase: `Cleaning up after a ${run.command} on ${run.node}` });
    const { done, problems } = await finish(run, reached, context);
    if (problems.length === 0) await removeJournal(run.path, connections.journals);
    said.push(...done, ...problems);
  }
  return said;
}

/** Each restore plan inspects UCP's volumes, which show whether the restore had started to write. */
const RESTORE_CUT_OFF =
  'The restore is incomplete. Restore again: the new plan shows what is installed now.';

async function finish(
  { run, command, node, containers }: LeftProductRun,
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
    const { started, problems } = await startParts(on.engine, containers, context.log);
    return {
      done: [
        ...(removed.containers > 0 ? [`Removed the container of a ${command} on ${node}.`] : []),
        ...(command === 'restore' ? [RESTORE_CUT_OFF] : []),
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
