import assert from 'node:assert/strict';
import { tableBodyLines } from '../../../src/sheets/renderTable';
import { alignColumns } from '../../../src/systems/consul/snapshot/inspectOutput';

/** More than a function call accepts as arguments. */
const MANY = 200_000;

const linesOf = (names: readonly string[]) =>
  tableBodyLines(
    {
      id: 'keys',
      title: 'Keys',
      noun: ['key', 'keys'],
      columns: [{ title: 'Key' }, { title: 'N' }],
      rows: names.map((name) => ({ cells: [name, '1'] })),
    },
    { width: Infinity },
  );

describe('tables of any length', () => {
  const names = Array.from({ length: MANY }, (_, i) => `key-${i}`);

  it('have one line for each row', () => {
    assert.deepEqual(linesOf(['one', 't\nwo']), ['KEY   N', 'one   1', 't wo  1']);
  });

  it('do not widen all rows because of one very long name', () => {
    const long = 'k'.repeat(30_000);
    const lines = linesOf([...names, long]);
    assert.equal(lines[1], 'key-0       1');
    assert.deepEqual(lines.slice(MANY), ['key-199999  1', `${long}  1`]);
  });

  it('also work with Consul’s alignment', () => {
    const aligned = alignColumns(names.map((name) => `${name}\t1`).join('\n'), 8, 6).split('\n');
    assert.equal(aligned[0], 'key-0           1');
  });
});
