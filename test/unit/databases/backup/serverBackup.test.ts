import assert from 'node:assert/strict';
import type { Amount } from '../../../../src/core/model/inventory';
import { type DataStore, backUpData } from '../../../../src/databases/backup/backUpData';
import { isOtherMajorVersion } from '../../../../src/databases/files/dataFiles';
import { addDatabases } from '../../../../src/databases/backup/databaseAmounts';
import { databaseInventory } from '../../../../src/databases/backup/databaseInventory';
import { neededSegments } from '../../../../src/databases/backup/postgresBackup';
import {
  type ServerBackup,
  loadedIds,
  streamFailures,
} from '../../../../src/databases/backup/serverBackup';
import { SERVER_PLACE, SILENT_RUN, serverBackupOf } from '../../../support/databases/serverBackup';

const WITH_LOG = { log: { folder: '/data/pg/pg_wal' } };
const SESSION = 'start\t100\nend\t200\n';

/** Runs a backup in which the named streams fail. */
async function backUp(server: ServerBackup, { failing = [] as string[], isStill = false } = {}) {
  const steps: string[] = [];
  const store: DataStore = {
    storeOwnDumps: () => Promise.resolve(void steps.push('own dumps')),
    storePlaces: (stage) => Promise.resolve(void steps.push(stage)),
    storeStreams(streams) {
      for (const stream of streams) {
        steps.push(stream.id);
        if (failing.includes(stream.ending || 'dump')) stream.failure = new Error('It broke.');
        else stream.contents = { databases: [], tables: [] };
      }
      return Promise.resolve();
    },
  };
  await backUpData([server], store, SILENT_RUN);
  const outcomes = [server.outcome(() => isStill)];
  const { missing, warnings } = streamFailures(outcomes);
  const { lacking } = databaseInventory({
    noticed: [],
    servers: outcomes,
    unasked: [],
    areDumpsOn: true,
    readingOf: () => ({ state: 'live', needsPause: true }),
  });
  const result = {
    state: outcomes[0]?.state,
    loads: loadedIds(outcomes),
    missing: [...missing.keys()],
    lacks: lacking.map(({ cause, needsPause }) => (needsPause ? `${cause}, needs a pause` : cause)),
  };
  return {
    result,
    steps,
    warnings,
    outcomes,
    leftOut: server.leftOutOf(SERVER_PLACE).flatMap(({ files }) => files),
  };
}

describe('The backup of a database server', () => {
  const logged = { state: 'logged', loads: ['dump/db/postgres.log'], missing: [], lacks: [] };

  it('gives the server its moment before other files are read', async () => {
    const { result, steps, leftOut } = await backUp(serverBackupOf('postgres', WITH_LOG, SESSION));
    assert.deepEqual(result, logged);
    assert.deepEqual(steps, [
      'own dumps',
      'dump/db/postgres',
      'logged',
      'dump/db/postgres.log',
      'paused',
      'other',
    ]);
    assert.deepEqual([leftOut.includes('pg_wal'), leftOut.includes('base')], [true, false]);
  });

  it("never takes a moment after the uploads in the server's own volume", async () => {
    const withUploads = () =>
      serverBackupOf('postgres', { ...WITH_LOG, sharesPlace: true }, SESSION);
    assert.equal(withUploads().needsPause, true);
    assert.equal((await backUp(withUploads(), { isStill: true })).result.state, 'paused');
    assert.deepEqual((await backUp(withUploads())).result.loads, ['dump/db/postgres']);
  });

  it('only warns of a failed dump if the files are safe', async () => {
    const { result, warnings } = await backUp(serverBackupOf('postgres', WITH_LOG, SESSION), {
      failing: ['dump'],
    });
    assert.deepEqual([result, warnings.length], [logged, 1]);
  });

  it('never trusts files that lack their log, also after a pause', async () => {
    const { result } = await backUp(serverBackupOf('postgres', WITH_LOG, SESSION), {
      failing: ['.log'],
      isStill: true,
    });
    assert.deepEqual(result, {
      state: 'dumped',
      loads: ['dump/db/postgres'],
      missing: [],
      lacks: ['dumpOnly'],
    });
  });

  it('keeps all files if the backup protocol does not begin', async () => {
    const { result, leftOut } = await backUp(serverBackupOf('postgres', WITH_LOG));
    assert.deepEqual([result.state, leftOut], ['dumped', []]);
  });

  it('uses the files of a pause, and otherwise the dump', async () => {
    const paused = await backUp(serverBackupOf('mysql'), { isStill: true });
    assert.deepEqual(paused.result, { state: 'paused', loads: [], missing: [], lacks: [] });
    assert.deepEqual((await backUp(serverBackupOf('mysql'))).result.lacks, [
      'dumpOnly, needs a pause',
    ]);
    const inPart = await backUp(serverBackupOf('postgres', { hasAllFiles: false }), {
      isStill: true,
    });
    assert.deepEqual(inPart.result.lacks, ['dumpOnly']);
  });

  it("leaves out a server's files only for a copy of them that has succeeded", async () => {
    const copied = await backUp(serverBackupOf('redis'));
    assert.deepEqual([copied.result.lacks, copied.leftOut], [[], ['base', 'PG_VERSION']]);
    const failed = await backUp(serverBackupOf('redis'), { failing: ['dump'] });
    assert.deepEqual([failed.result.missing, failed.leftOut], [['dump/db/redis'], []]);
  });

  it('does not trust a pause of a store in memory that has not saved', async () => {
    const { result } = await backUp(serverBackupOf('redis'), { failing: ['dump'], isStill: true });
    assert.deepEqual([result.state, result.lacks], ['live', ['databaseNotDumped']]);
    const { lacking } = databaseInventory({
      noticed: [],
      servers: [],
      unasked: [{ places: [SERVER_PLACE], problem: 'No login.', hasUnsavedData: true }],
      areDumpsOn: true,
      readingOf: () => ({ state: 'paused' }),
    });
    assert.match(lacking[0]?.problem ?? '', /only in memory/);
  });

  it('needs a pause of MariaDB only if its own program has failed', async () => {
    const [copied, failed] = [
      serverBackupOf('mariadb', { canCopy: true }),
      serverBackupOf('mariadb', { canCopy: true }),
    ];
    assert.deepEqual((await backUp(copied)).result.loads, ['dump/db/mariadb.files']);
    assert.equal(
      (await backUp(failed, { failing: ['.files'], isStill: true })).result.state,
      'paused',
    );
    assert.deepEqual([copied.needsPause, failed.needsPause], [false, true]);
  });

  it('misses a database only if its server has listed the others', async () => {
    const { outcomes } = await backUp(serverBackupOf('mysql'), { isStill: true });
    const stored: Record<string, Amount> = { [SERVER_PLACE]: { files: 9, bytes: 9 } };
    const isUnread = addDatabases(stored, outcomes);
    assert.deepEqual(stored['database/db/mysql/shop'], {
      files: 1,
      bytes: 8192,
      tables: 1,
      rows: 5,
      place: SERVER_PLACE,
    });
    assert.deepEqual(['database/db/mysql/old', 'database/other/mysql/shop'].map(isUnread), [
      false,
      true,
    ]);
  });
});

describe('The segments of a log', () => {
  const segmentBytes = 16 << 20;
  const names = [
    '0000000100000000000000FE',
    '0000000100000000000000FF',
    '000000020000000100000000',
    '000000020000000100000001',
  ];
  const range = { start: 0xff000028n, end: 0x101000000n, segmentBytes };

  it('are those from the start to the last byte, on any timeline', () => {
    assert.deepEqual(neededSegments(names, range), names.slice(1, 3));
  });

  it('must be complete', () => {
    assert.throws(() => neededSegments(names.slice(2), range), { code: 'database.failed' });
  });
});

describe('An image', () => {
  it('has another major version only if both tags say so', () => {
    const differs = (name: string, other: string) =>
      isOtherMajorVersion({ image: { name } }, other);
    assert.equal(differs('postgres:17', 'postgres:18-alpine@sha256:17ab'), true);
    assert.equal(differs('timescaledb:2.1-pg16', 'timescaledb:2.1-pg17'), true);
    for (const other of ['postgres:17.4', 'postgres', 'hub:5000/postgres', 'sha256:18ab'])
      assert.equal(differs('postgres:17.2', other), false, other);
  });
});
