import assert from 'node:assert/strict';
import { etcdConnectionSchema } from '../../../../src/systems/etcd/api/fields';
import { needsOf } from '../../../../src/systems/etcd/needs';
import { restoreSteps } from '../../../../src/systems/etcd/restore/steps';
import { type EtcdFacts, etcdFactsOf } from '../../../../src/systems/etcd/snapshot/facts';

const factsWith = (facts: Partial<EtcdFacts>) => ({ ...etcdFactsOf({ facts: {} }), ...facts });
const codesOf = (facts: Partial<EtcdFacts>, size = 0) =>
  needsOf(factsWith(facts), size).map(({ code }) => code);
const stepsOf = (facts: Partial<EtcdFacts>) =>
  JSON.stringify(restoreSteps(factsWith(facts), 'plain', etcdConnectionSchema.parse({})));

describe('A restore of etcd', () => {
  it('needs nothing else for a plain cluster, unless it has logins or is large', () => {
    assert.deepEqual(codesOf({}), []);
    assert.deepEqual(codesOf({ authRevision: 3 }, 3e9), ['etcd.rootLogin', 'etcd.quota']);
  });

  it("needs the keys of Kubernetes' distribution, and those of its encryption", () => {
    const kubernetesPrefixes = ['/registry/'];
    assert.deepEqual(codesOf({ kubernetesPrefixes, hasBootstrapData: true }), ['etcd.serverToken']);
    const ofK3s = { hasBootstrapData: true, encryptionKeys: ['aescbc:aescbckey'] };
    assert.deepEqual(codesOf({ kubernetesPrefixes, ...ofK3s }), ['etcd.serverToken']);
    assert.deepEqual(codesOf({ kubernetesPrefixes, encryptionKeys: ['aescbc:a', 'kms:b'] }), [
      'etcd.kubernetesKeys',
      'etcd.encryptionKeys',
      'etcd.keyService',
    ]);
  });

  it("needs OpenShift's second file and its own procedure", () => {
    const facts = { kubernetesPrefixes: ['/kubernetes.io/'] };
    assert.deepEqual(codesOf(facts), ['etcd.staticResources']);
    assert.match(stepsOf(facts), /cluster-restore\.sh/);
    assert.doesNotMatch(stepsOf(facts), /etcdutl/);
  });

  it('raises the revision unless the version is known to be too old', () => {
    const bumps = (version: string) => stepsOf({ version }).includes('--bump-revision');
    assert.deepEqual(['3.3.27', '3.4.26', '3.5.9'].filter(bumps), []);
    assert.ok(['', '3.4', '3.4.27', '3.5', '3.5.10', '3.6.1'].every(bumps));
  });
});
