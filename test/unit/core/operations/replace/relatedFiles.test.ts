import assert from 'node:assert/strict';
import { textToRaw } from '../../../../../src/core/util/fileName';
import {
  databaseFolderLines,
  relatedFiles,
} from '../../../../../src/core/operations/replace/relatedFiles';

const SERVERS = [
  {
    marker: 'PG_VERSION',
    data: ['base/5/1259', 'global/', 'pg_wal/000000010000000000000001', 'PG_VERSION'],
    harmless: ['pg_hba.conf', 'postgresql.auto.conf', 'conf.d/', 'server.key', 'log/today.log'],
  },
  {
    marker: 'ibdata1',
    data: ['shop/', 'shop/orders.ibd', 'mysql/user.MAD', 'mysql.ibd', 'undo_001', 'binlog.000003'],
    harmless: ['my.cnf', 'conf.d/own.cnf', 'server-key.pem'],
  },
  {
    marker: 'WiredTiger',
    data: ['collection-7.wt', 'shop/index/3.wt', 'journal/WiredTigerLog.01', 'WiredTiger.turtle'],
    harmless: ['mongod.conf', 'keyfile'],
  },
  {
    marker: 'appendonlydir',
    data: ['appendonlydir/appendonly.aof.1.incr.aof'],
    harmless: ['redis.conf', 'users.acl', 'dump.rdb', 'uploads/', 'appendonlydir/'],
  },
];

describe('Single files in the folder of a database server', () => {
  for (const { marker, data, harmless } of SERVERS) {
    it(`are refused next to ${marker} only if they are its data`, async () => {
      const exists = (path: string) => Promise.resolve(path === `db/${marker}`);
      const severityOf = async (path: string) =>
        (await databaseFolderLines('volume/a/b', [path], {}, exists))[0]?.severity;
      for (const path of data) assert.equal(await severityOf(`db/${path}`), 'blocker', path);
      for (const path of harmless) assert.equal(await severityOf(`db/${path}`), undefined, path);
      for (const path of data) assert.equal(await severityOf(`other/${path}`), undefined, path);
      assert.equal(await severityOf('db/'), undefined);
    });
  }
});

describe('The files that belong with a file', () => {
  it('have no name of more than 255 bytes', () => {
    const countFor = (bytes: number) =>
      relatedFiles(textToRaw(`folder/${'n'.repeat(bytes)}`)).length;
    assert.deepEqual([247, 248, 251, 252, 255].map(countFor), [4, 3, 3, 1, 1]);
  });
});
