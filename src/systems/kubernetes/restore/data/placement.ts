import { type JsonObject, textAt, valueAt } from '../../../shared/jsonValues';
import { volumeId } from '../../archive/storedData';
import type { Cluster } from '../../cluster/cluster';
import { isBound } from '../../data/chosenClaims';
import type { HelperRequest, Spread } from '../../data/helper/helperPod';
import { listNodes } from '../../data/helper/lookUp';
import { claimWithVolume } from '../../data/helper/volumeSite';
import { mayRunOn, selectsNode } from '../../objects/nodes';
import type { KubernetesObject } from '../../objects/object';
import { claimsOf, claimUserOf, hasEnded, isHelper, PODS } from '../../objects/pods';
import type { Fill } from './fill';
import type { Replica } from './replicas';
import { commonRules } from './sharers';
import { HOSTNAME, type Peer, spreadOf, topologyKeysOf } from './spreading';

export const podOf = (fill: Fill): string =>
  `${fill.namespace}/${fill.user?.pod ?? volumeId(fill)}`;

const keyOf = ({ namespace, user }: Replica) => `${namespace}/${user.pod}`;

const keysOf = (fill: Fill) => [
  podOf(fill),
  ...(fill.sharers ?? []).map(({ pod }) => `${fill.namespace}/${pod}`),
];

/** Decides where the new volumes of a restore are made. */
export class Placement {
  /** By pod. The new volumes of one pod must be where one node reaches them all. */
  readonly #nodes = new Map<string, string | undefined>();
  readonly #located = new Set<string>();
  #all: Promise<KubernetesObject[] | undefined> | undefined;

  constructor(
    private readonly cluster: Cluster,
    private readonly replicas: readonly Replica[],
  ) {}

  note(fill: Fill, node: string | undefined): void {
    for (const key of keysOf(fill)) this.#nodes.set(key, node);
  }

  async of(fill: Fill): Promise<Pick<HelperRequest, 'node' | 'spread'> & { warning?: string }> {
    const { namespace, user } = fill;
    if (isBound(fill.step.live) || user === undefined) return {};
    const all = await (this.#all ??= listNodes(this.cluster));
    const replicas = this.replicas.filter((one) => one.namespace === namespace);
    if (!this.#located.has(namespace))
      for (const one of replicas) if (!this.#nodes.has(keyOf(one))) await this.#locate(one, all);
    this.#located.add(namespace);
    const [node] = keysOf(fill).flatMap((key) => this.#nodes.get(key) ?? []);
    if (node !== undefined) return { node };

    // Without the right to list nodes, only their names are known.
    const nodeOf = (name = ''): JsonObject =>
      all?.find(({ metadata }) => metadata.name === name) ?? {
        metadata: { name, labels: { [HOSTNAME]: name } },
      };
    const running = await this.cluster.list(
      PODS,
      namespace,
      (pod) => !isHelper(pod) && !hasEnded(pod) && textAt(pod, 'spec', 'nodeName') !== undefined,
    );
    const runs = ({ claims, user: { pod } }: Replica) =>
      running.some(
        (one) =>
          one.metadata.name === pod || claims.every((claim) => claimsOf(one).includes(claim)),
      );
    const others: Peer[] = running.map((pod) => {
      const other = claimUserOf(pod, {});
      return { user: other, node: nodeOf(other.node), isRunning: true };
    });
    for (const one of replicas.filter((other) => other.user.pod !== user.pod && !runs(other))) {
      const name = this.#nodes.get(keyOf(one));
      others.push({ user: one.user, node: name ? nodeOf(name) : undefined, isRunning: false });
    }
    const forAll = ({ required, preferred }: Spread) => ({
      required: [...required, ...commonRules(fill.sharers ?? [], all)],
      preferred,
    });
    if (all !== undefined) return { spread: forAll(spreadOf(user, others, all)) };
    const known = [nodeOf(), ...others.map((one) => one.node).filter((one) => one !== undefined)];
    const spread = forAll(
      spreadOf({ ...user, nodeSelector: {}, nodeAffinity: undefined }, others, known),
    );
    if (topologyKeysOf(user).every((key) => key === HOSTNAME)) return { spread };
    const warning =
      'This user may not list nodes, so its volume may be in a zone where its pod does not start.';
    return { spread, warning };
  }

  /** Finds a node for a pod that still has a volume. Where several reach it, each pod gets its own. */
  async #locate(replica: Replica, all: readonly KubernetesObject[] = []): Promise<void> {
    for (const name of replica.claims) {
      const {
        claim,
        volume,
        isBound: hasVolume,
      } = await claimWithVolume(this.cluster, {
        namespace: replica.namespace,
        claim: name,
      });
      const reach = valueAt(volume, 'spec', 'nodeAffinity', 'required');
      const first = textAt(claim, 'metadata', 'annotations', 'volume.kubernetes.io/selected-node');
      const names = all
        .filter((one) => reach && selectsNode(reach, one) && mayRunOn(replica.user, one))
        .map(({ metadata }) => metadata.name);
      const taken = [...this.#nodes.values()];
      const node =
        hasVolume && volume === undefined
          ? first
          : (names.find((one) => one === first) ??
            names.find((one) => !taken.includes(one)) ??
            names[0]);
      if (node === undefined) continue;
      this.#nodes.set(keyOf(replica), node);
      return;
    }
  }
}
