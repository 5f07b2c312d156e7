import assert from 'node:assert/strict';
import { shellWord } from '../../../../src/text/escape';
import { importResticImage } from '../../../programs/storage/restic';
import { DatabaseMachine } from '../support/databaseMachine';

const PRIMARY = 'shop-db-1';
const REPLICA = 'shop-replica-1';

const service = (name: string, options: string) =>
  `  ${name}: { image: 'mariadb:11', command: [${options}], environment: { MARIADB_ROOT_PASSWORD: x }, volumes: ['${name}:/var/lib/mysql'] }`;
const project = (...services: string[]) =>
  `services:\n${services.join('\n')}\nvolumes: { db: {}, replica: {} }\n`;
const primary = service('db', '--server-id=1, --log-bin=binlog');
const client = (statements: string) =>
  `MYSQL_PWD=x mariadb -h 127.0.0.1 -u root -NB -e ${shellWord(statements)}`;

describe('A MariaDB with a replica', () => {
  let at: DatabaseMachine;
  let backup: string;
  const replicated = (rows: number) =>
    at.until(REPLICA, `${client('SELECT COUNT(*) FROM shop.orders')} | grep -x ${rows}`);
  async function restore(path: string) {
    const { code, out, err } = await at.tryRestore(backup, '--only', path, '--conflict', 'replace');
    return { code, text: (out + err).replace(/\s+/g, ' ') };
  }

  before(async () => {
    at = await DatabaseMachine.make('mariadb:11');
    await importResticImage(at.machine.engine);
    await at.machine.up(
      'shop',
      project(primary, service('replica', '--server-id=2, --relay-log=relay')),
    );
    for (const name of [PRIMARY, REPLICA]) await at.until(name, client('DO 1'));
    await at.exec(
      REPLICA,
      client(`CHANGE MASTER TO MASTER_HOST = 'db', MASTER_USER = 'root', MASTER_PASSWORD = 'x',
        MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1; START SLAVE`),
    );
    await at.exec(
      PRIMARY,
      client(
        'CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY); INSERT INTO shop.orders VALUES (1), (2);' +
          'CREATE DATABASE crm; CREATE TABLE crm.leads (id INT REFERENCES shop.orders (id) ON DELETE CASCADE)',
      ),
    );
    await replicated(2);
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('asks the replica after a table was restored, and names the other database that refers to it', async () => {
    await at.exec(PRIMARY, client('DELETE FROM shop.orders'));
    await replicated(0);
    const { code, text } = await restore(`dump/${PRIMARY}/mariadb/shop/orders`);
    assert.equal(code, 0, text);
    assert.match(text, /answers as a replica/);
    assert.match(text, /Restored "shop".*other databases.*missing rows of crm\.leads/);
    await replicated(2);
  });

  it('offers a copy of a database to whose newer rows another database refers', async () => {
    const insertions = 'INSERT INTO shop.orders VALUES (3); INSERT INTO crm.leads VALUES (3)';
    await at.exec(PRIMARY, client(insertions));
    const { code, text } = await restore(`dump/${PRIMARY}/mariadb/shop`);
    assert.equal(code, 3, text);
    assert.match(text, /Make a copy.*--rename \S+shop=shop_restored/);
  });

  it('says in the plan that its files would stop the replica, and ends with 4', async () => {
    const { code, text } = await restore('volume/node1/shop_db');
    assert.equal(code, 4, text);
    assert.match(text, /1 replica of \S+ will be ahead.*clone it again/);
  });

  it('passes the health check of its image after its dump went into a new volume', async () => {
    await at.machine.lose();
    await at.machine.up('shop', project(primary));
    await at.until(PRIMARY, 'healthcheck.sh');
    const { code, text } = await restore(`dump/${PRIMARY}/mariadb`);
    assert.equal(code, 0, text);
    assert.equal(await at.until(PRIMARY, client('SELECT COUNT(*) FROM shop.orders')), '2\n');
    await at.exec(PRIMARY, 'healthcheck.sh');
  });
});
