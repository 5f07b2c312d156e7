import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { onlyDatabase, SearchRedis } from './support/searchRedis';

const HOURLY = String.raw`"by \"hour\"\nä"`;

describe('One database of a Redis with the append-only log and mock modules, from an incremental backup', () => {
  useQuickResticKeys();
  let redis: SearchRedis;
  let backup: string;

  before(async () => {
    redis = await SearchRedis.start('yes');
    await redis.at.configureIncremental();
    await redis.ask(0, 'ft.create products', 'ft.create orders', 'set lamp 1');
    await redis.ask(1, 'set session 1');
    await redis.ask(2, 'ts.create load', `ts.create ${HOURLY}`);
    await redis.ask(2, `ts.createrule load ${HOURLY} aggregation STD.P 3600000 1700000000000`);
    backup = await redis.at.backUp();
  });
  after(() => redis.at.remove());

  it('keeps its own indexes', async () => {
    await redis.ask(0, 'del lamp', 'ft.create later');
    await redis.at.restore(backup, ...onlyDatabase(0));
    assert.deepEqual(await redis.ask(0, 'get lamp', 'ft._list'), [
      '1',
      'products',
      'orders',
      'later',
    ]);
  });

  it('is empty again after going back, if it had an unused number and its server was killed', async () => {
    await redis.ask(1, 'set session 2');
    await redis.at.machine.engine.docker('kill', 'shop-db-1');
    const rename = ['--rename', 'dump/shop-db-1/redis/1=7'];
    const printed = await redis.at.restore(backup, ...onlyDatabase(1), ...rename);
    await redis.at.machine.engine.docker('start', 'shop-db-1');
    assert.deepEqual(await redis.ask(7, 'get session'), ['1']);
    await redis.goBack(printed);
    assert.deepEqual(await redis.ask(7, 'dbsize', 'select 1', 'get session'), ['0', 'OK', '2']);
  });

  it('is restored with the command of the manual', async () => {
    await runPrinted(redis.at.cli, [
      printedBlock('docs/databases.md', 'Restore one database of Redis or Valkey'),
    ]);
    assert.deepEqual(await redis.ask(1, 'get session'), ['1']);
  });

  it('is blocked under a name that the server cannot have', async () => {
    const rename = ['--rename', 'dump/shop-db-1/redis/1=16'];
    const { code, out, err } = await redis.at.tryRestore(backup, ...onlyDatabase(1), ...rename);
    assert.equal(code, 3, out + err);
  });

  it('keeps the compaction rules of its time series, also under another number', async () => {
    const rename = ['--rename', 'dump/shop-db-1/redis/2=3'];
    const printed = await redis.at.restore(backup, ...onlyDatabase(2), ...rename);
    const rules = await redis.ask(3, 'ts.info load');
    assert.equal(rules.join(), 'rules,by "hour",ä,3600000,STD.P,1700000000000');
    assert.match(printed, /open\s+buckets/);
  });

  it('ends with 4 if the server has lost indexes', async () => {
    await redis.ask(0, 'flushdb', 'ft.create orders');
    const { code, out, err } = await redis.at.tryRestore(backup, ...onlyDatabase(0));
    const printed = (out + err).replaceAll(/\s+/g, ' ');
    assert.equal(code, 4, printed);
    assert.match(printed, /search indexes of the backup: products\./);
    assert.deepEqual(await redis.ask(0, 'get lamp'), ['1']);
  });

  it('has all its indexes again after the advised restore of the whole dump', async () => {
    await redis.at.restore(backup, '--only', 'dump/shop-db-1/redis');
    assert.deepEqual(await redis.ask(0, 'ft._list'), ['products', 'orders']);
  });
});

describe('A failed restore of one database of Redis', () => {
  let redis: SearchRedis;
  before(async () => (redis = await SearchRedis.start('no')));
  after(() => redis.at.remove());

  it('goes back without the writes to other databases being lost', async () => {
    const { at } = redis;
    await redis.ask(1, 'set session saved');
    const backup = await at.backUp();
    await redis.ask(1, 'set session newer');
    // The last step of a load needs a folder of this name.
    await at.exec('shop-db-1', 'touch /data/appendonlydir');
    const failed = await at.tryRestore(backup, ...onlyDatabase(1));
    assert.equal(failed.code, 1, failed.out + failed.err);
    assert.deepEqual(await redis.ask(1, 'get session'), ['saved']);
    await redis.ask(0, 'set lamp kept');
    await at.exec('shop-db-1', 'rm /data/appendonlydir');
    const { code, out, err } = await at.cli.run(['repair', 'shop', '--go-back', '--yes']);
    assert.equal(code, 0, out + err);
    assert.deepEqual(await redis.ask(1, 'get session', 'select 0', 'get lamp'), [
      'newer',
      'OK',
      'kept',
    ]);
  });
});
