import assert from 'node:assert/strict';
import { remarkText, snapshotRemarks } from '../../../../../src/systems/consul/snapshot/report';
import { snapOf } from '../../../../support/snapshots/archives';
import { read } from '../../../../support/snapshots/reading';
import {
  aclToken,
  caRoot,
  check,
  kv,
  node,
  service,
  stateBin,
  type TestRecord,
} from '../../../../support/snapshots/records';

const factsOf = async (records: readonly TestRecord[]) =>
  (await read(await snapOf(stateBin(records)))).report?.facts ?? {};

const rule = (method: string): TestRecord => ({
  type: 25,
  value: { AuthMethod: method, BindName: 'a', BindType: 'role', ID: 'r' },
});
const method = (name: string): TestRecord => ({
  type: 27,
  value: { Config: { Name: 'not this one' }, Name: name, Type: 'jwt' },
});

describe('the restore facts of a snapshot', () => {
  it('name login methods that binding rules refer to but the snapshot lacks', async () => {
    const facts = await factsOf([rule('two'), rule('one'), rule('two'), method('one')]);
    assert.deepEqual(facts['missingAuthMethods'], ['two']);
    const [remark, ...more] = snapshotRemarks({ facts });
    assert.ok(remark && more.length === 0);
    assert.match(remarkText(remark), /missing in the snapshot: two\. .*Create the others again/);
    assert.deepEqual(snapshotRemarks({ facts: await factsOf([rule('one'), method('one')]) }), []);
  });

  it('count tokens without an accessor', async () => {
    const facts = await factsOf([aclToken(''), aclToken('a')]);
    assert.equal(facts['aclTokensWithoutAccessor'], 1);
    assert.match(snapshotRemarks({ facts })[0]?.title ?? '', /^1 ACL token .*no accessor$/);
  });

  it('list locks whose sessions never expire', async () => {
    const session = (id: string, ttl: string): TestRecord => ({
      type: 3,
      value: { ID: id, Node: 'n1', TTL: ttl },
    });
    const locked = (key: string, by: string): TestRecord => {
      const { type, value } = kv(key, '');
      return { type, value: { ...(value as object), Session: by } };
    };
    const facts = await factsOf([
      session('s1', ''),
      session('s2', '10s'),
      locked('a b', 's1'),
      locked('c', 's2'),
      kv('d', ''),
    ]);
    assert.deepEqual(facts['endlessLocks'], ['s1 a b']);
    assert.deepEqual(facts['expiringLocks'], ['s2 c']);
  });

  it('distinguish services of agents from manually registered ones', async () => {
    const facts = await factsOf([
      node('n1', { ID: 'id-1' }),
      service('n1', 'web'),
      check('n1', 'service:web'),
      check('n1', 'serfHealth'),
      node('n2', { ID: '' }),
      service('n2', 'mail'),
      check('n2', 'alive'),
    ]);
    assert.deepEqual(facts['agentServices'], ['web']);
    assert.deepEqual(facts['nodeIds'], ['id-1 n1']);
  });

  it('identify the CA by its root if its configuration is empty', async () => {
    const { type, value } = caRoot('aa:bb', true);
    const root = { type, value: { ...(value as object), ExternalTrustDomain: 'cluster-a' } };
    const facts = await factsOf([root, { type: 15, value: null }]);
    assert.equal(facts['caClusterId'], 'cluster-a');
    assert.equal(facts['caActiveRoot'], 'aa:bb');
  });
});
