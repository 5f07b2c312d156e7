import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { latin1ToRaw, type RawName, textToRaw } from '../../../../../../src/core/util/fileName';
import { tarOfEmptyEntries, tarOfSmallFile } from '../../../../../../src/archives/tar/emptyEntries';
import { EntryStateReader, type EntryState } from '../../../../../../src/archives/tar/entryStates';
import { DeltaFinder } from '../../../../../../src/systems/docker/restore/delta/volumeDelta';

/** A file's text, `null` for a folder, or a hard link. */
type Volume = Record<string, string | null | { link: string }>;
const END = Buffer.alloc(1024);

function tarOf(volume: Volume): Buffer {
  const entries = Object.entries<Volume[string]>({ '': null, ...volume }).map(([name, value]) => {
    const path = latin1ToRaw(`./${name}`);
    return typeof value === 'string'
      ? tarOfSmallFile({ path }, Buffer.from(value))
      : tarOfEmptyEntries([{ path, ...(value && { link: textToRaw(value.link) }) }]);
  });
  return Buffer.concat([...entries.map((entry) => entry.subarray(0, -END.length)), END]);
}

function entriesOf(volume: Volume): Map<RawName, EntryState> {
  const entries = new Map<RawName, EntryState>();
  const reader = new EntryStateReader((path, state) => entries.set(path, state), { what: 'It' });
  reader.push(tarOf(volume));
  return entries;
}

/** Returns the difference after some reads of the volume, which must pass on their bytes. */
async function deltaOf(saved: Volume, ...tars: Buffer[]) {
  const finder = new DeltaFinder('data', entriesOf(saved), { deletions: 9, writtenBytes: 100 });
  for (const tar of tars) assert.deepEqual(await buffer(finder.observe(Readable.from([tar]))), tar);
  return finder.delta;
}

describe('The difference between a volume and its backup', () => {
  const saved = { a: null, 'a/same': 'x', 'a/other': 'old', b: null, 'b/same': 'x' };
  const live = { ...saved, 'a/other': 'new' };

  it('has the files that differ and their folders, and deletes what is newer or shrinks', async () => {
    const grown = { ...saved, 'a/other': 'longer', c: null, 'c/new': 'x' };
    assert.deepEqual(await deltaOf({ ...saved, gone: 'x' }, tarOf(grown)), {
      written: new Set(['a/other', 'gone', 'a', '']),
      deleted: ['a/other', 'c'],
    });
  });

  it('deletes a newer folder, and the newer log of a database', async () => {
    assert.deepEqual(await deltaOf(saved, tarOf({ ...saved, 'a/other-wal': 'x', c: null })), {
      written: new Set(['a', '']),
      deleted: ['a/other-wal', 'c'],
    });
  });

  const many = Object.fromEntries([...'0123456789'].map((name) => [name, '']));
  const twin = { twin: { link: './b/same' } };
  const whole: [string, inBackup: Volume, inVolume: Volume][] = [
    ['a new hard link', {}, twin],
    ['a deleted hard link', twin, {}],
    ['a folder in the place of a file', {}, { 'a/same': null }],
    ['a new name that is not UTF-8', {}, { 'caf\xe9': 'x' }],
    ['a saved file without its folder', { 'c/file': 'x' }, {}],
    ['many deletions', {}, many],
    ['many bytes to write', { large: 'x'.repeat(100) }, {}],
  ];
  for (const [title, inBackup, inVolume] of whole) {
    it(`is not used with ${title}`, async () => {
      assert.ok(await deltaOf(saved, tarOf(live)));
      const tar = tarOf({ ...live, ...inVolume });
      assert.equal(await deltaOf({ ...saved, ...inBackup }, tar), undefined);
    });
  }

  it('is taken only from the last read, and not if that was cut off', async () => {
    const cut = tarOf({ ...live, newer: 'x' }).subarray(0, -END.length);
    assert.equal(await deltaOf(saved, tarOf(live), cut), undefined);
    assert.deepEqual(await deltaOf(saved, cut, tarOf(live)), await deltaOf(saved, tarOf(live)));
  });
});
