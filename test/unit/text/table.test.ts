import assert from 'node:assert/strict';
import { formatTable } from '../../../src/text/terminal';
import { alignColumns } from '../../../src/systems/consul/snapshot/inspectOutput';

/** More than a function call accepts as arguments. */
const MANY = 200_000;

describe('tables of any length', () => {
  const names = Array.from({ length: MANY }, (_, i) => `key-${i}`);

  it('are laid out like short ones', () => {
    const lines = formatTable(
      [{ title: 'KEY' }, { title: 'N' }],
      names.map((name) => [name, '1']),
    ).split('\n');
    assert.equal(lines.length, MANY + 2);
    assert.equal(lines[1], 'key-0       1');
    assert.equal(lines[MANY], 'key-199999  1');
  });

  it('do not widen all rows because of one very long name', () => {
    const long = 'k'.repeat(30_000);
    const text = formatTable(
      [{ title: 'KEY' }, { title: 'N' }],
      [...names, long].map((name) => [name, '1']),
    );
    const lines = text.split('\n');
    assert.equal(lines[1], 'key-0       1');
    assert.equal(lines[MANY + 1], `${long}  1`);
  });

  it('also work with Consul’s alignment', () => {
    const aligned = alignColumns(names.map((name) => `${name}\t1`).join('\n'), 8, 6).split('\n');
    assert.equal(aligned[0], 'key-0           1');
  });
});
