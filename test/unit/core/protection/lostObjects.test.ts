import assert from 'node:assert/strict';
import type { Manifest } from '../../../../src/core/model/model';
import type { SnapshotReport } from '../../../../src/core/ports';
import { countedObjects } from '../../../../src/core/protection/lostObjects';
import { nextInventory } from '../../../../src/core/protection/nextInventory';

const KINDS = {
  keys: { count: 'Key', transient: ({ facts }: SnapshotReport) => Number(facts['locks']) },
};

/** The manifests of nightly backups, newest first. */
class Nights {
  readonly manifests: Manifest[] = [];

  get #now(): string {
    return new Date(Date.UTC(2027, 0, 1 + this.manifests.length)).toISOString();
  }

  backUpWithoutInventory(keys: number): Manifest {
    const id = `night${this.manifests.length}`;
    const manifest = {
      id,
      created: this.#now,
      origin: { kind: 'schedule' },
      counts: { Key: keys },
    };
    this.manifests.unshift(manifest as unknown as Manifest);
    return manifest as unknown as Manifest;
  }

  /** Returns the losses of the new backup. */
  backUp(keys: number, locks = 0, notUnderstood?: string): string[] {
    const report = { counts: { Key: keys + locks }, facts: { locks }, notUnderstood };
    const found = countedObjects(KINDS, report as unknown as SnapshotReport);
    const inventory = nextInventory(found, this.manifests, { created: this.#now });
    this.backUpWithoutInventory(keys + locks).inventory = inventory;
    return (inventory.lost ?? []).map(({ cause, of }) => `${cause} ${of}`);
  }

  restore(night: number): void {
    Object.assign(this.manifests.at(-1 - night) ?? {}, { restored: this.#now });
  }
}

describe('the objects of a snapshot', () => {
  const lossesAfter = (...counts: number[]) => {
    const nights = new Nights();
    return counts.map((keys) => nights.backUp(keys)).at(-1);
  };

  it('are lost if all of a few, or over half of many, are gone', () => {
    assert.deepEqual(lossesAfter(3, 0), ['emptied night0']);
    assert.deepEqual(lossesAfter(100, 49), ['emptied night0']);
    assert.deepEqual(lossesAfter(100, 50), []);
    assert.deepEqual(lossesAfter(9, 1), []);
  });

  it('keep their backup without an alarm if there were only two', () => {
    assert.deepEqual(lossesAfter(2, 0, 0), ['cleared night0']);
  });

  it('stay lost while new ones grow, and are back if they return at once', () => {
    assert.deepEqual(lossesAfter(100, 0, 30, 60, 90, 120), ['emptied night0']);
    assert.deepEqual(lossesAfter(100, 0, 0, 100), []);
  });

  it('are back after a restore of the rest', () => {
    const nights = new Nights();
    for (const keys of [100, 0, 70]) nights.backUp(keys);
    nights.restore(0);
    assert.deepEqual(nights.backUp(100), []);
  });

  it('raise no alarm after a rollback, unless the restored ones are lost too', () => {
    const afterRollback = (keys: number) => {
      const nights = new Nights();
      for (const count of [20, 100]) nights.backUp(count);
      nights.restore(0);
      return nights.backUp(keys);
    };
    assert.deepEqual(afterRollback(20), ['cleared night1']);
    assert.deepEqual(afterRollback(0), ['emptied night1']);
  });

  it('are compared with the counts of an earlier release, without the transient ones', () => {
    const afterUpgrade = (keys: number, locks: number) => {
      const nights = new Nights();
      nights.backUpWithoutInventory(1020);
      return nights.backUp(keys, locks);
    };
    assert.deepEqual(afterUpgrade(20, 1000), []);
    assert.deepEqual(afterUpgrade(5, 0), ['emptied night0']);
  });

  it('are not lost in a snapshot that could not be counted', () => {
    const nights = new Nights();
    nights.backUp(100);
    assert.deepEqual(nights.backUp(0, 0, 'A new record type.'), ['unread night0']);
    assert.deepEqual(nights.backUp(100), []);
  });
});
