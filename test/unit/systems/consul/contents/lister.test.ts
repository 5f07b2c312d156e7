import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { listingOf } from '../../../../../src/core/notes/listing';
import { NotesTable } from '../../../../../src/core/notes/table';
import { ConsulLister } from '../../../../../src/systems/consul/contents/lister';
import { RaftChecker } from '../../../../../src/systems/consul/snapshot/checker';
import { snapOf } from '../../../../support/snapshots/archives';
import { contentsOf } from '../../../../support/snapshots/reading';
import { kv, mixedRecords, stateBin } from '../../../../support/snapshots/records';

async function assertListsLikeTheReader(snapshot: Buffer): Promise<void> {
  const [lister, checker] = [new ConsulLister(), new RaftChecker()];
  await Promise.all([lister.push(snapshot), checker.push(snapshot)]);
  assert.deepEqual(await lister.finish(), await checker.finish());
  const empty = new NotesTable();
  const ours = empty.withTemporary('it', lister.listing());
  const readers = empty.withTemporary('it', await listingOf(await contentsOf(snapshot)));
  assert.deepEqual([...ours.objects()], [...readers.objects()]);
  assert.ok(ours.backups.length === 1 && ours.rows.length === readers.rows.length);
  const secrets = (table: NotesTable) => table.tree('it').list('kv/', { limit: Infinity });
  assert.deepEqual(secrets(ours), secrets(readers));
}

describe('the lister of Consul snapshots', () => {
  for (const dialect of ['old', 'new'] as const) {
    it(`lists every kind of record like the reader, in the ${dialect} dialect`, async () => {
      const inNamespace = { type: 2, value: { Key: 'a', Value: 'x', Namespace: 'team' } };
      const noValue = { type: 2, value: { Key: 'empty', Value: null, Flags: 0 } };
      const records = [...mixedRecords(), inNamespace, noValue, kv('password', 'x')];
      await assertListsLikeTheReader(await snapOf(stateBin(records, dialect)));
    });
  }

  it('lists any keys like the reader', async () => {
    const name = fc.oneof(
      fc.string({ minLength: 1, maxLength: 40 }),
      fc.uint8Array({ minLength: 1 }),
    );
    const key = fc.tuple(
      name,
      fc.uint8Array({ maxLength: 300, size: 'max' }),
      fc.constantFrom(0n, 0n, 7n),
    );
    const property = fc.asyncProperty(fc.array(key, { maxLength: 30 }), async (keys) => {
      await assertListsLikeTheReader(await snapOf(stateBin(keys.map((one) => kv(...one)))));
    });
    await fc.assert(property, { numRuns: 30 });
  });

  it('lists records that span several chunks', async () => {
    const sizes = [3_000_000, 10, 1_048_000, 700, 0, 70_000];
    const records = sizes.map((size, at) => kv(`k${at}`, randomBytes(size)));
    await assertListsLikeTheReader(await snapOf(stateBin(records)));
  });

  it('still verifies a snapshot that has too many objects to list', async () => {
    const lister = new ConsulLister(1);
    await lister.push(await snapOf(stateBin([kv('a', '1'), kv('b', '2'), kv('c', '3')])));
    assert.equal((await lister.finish()).counts['KVS'], 3);
    assert.throws(() => lister.listing(), { code: 'contents.tooLarge' });
  });
});
