import assert from 'node:assert/strict';
import { hardwareOf } from '../../../../src/host/environment/thisMachine';

const card = (mac: string, address = '192.0.2.1') => [
  { mac, address, netmask: '', family: 'IPv4' as const, internal: false, cidr: null },
];

describe('The hardware of a machine', () => {
  const eth0 = card('52:54:00:00:00:01');

  it('depends on its network cards, and not on bridges', () => {
    assert.equal(hardwareOf({ eth0, docker0: card('aa:00:00:00:00:01') }), hardwareOf({ eth0 }));
    assert.notEqual(hardwareOf({ eth0: card('52:54:00:00:00:02') }), hardwareOf({ eth0 }));
  });

  it('is not known from addresses that clones share', () => {
    assert.equal(hardwareOf({ eth0: card('02:42:ac:11:00:02') }), undefined);
    assert.equal(hardwareOf({ enp0s3: card('08:00:27:00:00:01', '10.0.2.15') }), undefined);
  });
});
