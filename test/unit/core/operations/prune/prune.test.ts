import assert from 'node:assert/strict';
import { readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import { coreErrors } from '../../../../../src/core/errors';
import type { Manifest } from '../../../../../src/core/model/model';
import {
  itemsToDelete,
  isStoppedByGuard,
  planPrune,
  prune,
} from '../../../../../src/core/operations/prune/prune';
import type { BackupFolder } from '../../../../../src/core/ports';
import type { LocalBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { backupFolderErrors } from '../../../../../src/host/fs/errors';
import { someManifest, temporaryBackupFolder } from '../../../backupFolder/fixtures';
import { coreContext, assertFails } from '../../mocks';

const NOW = new Date('2026-11-22T12:00:00.000Z');
const POLICY = { schedules: [{ interval: '1d', count: 2 }], manualCount: 1 };

describe('a prune', () => {
  let backupFolder: LocalBackupFolder;
  let folder: string;
  let remove: () => Promise<void>;

  beforeEach(async () => ({ backupFolder, folder, remove } = await temporaryBackupFolder()));
  afterEach(() => remove());

  const contextAt = (now = NOW, signal?: AbortSignal) => ({
    ...coreContext(signal),
    clock: { now: () => now },
  });

  async function make(day: number, changes: Partial<Manifest> = {}): Promise<string> {
    const created = new Date(NOW.getTime() - day * 86_400_000);
    const manifest = someManifest('prod', created, ulid(created.getTime()));
    const writer = await backupFolder.create({ ...manifest, created, ending: '.snap' });
    await writer.write(Buffer.from(`of ${day} days ago`));
    await writer.commit({
      ...manifest,
      origin: { kind: 'schedule', schedule: '1d' },
      verification: { at: created.toISOString(), by: '0', result: 'ok' },
      ...changes,
      sha256: {},
    });
    return manifest.id;
  }
  const there = async () => (await backupFolder.list('prod')).map(({ manifest }) => manifest.id);
  const deps = (policy = POLICY, over: Partial<BackupFolder> = {}) => ({
    backupFolder: { ...backupFolder, ...over },
    cluster: 'prod',
    policy,
  });

  it('plans with a reason for each backup, and changes nothing', async () => {
    const old = await make(3);
    const ids = [await make(2), await make(1)];
    const plan = await planPrune(deps(), contextAt());
    assert.deepEqual(
      plan.items.map(({ id, keep, holds }) => [id, keep, holds]),
      [
        [ids[1], true, ['1d']],
        [ids[0], true, ['1d']],
        [old, false, []],
      ],
    );
    assert.ok(plan.items.every(({ why }) => why !== ''));
    assert.equal(plan.frees, plan.items[2]?.bytes);
    assert.equal(plan.at, NOW.toISOString());
    assert.equal(plan.lastGood, plan.items[0]?.created);
    assert.equal((await there()).length, 3);
  });

  it('deletes the oldest first, reports progress, and logs each deletion with its reason', async () => {
    const gone = [await make(9), await make(8), await make(7)];
    const kept = [await make(1), await make(2)];
    const context = contextAt();
    const result = await prune(deps(), context);
    assert.deepEqual(
      result.removed.map(({ id }) => id),
      gone,
    );
    assert.deepEqual((await there()).sort(), kept.sort());
    const steps = context.updates.filter(({ total }) => total === 3).map(({ done }) => done);
    assert.deepEqual(steps, [0, 1, 2, 3]);
    for (const { file, why } of result.removed) {
      assert.ok(context.logged.includes(`Deleted ${file}: ${why}.`));
    }
    await (await backupFolder.lock('prod', 'test')).release();
    assert.deepEqual((await prune(deps(), contextAt())).removed, [], 'a second one finds nothing');
  });

  it('deletes only backups that the shown plan names and that are still due for deletion', async () => {
    const first = await make(9);
    const second = await make(8);
    await make(2);
    const plan = await planPrune(deps(), contextAt());
    assert.deepEqual(
      itemsToDelete(plan, undefined).map(({ id }) => id),
      [first],
    );
    // Now one more backup could be deleted, and the one in the plan is pinned.
    await make(1);
    await backupFolder.update(first, (manifest) => ({ ...manifest, pin: true }));
    assert.deepEqual((await prune({ ...deps(), plan }, contextAt())).removed, []);
    assert.equal((await there()).length, 4);
    const without = await prune(deps(), contextAt());
    assert.deepEqual(
      without.removed.map(({ id }) => id),
      [second],
    );
  });

  it('deletes nothing while a guard applies, and reports why', async () => {
    await make(9);
    await make(2);
    await make(1);
    const newest = await make(0.1, { verification: undefined });
    const plan = await planPrune(deps(), contextAt());
    assert.equal(plan.stopped?.code, 'newestUnverified');
    assert.ok(isStoppedByGuard(plan));
    assert.equal(plan.frees, 0);
    const result = await prune(deps(), contextAt());
    assert.deepEqual([result.removed, result.stopped?.code], [[], 'newestUnverified']);
    assert.equal((await there()).length, 4);
    const ok = { at: NOW.toISOString(), by: '0', result: 'ok' as const };
    await backupFolder.update(newest, (manifest) => ({ ...manifest, verification: ok }));
    assert.equal((await prune(deps(), contextAt())).removed.length, 2);
  });

  it('stops at the first backup that cannot be deleted, and says how many were deleted', async () => {
    const ids = [await make(9), await make(8), await make(7)];
    await make(1);
    await make(2);
    const failing = (id: string) =>
      id === ids[1]
        ? Promise.reject(backupFolderErrors.notRemoved({ message: 'It sticks.' }))
        : backupFolder.remove(id);
    const error = await assertFails(
      prune(deps(POLICY, { remove: failing }), contextAt()),
      'vault.notRemoved',
      /It sticks\. 1 of 3 .*was deleted.* others were kept/,
    );
    assert.notEqual(error.next, '');
    assert.deepEqual((await there()).includes(ids[0] ?? ''), false);
    assert.equal((await there()).length, 4);
    await (await backupFolder.lock('prod', 'test')).release();
  });

  it('does not fail if another process deleted a backup first', async () => {
    const id = await make(9);
    await make(1);
    await make(2);
    const raced = async (which: string) => {
      await backupFolder.remove(which);
      return backupFolder.remove(which);
    };
    const { removed } = await prune(deps(POLICY, { remove: raced }), contextAt());
    assert.deepEqual(
      removed.map((item) => item.id),
      [id],
    );
  });

  it('can be cancelled between two deletions', async () => {
    for (const day of [9, 8, 7, 6, 2, 1]) await make(day);
    const stop = new AbortController();
    let left = 2;
    const removing = async (id: string) => {
      await backupFolder.remove(id);
      if (--left === 0) stop.abort();
    };
    const cut = prune(deps(POLICY, { remove: removing }), contextAt(NOW, stop.signal));
    const told = /^Cancelled.* 2 of 4 .*were deleted.* others were kept/;
    const error = await assertFails(cut, 'core.cancelled', told);
    // The usual next step says that the work was discarded, but the deleted backups stay deleted.
    assert.notEqual(error.next, coreErrors.cancelled({ message: error.message }).next);
    assert.equal((await there()).length, 4);
    await (await backupFolder.lock('prod', 'test')).release();
  });

  it('keeps a backup that is pinned or found damaged just before its deletion', async () => {
    const pinned = await make(9);
    const damaged = await make(8);
    const gone = await make(7);
    await make(1);
    await make(2);
    const bad = { at: NOW.toISOString(), by: '0', result: 'damaged' as const };
    const racing: BackupFolder['remove'] = async (id, discard, still) => {
      if (id === pinned) await backupFolder.update(id, (manifest) => ({ ...manifest, pin: true }));
      if (id === damaged) {
        await backupFolder.update(id, (manifest) => ({ ...manifest, verification: bad }));
      }
      return backupFolder.remove(id, discard, still);
    };
    const context = contextAt();
    const { removed, frees } = await prune(deps(POLICY, { remove: racing }), context);
    assert.deepEqual(
      removed.map(({ id }) => id),
      [gone],
    );
    assert.equal(frees, removed[0]?.bytes);
    assert.equal((await there()).length, 4);
    assert.equal(context.logged.filter((line) => line.startsWith('Kept ')).length, 2);
  });

  for (const [what, spoil] of [
    [
      'newestDamaged',
      (id: string) =>
        backupFolder.update(id, (manifest) => ({
          ...manifest,
          verification: { at: NOW.toISOString(), by: '0', result: 'damaged' },
        })),
    ],
    ['newestMissing', async (id: string) => rm((await backupFolder.get(id))?.path ?? '')],
  ] as const) {
    it(`stops if a guard starts to apply during the prune: ${what}`, async () => {
      const first = await make(9);
      for (const day of [8, 7, 2]) await make(day);
      const newest = await make(1);
      const removing: BackupFolder['remove'] = async (...args) => {
        await backupFolder.remove(...args);
        await spoil(newest);
      };
      const { removed, stopped } = await prune(deps(POLICY, { remove: removing }), contextAt());
      assert.deepEqual([removed.map(({ id }) => id), stopped?.code], [[first], what]);
      assert.equal((await there()).length, 4);
    });
  }

  const OLD = { at: '2026-01-01T00:00:00.000Z', by: '0', result: 'ok' } as const;
  const pathOf = async (id: string) => (await backupFolder.get(id))?.path ?? '';

  it('deletes nothing if the newest file was emptied or truncated after its verification', async () => {
    for (const day of [9, 8]) await make(day);
    const newest = await make(1);
    const policy = { ...POLICY, schedules: [{ interval: '1d', count: 1 }] };
    for (const length of [3, 0]) {
      await truncate(await pathOf(newest), length);
      const { removed, stopped } = await prune(deps(policy), contextAt());
      assert.deepEqual([removed, stopped?.code], [[], 'newestDamaged']);
    }
    assert.equal((await planPrune(deps(policy), contextAt())).stopped?.code, 'newestDamaged');
    assert.equal((await there()).length, 3);
  });

  it('first verifies the last good backup if its verification is old', async () => {
    const before = await make(9, { verification: OLD });
    const good = await make(8, { verification: OLD });
    const part = {
      scope: { only: [{ kind: 'volume', name: 'data' }] },
      origin: { kind: 'manual' },
    };
    for (const day of [3, 2, 1]) await make(day, part as Partial<Manifest>);
    const bytes = await readFile(await pathOf(good));
    bytes[2] = (bytes[2] ?? 0) ^ 1;
    await writeFile(await pathOf(good), bytes);
    const policy = { schedules: [{ interval: '1d', count: 1 }], manualCount: 1 };
    const plan = await planPrune(deps(policy), contextAt());
    const going = (one: typeof plan) => itemsToDelete(one, undefined).map(({ id }) => id);
    assert.ok(going(plan).includes(before), 'by what the checks say');
    const { removed } = await prune({ ...deps(policy), plan }, contextAt());
    assert.equal(removed.length, 2);
    assert.deepEqual(
      (await there()).filter((id) => [before, good].includes(id)),
      [good, before],
      'the damaged one is set aside, the one before it is the last good one',
    );
    const found = await backupFolder.get(good);
    const read = await backupFolder.get(before);
    assert.equal(found?.manifest.verification?.code, 'verify.storedHash');
    assert.deepEqual(read?.manifest.verification?.result, 'ok');
  });

  it('reads no backup that was verified within a week, or if there is nothing to delete', async () => {
    const read: BackupFolder['read'] = () => Promise.reject(new Error('It was read.'));
    for (const day of [9, 8]) await make(day, { verification: OLD });
    assert.equal((await prune(deps(POLICY, { read }), contextAt())).removed.length, 0);
    await make(1);
    assert.equal((await prune(deps(POLICY, { read }), contextAt())).removed.length, 1);
  });

  it('fails at once if the cluster is locked', async () => {
    await make(9);
    const held = await backupFolder.lock('prod', 'backup');
    await assertFails(prune(deps(), contextAt()), 'vault.locked');
    await held.release();
  });

  it('deletes no unmanaged file, and no file whose manifest cannot be read', async () => {
    for (const day of [9, 2, 1]) await make(day);
    const prod = join(folder, 'prod');
    const others = ['stray.snap', 'odd.snap', 'odd.snap.manifest.json'];
    for (const name of others) await writeFile(join(prod, name), '{"version": 99}');
    const policy = { ...POLICY, manualCount: 0, maxBackups: 1 };
    const { removed } = await prune(deps(policy), contextAt());
    assert.equal(removed.length, 2);
    const files = await readdir(prod);
    for (const name of others) assert.ok(files.includes(name), name);
  });
});
