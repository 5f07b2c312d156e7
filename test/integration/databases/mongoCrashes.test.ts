import assert from 'node:assert/strict';
import { mongoEngine } from '../../../src/databases/engines/mongo/live/mongoEngine';
import type { Extract, Load, LoadRequest } from '../../../src/databases/liveEngine';
import { DatabaseMachine } from './support/databaseMachine';
import { liveMongo, PASSWORD, STATE } from './support/liveMongo';
import { mongoWithLogin } from './support/mongo';
import { DB, startServer } from './support/serverTrials';

const SHOP = `
for (const { name } of await db.listCollections().toArray()) if (name !== 'system.views') await c(name).drop().catch(() => {});
for (const name of ['people', 'orders']) await c(name).insertMany([1, 2, 3].map((_id) => ({ _id })));
await db.createCollection('weather', { timeseries: { timeField: 'at' } });
await c('weather').insertOne({ at: new Date() });`;
const NAMES = 'return (await db.listCollections().toArray()).map(({ name }) => name).sort()';
const NEWER_WEATHER = `await c('weather').insertOne({ at: new Date() });`;

/** With a fail point, the server waits in a step until it is killed. */
const blocked = (command: string, skip: number, namespace?: string) => ({
  configureFailPoint: 'failCommand',
  mode: { skip },
  data: { failCommands: [command], namespace, blockConnection: true, blockTimeMS: 600_000 },
});

const STEPS = [
  {
    title: 'in the middle of adding',
    mode: 'add',
    tables: ['people'],
    damage: `await c('people').deleteMany({ _id: { $gt: 1 } })`,
    failPoint: { configureFailPoint: 'hangDuringBatchUpdate', mode: { skip: 2 } },
    left: [2],
  },
  {
    title: 'between two renames',
    mode: 'replace',
    tables: ['people', 'orders'],
    damage: `await c('people').insertOne({}); await c('orders').insertOne({})`,
    failPoint: blocked('renameCollection', 1),
    left: [3, 4],
  },
  {
    title: 'while a time series gets other contents',
    mode: 'replace',
    tables: ['weather'],
    damage: NEWER_WEATHER,
    failPoint: { configureFailPoint: 'hangWhileBuildingDocumentSourceOutBatch', mode: 'alwaysOn' },
    left: [2],
  },
  {
    title: 'while a time series with other options is filled',
    mode: 'replace',
    tables: ['weather'],
    damage: `${NEWER_WEATHER} await db.command({ collMod: 'weather', expireAfterSeconds: 1e8 })`,
    failPoint: blocked('insert', 0, 'shop.system.buckets.weather'),
    left: [0],
  },
] as const;

const requestOf = (mode: Load['mode'], extract: Extract): LoadRequest => ({
  extract,
  database: 'shop',
  loads: (extract.tables ?? []).map((table) => ({ table, mode })),
  isOtherServer: false,
  lockSeconds: 60,
});

describe('A MongoDB that is killed during a restore', function () {
  this.timeout(600_000);
  let at: DatabaseMachine;
  const { run, connect, extract } = liveMongo(() => at);
  const readState = () =>
    run(`return [await (async () => { ${STATE} })(), await (async () => { ${NAMES} })()]`);

  async function killDuring<T>(
    failPoint: { configureFailPoint: string },
    work: () => Promise<T>,
  ): Promise<T> {
    const count = await run(
      `return (await db.command(${JSON.stringify(failPoint)})).count`,
      'admin',
    );
    const wait = {
      waitForFailPoint: failPoint.configureFailPoint,
      timesEntered: Number(count) + 1,
      maxTimeMS: 400_000,
    };
    async function kill() {
      // This write takes all earlier ones to the disk.
      await run(
        `await db.admin().command(${JSON.stringify(wait)});
        await c('flush').insertOne({}, { writeConcern: { j: true } });`,
        'other',
      );
      await at.machine.engine.docker('kill', DB);
    }
    const [result] = await Promise.all([work(), kill()]);
    await at.machine.engine.docker('start', DB);
    await at.until(DB, `bash -c ': </dev/tcp/127.0.0.1/27017'`);
    return result;
  }

  before(async () => {
    at = await DatabaseMachine.make('mongo:8');
    const server = mongoWithLogin();
    const service = `${server.service}, command: [--setParameter, enableTestCommands=1]`;
    await startServer(at, { ...server, service, ready: 'grep -q bind_ip_all /proc/1/cmdline' });
    await run(
      `await db.command({ createUser: 'app', pwd: ${JSON.stringify(PASSWORD)}, roles: [{ role: 'root', db: 'admin' }] })`,
    );
  });
  beforeEach(() => run(SHOP));
  after(() => at.remove());

  for (const { title, mode, tables, damage, failPoint, left } of STEPS) {
    it(`goes back, or is restored again, after a kill ${title}`, async () => {
      const original = await readState();
      const restore = requestOf(mode, await extract([...tables]));
      await run(damage);
      const damaged = await readState();
      const goBack = requestOf('replace', await extract([...tables]));
      const counts = `return (await Promise.all(${JSON.stringify(tables)}.map((name) => c(name).countDocuments()))).sort()`;
      for (const [request, expected] of [
        [goBack, damaged],
        [restore, original],
      ] as const) {
        await killDuring(failPoint, () =>
          assert.rejects(mongoEngine.load(connect(), restore), { code: 'database.outcomeUnknown' }),
        );
        assert.deepEqual(await run(counts), left);
        await mongoEngine.load(connect(), request);
        assert.deepEqual(await readState(), expected);
      }
    });
  }

  it('says how to go back, which leaves nothing behind even if nothing has changed', async () => {
    const backup = await at.backUp();
    await run(`await c('people').insertOne({})`);
    const damaged = await readState();
    const { code, out, err } = await killDuring(blocked('renameCollection', 0), () =>
      at.tryRestore(backup, '--only', `dump/${DB}/mongodb/shop/people`, '--conflict', 'replace'),
    );
    const printed = (out + err).replace(/\s+/g, ' ');
    assert.equal(code, 1);
    assert.match(printed, /Only a part may be restored\. Check that the server runs.*--go-back/);
    // The server has died while the writers were held.
    await run(
      `await c('people').insertOne({ _id: 'after' }); await c('people').deleteOne({ _id: 'after' })`,
    );
    const [, safety = ''] = /in safety backup (\w+)/.exec(printed) ?? assert.fail(printed);
    const back = await at.cli.run(['restore', safety, '--go-back', '--yes']);
    assert.equal(back.code, 0, back.err + back.out);
    assert.deepEqual(await readState(), damaged);
  });
});
