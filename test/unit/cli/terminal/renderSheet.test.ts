import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { renderSheet } from '../../../../src/cli/terminal/renderSheet';
import { sampleSheet } from '../../../support/pages/sampleSheet';

describe('a sheet in a terminal', () => {
  const long = 'many words '.repeat(30).trim();
  const render = (text: string, width: number) =>
    renderSheet(sampleSheet(text), { width, now: new Date('2026-01-03') });

  it('fits 80 columns, loses no word, and keeps commands on one line', () => {
    const shown = render(long, 80);
    assert.deepEqual(
      shown.split('\n').filter((line) => line.length > 80),
      [],
    );
    assert.equal(shown.split('words').length, render(long, Infinity).split('words').length);
    assert.match(shown, /"cluster-backup restore 0+ --to prod"/);
  });

  it('keeps each fact and row on one line in a pipe', () => {
    const shown = render(long, Infinity);
    assert.match(shown, new RegExp(`^Label +${long}$`, 'm'));
    assert.match(shown, /^Created +2026-01-01 00:00:00Z \(2 days ago\)$/m);
    assert.match(shown, /^large +2.00 kB\nsmall +1 B +many.*\nTotal: 2 files +2.00 kB$/m);
    assert.match(shown, /^WARNING: Second\n[^]*^ {2}Node: --answer node=NAME$/m);
    assert.doesNotMatch(shown, /Pinned|Restore…/);
  });

  it('passes on no control character', async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: 'binary-ascii' }),
        (text) => !/[^\P{Cc}\n\t]/u.test(render(text, 80)),
      ),
    );
  });
});
