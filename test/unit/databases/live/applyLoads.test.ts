import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { databaseErrors } from '../../../../src/databases/errors';
import { applyLoads } from '../../../../src/databases/live/applyLoads';
import { ExtractStore } from '../../../../src/databases/live/extractStore';
import { Overwritten } from '../../../../src/databases/live/safetyBackup';
import type { Batch } from '../../../../src/databases/live/planLoads';
import { coreContext } from '../../core/mocks';

const CONTENTS = Buffer.from(
  JSON.stringify([{ piece: 'rows', table: 'people', collections: [{ name: 'people', rows: 1 }] }]),
);

/** Creates a collection in a mock of MongoDB, whose script fails with these errors, or succeeds. */
function batchOf(database: string, errors?: string): Batch {
  async function* run() {
    if (errors) throw databaseErrors.failed({ message: `MongoDB reports: ${errors}` });
    yield await Promise.resolve(Buffer.from('count\tpeople\t1\n'));
  }
  const read = () => ({ chunks: Readable.from([CONTENTS]), bytes: CONTENTS.length });
  const id = 'dump/db/mongodb';
  return {
    target: { id, names: ['db'], place: 'volume/db', connection: { type: 'mongodb', run } },
    extract: { dump: id, database, tables: ['people'], ignored: '', pieces: [], read },
    database,
    ids: [database],
    loads: [{ table: 'people', mode: 'create' }],
    isOtherServer: false,
    lockSeconds: 1,
  };
}

describe('Loads into several databases', () => {
  it('go on after a refusal, and stop after an outcome that is not known', async () => {
    const batches = [
      batchOf('refused', 'people exists now. Nothing was changed.'),
      batchOf('loaded'),
      batchOf('cut', 'connection 1 to 127.0.0.1:27017 closed'),
      batchOf('later'),
    ];
    const overwritten = new Overwritten(new ExtractStore('unused'));
    const endMarks = () => Promise.resolve();
    const results = await applyLoads(batches, { endMarks, overwritten }, coreContext());
    assert.deepEqual(
      results.map(({ id, result, isUnknown }) => [id, result, isUnknown]),
      [
        ['refused', 'failed', undefined],
        ['loaded', 'done', undefined],
        ['cut', 'failed', true],
        ['later', 'notReached', undefined],
      ],
    );
  });
});
