import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { openEngine } from '../../../../src/systems/docker/engine/client';
import type { DockerEngine } from '../../../../src/systems/docker/engine/engine';
import { parseDockerConnection } from '../../../../src/systems/docker/engine/connectionFields';
import { resolveEngineTarget } from '../../../../src/systems/docker/engine/target';
import {
  stopService,
  restartService,
} from '../../../../src/systems/docker/cluster/stoppedServices';
import { isAtLeast } from '../../../../src/core/util/versions';
import { startEngine, type RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { engineRequest } from '../../../support/swarm/engineApi';
import {
  apiVersionOfField,
  everyField,
  leaves,
  type ReferencedIds,
} from '../../../support/swarm/everyField';
import { specOf } from '../support/adapterFixture';

type Value = Record<string, unknown>;

/** Fields that an engine requires, for the service or for their sibling fields. */
const NEEDED =
  /^(Name|TaskTemplate|ContainerSpec|Image|Mode|Replicated|Placement|Constraints|Type|Source|Target|TargetPort|Kind|Value|Limits|MemoryBytes|Soft|Hard|Test|Runtime|Configs|CredentialSpec|Config|File|Spread|SpreadDescriptor|Options|(Discrete|Named)ResourceSpec|(Secret|Config)(ID|Name))$/;

/** Removes the fields for which `keeps` returns false. */
function withSomeFields(value: unknown, keeps: () => boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => withSomeFields(item, keeps));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, item]) =>
      NEEDED.test(key) || keeps() ? [[key, withSomeFields(item, keeps)]] : [],
    ),
  );
}

describe('Docker Swarm: a service that is stopped and started again @repeatable', function () {
  this.timeout(300_000);
  let machine: RunningEngine;
  let engine: DockerEngine;
  let named: ReferencedIds;
  const { signal } = new AbortController();

  before(async () => {
    machine = await startEngine({ hostname: 'alpha' });
    await machine.docker('swarm', 'init', '--advertise-addr', machine.address);
    const make = async (path: string, body: Value): Promise<string> => {
      const made = (await engineRequest(machine.socket, 'POST', `/${path}/create`, body)) as Value;
      return String(made.ID ?? made.Id);
    };
    named = {
      network: await make('networks', { Name: 'inner', Driver: 'overlay' }),
      secret: await make('secrets', { Name: 'secret', Data: 'e30=' }),
      config: await make('configs', { Name: 'config', Data: 'e30=' }),
    };
    engine = openEngine(
      await resolveEngineTarget(parseDockerConnection({ host: machine.host }), {}),
      {},
    );
  });
  after(async () => {
    await engine.close();
    await machine.stop();
  });

  /**
   * Creates the service with the engine's newest API, as Docker's own tools do.
   *
   * @returns its spec before, while it was held, and afterwards
   */
  async function heldAndReleased(spec: Value): Promise<[Value, Value, Value]> {
    const { ID } = (await engineRequest(machine.socket, 'POST', '/services/create', spec)) as {
      ID: string;
    };
    try {
      const before = await specOf(machine, ID);
      const held = { since: new Date().toISOString(), by: 'run' };
      assert.equal(await stopService(engine, ID, held, signal), true);
      const between = await specOf(machine, ID);
      assert.equal(await restartService(engine, { id: ID }, 'run', signal), true);
      return [before, between, await specOf(machine, ID)];
    } finally {
      await untilTasksAreGone(ID);
      await engineRequest(machine.socket, 'DELETE', `/services/${ID}`);
    }
  }

  /**
   * A manager crashes if a service is removed while one of its old tasks is being removed (swarmkit,
   * manager/orchestrator/service.go, SetServiceTasksRemove).
   */
  async function untilTasksAreGone(service: string): Promise<void> {
    const filters = encodeURIComponent(JSON.stringify({ service: [service] }));
    const areGone = async () => {
      const tasks = await engineRequest(machine.socket, 'GET', `/tasks?filters=${filters}`);
      const states = (tasks as { DesiredState: string }[]).map(({ DesiredState }) => DesiredState);
      return !states.includes('remove') || undefined;
    };
    await waitFor('its old tasks to go', areGone, { timeoutMs: 60_000, everyMs: 20 });
  }

  /** Returns the spec with every field that this engine supports. */
  async function supportedSpec(): Promise<Value> {
    const spec = everyField(named);
    const api = (await machine.docker('version', '--format', '{{.Server.APIVersion}}')).trim();
    const { ContainerSpec } = spec.TaskTemplate as { ContainerSpec: { Mounts: unknown[] } };
    if (!isAtLeast(api, '1.42')) ContainerSpec.Mounts.pop();
    return spec;
  }

  it('keeps every field that the engine supports', async () => {
    const spec = await supportedSpec();
    const [before, between, after] = await heldAndReleased(spec);
    const api = await engine.apiVersion(signal);
    const read = leaves(before);
    const missing = [...leaves(spec)].flatMap(([path, value]) => {
      const since = apiVersionOfField(path);
      if (since !== undefined && !isAtLeast(api, since)) return [];
      return read.get(path) === value || typeof value === 'object' ? [] : [path];
    });
    assert.deepEqual(missing, [], 'the engine does not have what was to be tried');
    assert.deepEqual(between.Mode, { Replicated: { Replicas: 0 } });
    assert.deepEqual(after, before);
  });

  it('keeps any random subset of fields, and gains no others', async () => {
    const whole = await supportedSpec();
    let tried = 0;
    await fc.assert(
      fc.property(fc.iterator(fc.boolean(), { minLength: Infinity }), async (answers) => {
        const spec = withSomeFields(whole, () => answers.next().value === true) as Value;
        const [before, , after] = await heldAndReleased(spec);
        assert.deepEqual(after, before);
        tried++;
      }),
      { numRuns: 25, seed: 12 },
    );
    assert.equal(tried, 25);
  });
});
