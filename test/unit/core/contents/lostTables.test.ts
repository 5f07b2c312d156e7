import assert from 'node:assert/strict';
import { lostTables } from '../../../../src/core/contents/lostTables';
import { lostTableText, startedText } from '../../../../src/sheets/databases';

const dump = (rows: Record<string, number>, more = {}) => ({
  'dump/db/postgres': {
    databases: ['shop'],
    tables: Object.entries(rows).map(([name, count]) => ({
      database: 'shop',
      name,
      rows: count,
      bytes: 1,
    })),
    ...more,
  },
});

describe('The tables of two backups', () => {
  const before = dump({ grown: 5, same: 5, less: 100, halved: 10, gone: 0 });
  const after = { grown: 9, same: 5, less: 95, halved: 5, added: 1 };
  const names = (more: object) => lostTables(before, dump(after, more)).map(({ name }) => name);

  it('are reported only if they have vanished or shrunk, the greatest loss first', () => {
    assert.deepEqual(lostTables(before, dump(after)).map(lostTableText), [
      'gone (shop in db): vanished with 0 rows',
      'halved (shop in db): shrunk from 10 to 5 rows',
      'less (shop in db): shrunk from 100 to 95 rows',
    ]);
  });

  it('are not reported for a small change of an estimate', () => {
    assert.deepEqual(names({ isEstimate: true }), ['gone', 'halved']);
  });

  it('have not vanished if the later backup lacks the dump, or lists only the largest', () => {
    assert.deepEqual(lostTables(before, {}), []);
    assert.deepEqual(names({ unlisted: 1 }), ['halved', 'less']);
  });
});

describe('The text about a started database', () => {
  it('rounds millions of rows', () => {
    assert.equal(
      startedText({ name: 'shop-db', seconds: 14.2, tables: 41, rows: 1_234_567 }),
      'shop-db: started from this backup in 14 s, 41 tables, 1.2 million rows',
    );
  });
});
