import assert from 'node:assert/strict';
import type { KubernetesClient } from '../../../../../../../src/systems/kubernetes/connection/client';
import { adaptQuota } from '../../../../../../../src/systems/kubernetes/restore/resources/quotas';
import type { Step } from '../../../../../../../src/systems/kubernetes/restore/step';
import { writeSteps } from '../../../../../../../src/systems/kubernetes/restore/write/writeSteps';

const HARD = { pods: '2', 'count/replicasets.apps': '0' };
const CACHE_DELAY_MS = 1000;

/** A namespace whose quota is counted from a cache that is late, as kubernetes pkg/controller/resourcequota does. */
class LateCache {
  /** When each pod was admitted. */
  readonly pods: number[] = [];
  enforced: object | undefined;
  #spec: { hard?: object } = {};
  #used = 0;
  #version = 1;
  #hasWorkload = false;

  send({ method = 'GET', path, body = '{}' }: Parameters<KubernetesClient['send']>[0]) {
    const { spec } = JSON.parse(body) as { spec?: object };
    // The controllers act between requests.
    if (method === 'GET') this.runControllers();
    if (!path.includes('resourcequotas')) {
      this.#hasWorkload = true;
      this.#admitPods();
    } else if (spec !== undefined) {
      this.#spec = spec;
      this.#version++;
    }
    const metadata = { name: 'one', uid: 'one', resourceVersion: String(this.#version) };
    const object = { metadata, spec: this.#spec, status: { hard: this.enforced } };
    return Promise.resolve({ status: 200, text: JSON.stringify(object) });
  }

  runControllers(): void {
    if (this.enforced === this.#spec.hard) return;
    this.enforced = this.#spec.hard;
    this.#used = this.pods.filter((time) => performance.now() - time >= CACHE_DELAY_MS).length;
    this.#version++;
    this.#admitPods();
  }

  #admitPods(): void {
    for (; this.#hasWorkload && this.#used < Number(HARD.pods); this.#used++) {
      this.pods.push(performance.now());
      this.#version++;
    }
  }
}

function stepOf(apiVersion: string, id: string, spec: object): Step {
  const object = { metadata: { name: 'one', namespace: 'shop' }, spec };
  return {
    id,
    ref: { resource: id, namespace: 'shop', name: 'one' },
    resource: { id, apiVersion, namespaced: true },
    object,
    wanted: object,
    action: 'create',
    owners: new Map(),
    needs: [],
    notes: [],
  } as unknown as Step;
}

describe('A Kubernetes restore of a quota that also counts workloads', function () {
  this.timeout(60_000);
  const namespace = new LateCache();
  let enforcedAtEnd: object | undefined;

  before(async () => {
    const quota = stepOf('v1', 'resourcequotas', { hard: HARD });
    adaptQuota(quota);
    const nothing = () => undefined;
    await writeSteps(
      namespace as unknown as KubernetesClient,
      [quota, stepOf('apps/v1', 'replicasets.apps', { replicas: 5 })],
      (_, outcome) => assert.deepEqual(outcome, { result: 'done' }),
      {
        signal: new AbortController().signal,
        progress: nothing,
        log: { debug: nothing, info: nothing, warn: nothing, error: nothing },
        clock: { now: () => new Date() },
      },
    );
    enforcedAtEnd = namespace.enforced;
    namespace.runControllers();
  });

  it('admits no pod beyond the quota, although its controller learns late of new pods', () => {
    assert.equal(namespace.pods.length, 2);
  });

  it('has the whole quota in force before stopped workloads are started again', () => {
    assert.deepEqual(enforcedAtEnd, HARD);
  });
});
