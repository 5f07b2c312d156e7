import assert from 'node:assert/strict';
import { formerIdentities } from '../../../../src/core/backups/ownMachine';
import type { MachineIdentity } from '../../../../src/core/model/machineIdentity';

const machine = (host: string, id = '1', hardware = 'a'): MachineIdentity => ({
  name: `ops@${host}`,
  id,
  hardware,
});

/** @param makers of one backup each, oldest first */
function formerOf(own: MachineIdentity, ...makers: MachineIdentity[]): string[] {
  const manifests = makers.map((maker, day) => ({
    machine: maker,
    created: new Date(Date.UTC(2026, 0, day + 1)).toISOString(),
  }));
  return formerIdentities(own, manifests).map(({ name, id }) => `${name}/${id}`);
}

describe('The former identities of a machine', () => {
  const [web, shop] = [machine('web'), machine('shop')];

  it('have its hardware, and another host name or machine ID', () => {
    assert.deepEqual(formerOf(shop, web, shop), ['ops@web/1']);
    assert.deepEqual(formerOf(machine('web', '2'), web), ['ops@web/1']);
    assert.deepEqual(formerOf(machine('shop', '2'), web, shop), ['ops@shop/1', 'ops@web/1']);
    assert.deepEqual(formerOf(machine('shop', '2'), web), []);
  });

  it('do not include the original of a clone', () => {
    assert.deepEqual(formerOf(machine('shop', '1', 'b'), web), []);
    const withoutHardware = ({ name, id }: MachineIdentity) => ({ name, id });
    assert.deepEqual(formerOf(withoutHardware(shop), withoutHardware(web)), []);
  });

  it('do not include a machine that has made a backup since, even with the same hardware', () => {
    assert.deepEqual(formerOf(shop, web, shop, web), []);
  });
});
