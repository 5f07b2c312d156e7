import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { DIGEST_BYTES, listingOf } from '../../../../../src/core/index/listing';
import { IndexTable } from '../../../../../src/core/index/table';
import { ConsulLister } from '../../../../../src/systems/consul/contents/lister';
import { RaftChecker } from '../../../../../src/systems/consul/snapshot/checker';
import { snapOf } from '../../../../support/snapshots/archives';
import { contentsOf } from '../../../../support/snapshots/reading';
import { kv, mixedRecords, stateBin } from '../../../../support/snapshots/records';

async function assertListsLikeTheReader(snapshot: Buffer): Promise<void> {
  const [lister, checker] = [new ConsulLister(), new RaftChecker()];
  await Promise.all([lister.push(snapshot), checker.push(snapshot)]);
  assert.deepEqual(await lister.finish(), await checker.finish());
  const empty = new IndexTable();
  const ours = empty.withTemporary('it', lister.listing());
  const readers = empty.withTemporary('it', await listingOf(await contentsOf(snapshot)));
  assert.deepEqual([...ours.objects()], [...readers.objects()]);
  assert.ok(ours.backups.length === 1 && ours.rows.length === readers.rows.length);
  const secrets = (table: IndexTable) => table.tree('it').list('kv/', { limit: Infinity });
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

  describe('with the blocks of the previous backup', () => {
    type Records = Parameters<typeof stateBin>[0];
    const backupOn = (day: number) => ({
      id: `${day}`,
      created: new Date(day * 86_400_000).toISOString(),
      sha256: '',
    });
    const keys = (count: number) =>
      Array.from({ length: count }, (_, at) => kv(`app/${10_000 + at}`, `${at}`));
    async function list(records: Records, notedBlocks?: Buffer) {
      const lister = new ConsulLister({ notedBlocks });
      const [checker, snapshot] = [new RaftChecker(), await snapOf(stateBin(records))];
      await Promise.all([lister.push(snapshot), checker.push(snapshot)]);
      assert.deepEqual(await lister.finish(), await checker.finish());
      return lister.listing();
    }

    it('lists only the keys near a change', async () => {
      const records = [...mixedRecords(), ...keys(5000)];
      const first = new IndexTable().with(backupOn(1), await list(records));
      const changed = records.toSpliced(4000, 1).toSpliced(2000, 0, kv('app/11950a', 'new'));
      const listing = await list(changed, first.blocks);
      assert.ok(listing.digests.length / DIGEST_BYTES < 500);
      const second = first.with(backupOn(2), listing);
      assert.deepEqual(
        second.compare('1', '2').differences.map(({ change }) => change),
        ['added', 'removed'],
      );
      assert.deepEqual(second.rows, first.with(backupOn(2), await list(changed)).rows);
    });

    it('reports a lock on a key that has not changed', async () => {
      const session = { type: 3, value: { ID: 'endless', TTL: '' } };
      const names = ['10200', '10400', '10600', '10800'].map((name) => `app/${name}`);
      const records = [
        session,
        ...keys(1000).map((key, at) => {
          const Key = `app/${10_000 + at}`;
          return names.includes(Key) ? { type: 2, value: { Key, Session: 'endless' } } : key;
        }),
      ];
      const { blocks } = new IndexTable().with(backupOn(1), await list(records));
      const lister = new ConsulLister({ notedBlocks: blocks });
      await lister.push(await snapOf(stateBin(records)));
      assert.deepEqual(
        (await lister.finish()).facts['endlessLocks'],
        names.map((name) => `endless ${name}`),
      );
      assert.equal(lister.listing().paths.length, 0);
    });

    it('finds damage among skipped keys, at the same record as the checker', async () => {
      const { blocks } = new IndexTable().with(backupOn(1), await list(keys(1000)));
      const state = stateBin(keys(1000));
      const snapshot = await snapOf(
        state.fill(0xc1, state.indexOf('app/10900') - 1, state.indexOf('app/10900')),
      );
      const messages = [new ConsulLister({ notedBlocks: blocks }), new RaftChecker()].map(
        async (reader) => {
          await reader.push(snapshot);
          return reader.finish().then(() => 'intact', String);
        },
      );
      const [ours = '', checkers] = await Promise.all(messages);
      assert.match(ours, /Record 901 /);
      assert.equal(ours, checkers);
    });

    it('lists a key again that a later record with its name had hidden', async () => {
      const twice = [
        ...keys(100),
        ...mixedRecords().filter(({ type }) => type !== 2),
        kv('app/10000', 'later'),
      ];
      const first = new IndexTable().with(backupOn(1), await list(twice));
      const second = first.with(backupOn(2), await list(twice.slice(0, -1), first.blocks));
      assert.deepEqual(second.compare('1', '2').differences, [
        { change: 'changed', path: 'kv/app/10000', kind: 'key' },
      ]);
    });

    it('refuses notes that no longer have a skipped block', async () => {
      const first = new IndexTable().with(backupOn(1), await list(keys(100)));
      const second = first.with(backupOn(2), await list([]));
      const listing = await list(keys(100), first.blocks);
      for (const table of [second, first.without(['1']), second.without(['2'])]) {
        assert.throws(() => table.with(backupOn(3), listing), /The notes changed/);
      }
    });

    it('makes the same notes as a full listing, also of keys that are out of order or occur twice', async () => {
      const name = fc.tuple(
        fc.integer({ min: 10_000, max: 10_300 }),
        fc.constantFrom('', '\n', 'é'),
      );
      const record = fc.oneof(
        fc.tuple(name, fc.string()).map(([[at, end], value]) => kv(`app/${at}${end}`, value)),
        fc.constantFrom(...mixedRecords()),
      );
      const edit = fc.tuple(
        fc.nat(300),
        fc.constantFrom(0, 0, 1, 60),
        fc.array(record, { maxLength: 2 }),
      );
      const step = fc.tuple(
        fc.nat(9),
        fc.array(edit, { maxLength: 3 }),
        fc.option(fc.nat(9), { freq: 2 }),
      );
      const property = fc.asyncProperty(
        fc.array(step, { minLength: 2, maxLength: 6 }),
        async (steps) => {
          const records: Records[number][] = keys(300);
          let ours = new IndexTable();
          let full = ours;
          for (const [at, [day, edits, deleted]] of steps.entries()) {
            for (const [start, removed, added] of edits) records.splice(start, removed, ...added);
            // A clock may go back, so a new backup is not always the newest.
            const backup = { ...backupOn(day < 2 ? 0 : at), id: `${at}` };
            ours = ours.with(backup, await list(records, ours.blocks)).without([`${deleted}`]);
            full = full.with(backup, await list(records)).without([`${deleted}`]);
            assert.deepEqual([...ours.objects()], [...full.objects()]);
          }
        },
      );
      await fc.assert(property, { numRuns: 60 });
    });
  });
});
