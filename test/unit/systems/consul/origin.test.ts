import assert from 'node:assert/strict';
import { isSameCluster, originOf } from '../../../../src/systems/consul/origin';

const origin = (id: string, index: number, keys: number) =>
  originOf({
    identity: { index },
    servers: [{ id, address: '10.0.0.1:8300', voter: true }],
    counts: { KVS: keys },
  });

describe('Consul: the cluster of the previous backup', () => {
  const earlier = origin('old', 311, 300);
  for (const [title, now, expected] of [
    ['is not that of empty servers', origin('new', 11, 0), false],
    ['is not that of empty servers with the same IDs', origin('old', 11, 0), false],
    ['is not that of new servers whose index has caught up', origin('new', 900, 5), false],
    ['is recognized after all keys were deleted', origin('old', 312, 0), true],
    ['is recognized after a restore on new servers', origin('new', 313, 300), true],
    ['is recognized after a restore of an older backup', origin('new', 250, 240), true],
    ['is not known without facts', {}, undefined],
  ] as const) {
    it(title, () => assert.equal(isSameCluster(earlier, now), expected));
  }
});
