import type { RunContext } from '../../../../core/ports';
import { poll } from '../../../../core/util/poll';
import type { NodeEngine } from '../../cluster/engines';
import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { conditionBetween, requiredContainers } from '../../objects/containers/order';
import { inspectContainer, startContainer } from '../containers/replace';
import { hasCompleted, healthSeconds, keepsRunning } from './dependsOn';

/** The time that a container gets to complete, if others wait for that. */
const COMPLETION_TIMEOUT_SECONDS = 900;

/** A container of the target, with the names that it has there and the state that it should have. */
export interface Member extends Definition {
  on: NodeEngine;
  /** Whether it may be run again for a container that waits for its completion. */
  mayRun: boolean;
  isRenamed: boolean;
}

/**
 * Waits for the conditions of `depends_on`, as Compose does. Its label lacks `required: false`, so a dependency counts
 * as optional if its dependant ran without it.
 */
export class StartConditions {
  /** Why a container does not meet its condition, by its ID and the condition. */
  readonly #outcomes = new Map<string, Promise<string | undefined>>();
  readonly #unstarted = new Set<Definition>();

  constructor(
    private readonly members: readonly Member[],
    private readonly context: Pick<RunContext, 'signal' | 'progress'>,
  ) {}

  /** Records that a container that should run does not. */
  markUnstarted(member: Member): void {
    this.#unstarted.add(member);
  }

  isUnstarted(member: Member): boolean {
    return this.#unstarted.has(member);
  }

  /** Returns why a container can't start, or undefined as soon as it can. */
  async obstacleOf(member: Member): Promise<string | undefined> {
    const candidates = this.members.filter((one) => member.isRenamed || !one.isRenamed);
    for (const needed of requiredContainers(member, candidates, new Map())) {
      if (this.#unstarted.has(needed)) return `${needed.name} did not start`;
      const condition = conditionBetween(member, needed);
      const key = `${needed.id} ${condition ?? ''}`;
      if (!this.#outcomes.has(key)) this.#outcomes.set(key, this.#await(needed, condition));
      const obstacle = await this.#outcomes.get(key);
      if (obstacle !== undefined) return obstacle;
    }
    return undefined;
  }

  async #await(needed: Member, condition: string | undefined): Promise<string | undefined> {
    if (condition === 'service_completed_successfully') return this.#complete(needed);
    if (condition !== 'service_healthy' || !keepsRunning(needed)) return undefined;
    const seconds = healthSeconds(needed.value);
    const outcome = await this.#watch(needed, 'is healthy', seconds, (state) => {
      const health = textAt(state, 'Health', 'Status') || 'healthy';
      // Its dependants ran while it was paused, too.
      if (state.Paused === true) return 'healthy';
      if (state.Restarting === true) return undefined;
      if (state.Running !== true) return 'not running';
      return health === 'starting' ? undefined : health;
    });
    const wasUnhealthy = textAt(needed.value, 'State', 'Health', 'Status') === 'unhealthy';
    if (outcome === 'healthy' || wasUnhealthy) return undefined;
    return `${needed.name} is ${outcome ?? `not healthy after ${seconds} seconds`}`;
  }

  async #complete(needed: Member): Promise<string | undefined> {
    if (!keepsRunning(needed)) {
      if (!needed.mayRun || !hasCompleted(needed.value)) return undefined;
      const obstacle = await this.obstacleOf(needed);
      if (obstacle !== undefined) return obstacle;
      await startContainer(needed.on.engine, needed.name, needed.name);
    }
    const seconds = COMPLETION_TIMEOUT_SECONDS;
    const code = await this.#watch(needed, 'has completed', seconds, (state) =>
      state.Running === true ? undefined : Number(state.ExitCode),
    );
    if (code === undefined) return `${needed.name} has not completed after ${seconds} seconds`;
    return code === 0 ? undefined : `${needed.name} ended with exit code ${code}`;
  }

  #watch<T>(
    { on, name }: Member,
    goal: string,
    seconds: number,
    check: (state: JsonObject) => T | undefined,
  ): Promise<T | undefined> {
    const { signal, progress } = this.context;
    progress({ phase: `Waiting until ${name} ${goal}, for up to ${seconds} seconds` });
    const read = async () => check(objectAt(await inspectContainer(on.engine, name), 'State'));
    return poll(read, { seconds, signal });
  }
}
