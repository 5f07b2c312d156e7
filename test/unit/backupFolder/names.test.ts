import assert from 'node:assert/strict';
import { join, sep } from 'node:path';
import * as fc from 'fast-check';
import { ulid } from 'ulid';
import { keepUnknownFields } from '../../../src/backupFolder/manifestFile';
import { backupFileName, backupPath } from '../../../src/backupFolder/names';

describe('names in a backup folder', () => {
  it('sort by time', async () => {
    const time = fc.date({ min: new Date(0), max: new Date('2100-01-01'), noInvalidDate: true });
    await fc.assert(
      fc.property(time, time, (a, b) => {
        const name = (created: Date) =>
          backupFileName({ id: ulid(), cluster: 'c', created, ending: '.snap' });
        const second = (date: Date) => Math.floor(date.getTime() / 1000);
        if (second(a) < second(b)) assert.ok(name(a) < name(b));
      }),
    );
  });

  it('never lead out of the backup folder', async () => {
    const name = fc.oneof(
      fc.string(),
      fc.stringMatching(/^[./\\a:]{1,12}$/),
      fc.constantFrom('..', '.', 'a/../..', '\0'),
    );
    await fc.assert(
      fc.property(name, name, (cluster, file) => {
        let path: string;
        try {
          path = backupPath('/vault', { cluster, file });
        } catch {
          return;
        }
        assert.equal(path, ['', 'vault', cluster, file].join(sep));
        assert.equal(join(path), path);
      }),
    );
  });
});

describe('a manifest with fields of a later version', () => {
  const json = fc.dictionary(fc.string({ maxLength: 4 }), fc.jsonValue({ maxDepth: 2 }), {
    maxKeys: 5,
  });
  const plain = (value: unknown) => JSON.parse(JSON.stringify(value)) as Record<string, unknown>;

  it('keeps the unknown fields, and updates the known ones', async () => {
    await fc.assert(
      fc.property(json, json, json, (unknown, before, after) => {
        const extra = Object.fromEntries(
          Object.entries(unknown).map(([key, value]) => [`x-${key}`, value]),
        );
        const raw = { ...plain(extra), ...plain(before) };
        const merged = keepUnknownFields(raw, plain(before), plain(after));
        assert.deepEqual(plain(merged), { ...plain(extra), ...plain(after) });
      }),
    );
  });
});
