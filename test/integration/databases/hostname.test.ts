import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';

const DB = 'shop-db-1';
const SHOP = `services:
  db:
    image: mongo:8
    command: [--replSet, shop, --setParameter, shutdownTimeoutMillisForSignaledShutdown=0]
    volumes: ['db:/data/db', 'config:/data/configdb']
volumes: { db: {}, config: {} }
`;
const CLIENT = `HOME=/tmp mongosh --quiet 'mongodb://127.0.0.1/shop?directConnection=true&serverSelectionTimeoutMS=60000'`;
const ADD_ORDER = `for (let tries = 0; tries < 300 && !db.hello().isWritablePrimary; tries++) sleep(100);
  db.orders.insertOne({}); db.orders.countDocuments()`;
const LOAD = 'for (let _id = 1; ; _id++) { db.ticks.insertOne({ _id }); print(_id); sleep(100) }';

describe('A busy MongoDB replica set under a generated host name', () => {
  let at: DatabaseMachine;
  after(() => at.remove());

  it('accepts writes after a loss and in a newer container, and Compose recreates nothing', async () => {
    at = await DatabaseMachine.make('mongo:8');
    await at.machine.up('shop', SHOP);
    // mongosh gives up at once while the server's port is closed.
    await at.until(DB, `${CLIENT} --eval 'db.hello()'`);
    await at.exec(DB, `${CLIENT} --eval 'rs.initiate(); ${ADD_ORDER}'`);
    await at.machine.engine.docker(
      'exec',
      '-d',
      DB,
      'sh',
      '-c',
      `${CLIENT} --eval '${LOAD}' >/tmp/ticks`,
    );
    const confirmed = Number(await at.until(DB, 'tail -n 1 /tmp/ticks | grep ..'));
    const query = async (script: string) =>
      Number(await at.exec(DB, `${CLIENT} --eval '${script}'`));
    const busy = await at.backUp();
    await at.machine.lose();
    assert.match(await at.restore(busy), /primary/);
    assert.equal(await query(ADD_ORDER), 2);
    assert.equal(
      await query(`db.ticks.countDocuments({ _id: { $lte: ${confirmed} } })`),
      confirmed,
    );

    const second = await at.backUp();
    await at.machine.engine.docker('rm', '-f', DB);
    await at.machine.up('shop', SHOP);
    await at.restore(second, '--only', 'volume/shop_db', '--conflict', 'replace');
    assert.equal(await query(ADD_ORDER), 3);
    const containerId = () => at.machine.engine.docker('inspect', '-f', '{{.Id}}', DB);
    const restored = await containerId();
    await at.machine.up('shop', SHOP);
    assert.equal(await containerId(), restored);
  });
});
