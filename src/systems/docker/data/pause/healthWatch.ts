import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { isCancellation, messageOf } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import type { RunningContainer } from './containers';

const NANOS_PER_SECOND = 1e9;
const POLL_INTERVAL_MS = 500;
/** How long a backup waits for a health check at most. */
const MAX_WAIT_MS = 300_000;

const inspectSchema = z.looseObject({
  State: z.looseObject({
    Running: z.boolean().nullish(),
    Health: z.looseObject({ Status: z.string().nullish() }).nullish(),
  }),
  Config: z.looseObject({
    Healthcheck: z
      .looseObject({
        Interval: z.number().nullish(),
        Timeout: z.number().nullish(),
        Retries: z.number().nullish(),
      })
      .nullish(),
  }),
});

/**
 * Watches containers after a pause until their health checks pass again. A paused container is unhealthy (moby
 * daemon/health.go), and the swarm only reacts to changes, so it never replaces a container that stays unhealthy.
 */
export class HealthWatch {
  readonly #watched = new Set<Promise<void>>();

  constructor(
    private readonly context: RunContext,
    /** Called for each container that stays unhealthy. */
    private readonly note: (text: string) => void,
  ) {}

  /** Starts watching the containers that were healthy before the pause. */
  watch(engine: DockerEngine, node: string, containers: readonly RunningContainer[]): void {
    for (const container of containers.filter(({ isHealthy }) => isHealthy)) {
      const watched = this.#untilHealthy(engine, node, container)
        .catch((error: unknown) => {
          if (this.context.signal.aborted || isCancellation(error)) return;
          this.note(
            `Whether ${container.name} on ${node} is healthy again is not known: ${messageOf(error)}`,
          );
        })
        .finally(() => this.#watched.delete(watched));
      this.#watched.add(watched);
    }
  }

  /** Resolves when there is a result for every container. */
  async close(): Promise<void> {
    if (this.#watched.size === 0) return;
    this.context.progress({ phase: 'Waiting for health checks' });
    await Promise.all(this.#watched);
  }

  async #untilHealthy(
    engine: DockerEngine,
    node: string,
    { id, name, service }: RunningContainer,
  ): Promise<void> {
    const { signal } = this.context;
    const began = Date.now();
    for (;;) {
      const request = { purpose: `see whether ${name} is healthy`, signal };
      const { State, Config } = await callEngine(
        engine,
        (docker) => docker.getContainer(id).inspect(),
        request,
        inspectSchema,
      );
      if (State.Running !== true || State.Health?.Status === 'healthy') return;
      const { Interval, Timeout, Retries } = Config.Healthcheck ?? {};
      // Unset values have the engine’s defaults (moby daemon/health.go).
      const interval = (Interval || 30 * NANOS_PER_SECOND) / 1e6;
      const limit = interval * ((Retries || 3) + 1) + (Timeout || 30 * NANOS_PER_SECOND) / 1e6;
      if (Date.now() - began > Math.min(limit, MAX_WAIT_MS)) break;
      await delay(Math.min(POLL_INTERVAL_MS, interval), undefined, { signal });
    }
    this.note(
      service === undefined
        ? `Container ${name} on ${node} was healthy before it was paused, and is not healthy now. To restart it, run on ${node}: docker restart ${name}`
        : `Container ${name} on ${node} was healthy before it was paused, and is not healthy now. The swarm does not replace it. To replace it, run on a manager: docker service update --force ${service}`,
    );
  }
}
