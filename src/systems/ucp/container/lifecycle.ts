import { throwIfCancelled, messageOf } from '../../../core/errors';
import type { Log, RunContext } from '../../../core/ports';
import type { NodeEngine } from '../../docker/cluster/engines';
import { removeLeftovers } from '../../docker/helperContainers/helperContainers';
import { EngineStatusError } from '../../docker/engine/errors';
import type { UcpConnections } from '../api/connections';
import { ucpErrors } from '../errors';
import type { InspectedContainer } from '../installed';
import {
  cleanUpInterruptedRuns,
  restartUcpContainers,
  beginUcpJournal,
  type UcpCommandJournal,
  readInterruptedUcpRuns,
  removeSecondPhase,
} from './leftovers';
import {
  busyText,
  findCommandContainer,
  runIdOf,
  type UcpCommand,
  UcpCommandContainer,
} from './commandContainer';

/** The cleanups that are in progress in this process, by run ID. */
const activeCleanups = new Map<string, Promise<void>>();

/** How often to try to get the container's name. */
const MAX_ATTEMPTS = 3;

/** Cleans up once after a run, however it ended, including a cancellation. */
export class CommandCleanup {
  /** Resolves when the cleanup is finished. */
  readonly finished: Promise<void>;
  /** A sentence for each UCP container that could not be started again. */
  readonly problems: string[] = [];
  /** Whether UCP uses a second container, which must be removed too. */
  hasSecondPhase = false;
  #hasStarted = false;
  #resolveFinished: () => void = () => undefined;

  constructor(
    private readonly on: NodeEngine,
    private readonly container: UcpCommandContainer,
    private readonly journal: UcpCommandJournal,
    private readonly log: Log,
  ) {
    this.finished = new Promise((resolve) => (this.#resolveFinished = resolve));
  }

  /** Removes the container, and restarts the containers that the run stopped. Never throws. */
  cleanUp(): Promise<void> {
    if (!this.#hasStarted) {
      this.#hasStarted = true;
      const { run } = this.journal;
      activeCleanups.set(run, this.finished);
      void this.#cleanUp().finally(() => {
        activeCleanups.delete(run);
        this.#resolveFinished();
      });
    }
    return this.finished;
  }

  async #cleanUp(): Promise<void> {
    const { engine, node } = this.on;
    let clean = true;
    try {
      await this.container.remove();
      if (this.hasSecondPhase) await removeSecondPhase(engine);
    } catch (error) {
      clean = false;
      this.log.warn(`The container "ucp" on ${node} could not be removed: ${messageOf(error)}`);
    }
    const { problems } = await restartUcpContainers(engine, this.journal.entries, this.log);
    this.problems.push(...problems);
    try {
      if (clean && problems.length === 0) await this.journal.clear();
      else this.journal.leaveForCleanup();
    } catch (error) {
      this.log.warn(`A journal could not be removed: ${String(error)}`);
    }
  }
}

/**
 * Writes a journal, then creates the container. If a finished run of Cluster Backup left a container with that name, it
 * is removed first.
 *
 * @throws `ucp.busy`, `ucp.imageMissing`, `docker.*`
 */
export async function claimContainer(
  connections: UcpConnections,
  on: NodeEngine,
  command: UcpCommand,
  context: RunContext,
): Promise<{ container: UcpCommandContainer; journal: UcpCommandJournal }> {
  for (let attempt = 1; ; attempt++) {
    const { journals } = connections;
    const journal = await beginUcpJournal(journals, command.command, on.node, context.log);
    const container = new UcpCommandContainer(on, command, journal.run);
    try {
      if (await container.create()) return { container, journal };
    } catch (error) {
      await cleanUpFailedCreate(on, journal, error, context.log);
      throw error;
    }
    await journal.clear();
    throwIfCancelled(context.signal);
    const found = await findCommandContainer(on, context.signal);
    if (found === undefined && attempt < MAX_ATTEMPTS) continue;
    const isFree =
      attempt < MAX_ATTEMPTS &&
      (await freeContainerName(connections, found && runIdOf(found), context));
    if (!isFree) throw busyError(on, found);
  }
}

/** Cleans up after a failed creation. If there was no response, the engine may have created the container anyway. */
async function cleanUpFailedCreate(
  { engine }: NodeEngine,
  journal: UcpCommandJournal,
  error: unknown,
  log: Log,
): Promise<void> {
  try {
    const wasRejected = [error, (error as Error).cause].some((e) => e instanceof EngineStatusError);
    if (!wasRejected) await removeLeftovers(engine, journal.run, log);
    await journal.clear();
  } catch {
    // The next start cleans up.
    journal.leaveForCleanup();
  }
}

/** Waits for the cleanup of one of our runs, or cleans up an interrupted one. Returns false if neither applies. */
async function freeContainerName(
  connections: UcpConnections,
  run: string | undefined,
  context: RunContext,
): Promise<boolean> {
  if (run === undefined) return false;
  const cleanup = activeCleanups.get(run);
  if (cleanup !== undefined) {
    await cleanup;
    return true;
  }
  const runs = await readInterruptedUcpRuns(connections.journals);
  if (!runs.some((one) => one.run === run)) return false;
  for (const line of await cleanUpInterruptedRuns(connections, context)) context.log.warn(line);
  return true;
}

function busyError({ node }: NodeEngine, found: InspectedContainer | undefined) {
  return ucpErrors.busy({
    message:
      found === undefined
        ? `On ${node}, containers named "ucp" keep appearing: other UCP commands are running.`
        : busyText(node, found),
  });
}
