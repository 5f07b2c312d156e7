import assert from 'node:assert/strict';
import { shellWord } from '../../../../src/text/escape';
import { ask, DB, overwrite, type ServerUnderTest } from './serverTrials';

const OBJECTS = `
db.createUser({ user: 'clerk', pwd: 's3cret', roles: [db.createRole({ role: 'reader', privileges: [], roles: ['read'] }) && 'reader'] });
db.sessions.createIndex({ at: 1 }, { expireAfterSeconds: 100000 });
db.sessions.insertOne({ at: new Date(), bytes: BinData(0, 'AP8=') });
db.createView('recent', 'sessions', []);
db.createCollection('empty');
db.createCollection('weather', { timeseries: { timeField: 'at' } });
db.weather.insertOne({ at: new Date() });
db.total.insertOne({ n: 0 });
db.createCollection('moves');`;

const CHECKS = `db.getSiblingDB('admin').logout(); db.auth('clerk', 's3cret');
[db.sessions.getIndexes().length, db.recent.findOne().bytes.toString('hex'), db.weather.countDocuments(),
  db.moves.countDocuments() - db.total.findOne().n].join()`;

const addressOf = (database: string) =>
  `mongodb://127.0.0.1/${database}?directConnection=true&serverSelectionTimeoutMS=20000`;

function mongoServer(login: string, own: Partial<ServerUnderTest>): ServerUnderTest {
  const client = (database: string, text: string) =>
    `HOME=/tmp mongosh --quiet ${login} '${addressOf(database)}' --eval ${shellWord(text)}`;
  const server: ServerUnderTest = {
    type: 'mongodb',
    image: 'mongo:8',
    service: '',
    folder: '/data/db',
    client,
    names: ['shop', 'tuesday'],
    ready: `grep -q bind_ip_all /proc/1/cmdline && ${client('shop', '1')}`,
    setUp: (at) => ask(at, server, OBJECTS),
    writer: client('shop', 'for (;;) { db.moves.insertOne({}); sleep(50); }'),
    moves: 'db.moves.countDocuments()',
    assertComplete: async (at) => assert.match(await ask(at, server, CHECKS), /^2,00ff,1,\d+$/m),
    addTable: 'db.added.insertOne({})',
    hasTable: 'db.added.countDocuments()',
    damage: overwrite('$(find $folder -name "collection-*.wt" -o -path "*/shop/*.wt")'),
    ...own,
  };
  return server;
}

export const mongoWithLogin = () =>
  mongoServer('-u boss -p s3cret --authenticationDatabase admin', {
    service:
      'environment: { MONGO_INITDB_ROOT_USERNAME: boss, MONGO_INITDB_ROOT_PASSWORD: s3cret }',
  });

/** One member, without a login. */
export function mongoReplicaSet(): ServerUnderTest {
  const initiate = `rs.initiate({ _id: 'one', members: [{ _id: 0, host: 'db:27017' }] })`;
  const primary = 'while (!db.hello().isWritablePrimary) sleep(100);';
  const move = `const session = db.getMongo().startSession(), shop = session.getDatabase('shop');
    for (;;) { session.withTransaction(() => { shop.moves.insertOne({}); shop.total.updateOne({}, { $inc: { n: 1 } }); }); sleep(20); }`;
  const server: ServerUnderTest = mongoServer('', {
    service:
      'hostname: db, command: [--replSet, one, --directoryperdb, --setParameter, shutdownTimeoutMillisForSignaledShutdown=0]',
    setUp: (at) => ask(at, server, `${initiate}; ${primary} ${OBJECTS}`),
    writer: `HOME=/tmp mongosh --quiet '${addressOf('shop')}' --eval ${shellWord(move)}`,
    async assertComplete(at) {
      const checks = `${primary} db.written.insertOne({}); print(db.hello().me); ${CHECKS}`;
      assert.match(await ask(at, server, checks), /^db:27017$[^]*^2,00ff,1,0$/m);
      assert.equal(await at.exec(DB, 'ls -d /data/db/shop'), '/data/db/shop\n');
    },
    moves: 'db.getMongo().setReadPref("nearest"); db.moves.countDocuments()',
  });
  return server;
}
