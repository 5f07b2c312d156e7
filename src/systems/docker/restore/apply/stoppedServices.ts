import * as z from 'zod';
import { coreErrors } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import type { NodeEngine } from '../../cluster/engines';
import { swarmErrors } from '../../cluster/errors';
import { stopService, restartService } from '../../cluster/stoppedServices';
import { isHelperContainer, removeEngineObject } from '../../cluster/helperContainers';
import type { Journal } from '../../../shared/journal';
import { beginRunJournal, type StoppedService } from '../../cluster/runJournal';
import { containerSchema } from '../../cluster/apiSchemas';
import type { DockerEngine } from '../../engine/engine';
import { isStatus } from '../../engine/errors';
import { textAt } from '../../../shared/jsonValues';
import { findDefinition } from '../../archive/layout';
import type { DockerConnections } from '../../connections';
import { listTasks } from '../../data/volumes';
import type { LiveTarget } from '../target';
import { poll } from './changeTask';

/** The time limit for starting a service, which also runs after a cancel. */
const START_TIMEOUT_MS = 60_000;
/** The states of containers that are not running and will not run again. */
const ENDED_STATES = new Set(['created', 'exited', 'dead']);

/**
 * The services that a restore stops while it replaces what they use. Each is recorded in a journal first, so that the
 * next run restarts it if this one is killed.
 */
export class StoppedServices {
  readonly #stopped = new Map<string, { entry: StoppedService; manager: DockerEngine }>();
  #journal: Journal<StoppedService> | undefined;

  constructor(
    private readonly swarm: DockerConnections,
    private readonly context: RunContext,
  ) {}

  get names(): string[] {
    return [...this.#stopped.keys()];
  }

  /**
   * Scales services to zero, and waits until their tasks are marked for shutdown.
   *
   * @throws `core.planChanged` if a service is gone; `swarm.busy` if another run has stopped it
   */
  async stop(names: readonly string[], { target, reached }: LiveTarget): Promise<void> {
    const { signal, log, progress } = this.context;
    for (const name of names.filter((one) => !this.#stopped.has(one))) {
      const service = findDefinition(target.definitions, 'service', name);
      const id = textAt(service?.value, 'ID');
      const manager = reached.manager?.engine;
      if (id === undefined || manager === undefined) {
        throw coreErrors.planChanged({ message: `The service ${name} no longer exists.` });
      }
      progress({ phase: `Stopping service ${name}` });
      const journal = (this.#journal ??= await beginRunJournal(
        this.swarm.journals,
        'restore',
        log,
      ));
      const record = async (entry: StoppedService): Promise<void> => {
        await journal.add(entry);
        this.#stopped.set(name, { entry, manager });
      };
      await stopService(manager, id, { since: journal.since, by: journal.run }, record, signal);
      log.info(`Service ${name} is stopped.`);
      const isDone = async () => {
        const tasks = await listTasks(manager, signal, id);
        const running = tasks.some(({ DesiredState }) =>
          /^(running|ready)$/.test(DesiredState ?? ''),
        );
        return running ? undefined : true;
      };
      await this.#wait(isDone, `the tasks of service ${name}`);
    }
  }

  /**
   * Waits until no container uses a volume. The engine also counts exited containers, so those of tasks are deleted.
   */
  async waitUntilUnused({ engine }: NodeEngine, volume: string): Promise<void> {
    const { signal } = this.context;
    const filters = JSON.stringify({ volume: [volume] });
    const request = { purpose: 'see who uses a volume', query: { all: true, filters }, signal };
    const isFree = async () => {
      const users = (
        await engine.json('/containers/json', request, z.array(containerSchema))
      ).filter(
        ({ Labels, Mounts }) =>
          !isHelperContainer(Labels) && Mounts?.some(({ Name }) => Name === volume),
      );
      for (const { Id, State, Labels } of users) {
        const isTask = Labels?.['com.docker.swarm.task.id'] !== undefined;
        if (!isTask || !ENDED_STATES.has(State ?? '')) continue;
        await removeEngineObject(engine, `/containers/${Id}`).catch((error: unknown) => {
          // The engine is already deleting the container.
          if (!isStatus(error, 409)) throw error;
        });
      }
      return users.length === 0 ? true : undefined;
    };
    await this.#wait(isFree, `the containers that use volume ${volume}`);
  }

  /** Waits until no task of these services runs on an engine. */
  async waitUntilEnded({ engine }: NodeEngine, services: readonly string[]): Promise<void> {
    const request = { purpose: 'list its containers', signal: this.context.signal };
    const haveEnded = async () => {
      const running = await engine.json('/containers/json', request, z.array(containerSchema));
      const names = running.map(({ Labels }) => Labels?.['com.docker.swarm.service.name'] ?? '');
      return names.some((name) => services.includes(name)) ? undefined : true;
    };
    await this.#wait(haveEnded, `the tasks of ${services.join(', ')}`);
  }

  /** Restarts a service with its previous number of tasks. A service that was updated meanwhile is not changed. */
  async start(name: string): Promise<void> {
    const stopped = this.#stopped.get(name);
    const journal = this.#journal;
    if (stopped === undefined || journal === undefined) return;
    const { entry, manager } = stopped;
    await restartService(manager, entry, journal.run, AbortSignal.timeout(START_TIMEOUT_MS));
    await journal.drop(entry.id);
    this.#stopped.delete(name);
    this.context.log.info(`Service ${name} was started again.`);
  }

  /** Restarts all services that are still stopped. Failures are left to the next run. */
  async close(): Promise<void> {
    for (const name of this.names) {
      await this.start(name).catch((error: unknown) => {
        this.context.log.error(`Service ${name} could not be started again: ${String(error)}`);
      });
    }
    if (this.#stopped.size === 0) await this.#journal?.clear();
    else this.#journal?.leaveForCleanup();
  }

  async #wait(isDone: () => Promise<true | undefined>, subject: string): Promise<void> {
    const seconds = this.swarm.connection.timeouts.drain;
    if ((await poll(isDone, { seconds, signal: this.context.signal })) !== undefined) return;
    throw swarmErrors.notDrained({
      message: `After ${seconds} seconds, ${subject} had not stopped.`,
    });
  }
}
