import assert from 'node:assert/strict';
import type { RestoreRecord, WayOut } from '../../../../../src/core/model/restoreRecord';
import { joined, partIn } from '../../../../../src/systems/kubernetes/data/site/recordParts';

const places = ['volume/shop/data', 'volume/bank/data'];
const recordWith = (way: Partial<WayOut>): RestoreRecord => ({
  version: 1,
  id: '0'.repeat(26),
  since: '2026-01-01T00:00:00Z',
  hasEnded: true,
  users: ['shop', 'bank'].map((name) => ({
    id: `namespace/${name}/deployments.apps/web`,
    name,
    places,
    state: {},
  })),
  marks: places.map((id) => ({ id })),
  completed: [],
  finish: [{ backup: 'monday', choices: {}, ...way }],
  back: [],
});

describe("A namespace's part of a restore's record", () => {
  it('names no other namespace, and no command', () => {
    const choices = {
      conflicts: { 'volume/bank/data': 'replace' },
      answers: { 'load:shop/db/dump': 'psql' },
    } as const;
    const part = partIn('shop', recordWith({ choices }));
    assert.doesNotMatch(JSON.stringify(part), /bank|psql/);
    assert.deepEqual(part.finish[0]?.choices.only, [{ kind: 'namespace', name: 'shop' }]);
    assert.deepEqual(part.finish[0].choices.except, ['dump/shop/db/dump']);
  });

  it('has the fingerprint of patches, but not their file', () => {
    const choices = { patch: { file: '/home/me/patches.yaml', fingerprint: 'abc' } };
    const [way] = partIn('shop', recordWith({ choices })).finish;
    assert.deepEqual(way?.choices.patch, { fingerprint: 'abc' });
  });

  it('has no way out that reads or writes anything else', () => {
    const ways: Partial<WayOut>[] = [
      { path: '/backups/other' },
      { backup: '../other' },
      { choices: { only: [{ kind: 'cluster', name: 'persistentvolumes' }] } },
      { choices: { rename: { 'namespace/bank': 'shop' } } },
      { choices: { rename: { 'namespace/shop': 'bank' } } },
    ];
    for (const way of ways) assert.deepEqual(partIn('shop', recordWith(way)).finish, []);
  });

  it('keeps the new name of its own database', () => {
    const rename = { 'dump/shop/db/postgres/shop': 'shop' };
    const choices = { rename: { ...rename, 'dump/bank/db/postgres/bank': 'old' } };
    assert.deepEqual(partIn('shop', recordWith({ choices })).finish[0]?.choices.rename, rename);
  });

  it("finishes a restore from a copy by the backup's ID, without the copy's address", () => {
    const { finish } = partIn('shop', recordWith({ path: 's3://copies/prod/monday' }));
    assert.deepEqual(finish, partIn('shop', recordWith({})).finish);
    assert.equal(finish.length, 1);
  });

  it("gets the administrator's ways out until another namespace has finished", () => {
    const whole = recordWith({});
    const shop = partIn('shop', whole);
    assert.deepEqual(joined([shop, partIn('bank', whole)], whole).finish, whole.finish);
    assert.deepEqual(joined([shop], whole).finish, shop.finish);
  });
});
