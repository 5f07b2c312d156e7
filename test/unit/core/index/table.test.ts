import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { countByKind, totalDifferences } from '../../../../src/core/contents/compare';
import { comparePaths } from '../../../../src/core/contents/pathIndex';
import { ListingBuilder } from '../../../../src/core/index/listing';
import { IndexTable } from '../../../../src/core/index/table';
import type { CoverageRule } from '../../../../src/core/ports';

type Objects = readonly (readonly [path: string, value: string])[];

const { signal } = new AbortController();
const kindOf = (path: string) => (path.startsWith('a') ? 'key' : 'service');

function listingOf(objects: Objects, coverage?: CoverageRule[]) {
  const builder = new ListingBuilder();
  for (const [path, value] of objects) {
    const fingerprint = hash('sha256', value, 'base64');
    const size = value.length * 2 ** 33;
    builder.add({ path, kind: kindOf(path), size, secret: value === 's', fingerprint });
  }
  return builder.finish(coverage);
}

const backupOn = (day: number) => ({
  id: `day ${day}`,
  created: new Date(day * 86_400_000).toISOString(),
  sha256: '',
});

const path = fc.string({
  unit: fc.constantFrom('a', 'b', '/', 'é', '𝄞'),
  minLength: 1,
  maxLength: 3,
});
const objects = fc.array(fc.tuple(path, fc.constantFrom('', 's', 'x', 'yy')), { maxLength: 25 });
/** A backup is added, in any order, or it is deleted. */
const step = fc.tuple(fc.integer({ min: 0, max: 6 }), fc.option(objects, { freq: 4 }));

describe('the table of the index', () => {
  it('answers like the backups themselves, in whatever order they were added and deleted', async () => {
    const property = fc.property(fc.array(step, { maxLength: 14 }), async (steps) => {
      const model = new Map<number, Map<string, string>>();
      let table = new IndexTable();
      for (const [day, contents] of steps) {
        if (contents === null) model.delete(day);
        else model.set(day, new Map(contents));
        const backup = backupOn(day);
        table = contents ? table.with(backup, listingOf(contents)) : table.without([backup.id]);
      }
      const days = [...model.keys()].sort();
      const backups = days.map((day) => model.get(day) ?? new Map<string, string>());
      const ids = days.map((day) => backupOn(day).id);
      assert.deepEqual(
        table.backups.map(({ id }) => id),
        ids,
      );

      const paths = [...new Set(backups.flatMap((one) => [...one.keys()]))].sort(comparePaths);
      assert.deepEqual(
        [...table.objects()].map((one) => one.path),
        paths,
      );
      for (const one of paths) {
        const values = backups.map((backup) => backup.get(one));
        const expected = values.flatMap((value, first) => {
          if (value === undefined || values[first - 1] === value) return [];
          const end = values.findIndex((later, at) => at > first && later !== value);
          return [[first, end < 0 ? values.length - 1 : end - 1, value.length * 2 ** 33]];
        });
        assert.deepEqual(
          table.spans(one).map(({ first, last, size }) => [first, last, size]),
          expected,
        );
      }
      for (const [b, before] of backups.entries()) {
        for (const [a, after] of backups.entries()) {
          const expected = paths
            .filter((one) => before.get(one) !== after.get(one))
            .map((one) => ({
              change: !after.has(one) ? 'removed' : before.has(one) ? 'changed' : 'added',
              path: one,
              kind: kindOf(one),
            }));
          const { differences } = await table.compare(ids[b] ?? '', ids[a] ?? '', signal);
          assert.deepEqual(differences, expected);
        }
      }
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it('counts the changes of many pairs as it compares each of them', async () => {
    const coverage = fc.option(
      fc.constant<CoverageRule[]>([{ prefix: 'a', depth: 0, isCovered: false }]),
      {
        nil: undefined,
      },
    );
    const backups = fc.array(fc.tuple(objects, coverage), { maxLength: 6 });
    const property = fc.property(backups, async (all) => {
      const table = all.reduce(
        (before, [contents, rules], day) => before.with(backupOn(day), listingOf(contents, rules)),
        new IndexTable(),
      );
      const ids = table.backups.map(({ id }) => id);
      const pairs = ids.flatMap((before) => ids.map((after) => ({ before, after })));
      const compared = pairs.map(async ({ before, after }) =>
        totalDifferences(countByKind((await table.compare(before, after, signal)).differences)),
      );
      assert.deepEqual(table.countChanges([...pairs, { before: 'day 0', after: 'other' }]), [
        ...(await Promise.all(compared)),
        undefined,
      ]);
    });
    await fc.assert(property, { numRuns: 100 });
  });

  it('grows only by what has changed, and keeps nothing of a deleted backup', () => {
    const many = Array.from({ length: 1000 }, (_, at) => [`a/${at}`, String(at)] as const);
    const first = new IndexTable().with(backupOn(1), listingOf(many));
    assert.deepEqual(first.with(backupOn(2), listingOf(many)).rows, first.rows);
    const second = first.with(backupOn(2), listingOf([...many, ['a/1', 'new'], ['b', 'x']]));
    assert.ok(second.rows.length - first.rows.length < 50);
    assert.deepEqual(second.without(['day 2']).rows, first.rows);
  });

  it('has other fingerprints for the same value in another index', () => {
    const fingerprint = () =>
      new IndexTable().with(backupOn(1), listingOf([['a', 'hunter2']])).spans('a')[0]?.fingerprint;
    assert.notEqual(fingerprint(), fingerprint());
  });

  it('lists a folder of one backup, and marks secrets', () => {
    const table = new IndexTable()
      .with(
        backupOn(1),
        listingOf([
          ['a/b/c', ''],
          ['a/b/d', ''],
          ['a/e', 's'],
        ]),
      )
      .with(backupOn(2), listingOf([['a/f', '']]));
    assert.deepEqual(table.tree('day 1').list('a', { limit: 9 }).entries, [
      { path: 'a/b/', kind: 'folder', objectCount: 2, size: 0 },
      { path: 'a/e', kind: 'key', size: 2 ** 33, secret: true },
    ]);
  });

  it('does not report an object as deleted if a partial backup does not cover it', async () => {
    const table = new IndexTable()
      .with(
        backupOn(1),
        listingOf([
          ['a/1', ''],
          ['b/1', ''],
        ]),
      )
      .with(backupOn(2), listingOf([], [{ prefix: 'b/', depth: 0, isCovered: false }]));
    const differences = [{ change: 'removed', path: 'a/1', kind: 'key' }];
    assert.deepEqual(await table.compare('day 1', 'day 2', signal), {
      differences,
      notCompared: 1,
      unread: { 'b/': 1 },
    });
  });

  it('always finishes reading, whatever bytes its rows contain', async () => {
    const property = fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        assert.ok([...new IndexTable([], [], Buffer.from(bytes)).objects()].length <= bytes.length);
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'contents.badNotes');
      }
    });
    await fc.assert(property, { numRuns: 500 });
  });
});
