import assert from 'node:assert/strict';
import { loadItems } from '../../../../../src/systems/consul/restore/loadItems';
import { unloadableGaps } from '../../../../../src/systems/consul/snapshot/loadRules';
import { snapOf } from '../../../../support/snapshots/archives';
import { read } from '../../../../support/snapshots/reading';
import {
  aclToken,
  node,
  service,
  stateBin,
  type TestRecord,
} from '../../../../support/snapshots/records';

const VERSIONS = ['1.8.7', '1.11.3', '1.11.4', '1.13.0', '1.13.1', '1.16.0', '1.21.5+ent'];

async function reportOf(records: readonly TestRecord[]) {
  const { report } = await read(await snapOf(stateBin(records)));
  assert.ok(report);
  return report;
}

const checkOn = (name: string, fields: Record<string, string>) =>
  node(name, { Check: { CheckID: 'disk', Node: name, ServiceID: '', ...fields } });
const virtualIp = (Service: TestRecord['value']): TestRecord => ({ type: 32, value: { Service } });
const IN_OTHER_CASE = [node('box'), checkOn('box', { Node: 'Box' })];

describe('the records that crash a Consul which loads them', () => {
  const cases: [string, TestRecord[], string[]][] = [
    ['a check that spells its node in another case', IN_OTHER_CASE, ['1.8.7', '1.11.3']],
    ['a check of another node', [node('box'), checkOn('box', { Node: 'other' })], VERSIONS],
    [
      'a check of a service that only another node has',
      [node('a'), service('a', 'web'), node('b'), checkOn('b', { ServiceID: 'web-1' })],
      VERSIONS,
    ],
    [
      'a check that spells its service in another case',
      [node('a'), service('a', 'web'), checkOn('a', { ServiceID: 'WEB-1' })],
      [],
    ],
    ['two nodes with one ID', [node('a'), node('b')], []],
    ['a token without an accessor', [aclToken('')], ['1.16.0', '1.21.5+ent']],
    ['a virtual IP of Consul 1.12', [virtualIp({ Name: 'web' })], ['1.13.0']],
    ['a later virtual IP', [virtualIp({ Peer: '', ServiceName: { Name: 'web' } })], []],
  ];
  for (const [what, records, refusing] of cases) {
    it(`block the plan and mark the backup only in the versions that refuse ${what}`, async () => {
      const report = await reportOf(records);
      const isBlocked = (target: string) =>
        loadItems(report, { target, accept: ['consul.unloadable'] }).some(
          ({ severity }) => severity === 'blocker',
        );
      assert.deepEqual(VERSIONS.filter(isBlocked), refusing);
      assert.deepEqual(
        VERSIONS.filter((version) => unloadableGaps(report.facts, version)),
        refusing,
      );
    });
  }

  it('can be accepted only if the version of the cluster is not known', async () => {
    const report = await reportOf(IN_OTHER_CASE);
    const severities = (more: object) =>
      loadItems(report, { target: undefined, ...more }).map(({ severity }) => severity);
    assert.deepEqual(severities({}), ['blocker']);
    assert.deepEqual(severities({ accept: ['consul.unloadable'] }), ['warning']);
    assert.deepEqual(severities({ madeBy: '1.20.0' }), []);
  });
});
