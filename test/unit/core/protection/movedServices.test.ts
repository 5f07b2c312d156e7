import assert from 'node:assert/strict';
import type { Inventory } from '../../../../src/core/model/inventory';
import type { MovedPlace } from '../../../../src/core/ports/folderRecords';
import { withAcknowledgement } from '../../../../src/core/protection/acknowledge';
import { nextInventory } from '../../../../src/core/protection/nextInventory';
import { inventoryReasons } from '../../../../src/core/protection/protection';

const MOVED = ['service moved away from data'];
const volumeOn = (node: string) => `volume/${node}/data`;
const dayOf = (day: number) => new Date(Date.UTC(2026, 0, day)).toISOString();

describe('A database service with a volume on node a', () => {
  let inventory: Inventory;
  let day: number;

  /** Only node a has the tables. Returns the labels of the reasons. */
  function backUp(
    running: string[],
    nodes = ['a', 'b'],
    moves: MovedPlace[] = [],
    isRead = running.length > 0,
  ): string[] {
    const [first] = running;
    const stored: Inventory['stored'] = { 'volume/z/other': { files: 1, bytes: 1 } };
    for (const node of nodes) {
      const runsOn = running.includes(node) ? node : first;
      const use = runsOn && { services: [{ name: 'db', runsOn }] };
      stored[volumeOn(node)] = { files: 900, bytes: 4e7, hasDatabase: true, ...use };
    }
    if (first !== undefined) {
      const tables = first === 'a' || moves.length > 0 ? 8 : 0;
      stored['database/db/postgres/shop'] = {
        files: 1,
        bytes: tables * 1e5,
        tables,
        place: volumeOn(first),
      };
    }
    const previous = {
      id: `day${day}`,
      created: dayOf(day),
      origin: { kind: 'manual' },
      inventory,
    } as const;
    const found = { stored, isExcluded: () => false, isUnread: () => !isRead };
    inventory = nextInventory(found, [previous], { moves });
    day++;
    return inventoryReasons({ inventory }, 'prod').map(({ label }) => label);
  }

  beforeEach(() => {
    inventory = { stored: {} };
    day = 1;
    backUp(['a'], ['a']);
  });

  it('is reported as moved, and not as a loss of tables, until it is back', () => {
    assert.deepEqual([backUp(['b']), backUp(['b'])], [MOVED, MOVED]);
    assert.deepEqual([backUp(['a']), backUp(['a'])], [[], []]);
  });

  it('is reported if it ran nowhere in between', () => {
    assert.deepEqual([backUp([], ['a']), backUp(['b'])], [[], MOVED]);
  });

  it('is no longer reported once the move is acknowledged', () => {
    backUp(['b']);
    const places = [{ id: volumeOn('a'), cause: 'moved' }];
    inventory = withAcknowledgement(inventory, { places, how: 'once' });
    assert.deepEqual(backUp(['b']), []);
  });

  it('is not reported for a replica that was removed', () => {
    assert.deepEqual([backUp(['a', 'b']), backUp(['a'])], [[], []]);
  });

  it('is not reported if a restore has filled the new volume', () => {
    const write = { from: volumeOn('a'), to: volumeOn('b'), at: dayOf(day + 1) };
    assert.deepEqual(backUp(['b'], ['a', 'b'], [write]), []);
  });

  it('needs a restore if it was pending when its node was found gone', () => {
    backUp([], [], [], true);
    assert.ok(backUp(['b'], ['b']).includes('data was replaced'));
  });

  it('stays quiet if a replica was removed with its node', () => {
    backUp(['a', 'b']);
    assert.deepEqual([backUp(['a'], ['a']), backUp(['a'], ['a'])], [[], []]);
  });

  it('needs a restore if the node is gone', () => {
    assert.ok(backUp(['b'], ['b']).includes('data was replaced'));
    assert.ok(backUp(['b'], ['b']).includes('data was replaced'));
  });
});

for (const kind of ['volume', 'folder']) {
  describe(`A service that leaves its ${kind} on node a`, () => {
    interface Day {
      runsOn: string;
      /** The bytes on each node that is read. The others are up. */
      bytes: Record<string, number>;
      hasRunHere?: boolean;
    }
    const home: Day = { runsOn: 'a', bytes: { a: 900 } };
    const away: Day = { runsOn: 'b', bytes: { a: 900, b: 10 }, hasRunHere: true };
    const drained: Day = { runsOn: 'b', bytes: { b: 10 } };

    function labelsOf(...days: Day[]): string[][] {
      let inventory: Inventory = { stored: {} };
      return days.map(({ runsOn, bytes: sizes, hasRunHere }, day) => {
        const services = [{ name: 'web', runsOn, hasRunHere }];
        const stored = Object.fromEntries(
          Object.entries(sizes).map(([node, bytes]) => [
            `${kind}/${node}/data`,
            { files: 1, bytes, services },
          ]),
        );
        const unseenUses = (id: string) => (id in stored ? undefined : services);
        const previous = {
          id: `day${day}`,
          created: dayOf(day),
          origin: { kind: 'manual' },
          inventory,
        } as const;
        inventory = nextInventory({ stored, unseenUses, isExcluded: () => false }, [previous], {
          created: dayOf(day + 1),
        });
        return inventoryReasons({ inventory }, 'prod').map(({ label, text }) => {
          assert.equal(text.match(/has moved/g)?.length, 1, text);
          return label;
        });
      });
    }

    it('is reported while that node is not read, until it is back', () => {
      assert.deepEqual(labelsOf(home, drained, drained, away, home), [[], MOVED, MOVED, MOVED, []]);
      assert.deepEqual(labelsOf(home, drained, { ...drained, runsOn: 'a' }), [[], MOVED, []]);
    });

    it('is reported by the first backup, until it is back', () => {
      assert.deepEqual(labelsOf(away, away, { ...away, runsOn: 'a' }), [MOVED, MOVED, []]);
    });

    it('is not reported by the first backup without evidence', () => {
      assert.deepEqual(labelsOf({ ...away, hasRunHere: false }), [[]]);
      assert.deepEqual(labelsOf({ ...away, bytes: { a: 900, b: 800 } }), [[]]);
    });

    it('counts similar contents as shared only in a folder', () => {
      const [, labels] = labelsOf(home, { runsOn: 'b', bytes: { b: 950 } });
      assert.deepEqual(labels, kind === 'folder' ? [] : MOVED);
    });
  });
}
