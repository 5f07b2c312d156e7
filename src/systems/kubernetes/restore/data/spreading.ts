/*
 * The first pod of a claim decides where its volume is. That is a helper, which can't have the labels of the real pod,
 * and ends before the next one starts. So the rules between pods are turned into rules about nodes.
 */
import { type JsonObject, listAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { Spread } from '../../data/helper/helperPod';
import { selects } from '../../objects/selectors';
import { mayRunOn, PREFERRED, REQUIRED } from '../../objects/nodes';
import type { ClaimUser } from '../../objects/pods';

export const HOSTNAME = 'kubernetes.io/hostname';
const ZONE = 'topology.kubernetes.io/zone';
const MAX_WEIGHT = 100;

export interface Peer {
  user: ClaimUser;
  /** Undefined if it may still go anywhere. */
  node: JsonObject | undefined;
  isRunning: boolean;
}

interface Avoided {
  key: string;
  /** The values of that label of a node. */
  values: string[];
  /** Undefined if it is required. */
  weight?: number;
}

/** A StatefulSet starts its pods in this order, and the scheduler checks each against those before it. */
export const startOrder = new Intl.Collator('en', { numeric: true }).compare;

const keyOf = (rule: unknown) => textAt(rule, 'topologyKey') ?? '';
const domainOf = (node: JsonObject | undefined, key: string) =>
  textAt(node, 'metadata', 'labels', key);

function concerns(rule: unknown, { labels = {} }: ClaimUser): boolean {
  const selector = valueAt(rule, 'labelSelector');
  return selector !== undefined && selects(selector, { metadata: { labels } });
}

/** The labels of nodes that a pod's own rules depend on. */
export function topologyKeysOf({ podAntiAffinity, topologySpreadConstraints = [] }: ClaimUser) {
  const preferred = listAt(podAntiAffinity, PREFERRED).map((one) =>
    valueAt(one, 'podAffinityTerm'),
  );
  return [...listAt(podAntiAffinity, REQUIRED), ...preferred, ...topologySpreadConstraints].map(
    keyOf,
  );
}

/** @param others the other pods of its namespace */
export function spreadOf(
  own: ClaimUser,
  others: readonly Peer[],
  nodes: readonly JsonObject[],
): Spread {
  const eligible = nodes.filter((node) => mayRunOn(own, node));
  const domainsOf = (key: string, some: readonly (JsonObject | undefined)[]) => [
    ...new Set(some.flatMap((node) => domainOf(node, key) ?? [])),
  ];
  const peersOf = (rule: unknown) => others.filter(({ user }) => concerns(rule, user));
  const taken = (rule: unknown, peers: readonly Peer[]): Avoided => ({
    key: keyOf(rule),
    values: domainsOf(
      keyOf(rule),
      peers.map(({ node }) => node),
    ),
  });
  const fuller = (key: string, peers: readonly Peer[], weight: number): Avoided => {
    const domains = domainsOf(key, eligible);
    const counts = domains.map(
      (one) => peers.filter(({ node }) => domainOf(node, key) === one).length,
    );
    const least = Math.min(...counts);
    return { key, values: domains.filter((_, at) => counts[at] !== least), weight };
  };
  const avoided: Avoided[] = [];
  for (const rule of listAt(own.podAntiAffinity, REQUIRED))
    avoided.push(taken(rule, peersOf(rule)));
  for (const peer of others)
    for (const rule of listAt(peer.user.podAntiAffinity, REQUIRED))
      if (concerns(rule, own)) avoided.push(taken(rule, [peer]));
  for (const one of listAt(own.podAntiAffinity, PREFERRED)) {
    const rule = valueAt(one, 'podAffinityTerm');
    avoided.push(fuller(keyOf(rule), peersOf(rule), Number(valueAt(one, 'weight'))));
  }
  const { topologySpreadConstraints: constraints = [] } = own;
  for (const rule of constraints) {
    const key = keyOf(rule);
    avoided.push(fuller(key, peersOf(rule), MAX_WEIGHT));
    if (rule['whenUnsatisfiable'] !== 'DoNotSchedule') continue;
    const domains = domainsOf(key, eligible);
    const values = domains.filter((one) => !staysEven(rule, own, one, peersOf(rule), domains));
    // If the others already break the rule, this volume can't correct that.
    if (values.length < domains.length) avoided.push({ key, values });
  }
  if (avoided.every(({ weight }) => weight === undefined)) {
    // The scheduler's default for the pods of one controller.
    const setOf = ({ pod }: ClaimUser) => /^(.*)-\d+$/.exec(pod)?.[1];
    const siblings = others.filter(({ user }) => setOf(own) && setOf(user) === setOf(own));
    avoided.push(fuller(HOSTNAME, siblings, 1), fuller(ZONE, siblings, 1));
  }
  const keys = constraints.filter((rule) => rule['whenUnsatisfiable'] === 'DoNotSchedule');
  return asAffinity(avoided, keys.map(keyOf));
}

/** Whether the pods can start one after the other, if ours is in this domain. */
function staysEven(
  rule: JsonObject,
  own: ClaimUser,
  domain: string,
  peers: readonly Peer[],
  domains: readonly string[],
): boolean {
  const counts = new Map(domains.map((one) => [one, 0]));
  const pods = [
    ...peers.map((peer) => ({ ...peer, at: domainOf(peer.node, keyOf(rule)) })),
    { user: own, isRunning: false, at: domain },
  ].sort((a, b) => Number(b.isRunning) - Number(a.isRunning) || startOrder(a.user.pod, b.user.pod));
  let unplaced = 0;
  for (const { at, isRunning } of pods) {
    if (at === undefined) unplaced++;
    if (at === undefined || !counts.has(at)) continue;
    const count = (counts.get(at) ?? 0) + 1;
    counts.set(at, count);
    const needed = count - Number(rule['maxSkew']);
    const lacking = [...counts.values()].reduce((sum, one) => sum + Math.max(0, needed - one), 0);
    if (!isRunning && lacking > unplaced) return false;
  }
  return true;
}

/** What is required is preferred too, for the case that no node fulfils it. @param keys labels that the node needs */
function asAffinity(avoided: readonly Avoided[], keys: readonly string[]): Spread {
  const distinct = new Map(avoided.map((one) => [JSON.stringify(one), one]));
  const all = [...distinct.values()].filter(({ values }) => values.length > 0);
  const notIn = ({ key, values }: Avoided) => ({ key, operator: 'NotIn', values });
  return {
    required: [
      ...keys.map((key) => ({ key, operator: 'Exists' })),
      ...all.filter(({ weight }) => weight === undefined).map(notIn),
    ],
    preferred: all.map((one) => ({
      weight: one.weight ?? MAX_WEIGHT,
      preference: { matchExpressions: [notIn(one)] },
    })),
  };
}
