import assert from 'node:assert/strict';
import type { Amount, FoundInventory } from '../../../../../src/core/model/inventory';
import { nextInventory } from '../../../../../src/core/protection/nextInventory';
import { currentShareId } from '../../../../../src/systems/docker/backup/shares';

describe('the first backup that has a share once', () => {
  const full: Amount = { files: 100, bytes: 1e6 };
  const share = { id: 'folder/w1/data', node: 'w1', name: 'data', folder: '', sharedWith: ['w2'] };
  const reached = new Map(['w1', 'w2', 'w3'].map((name) => [name, true]));

  /** @param nodes each had the folder in the previous backup */
  function lossesOf(nodes: string[], now: Amount): string[] {
    const found: FoundInventory = {
      stored: { [share.id]: now },
      isExcluded: () => false,
      currentId: (id) => currentShareId(id, { volumes: [], folders: [share] }, reached) ?? id,
    };
    const stored = Object.fromEntries(nodes.map((node) => [`folder/${node}/data`, full]));
    const previous = {
      id: 'A',
      created: '2026-01-01T00:00:00Z',
      origin: { kind: 'manual' as const },
      inventory: { stored },
    };
    const { lost = [] } = nextInventory(found, [previous]);
    return lost.map(({ id, cause }) => `${id} ${cause}`);
  }

  it('misses it neither on its other nodes nor on a node that is gone', () => {
    assert.deepEqual(lossesOf(['w1', 'w2', 'gone'], full), []);
  });

  it('misses the own folder of a node that does not have the share', () => {
    assert.deepEqual(lossesOf(['w1', 'w3'], full), ['folder/w3/data gone']);
  });

  it('notices that it was emptied since another node has read it', () => {
    assert.deepEqual(lossesOf(['w2'], { files: 0, bytes: 0 }), ['folder/w2/data emptied']);
  });
});
