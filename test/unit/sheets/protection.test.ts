import assert from 'node:assert/strict';
import { protectionTable } from '../../../src/sheets/protection';

describe('The table of what is protected', () => {
  it('says what it counts, because a restore plan counts more', () => {
    const amount = { files: 2, bytes: 0 };
    const { rows } = protectionTable(
      ['stack/shop', 'namespace/shop'].map((id) => ({ id, state: 'protected', amount })),
    );
    assert.deepEqual(
      rows.map(({ cells }) => cells[2]),
      ['2 containers or services', '2 objects, without automatic ones'],
    );
  });
});
