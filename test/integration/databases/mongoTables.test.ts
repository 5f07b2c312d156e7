import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { mongoEngine } from '../../../src/databases/engines/mongo/live/mongoEngine';
import type { ServerConnection } from '../../../src/databases/serverConnection';
import type { Extract, Load, LoadRequest } from '../../../src/databases/liveEngine';
import { changesOnly, type Recording } from '../../support/bystanders/watch';
import { DatabaseMachine } from './support/databaseMachine';
import { liveMongo, PASSWORD, STATE } from './support/liveMongo';
import { withChangedText, withSafety } from './support/memoryExtract';
import { mongoWithLogin } from './support/mongo';
import { DB, startServer } from './support/serverTrials';

const ODD = `it's a "*\\ ü/x`;
const DUMP = `dump/${DB}/mongodb`;

const SHOP = `
await db.command({ createUser: 'app', pwd: ${JSON.stringify(PASSWORD)}, roles: ['readWrite', 'dbAdmin'] });
await db.createCollection('people', { collation: { locale: 'de', strength: 2 } });
await c('people').insertMany([
  { _id: 1, mail: 'a', long: m.Long.fromNumber(1), real: new m.Double(1) },
  { _id: 'two', mail: 'b', money: new m.Decimal128('1.10') },
  { _id: { part: 3 } },
]);
await c('people').createIndex({ mail: 1 }, { unique: true });
await db.command({ collMod: 'people', validator: { mail: { $exists: true } } });
await db.createCollection('mails', { viewOn: 'people', pipeline: [{ $project: { mail: 1 } }] });
await db.createCollection(${JSON.stringify(ODD)}, { capped: true, size: 4096 });
await c(${JSON.stringify(ODD)}).insertMany([{ _id: 2 }, { _id: 1 }]);
await db.createCollection('weather', { timeseries: { timeField: 'at', metaField: 'town' }, expireAfterSeconds: 1e8 });
await c('weather').insertOne({ at: new Date(), town: 'Bonn', degrees: new m.Double(3) });
await c('sessions').createIndex({ at: 1 }, { expireAfterSeconds: 60 });
await c('system.js').insertOne({ _id: 'one', value: new m.Code('function () { return 1; }') });
await new Promise((done) => new m.GridFSBucket(db).openUploadStream('file').end('text', done));`;

const BYSTANDERS = `
const recording = {};
for (const database of ['shop', 'other']) {
  const db = client.db(database), c = (name) => db.collection(name);
  for (const [name, state] of Object.entries(await (async () => { ${STATE} })()))
    recording[database + '/' + name] = JSON.stringify(state);
}
recording.users = JSON.stringify((await db.command({ usersInfo: 1 })).users);
return recording;`;

/** Writes that no validator refuses. */
const UNHELD_WRITES = {
  'an update that bypasses validation': `await c('plain').updateOne({}, { $inc: { price: 0.1 } }, { bypassDocumentValidation: true })`,
  'a deletion beside a TTL index': `await c('expiring').deleteOne({ _id: 'valid' })`,
  'an update of a time series': `await c('series').updateMany({}, { $set: { town: 'Ulm' } })`,
  'a new index': `await c('plain').createIndex({ price: 1 })`,
  'a dropped collection': `await c('plain').drop()`,
};

/** A replica set with a login needs a key file. */
const START = `echo longsecret > /tmp/key; chown mongodb /tmp/key; chmod 400 /tmp/key; exec docker-entrypoint.sh --replSet one --keyFile /tmp/key`;

describe('Collections and databases of a running MongoDB', function () {
  this.timeout(600_000);
  let at: DatabaseMachine;
  let app: ServerConnection;
  let saved: Extract;
  let original: unknown;
  let backup: string;

  const { run, connect, extract } = liveMongo(() => at);

  const requestOf = (mode: Load['mode'], ...tables: string[]): LoadRequest => ({
    extract: saved,
    database: 'shop',
    loads: tables.map((table) => ({ table, mode })),
    isOtherServer: false,
    lockSeconds: 60,
  });
  const obstaclesOf = async (request: LoadRequest, to = app) =>
    (await mongoEngine.examine(to, request)).flatMap(({ obstacles }) =>
      obstacles.map(({ code }) => code),
    );

  before(async () => {
    at = await DatabaseMachine.make('mongo:8');
    const server = mongoWithLogin();
    const service = `${server.service}, hostname: db, entrypoint: [sh, -c, '${START}']`;
    await startServer(at, { ...server, service, ready: 'grep -q bind_ip_all /proc/1/cmdline' });
    await run(`await db.admin().command({ replSetInitiate: {} });
      while (!(await db.command({ hello: 1 })).isWritablePrimary) await new Promise((done) => setTimeout(done, 100));
      await db.admin().command({ setParameter: 1, transactionLifetimeLimitSeconds: 600 });
      ${SHOP}`);
    app = connect();
    original = await run(STATE);
    saved = await extract(['people', ODD, 'sessions', 'fs.files', 'fs.chunks']);
  });

  after(() => at.remove());

  it('counts the differences, and replaces collections with their exact types and definitions', async () => {
    await run(`await c('people').deleteOne({ _id: 'two' });
      await c('people').updateOne({ _id: 1 }, { $set: { long: 1 } });
      await c('people').insertMany([{ mail: 'c' }, { mail: 'd' }]);
      await c('people').createIndex({ later: 1 });
      await c('sessions').drop();
      await db.createCollection('cluster_backup_load_1000_abcd_left');`);
    const request = requestOf('replace', 'people', 'sessions', ODD);
    const [people, sessions] = await mongoEngine.examine(app, request);
    assert.deepEqual(people?.rows, { saved: 3, now: 4, missing: 1, changed: 1, newer: 2 });
    assert.match(people.notes.join(), /indexes are deleted.*: later_1\.$/);
    assert.equal(sessions?.exists, false);
    assert.match(sessions.notes.join(), /expired/);
    assert.deepEqual(await mongoEngine.load(app, request), [{ rows: 3 }, { rows: 0 }, { rows: 2 }]);
    assert.deepEqual(await run(STATE), original);
  });

  it('refuses only the writers of what it replaces, and saves that with its own options', async () => {
    const insert = (name: string) =>
      `await c('${name}').insertOne({ mail: 'held' }).catch(({ code }) => code)`;
    let safety: Extract | undefined;
    const request = withSafety(requestOf('replace', 'people', 'sessions'), async (extract) => {
      safety = extract;
      const codes = `return [${insert('people')}, ${insert('sessions')}, await c('fs.files').updateMany({}, { $set: { filename: 'file' } }).then(() => 0)]`;
      assert.deepEqual(await run(codes), [121, 121, 0]);
    });
    await run(`await c('people').insertOne({ mail: 'namesake' })`, 'other');
    await changesOnly(
      { changes: ['shop/people', 'shop/sessions'] },
      async () => (await run(BYSTANDERS)) as Recording,
      () => mongoEngine.load(app, request),
    );
    await mongoEngine.load(app, {
      ...requestOf('replace', 'people', 'sessions'),
      extract: safety ?? assert.fail(),
    });
    assert.deepEqual(await run(STATE), original);
  });

  it('releases the writers, and changes nothing, if a document is deleted during the safety backup @variant', async () => {
    await run(`await c('people').insertMany([{ mail: 'gone' }, { mail: 'kept' }])`);
    const request = withSafety(requestOf('replace', 'people'), () =>
      run(`await c('people').deleteOne({ mail: 'gone' })`),
    );
    await assert.rejects(mongoEngine.load(app, request), { code: 'database.failed' });
    const left = await run(`await c('people').insertOne({ mail: 'later' });
      return [await c('people').countDocuments(), (await c('people').options()).validator]`);
    assert.deepEqual(left, [5, { mail: { $exists: true } }]);
  });

  it('adds nothing if one document would break a unique index @variant', async () => {
    await run(
      `await c('people').deleteMany({}); await c('people').insertOne({ _id: 9, mail: 'B' });`,
    );
    const before = await run(STATE);
    assert.deepEqual(await obstaclesOf(requestOf('add', 'people', ODD)), ['duplicates', 'noKey']);
    await assert.rejects(
      mongoEngine.load(app, requestOf('add', 'people')),
      /unique index of people. Nothing was changed/,
    );
    assert.deepEqual(await run(STATE), before);
  });

  it('adds the missing documents, and keeps all that is written meanwhile', async () => {
    await run(
      `await c('people').deleteMany({}); await c('people').insertOne({ _id: 1, mail: 'new' });`,
    );
    const writing = run(`let count = 0;
      do {
        await c('people').insertOne({ mail: 'w' + count++ });
        await new Promise((done) => setTimeout(done, 50));
      } while (!(await c('people').findOne({ _id: 'two' })));
      return count;`);
    await mongoEngine.load(app, requestOf('add', 'people'));
    const expected = [Number(await writing) + 3, { _id: 1, mail: 'new' }];
    assert.deepEqual(
      await run(
        `return [await c('people').countDocuments(), await c('people').findOne({ _id: 1 })]`,
      ),
      expected,
    );
  });

  it('adds documents byte for byte, and leaves the bytes of the others @variant', async () => {
    const bytes = `return (await c('exact').find({}, { raw: true }).sort({ _id: 1 }).toArray()).map((raw) => raw.toString('hex'))`;
    await run(
      `await c('exact').insertMany([1, 2].map((_id) => ({ _id, z: '$a', 'b.c': 1, a: { y: new m.Double(1), $x: 2 } })))`,
    );
    const request = { ...requestOf('add', 'exact'), extract: await extract(['exact']) };
    const before = await run(
      `await c('exact').updateOne({ _id: 1 }, { $set: { z: new m.Timestamp({ t: 0, i: 0 }) } }); ${bytes}`,
    );
    await run(`await c('exact').deleteOne({ _id: 2 })`);
    await mongoEngine.load(app, request);
    assert.deepEqual(await run(bytes), before);
    await run(`await c('exact').drop()`);
  });

  it('changes nothing if the input is cut, or a new name is taken by now @variant', async () => {
    const before = await run(STATE);
    for (const lacking of [1, 120]) {
      const cut: ServerConnection = {
        ...app,
        run: (script, variables, input) =>
          app.run(script, variables, input && { ...input, bytes: input.bytes - lacking }),
      };
      await assert.rejects(
        mongoEngine.load(cut, requestOf('replace', 'people', ODD)),
        /Nothing was changed/,
      );
    }
    await assert.rejects(mongoEngine.load(app, requestOf('create', 'people')), /people exists now/);
    assert.deepEqual(await run(STATE), before);
  });

  it('changes no collection if another one stays locked @variant', async () => {
    const before = await run(STATE);
    const locking = run(`const session = client.startSession();
      session.startTransaction();
      await c('sessions').insertOne({}, { session });
      fs.writeFileSync('/tmp/locked', '');
      while (fs.existsSync('/tmp/locked')) await new Promise((done) => setTimeout(done, 100));
      await session.abortTransaction();`);
    await at.until(DB, 'ls /tmp/locked');
    const request = { ...requestOf('replace', 'people', 'sessions'), lockSeconds: 3 };
    const loading = mongoEngine.load(app, request).finally(() => at.exec(DB, 'rm /tmp/locked'));
    await assert.rejects(
      loading,
      /lock was not free within the answer lockSeconds. Nothing was changed/,
    );
    await locking;
    assert.deepEqual(await run(STATE), before);
  });

  it('offers the other collection of GridFS, and refuses wrong names @variant', async () => {
    const [files] = await mongoEngine.examine(app, requestOf('replace', 'fs.files'));
    assert.deepEqual(files?.obstacles[0]?.tables, ['fs.chunks']);
    assert.deepEqual(await obstaclesOf(requestOf('replace', 'fs.files', 'fs.chunks')), []);
    const besideIntact = { ...requestOf('replace', 'fs.files'), intactTables: ['fs.chunks'] };
    assert.deepEqual(await obstaclesOf(besideIntact), []);
    assert.deepEqual(await obstaclesOf({ ...requestOf('create', 'people'), database: 'local' }), [
      'lacks',
    ]);
    await assert.rejects(extract(['nothing']), { code: 'database.notFound' });
  });

  it('changes nothing if a staged value differs from the saved one, and names its field @variant', async () => {
    // An archive has its own CRC, so the saved checksum is changed instead.
    const extractWithFault = withChangedText(saved, '["money",', '["monex",');
    const request = { ...requestOf('replace', 'people'), extract: extractWithFault };
    const before = await run(STATE);
    await assert.rejects(
      mongoEngine.load(app, request),
      /backup: monex, money\..*Nothing was changed/,
    );
    assert.deepEqual(await run(STATE), before);
  });

  it('only creates collections where no shell is installed', async () => {
    const bare = connect('have() { false; }');
    assert.deepEqual(await obstaclesOf(requestOf('replace', 'people'), bare), ['lacks']);
    await assert.rejects(mongoEngine.load(bare, requestOf('replace', 'people')), /mongosh/);
    await assert.rejects(mongoEngine.load(bare, requestOf('create', 'people')), /exists now/);
    await run(`await c('people').drop()`);
    assert.deepEqual(await mongoEngine.load(bare, requestOf('create', 'people')), [{ rows: 3 }]);
    assert.deepEqual(await run(STATE), original);
  });

  it('prints a collection with its types, or with all fields @variant', async () => {
    const people = { database: 'shop', name: 'people' };
    assert.match(await text(mongoEngine.print(app, people, 'json')), /"long":{"\$numberLong":"1"}/);
    assert.match(
      await text(mongoEngine.print(app, people, 'csv')),
      /^_id,mail,long,money,real\n1,a,1,,1\ntwo,b,,1.10,\n/,
    );
  });

  it('replaces a whole database from a backup, and keeps its users', async () => {
    backup = await at.backUp();
    await run(`await c('added').insertOne({}); await c('people').drop();
      await c('weather').insertOne({ at: new Date() }); await c('system.js').insertOne({ _id: 'later' });
      await db.command({ createUser: 'later', pwd: 'later', roles: [] });`);
    assert.match(
      await at.restore(backup, '--only', `${DUMP}/shop`),
      /newer collections are deleted: added/,
    );
    assert.deepEqual(await run(STATE), original);
    assert.equal(await run('return (await db.command({ usersInfo: 1 })).users.length'), 2);
  });

  it('brings back a dropped time series, and copies a collection with only its key', async () => {
    await run(`await c('weather').drop()`);
    const people = `${DUMP}/shop/people`;
    await at.restore(
      backup,
      '--only',
      `${DUMP}/shop/system.buckets.weather`,
      '--only',
      people,
      '--rename',
      `${people}=old`,
    );
    const copy = `return [await c('old').countDocuments(), (await c('old').indexes()).length, await c('old').drop()]`;
    assert.deepEqual(await run(copy), [3, 1, true]);
    assert.deepEqual(await run(STATE), original);
  });

  describe('during the safety backup @variant', () => {
    const names = ['plain', 'expiring', 'series'];
    let request: LoadRequest;
    const setExpiry = (isOn: boolean) =>
      `await db.admin().command({ setParameter: 1, ttlMonitorEnabled: ${isOn} });`;

    before(async () => {
      await run(`${setExpiry(false)}
        await db.admin().command({ setParameter: 1, ttlMonitorSleepSecs: 1 });
        await db.command({ grantRolesToUser: 'app', roles: [{ role: 'root', db: 'admin' }] });
        await c('plain').insertOne({ price: 1.5 });
        await c('expiring').createIndex({ at: 1 }, { expireAfterSeconds: 86400, partialFilterExpression: { kind: 'guest' } });
        await c('expiring').insertOne({ _id: 'valid', at: new Date(0) });
        await db.createCollection('series', { timeseries: { timeField: 'at', metaField: 'town' } });
        await c('series').insertOne({ at: new Date(), town: 'Bonn' });`);
      request = { ...requestOf('replace', ...names), extract: await extract(names) };
    });
    after(() => run(`for (const name of ${JSON.stringify(names)}) await c(name).drop()`));

    it('lets documents expire', async () => {
      await run(`await c('expiring').insertOne({ kind: 'guest', at: new Date(0) })`);
      const expire = `${setExpiry(true)}
        while (await c('expiring').findOne({ kind: 'guest' })) await new Promise((done) => setTimeout(done, 100));`;
      const loaded = await mongoEngine.load(
        app,
        withSafety(request, () => run(expire)),
      );
      assert.deepEqual(loaded, [{ rows: 1 }, { rows: 1 }, { rows: 1 }]);
    });

    for (const [title, write] of Object.entries(UNHELD_WRITES)) {
      it(`changes nothing after ${title}`, async () => {
        const loads = request.loads.filter(({ table = '' }) => write.includes(table));
        const loading = mongoEngine.load(
          app,
          withSafety({ ...request, loads }, () => run(write)),
        );
        await assert.rejects(loading, { code: 'database.failed', message: /has changed/ });
      });
    }
  });

  describe('after a step down @variant', () => {
    it('refuses a secondary', async () => {
      await run('await db.command({ replSetStepDown: 600, force: true })', 'admin');
      const { code, out, err } = await at.tryRestore(backup, '--only', `${DUMP}/shop`);
      assert.notEqual(code, 0);
      assert.match(out + err, /not the primary/);
    });
  });
});
