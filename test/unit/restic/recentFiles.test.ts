import assert from 'node:assert/strict';
import { RecentFiles } from '../../../src/restic/save/recentFiles';

const FLUSH = '2026-11-22T12:00:00Z';

describe('The files that may hide a write', () => {
  it('are those that changed since the flush, with patterns that fit any name', () => {
    const recent = new RecentFiles(() => Date.parse(FLUSH));
    recent.add('a', { type: 'file', path: '/data/a/old', ctime: '2026-11-22T11:59:58Z' });
    recent.add('b', { type: 'file', path: '/data/b/x[*\\\uFFFD.db', ctime: FLUSH });
    assert.deepEqual([...recent.contents, ...recent.patterns], ['b', '/data/b/x*.db']);
  });

  it('become their folder if they are many', () => {
    const recent = new RecentFiles(() => Date.parse(FLUSH));
    for (let at = 0; at < 1000; at++)
      recent.add('a', { type: 'file', path: `/data/a/cache/${at}`, ctime: FLUSH });
    assert.deepEqual([...recent.patterns], ['/data/a/cache']);
  });
});
