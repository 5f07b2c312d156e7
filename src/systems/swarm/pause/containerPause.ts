import { randomUUID } from 'node:crypto';
import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { counted, listText } from '../../../text/figures';
import type { HelperContainers } from '../../shared/docker/cluster/helperContainers';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import type { EngineTarget } from '../../shared/docker/engine/target';
import { pauseContainer, unpauseContainer, type RunningContainer } from './containers';
import type { PauseGuard } from './guard';
import { recordLabel, unpauseCommand } from './records';
import { settingFor } from './tooLong';

/** The timeout for requests that must also complete after a cancellation. */
const MUST = 30_000;

/** The engine on which containers are paused, with its helper containers and the guard. */
export interface PausePlace {
  engine: DockerEngine;
  target: EngineTarget;
  node: string;
  helpers: HelperContainers;
  guard: PauseGuard;
}

/**
 * Keeps containers of one engine paused until `end` is called, the time limit is reached, or the backup is cancelled.
 */
export class ContainerPause {
  readonly #id = randomUUID();
  readonly #paused = new Set<RunningContainer>();
  #record: string | undefined;
  #began = 0;
  #timer: NodeJS.Timeout | undefined;
  #pausing: Promise<unknown> = Promise.resolve();
  #ending: Promise<void> | undefined;
  #whenOver: (() => void) | undefined;
  #removal: Promise<void> = Promise.resolve();
  /** Why the pause ended early, as a sentence. */
  cut: string | undefined;

  private constructor(
    private readonly place: PausePlace,
    private readonly containers: readonly RunningContainer[],
    private readonly limit: number,
    private readonly context: Pick<RunContext, 'signal' | 'log'>,
  ) {}

  /**
   * Pauses containers, after recording them on the engine and getting the guard's confirmation.
   *
   * @param limitSeconds maximum duration of the pause
   * @throws if a container can't be paused; all of them are then resumed
   */
  static async begin(
    place: PausePlace,
    containers: readonly RunningContainer[],
    limit: number,
    context: Pick<RunContext, 'signal' | 'log'>,
  ): Promise<ContainerPause> {
    const pause = new ContainerPause(place, containers, limit, context);
    try {
      await pause.#begin();
    } catch (error) {
      await pause.end();
      throw error;
    }
    return pause;
  }

  /** Resumes all containers. Resolves when they run, or when the guard has taken over. */
  end(): Promise<void> {
    return (this.#ending ??= this.#end().finally(() => this.#whenOver?.()));
  }

  /** The containers run again, or are about to. */
  get isOver(): boolean {
    return this.#ending !== undefined;
  }

  /** @param listener called once, when the containers run again */
  whenOver(listener: () => void): void {
    this.#whenOver = listener;
    void this.#ending?.then(listener);
  }

  async #begin(): Promise<void> {
    const { place, containers, limit } = this;
    const { signal } = this.context;
    const named = containers.map(({ id, name }) => ({ id, name }));
    const now = Date.now();
    const record = {
      since: new Date(now).toISOString(),
      until: new Date(now + limit * 1000).toISOString(),
      containers: named,
    };
    this.#record = await place.helpers.label(recordLabel(record), signal);
    const notice = { id: this.#id, engine: place.target, containers: named, record: this.#record };
    await place.guard.announce({ ...notice, limit: limit * 1000 }, this.#unguarded, signal);
    signal.addEventListener('abort', this.#cancelled, { once: true });
    signal.throwIfAborted();
    this.#began = Date.now();
    const late = `The pause ended after ${counted(limit, 'second')}, before everything was read. ${settingFor(limit * 2)}`;
    this.#timer = setTimeout(() => this.#cutShort(late), limit * 1000);
    const pausing = Promise.allSettled(containers.map((one) => this.#pause(one)));
    this.#pausing = pausing;
    const failed = (await pausing).find(({ status }) => status === 'rejected');
    if (failed?.status === 'rejected') throw failed.reason as Error;
  }

  async #pause(container: RunningContainer): Promise<void> {
    this.#paused.add(container);
    // Not cancellable, because the container's state would then be unknown.
    const signal = AbortSignal.timeout(MUST);
    const isOurs = await pauseContainer(this.place.engine, container, signal);
    if (!isOurs) this.#paused.delete(container);
  }

  readonly #cancelled = (): void => this.#cutShort('The backup was cancelled.');
  readonly #unguarded = (): void =>
    this.#cutShort('The pause ended early, because the process that guards it ended.');

  #cutShort(why: string): void {
    if (this.#ending !== undefined) return;
    this.cut = why;
    void this.end();
  }

  async #end(): Promise<void> {
    const { place, context } = this;
    clearTimeout(this.#timer);
    context.signal.removeEventListener('abort', this.#cancelled);
    await this.#pausing;
    const paused = [...this.#paused];
    const failed: string[] = [];
    await Promise.all(
      paused.map((container) =>
        unpauseContainer(place.engine, container, AbortSignal.timeout(MUST)).catch(
          (error: unknown) => {
            failed.push(container.name);
            context.log.error(
              `Container ${container.name} on ${place.node} was not resumed: ${messageOf(error)}`,
            );
          },
        ),
      ),
    );
    if (paused.length > 0) {
      const seconds = ((Date.now() - this.#began) / 1000).toFixed(1);
      const names = listText(paused.map(({ name }) => name));
      context.log.info(`Paused ${names} on ${place.node} for ${seconds} s.`);
    }
    if (failed.length > 0) {
      place.guard.handOver(this.#id);
      context.log.error(
        `This is tried again for some minutes. By hand, on ${place.node}: ${unpauseCommand(failed)}`,
      );
      return;
    }
    place.guard.over(this.#id, this.#unguarded);
    if (this.#record === undefined) return;
    this.#removal = place.helpers.remove(this.#record).catch((error: unknown) => {
      context.log.warn(`The record of a pause on ${place.node} is still there: ${String(error)}`);
    });
  }

  /** Ends the pause, and waits until its record is removed from the engine. */
  async gone(): Promise<void> {
    await this.end();
    await this.#removal;
  }
}
