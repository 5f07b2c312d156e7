import { throwIfCancelled, messageOf } from '../../core/errors';
import type { Log, RunContext } from '../../core/ports';
import type { NodeEngine } from '../shared/docker/cluster/engines';
import { removeLeftovers } from '../shared/docker/cluster/helperContainers';
import { EngineStatusError } from '../shared/docker/engine/errors';
import type { UcpConnections } from './connections';
import { ucpErrors } from './errors';
import type { InspectedContainer } from './installed';
import {
  resumeRuns,
  startParts,
  ProductJournal,
  readProductRuns,
  removeSecondPhase,
} from './leftovers';
import { ProductContainer, busyText, productContainer, runOf } from './productContainer';
import type { ProductCommand } from './productContainer';

/** The cleanups that are in progress in this process, by run ID. */
const ending = new Map<string, Promise<void>>();

/** How often to try to get the container's name. */
const TRIES = 3;

/** Cleans up once after a run, however it ended, including a cancellation. */
export class RunEnd {
  /** Resolves when the cleanup is finished. */
  readonly tidied: Promise<void>;
  /** A sentence for each UCP container that could not be started again. */
  readonly problems: string[] = [];
  /** Whether UCP uses a second container, which must be removed too. */
  hasSecondPhase = false;
  #begun = false;
  #over: () => void = () => undefined;

  constructor(
    private readonly on: NodeEngine,
    private readonly container: ProductContainer,
    private readonly journal: ProductJournal,
    private readonly log: Log,
  ) {
    this.tidied = new Promise((resolve) => (this.#over = resolve));
  }

  /** Removes the container, and restarts the containers that the run stopped. Never throws. */
  tidy(): Promise<void> {
    if (!this.#begun) {
      this.#begun = true;
      const { run } = this.journal;
      ending.set(run, this.tidied);
      void this.#tidy().finally(() => {
        ending.delete(run);
        this.#over();
      });
    }
    return this.tidied;
  }

  async #tidy(): Promise<void> {
    const { engine, node } = this.on;
    let clean = true;
    try {
      await this.container.remove();
      if (this.hasSecondPhase) await removeSecondPhase(engine);
    } catch (error) {
      clean = false;
      this.log.warn(`The container "ucp" on ${node} could not be removed: ${messageOf(error)}`);
    }
    const { problems } = await startParts(engine, this.journal.entries, this.log);
    this.problems.push(...problems);
    try {
      if (clean && problems.length === 0) await this.journal.clear();
      else this.journal.leave();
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
  command: ProductCommand,
  context: RunContext,
): Promise<{ container: ProductContainer; journal: ProductJournal }> {
  for (let tries = 1; ; tries++) {
    const { journals } = connections;
    const journal = await ProductJournal.begin(journals, command.command, on.node, context.log);
    const container = new ProductContainer(on, command, journal.run);
    try {
      if (await container.create()) return { container, journal };
    } catch (error) {
      await unmade(on, journal, error, context.log);
      throw error;
    }
    await journal.clear();
    throwIfCancelled(context.signal);
    const found = await productContainer(on, context.signal);
    if (found === undefined && tries < TRIES) continue;
    const isFree = tries < TRIES && (await makeWay(connections, found && runOf(found), context));
    if (!isFree) throw busy(on, found);
  }
}

/** Cleans up after a failed creation. If there was no response, the engine may have created the container anyway. */
async function unmade(
  { engine }: NodeEngine,
  journal: ProductJournal,
  error: unknown,
  log: Log,
): Promise<void> {
  try {
    const saidNo = [error, (error as Error).cause].some((e) => e instanceof EngineStatusError);
    if (!saidNo) await removeLeftovers(engine, journal.run, log);
    await journal.clear();
  } catch {
    // The next start cleans up.
    journal.leave();
  }
}

/** Waits for the cleanup of one of our runs, or cleans up an interrupted one. Returns false if neither applies. */
async function makeWay(
  connections: UcpConnections,
  run: string | undefined,
  context: RunContext,
): Promise<boolean> {
  if (run === undefined) return false;
  const tidied = ending.get(run);
  if (tidied !== undefined) {
    await tidied;
    return true;
  }
  const left = await readProductRuns(connections.journals);
  if (!left.some((one) => one.run === run && !one.alive)) return false;
  for (const line of await resumeRuns(connections, context)) context.log.warn(line);
  return true;
}

function busy({ node }: NodeEngine, found: InspectedContainer | undefined) {
  return ucpErrors.busy({
    message:
      found === undefined
        ? `On ${node}, containers named "ucp" keep appearing: other UCP commands are running.`
        : busyText(node, found),
  });
}
