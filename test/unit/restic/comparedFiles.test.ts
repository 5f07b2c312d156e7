import assert from 'node:assert/strict';
import { EMPTY_NAME, latin1ToRaw } from '../../../src/core/util/fileName';
import { ComparedFiles } from '../../../src/restic/read/inPlace/comparedFiles';
import type { LiveEntry } from '../../../src/restic/read/inPlace/liveEntries';
import type { Pair } from '../../../src/restic/read/inPlace/pairs';

const FLUSHED_AT = 100;

function pair(bytes: string, change: Partial<LiveEntry> = {}): Pair {
  const name = latin1ToRaw(bytes);
  const access = { mode: 0o644, uid: 0, gid: 0, links: 1, device: '' };
  const file = { ...access, name, type: 'file' as const, size: 5, mtime: 9, ctime: 9, inode: name };
  return {
    name,
    live: { ...file, allocated: 4096, mount: undefined, ...change },
    saved: { ...file, path: `/data/${name}`, link: EMPTY_NAME },
  };
}

function compared(...pairs: Pair[]): ComparedFiles {
  const files = new ComparedFiles(FLUSHED_AT * 1000, '/data');
  for (const one of pairs) files.add(one);
  return files;
}

describe('Files that were compared before a stop', () => {
  it('are not read again if others were deleted, or got another size or time', () => {
    const files = compared(pair('a', { size: 6 }), pair('b'), pair('c'), pair('d'));
    files.addDifferent('/data/a');
    const later = [pair('a', { size: 6 }), pair('b', { mtime: 101, ctime: 101 }), pair('d')];
    assert.ok(later.every((listed) => files.canTrustTimes(listed)));
  });

  it('are read again if one had other bytes', () => {
    const files = compared(pair('a'));
    files.addDifferent('/data/a');
    assert.equal(files.canTrustTimes(pair('a')), false);
  });

  const cases: [string, Partial<LiveEntry>, Partial<LiveEntry>][] = [
    ['was written, and got its time back', {}, { ctime: 101 }],
    ['was exchanged with its folder', {}, { inode: 'other' }],
    ['has got the saved size since', { size: 6 }, {}],
    ['had changed at the flush', { ctime: FLUSHED_AT }, { ctime: FLUSHED_AT }],
  ];
  for (const [title, before, later] of cases) {
    it(`are read again if one ${title}`, () => {
      assert.equal(compared(pair('a', before)).canTrustTimes(pair('a', later)), false);
    });
    it(`need their data verified if one ${title}`, () => {
      assert.equal(compared(pair('a', before)).needsUnverifiedData(pair('a', later)), true);
    });
  }

  it('are not compared if one is on another file system, or is a pipe now', () => {
    assert.equal(compared(pair('a', { mount: 'below' })).isUsable, false);
    assert.equal(compared(pair('a', { type: 'fifo' })).isUsable, false);
  });

  it('need the data of those that differ, are missing or have several names, and of no other', () => {
    const missing = { ...pair('missing'), live: undefined };
    const all = [
      pair('equal'),
      pair('grown', { size: 6 }),
      pair('linked', { links: 2 }),
      missing,
      pair('rotten'),
    ];
    const files = compared(...all);
    files.addDifferent('/data/rotten');
    const expected = ['grown', 'linked', 'missing', 'rotten'];
    const needed = all.filter(({ saved }) => saved && files.noteSaved(saved));
    assert.deepEqual(
      needed.map(({ name }) => name),
      expected,
    );
    const later = all.filter((listed) => files.needsUnverifiedData(listed));
    assert.deepEqual(
      later.map(({ name }) => name),
      expected,
    );
  });

  it('make their snapshot an exact parent, unless other bytes hide behind a size and time', () => {
    const hidesNoWrite = (change: Partial<LiveEntry>) => {
      const { saved } = pair('a');
      const files = compared(pair('a', change));
      files.addDifferent('/data/a');
      if (saved) files.noteSaved(saved);
      return files.hidesNoWrite;
    };
    assert.equal(hidesNoWrite({ mtime: 50 }), true);
    assert.equal(hidesNoWrite({}), false);
    assert.equal(hidesNoWrite({ links: 2 }), false);
  });
});
