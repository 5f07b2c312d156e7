import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { tarOfEmptyEntries, tarOfSmallFile } from '../../../../../../src/archives/tar/emptyEntries';
import { EntryStateReader, type EntryState } from '../../../../../../src/archives/tar/entryStates';
import { OtherFilesChecksum } from '../../../../../../src/systems/docker/restore/singleFiles/otherFiles';
import { findDelta } from '../../../../../../src/systems/docker/restore/delta/volumeDelta';

/** A file's text, `null` for a folder, or a hard link. */
type Volume = Record<string, string | null | { link: string }>;
const END = Buffer.alloc(1024);

function tarOf(volume: Volume): Buffer {
  const entries = Object.entries<Volume[string]>({ '': null, ...volume }).map(([name, value]) => {
    const path = `./${name}`;
    return typeof value === 'string'
      ? tarOfSmallFile({ path }, Buffer.from(value))
      : tarOfEmptyEntries([{ path, ...value }]);
  });
  return Buffer.concat([...entries.map((entry) => entry.subarray(0, -END.length)), END]);
}

function entriesOf(volume: Volume): Map<string, EntryState> {
  const entries = new Map<string, EntryState>();
  const reader = new EntryStateReader((path, state) => entries.set(path, state), { what: 'It' });
  reader.push(tarOf(volume));
  return entries;
}

const deltaOf = (saved: Volume, tar: Buffer) =>
  findDelta(entriesOf(saved), Readable.from([tar]), { paths: 10, bytes: 100 }, () => undefined);

describe('The difference between a volume and its backup', () => {
  const saved = { a: null, 'a/same': 'x', 'a/other': 'old', b: null, 'b/same': 'x' };

  it('has the files that differ and their folders, and deletes what is newer or shrinks', async () => {
    const live = { ...saved, 'a/other': 'longer', c: null, 'c/new': 'x' };
    const delta = await deltaOf({ ...saved, gone: 'x' }, tarOf(live));
    assert.deepEqual(delta, {
      written: new Set(['a/other', 'gone', 'a', '']),
      deleted: ['a/other', 'c'],
      changed: new Map([
        ...['a/other', 'c/new', 'gone'].map((path) => [path, false] as const),
        ...['', 'a', 'c'].map((path) => [path, true] as const),
      ]),
    });
  });

  const many = Object.fromEntries([...'0123456789'].map((name) => [name, '']));
  const whole: [string, Volume][] = [
    ['a hard link', { twin: { link: './b/same' } }],
    ['a folder in the place of a file', { 'a/same': null }],
    ['a name that is not UTF-8', { 'caf\xe9': 'x' }],
    ['a database server', { 'b/PG_VERSION': '18' }],
    ['a log of a changed SQLite database', { 'a/other-wal': 'x' }],
    ['many paths', many],
    ['many bytes', { large: 'x'.repeat(100) }],
  ];
  for (const [title, more] of whole) {
    it(`is not used with ${title}`, async () => {
      const live = { ...saved, 'a/other': 'new' };
      assert.ok(await deltaOf(saved, tarOf(live)));
      assert.equal(await deltaOf(saved, tarOf({ ...live, ...more })), undefined);
    });
  }

  it('is not used if only folders differ', async () => {
    assert.equal(await deltaOf(saved, tarOf({ ...saved, c: null })), undefined);
  });

  it('is not taken from a tar that is cut off', async () => {
    const cut = tarOf({ ...saved, 'a/other': 'new' }).subarray(0, -END.length);
    await assert.rejects(deltaOf(saved, cut), { code: 'snapshot.truncated' });
  });

  it('leaves a checksum of the other files that later releases can compare', () => {
    const others = new OtherFilesChecksum(['a/other']);
    for (const entry of entriesOf({ ...saved, 'a/other-wal': 'x' })) others.add(...entry);
    assert.equal(others.hex, 'f2a9f47311e1c5ae9aeaa6871ea274a35eb82698d3d17f1320caef3fcb2b6922');
  });
});
