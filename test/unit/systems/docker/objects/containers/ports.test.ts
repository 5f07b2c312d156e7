import assert from 'node:assert/strict';
import {
  takenPortIn,
  portsCollide,
  publishedPorts,
} from '../../../../../../src/systems/docker/objects/containers/ports';

describe('The ports that containers publish', () => {
  const dns = (address: string, protocol = 'tcp') => ({ address, port: 53, protocol });

  it('leave out those that the engine chooses', () => {
    const bindings = ['53', '', '0', '8000-8010'].map((HostPort) => ({ HostIp: '', HostPort }));
    const value = { HostConfig: { PortBindings: { '53/udp': bindings, '80/tcp': null } } };
    assert.deepEqual(publishedPorts(value), [dns('', 'udp')]);
  });

  for (const [a, b, collide] of [
    ['10.0.0.1', '10.0.0.2', false],
    ['10.0.0.1', '10.0.0.1', true],
    ['10.0.0.1', '', true],
    ['10.0.0.1', '0.0.0.0', true],
    ['10.0.0.1', '::', false],
    ['0.0.0.0', '::', false],
    ['::1', '::', true],
  ] as const) {
    it(`${collide ? 'collide' : 'do not collide'} on "${a}" and "${b}"`, () => {
      assert.equal(portsCollide(dns(a), dns(b)), collide);
      assert.equal(portsCollide(dns(b), dns(a)), collide);
      assert.equal(portsCollide(dns(a), dns(b, 'udp')), false);
    });
  }
});

describe('the error of a container that does not start', () => {
  it('names the port of the machine that is in use', () => {
    for (const message of [
      'endpoint a (e9c): failed to bind host port for 0.0.0.0:8080:172.18.0.2:80/tcp: address already in use',
      'listen tcp6 [::]:8080: bind: address already in use',
      'Bind for 127.0.0.1:8080 failed: port is already allocated',
    ]) {
      assert.equal(takenPortIn(message), '8080');
    }
    assert.equal(
      takenPortIn('listen tcp 10.0.0.1:80: bind: cannot assign requested address'),
      undefined,
    );
  });
});
