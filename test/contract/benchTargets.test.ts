import assert from 'node:assert/strict';
import type { BenchRow } from '../bench/measure';
import { verdictOf } from '../bench/targets';

const KNOWN_MISSES = ['list'];

function verdict(what: string, ours: number, target: Partial<BenchRow> = { atMost: 4 }) {
  const row: BenchRow = { what, floor: 'bare Node', floorValue: 10, ours, unit: 'ms', ...target };
  return verdictOf(row, KNOWN_MISSES);
}

describe('The targets of the benchmark', () => {
  it('accepts a result up to the target', () => {
    assert.equal(verdict('list --json', 40), 'met');
    assert.equal(verdict('list', 40), 'met');
  });

  it('accepts any result of a row without a target', () => {
    assert.equal(verdict('show', 1000, {}), 'measured');
  });

  it('accepts a known miss', () => {
    assert.equal(verdict('list', 60), 'missed, as known');
  });

  it('fails for any other miss, and for a result that is not a number', () => {
    assert.equal(verdict('list --json', 41), 'MISSED');
    assert.equal(verdict('lis', 41), 'MISSED');
    assert.equal(verdict('show', NaN), 'MISSED');
  });
});
