import assert from 'node:assert/strict';
import { progressText } from '../../../../src/vscode/ui/progressText';
import { amountText } from '../../../../src/text/figures';

describe('The progress text', () => {
  it('shows bytes with their rate, and counts without a unit', () => {
    const bytes = { phase: 'Sending', done: 1000, total: 4000, unit: 'bytes' } as const;
    assert.equal(
      progressText(bytes, { perSecond: 2000 }),
      'Sending (1.00 kB of 4.00 kB, 2.00 kB/s)',
    );
    assert.equal(progressText({ phase: 'Reading', done: 3, total: 7 }), 'Reading (3 of 7)');
    assert.equal(progressText({ phase: 'Checking' }), 'Checking');
  });

  it('shows the time left instead of the rate', () => {
    const bytes = { phase: 'Sending', done: 1000, total: 4000, unit: 'bytes' } as const;
    const text = progressText(bytes, { perSecond: 30, secondsLeft: 100 });
    assert.equal(text, 'Sending (1.00 kB of 4.00 kB, 2 minutes left)');
  });

  it('shows a percentage with a percent sign', () => {
    const update = { phase: 'Restoring', done: 42.6, total: 100, unit: 'percent' } as const;
    assert.equal(progressText(update), 'Restoring (42%)');
    assert.equal(amountText(update), '42%');
  });
});
