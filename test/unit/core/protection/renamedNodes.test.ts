import assert from 'node:assert/strict';
import type { FoundNode, Inventory } from '../../../../src/core/model/inventory';
import { namingBetween, renamedId } from '../../../../src/core/model/nodeRenames';
import { withAcknowledgement } from '../../../../src/core/protection/acknowledge';
import { nextInventory } from '../../../../src/core/protection/nextInventory';
import { inventoryReasons } from '../../../../src/core/protection/protection';

const dayOf = (day: number) => new Date(Date.UTC(2026, 0, day)).toISOString();
const FULL = { files: 100, bytes: 1e6, instance: 'first' };
const EMPTY = { ...FULL, files: 0, bytes: 0 };

type Node = FoundNode & { data?: Inventory['stored'][string] };

describe('Nodes that are renamed', () => {
  let inventory: Inventory;
  let day: number;

  function backUp(...nodes: Node[]): string[] {
    const volumes = nodes.flatMap(({ name, data }) =>
      data ? [[`volume/${name}/data`, data]] : [],
    );
    const stored = Object.fromEntries(volumes) as Inventory['stored'];
    const lacking = nodes.map(({ name }) => ({
      id: `container/${name}/web/app`,
      cause: 'writtenOutside' as const,
    }));
    const origin = { kind: 'manual' } as const;
    const previous = { id: `day${day}`, created: dayOf(day), origin, inventory };
    const found = { stored, nodes, lacking, isExcluded: () => false };
    inventory = nextInventory(found, [previous], { created: dayOf(++day) });
    return (inventory.lost ?? []).map(({ id, cause }) => `${id} ${cause}`);
  }

  const renames = () => (inventory.renames ?? []).map(({ from, to }) => `${from}>${to}`);
  const forgetIds = () => delete inventory.nodes;

  beforeEach(() => {
    inventory = { stored: {} };
    day = 1;
  });

  it('lose nothing, and keep what was acknowledged', () => {
    backUp({ name: 'a', id: '1', data: FULL });
    const places = [{ id: 'container/a/web/app', cause: 'writtenOutside' }];
    inventory = withAcknowledgement(inventory, { places, how: 'once' });
    assert.deepEqual(backUp({ name: 'b', id: '1', data: { ...FULL, files: 120 } }), []);
    assert.deepEqual(inventoryReasons({ inventory }, 'prod'), []);
  });

  it('have their losses under the new name, and restore them by the path in the backup', () => {
    backUp({ name: 'a', id: '1', data: FULL });
    assert.deepEqual(backUp({ name: 'b', id: '1', data: EMPTY }), ['volume/b/data emptied']);
    assert.deepEqual(backUp({ name: 'c', id: '1', data: EMPTY }), ['volume/c/data emptied']);
    const fixes = inventoryReasons({ inventory }, 'prod')[0]?.fixes ?? [];
    const restore = fixes.find((fix) => fix.type === 'restore');
    assert.deepEqual([restore?.id, restore?.only], ['day2', ['volume/a/data/']]);
    assert.deepEqual(backUp({ name: 'c', id: '1', data: FULL }), []);
  });

  it('are noticed to have a volume that was created again', () => {
    backUp({ name: 'a', id: '1', data: FULL });
    const data = { ...FULL, files: 101, instance: 'second' };
    assert.deepEqual(backUp({ name: 'b', id: '1', data }), ['volume/b/data replaced']);
  });

  it('can swap their names', () => {
    const small = { files: 1, bytes: 1, instance: 'small' };
    backUp({ name: 'a', id: '1', data: FULL }, { name: 'b', id: '2', data: small });
    const swapped = [
      { name: 'b', id: '1', data: FULL },
      { name: 'a', id: '2', data: small },
    ];
    assert.deepEqual([backUp(...swapped), backUp(...swapped)], [[], []]);
  });

  it('do not get the places of a lost node whose name they take', () => {
    backUp({ name: 'a', id: '1', data: FULL }, { name: 'b', id: '2', data: FULL });
    assert.deepEqual(backUp({ name: 'b', id: '1', data: FULL }), ['volume/b.2/data gone']);
  });

  it('are recognized after they were away', () => {
    const other = { name: 'z', id: '9', data: FULL };
    backUp(other, { name: 'a', id: '1', data: FULL });
    backUp(other);
    const data = { ...EMPTY, instance: 'second' };
    assert.deepEqual(backUp(other, { name: 'b', id: '1', data }), ['volume/b/data replaced']);
  });

  it('are told from a clone that exists at the same time', () => {
    const original = { name: 'a', id: '1', data: FULL };
    backUp(original);
    backUp(original, { ...original, name: 'clone' });
    assert.deepEqual(renames(), []);
    backUp(original, { ...original, name: 'copy' });
    assert.deepEqual(renames(), ['clone>copy']);
  });

  it('are told from a clone while the original is down', () => {
    backUp({ name: 'a', id: '1', data: FULL });
    backUp({ name: 'a', isInDoubt: true }, { name: 'clone', id: '1', data: FULL });
    assert.deepEqual(renames(), []);
  });

  it('are told from a replacement that has taken the host name', () => {
    backUp({ name: 'a', id: '1', data: FULL });
    const replacement = { name: 'a', id: '2', data: { ...EMPTY, instance: 'second' } };
    const lost = backUp({ name: 'a.1', id: '1', isInDoubt: true }, replacement);
    assert.deepEqual([lost, renames()], [['volume/a/data replaced'], []]);
  });

  describe('after a backup of an earlier release', () => {
    const manager = { name: 'manager', id: '9', joined: dayOf(1) };
    const undated = { files: 100, bytes: 1e6 };

    for (const [evidence, data] of [
      ['the time at which a volume was created', FULL],
      ['the name of a volume', undated],
    ] as const)
      it(`are recognized by ${evidence}`, () => {
        backUp(manager, { name: 'a', id: '1', data });
        forgetIds();
        assert.deepEqual(backUp(manager, { name: 'b', id: '1', joined: dayOf(1), data }), []);
      });

    it('are not confused with a node that has joined since', () => {
      backUp(manager, { name: 'a', id: '1', data: undated });
      forgetIds();
      backUp(manager, { name: 'b', id: '2', joined: dayOf(3), data: undated });
      assert.deepEqual(renames(), []);
    });

    it('are not confused with a machine whose volume is another', () => {
      backUp({ name: 'a', id: '1', data: FULL });
      forgetIds();
      backUp({ name: 'b', id: '2', data: { ...FULL, instance: 'second' } });
      assert.deepEqual(renames(), []);
    });
  });

  it('change only the node in an ID', () => {
    const naming = namingBetween([{ from: 'a.b', to: 'c', at: dayOf(2) }], 0);
    const ids = {
      'folder/a.b/srv/a.b': 'folder/c/srv/a.b',
      'node/a.b': 'node/c',
      'database/db/postgres.a.b.2/shop': 'database/db/postgres.c.2/shop',
      'network/a.b': 'network/a.b',
      'dump/a.b/all': 'dump/a.b/all',
    };
    assert.deepEqual(
      Object.keys(ids).map((id) => renamedId(id, naming)),
      Object.values(ids),
    );
  });
});
