import assert from 'node:assert/strict';
import { divergenceText } from '../../../../src/systems/etcd/status';

describe('The status of etcd', () => {
  it('tells members with different revisions from a member that is behind', () => {
    const first = { revision: 5, appliedIndex: 9 };
    assert.match(divergenceText([first, { revision: 1e9, appliedIndex: 9 }]) ?? '', /disagree/);
    assert.equal(divergenceText([first, { revision: 1e6, appliedIndex: 1e6 }]), undefined);
  });
});
