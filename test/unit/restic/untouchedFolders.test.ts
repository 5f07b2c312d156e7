import assert from 'node:assert/strict';
import { EMPTY_NAME, latin1ToRaw } from '../../../src/core/util/fileName';
import type { LiveEntry } from '../../../src/restic/read/inPlace/liveEntries';
import type { Pair } from '../../../src/restic/read/inPlace/pairs';
import { UntouchedFolders } from '../../../src/restic/read/inPlace/untouchedFolders';

const NAMES = ['', 'a', 'a/b', 'a/b/file', 'a/c', 'a/c/file', 'ab', 'ab/file', 'file'];

function pairOf(bytes: string, change: Partial<LiveEntry> = {}): Pair {
  const name = latin1ToRaw(bytes);
  const type = name.endsWith('file') ? ('file' as const) : ('directory' as const);
  const access = { mode: 0o755, uid: 0, gid: 0, links: 1, device: '' };
  const entry = { ...access, name, type, size: 5, mtime: 9, ctime: 9, inode: '1:7' };
  return {
    name,
    live: { ...entry, allocated: 4096, mount: undefined, ...change },
    saved: { ...entry, path: `/data/${name}`, link: EMPTY_NAME },
  };
}

function untouched(changed?: Pair, savedAt = 100_000, limit = 10): string[] {
  const folders = new UntouchedFolders(savedAt, limit);
  for (const name of NAMES) folders.add(name === changed?.name ? changed : pairOf(name));
  return folders.names();
}

describe('The folders that a restore skips', () => {
  it('are the outermost and largest without a change', () => {
    assert.deepEqual(untouched(), ['a', 'ab']);
    assert.deepEqual(untouched(undefined, 100_000, 1), ['a']);
  });

  it('are none if a change may have the same ctime as the snapshot, or its time is not known', () => {
    assert.deepEqual(untouched(undefined, 9500), []);
    assert.deepEqual(untouched(undefined, NaN), []);
  });

  const cases: Record<string, Pair> = {
    'a changed attribute': pairOf('a/b/file', { ctime: 101 }),
    'another inode': pairOf('a/b/file', { inode: '1:8' }),
    'a hard link': pairOf('a/b/file', { links: 2 }),
    'a new file': { ...pairOf('a/b/file'), saved: undefined },
    'a missing file': { ...pairOf('a/b/file'), live: undefined },
  };
  for (const [title, pair] of Object.entries(cases))
    it(`lack those above ${title}`, () => assert.deepEqual(untouched(pair), ['a/c', 'ab']));

  it('lack a read-only folder, which may have been made writable', () => {
    const pair = pairOf('a/b', { mode: 0o555 });
    assert.ok(pair.saved);
    pair.saved.mode = 0o555;
    assert.deepEqual(untouched(pair), ['a/c', 'ab']);
  });
});
