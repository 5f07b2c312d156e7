import assert from 'node:assert/strict';
import {
  formatProgressLine,
  TerminalProgress,
} from '../../../../src/cli/terminal/terminalProgress';
import type { RunContext } from '../../../../src/core/ports';
import { backup, run } from '../mocks';

describe('Progress on a terminal', () => {
  it('shows phase, bar, percentage, bytes and rate', () => {
    const update = { phase: 'Backing up', done: 50e6, total: 200e6, unit: 'bytes' as const };
    assert.equal(
      formatProgressLine(update, { perSecond: 12.5e6 }),
      'Backing up  [#####...............]   25%  50.0 MB of 200 MB  12.5 MB/s',
    );
  });

  it('keeps the time left in a narrow terminal', () => {
    const update = {
      phase: 'Reading the backup',
      done: 50e6,
      total: 200e6,
      unit: 'bytes' as const,
    };
    const lineAt = (width: number) =>
      formatProgressLine(update, { perSecond: 1e6, secondsLeft: 150 }, width);
    assert.match(lineAt(120), /\] +25% {2}50.0 MB of 200 MB {2}3 minutes left {2}1.00 MB\/s$/);
    assert.equal(lineAt(79), 'Reading the backup   25%  50.0 MB of 200 MB  3 minutes left');
    assert.equal(lineAt(29), 'Reading   25%  3 minutes left');
  });

  it('shows no bar if the total is unknown, and never more than 100%', () => {
    assert.equal(
      formatProgressLine({ phase: 'Reading', done: 1500, unit: 'bytes' }),
      'Reading  1.50 kB',
    );
    assert.equal(formatProgressLine({ phase: 'Checking the plan' }), 'Checking the plan…');
    assert.match(formatProgressLine({ phase: 'Reading', done: 3, total: 2 }), /100%/);
  });

  it('shows a percentage only once, with or without a total', () => {
    const update = { phase: 'Restoring', done: 42.6, unit: 'percent' } as const;
    const line = 'Restoring  [########............]   42%';
    assert.equal(formatProgressLine(update), line);
    assert.equal(formatProgressLine({ ...update, total: 100 }, { perSecond: 5 }), line);
  });

  it('redraws ten times a second, at once for a new phase, and clears what it drew', () => {
    const written: string[] = [];
    let now = 0;
    const progress = new TerminalProgress({
      write: (text) => void written.push(text),
      columns: () => 20,
      now: () => now,
    });
    progress.clear();
    for (; now < 1000; now += 10) progress.update({ phase: 'One', done: now });
    assert.equal(written.length, 10);
    progress.update({ phase: 'Two', done: 0 });
    assert.equal(written.at(-1), '\r\x1b[KTwo  0');
    progress.update({ phase: 'A phase of a very long name', done: 1 });
    assert.equal(written.at(-1)?.length, '\r\x1b[K'.length + 19);
    progress.clear();
    progress.clear();
    assert.equal(written.length, 13);
  });

  it('is ASCII in the C locale', async () => {
    const backUp = (_: unknown, { progress }: RunContext) => {
      progress({ phase: 'Reading the café’s 鍵' });
      return Promise.resolve({ backup: backup() });
    };
    const world = { stderrIsTerminal: true, env: { LC_ALL: 'C' }, operations: { backup: backUp } };
    const { err } = await run(['backup', 'prod'], world);
    assert.ok(err.includes("Reading the cafe's ?..."), err);
  });

  it('shows the rate of the current phase only', () => {
    const written: string[] = [];
    let now = 0;
    const progress = new TerminalProgress({
      write: (text) => void written.push(text),
      columns: () => 200,
      now: () => now,
    });
    progress.update({ phase: 'A', done: 1_000_000, unit: 'bytes' });
    now = 2000;
    progress.update({ phase: 'A', done: 3_000_000, unit: 'bytes' });
    assert.match(written.at(-1) ?? '', /1\.00 MB\/s$/);
  });
});
