import assert from 'node:assert/strict';
import { revertOf } from '../../../../../src/core/operations/restore/revert';
import type { PlannedChange, RestorePlan } from '../../../../../src/core/model/plan';
import { consulCapabilities } from '../../../../../src/systems/consul/capabilities';
import { swarmCapabilities } from '../../../../../src/systems/docker/swarmCapabilities';
import { change, itemisedPlan } from '../../../../support/pages/samplePlans';

const safetyBackup = 'S';
const updated = (id: string) => change(id, { action: 'update' });
const inSwarm = (changes: PlannedChange[], more: Partial<RestorePlan> = {}) =>
  revertOf(itemisedPlan(changes, more), { safetyBackup }, swarmCapabilities);
const { changes: _, ...whole } = itemisedPlan([]);

describe('reverting a restore', () => {
  it('restores the whole safety backup after the restore of a whole cluster', () => {
    assert.deepEqual(revertOf(whole, { safetyBackup }, {}), {
      by: 'restore',
      safetyBackup,
      stays: [],
    });
  });

  it('restores only the objects that were replaced', () => {
    const kept = change('service/b', { action: 'leave' });
    assert.deepEqual(inSwarm([updated('service/a'), kept, change('network/n')]), {
      by: 'restore',
      safetyBackup,
      stays: ['network/n'],
      choices: { conflict: 'replace', only: [{ kind: 'service', name: 'a' }] },
    });
  });

  it('deletes created objects with an undo, under the name that they got', () => {
    const renamed = change('service/b', { target: 'b2' });
    assert.deepEqual(inSwarm([updated('service/a'), renamed, change('network/n')]), {
      by: 'undo',
      safetyBackup,
      paths: ['service/a', 'service/b2'],
      stays: ['network/n'],
    });
  });

  it('restores replaced files, and not the rest of their volume', () => {
    const safetyScope = { only: [{ kind: 'volume', name: 'n1/data' }] };
    assert.deepEqual(
      inSwarm([updated('volume/n1/data/a.txt'), change('service/b')], { safetyScope }),
      {
        by: 'restore',
        safetyBackup,
        stays: ['service/b'],
        choices: { conflict: 'replace', only: [{ kind: 'volume', name: 'n1/data/a.txt' }] },
      },
    );
  });

  it('restores all of a safety backup that has the data under other names', () => {
    const safetyScope = { only: [{ kind: 'service', name: 'db' }] };
    const revert = inSwarm([updated('dump/db/all')], { safetyScope });
    assert.deepEqual(revert, {
      by: 'restore',
      safetyBackup,
      stays: [],
      choices: { conflict: 'replace' },
    });
  });

  it('does not rewind a server for one of its databases', () => {
    const safetyScope = { only: [{ kind: 'volume', name: 'n1/db' }] };
    const single = change('dump/db/postgres/shop', { action: 'update', renamable: true });
    assert.match(JSON.stringify(inSwarm([single], { safetyScope })), /rewinds all databases/);
  });

  it('selects only the databases that the safety backup has alone, under their names there', () => {
    const safetyScope = { only: [{ kind: 'volume', name: 'n1/db' }] };
    const savedAs = 'dump/new-db/redis/5';
    const single = change('dump/db/redis/1', { action: 'update', renamable: true, savedAs });
    assert.deepEqual(inSwarm([single], { safetyScope }), {
      by: 'restore',
      safetyBackup,
      stays: [],
      choices: { conflict: 'replace', only: [{ kind: 'dump', name: 'new-db/redis/5' }] },
    });
    assert.equal(typeof inSwarm([single, updated('dump/other/all')], { safetyScope }), 'string');
  });

  it('includes the objects that a failed restore has reached', () => {
    const plan = itemisedPlan([change('kv/a'), updated('kv/b'), updated('kv/c')], {
      safetyScope: { objects: ['kv/a', 'kv/b', 'kv/c'] },
    });
    const changes = [
      { id: 'kv/a', result: 'done' } as const,
      { id: 'kv/b', result: 'failed' } as const,
      { id: 'kv/c', result: 'notReached' } as const,
    ];
    const end = { safetyBackup, changes, category: 'failed' } as const;
    assert.deepEqual(revertOf(plan, end, consulCapabilities), {
      by: 'restore',
      safetyBackup,
      choices: { conflict: 'replace', only: ['a', 'b'].map((name) => ({ kind: 'kv', name })) },
      stays: [],
    });
  });

  it('is not offered if the restore changed nothing', () => {
    assert.equal(revertOf(whole, { category: 'failed' }, {}), undefined);
    assert.equal(revertOf(whole, { category: 'refused', safetyBackup }, {}), undefined);
    const notSent = { category: 'failed', code: 'x.restoreNotSent', safetyBackup } as const;
    assert.equal(revertOf(whole, notSent, {}), undefined);
  });

  it('says why it is not possible', () => {
    assert.match(
      JSON.stringify(revertOf({ ...whole, safetyBackup: false }, {}, {})),
      /no safety backup/,
    );
    assert.match(JSON.stringify(inSwarm([change('network/n')])), /only created objects/);
  });
});
