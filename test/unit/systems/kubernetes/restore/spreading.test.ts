import assert from 'node:assert/strict';
import type { JsonObject } from '../../../../../src/systems/shared/jsonValues';
import { PREFERRED, REQUIRED } from '../../../../../src/systems/kubernetes/objects/nodes';
import { type ClaimUser, userOfClaim } from '../../../../../src/systems/kubernetes/objects/pods';
import { selects } from '../../../../../src/systems/kubernetes/objects/selectors';
import { HOSTNAME, spreadOf } from '../../../../../src/systems/kubernetes/restore/data/spreading';

const NAMES = ['a1', 'a2', 'b1', 'c1'];
const nodeOf = (name: string) => ({
  metadata: { name, labels: { [HOSTNAME]: name, zone: name.charAt(0) } },
});
const byZone = { labelSelector: { matchLabels: { app: 'db' } }, topologyKey: 'zone' };
const even = (maxSkew: number) => ({
  topologySpreadConstraints: [{ ...byZone, maxSkew, whenUnsatisfiable: 'DoNotSchedule' }],
});

/** @param places of db-0, db-1 and so on: a node, `?` for our pod, or `-` for one without a volume. `!` runs */
function nodesFor(rules: Partial<ClaimUser>, places: string) {
  const userAt = (at: number) => ({ pod: `db-${at}`, labels: { app: 'db' }, ...rules });
  const all = places.split(' ');
  const others = all.flatMap((place, at) => {
    const node = place === '-' ? undefined : nodeOf(place.replace('!', ''));
    return place === '?' ? [] : { user: userAt(at), node, isRunning: place.endsWith('!') };
  });
  const { required, preferred } = spreadOf(userAt(all.indexOf('?')), others, NAMES.map(nodeOf));
  const fitting = (selectors: unknown[]) =>
    NAMES.filter((name) => selectors.every((one) => selects(one, nodeOf(name)))).join(' ');
  return {
    allowed: fitting([{ matchExpressions: required }]),
    best: fitting(preferred.map((one: JsonObject) => one['preference'])),
  };
}

describe('The node of a new volume', () => {
  it('is in no domain of a pod that its anti-affinity names', () => {
    const rules = { podAntiAffinity: { [REQUIRED]: [byZone] } };
    assert.equal(nodesFor(rules, 'a1! ? -').allowed, 'b1 c1');
    assert.equal(nodesFor(rules, '? a2 c1').allowed, 'b1');
    assert.equal(nodesFor({ ...rules, labels: { app: 'web' } }, 'a1 ?').allowed, NAMES.join(' '));
  });

  it('should be in the emptiest domain if that is only preferred', () => {
    const rules = { podAntiAffinity: { [PREFERRED]: [{ weight: 5, podAffinityTerm: byZone }] } };
    assert.deepEqual(nodesFor(rules, 'a1 b1 c1 b1 ?'), {
      allowed: NAMES.join(' '),
      best: 'a1 a2 c1',
    });
  });

  it('lets the pods start in their order within the skew', () => {
    assert.equal(nodesFor(even(1), 'a1 ? - -').allowed, 'b1 c1');
    assert.equal(nodesFor(even(1), '? b1 c1 a1').allowed, 'a1 a2');
    assert.equal(nodesFor(even(1), '? - - a1').allowed, NAMES.join(' '));
    assert.equal(nodesFor(even(1), '? a1! b1! c1! a2!').allowed, 'b1 c1');
    assert.deepEqual(nodesFor(even(2), 'a1 ?'), { allowed: NAMES.join(' '), best: 'b1 c1' });
  });

  it('counts only the domains that its pod may use', () => {
    const rules = { ...even(1), nodeSelector: { zone: 'a' } };
    assert.equal(nodesFor(rules, 'a1 a2 ?').allowed, NAMES.join(' '));
  });

  it('should not be that of another replica, also without any rule', () => {
    assert.equal(nodesFor({}, 'a1 b1 ?').best, 'a2 c1');
  });

  it("is chosen for each pod of a StatefulSet, with the user of the claim's container", () => {
    const container = { volumeMounts: [{ name: 'my-data' }], securityContext: { runAsUser: 7 } };
    const set = {
      metadata: { name: 'db' },
      spec: { template: { spec: { containers: [container] } } },
    };
    assert.deepEqual(userOfClaim(set, 'my-data-db-12'), { pod: 'db-12', runAsUser: 7 });
  });
});
