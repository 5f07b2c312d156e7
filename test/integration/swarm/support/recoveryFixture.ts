import assert from 'node:assert/strict';
import { join } from 'node:path';
import { systemById, systems } from '../../../../src/systems/registry';
import { createOperations, type Operations } from '../../../../src/runtime/operations';
import {
  resolveCluster,
  type ResolvedCluster,
} from '../../../../src/runtime/cluster/resolvedCluster';
import { parseConfig } from '../../../../src/core/config/parse';
import type { RunContext, Recovery, RecoveryStep } from '../../../../src/core/ports';
import type { RunningEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm, type SwarmOptions } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { createTestFolders, type TestFolders } from '../../operations/support';
import { context } from './adapterFixture';

/** A swarm, and the steps that a user takes to recover its lost quorum. */
export class RecoveryFixture {
  readonly logged: string[] = [];
  readonly #operations: Operations;

  private constructor(
    readonly swarm: RunningSwarm,
    private readonly place: TestFolders,
  ) {
    this.#operations = createOperations({
      activities: place.activities,
      state: join(place.folder, 'state'),
      by: 'test',
      env: {},
    });
  }

  /** Starts a swarm, runs the scenario, and stops the swarm. */
  static async on(
    count: number,
    options: SwarmOptions,
    story: (walk: RecoveryFixture, ...engines: RunningEngine[]) => Promise<void>,
  ): Promise<void> {
    const place = await createTestFolders();
    const swarm = await startSwarm(count, options);
    try {
      await story(new RecoveryFixture(swarm, place), ...swarm.engines);
    } finally {
      await swarm.stop();
      await place.remove();
    }
  }

  readonly read = async (engines = this.swarm.engines): Promise<Recovery> =>
    this.#operations.recovery({ cluster: await this.#cluster(engines) }, this.#run());

  readonly take = async (
    step: string,
    answers: Record<string, string> = {},
    engines = this.swarm.engines,
  ): Promise<Recovery> =>
    this.#operations.recover({ cluster: await this.#cluster(engines), step, answers }, this.#run());

  readonly until = async (holds: (walk: Recovery) => boolean): Promise<Recovery> => {
    let last: Recovery | undefined;
    return waitFor(
      'the walk to say so',
      async () => {
        last = await this.read();
        return holds(last) ? last : undefined;
      },
      { timeoutMs: 180_000, everyMs: 200 },
    ).catch((error: unknown) => assert.fail(`${String(error)}: ${JSON.stringify(last, null, 1)}`));
  };

  #run(): RunContext {
    const keep = (line: string) => void this.logged.push(line);
    return { ...context(), log: { debug: keep, info: keep, warn: keep, error: keep } };
  }

  /** Uses a new connection each time, so that nothing is cached. */
  async #cluster([main, ...others]: readonly RunningEngine[]): Promise<ResolvedCluster> {
    const system = systemById('swarm');
    const entry = {
      system: 'swarm',
      host: main?.host,
      engines: others.map((e) => ({ node: e.hostname, host: e.host })),
      backupFolder: this.place.backupFolder,
      encryption: 'none',
    };
    const text = JSON.stringify({ clusters: { prod: entry } });
    const file = join(this.place.folder, 'cluster-backup.jsonc');
    const parsed = parseConfig(text, file, {
      systems,
      defaultBackupFolder: this.place.backupFolder,
    });
    const [config] = parsed.clusters;
    assert.ok(config !== undefined && system !== undefined, JSON.stringify(parsed.problems));
    return resolveCluster(config, system, () => Promise.resolve(undefined));
  }
}

export function stepOf(walk: Recovery, id: string): RecoveryStep {
  const step = walk.steps.find((s) => s.id === id);
  assert.ok(step, `${id} is not among ${walk.steps.map((s) => s.id).join()}`);
  return step;
}
