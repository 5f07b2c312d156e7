import assert from 'node:assert/strict';
import { shellWord } from '../../../../src/text/escape';
import { ask, DB, overwrite, type ServerUnderTest } from './serverTrials';

const OBJECTS = String.raw`
CREATE TABLE moves (n SERIAL) ENGINE = InnoDB;
CREATE TABLE total (n INT) ENGINE = InnoDB;
CREATE TABLE journal (n SERIAL) ENGINE = MyISAM;
INSERT INTO total VALUES (0);
CREATE TRIGGER counts AFTER INSERT ON moves FOR EACH ROW UPDATE total SET n = n + 1;
CREATE TABLE odd (id SERIAL, note TEXT, bytes LONGBLOB, twice INT AS (LENGTH(note) * 2));
INSERT INTO odd (note, bytes) VALUES ('it''s),(\\', 0x00ff275c), ('\nUNLOCK TABLES;\n😀', REPEAT(0xfe, 9000000));
CREATE USER clerk IDENTIFIED BY 's3cret';
CREATE ROLE reader;
GRANT SELECT ON shop.moves TO reader;
GRANT reader TO clerk;
CREATE TABLE gone (n INT);
GRANT SELECT ON shop.gone TO clerk;
GRANT SELECT (note) ON shop.odd TO clerk;
DROP TABLE gone;
CREATE DEFINER = clerk VIEW notes AS SELECT note FROM odd;
CREATE VIEW lengths AS SELECT CHAR_LENGTH(note) n FROM notes;
CREATE FUNCTION seven() RETURNS INT DETERMINISTIC RETURN 7;
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DELETE FROM journal;
CREATE DATABASE ${'`Old blog`'} CHARACTER SET latin1;
CREATE TABLE mysql.own AS SELECT 5 n`;

const CHECKS = `SELECT count(*) = (SELECT n FROM total), (SELECT count(*) FROM journal) - count(*) IN (0, 1), seven(),
  (SELECT sum(n) FROM lengths), (SELECT sum(LENGTH(bytes)) FROM odd), (SELECT HEX(bytes) FROM odd WHERE id = 1),
  (SELECT count(*) FROM information_schema.events WHERE event_schema = 'shop'), (SELECT n FROM mysql.own),
  (SELECT count(*) FROM information_schema.schemata WHERE LOWER(schema_name) = 'old blog'),
  (SELECT count(*) FROM mysql.user WHERE user LIKE 'cluster%') FROM moves`;

/** @param more statements of its own, and a query that then prints 1 */
function serverOf(
  type: 'mysql' | 'mariadb',
  service: string,
  more: { setUp: string; check: string },
): ServerUnderTest {
  const clientOf = (user: string) =>
    `MYSQL_PWD=s3cret ${type} -h 127.0.0.1 -u ${user} --default-character-set=utf8mb4 -NB`;
  const root = clientOf('root');
  const server: ServerUnderTest = {
    type,
    image: type === 'mysql' ? 'mysql:8' : 'mariadb:11',
    service,
    folder: '/var/lib/mysql',
    client: (database, text) => `${root} ${database} -e ${shellWord(text)}`,
    names: ['shop', 'tuesday'],
    ready: `${root} -e 'DO 1'`,
    setUp: (at) => ask(at, server, `${OBJECTS}; ${more.setUp}`),
    writer: `while echo 'INSERT INTO journal VALUES (); INSERT INTO moves VALUES ();'; do sleep 0.02; done | ${root} shop`,
    moves: 'SELECT count(*) FROM moves',
    async assertComplete(at) {
      assert.equal(await ask(at, server, CHECKS), '1\t1\t7\t25\t9000004\t00FF275C\t1\t5\t1\t0');
      assert.equal(await ask(at, server, more.check), '1');
      const asClerk = `${clientOf('clerk')} shop -e 'SET ROLE reader; SELECT count(*) > 0 FROM moves'`;
      assert.equal(await at.exec(DB, asClerk), '1\n');
      await assert.rejects(at.exec(DB, `${type} -u root -e 'DO 1'`), /Access denied/);
    },
    addTable: 'CREATE TABLE added (n INT)',
    hasTable: `SELECT count(*) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = 'added'`,
    damage: `truncate -s 100 $folder/shop/journal.MYD; ${overwrite('$folder/shop/moves.ibd')}`,
  };
  return server;
}

export const mysqlServer = () =>
  serverOf(
    'mysql',
    `environment: { MYSQL_ROOT_PASSWORD: s3cret, MYSQL_DATABASE: shop },
    command: [--gtid-mode=ON, --enforce-gtid-consistency=ON, --lower-case-table-names=1]`,
    { setUp: 'SET PERSIST max_connections = 77', check: 'SELECT @@max_connections = 77' },
  );

export const mariadbServer = () =>
  serverOf(
    'mariadb',
    `environment: { MARIADB_ROOT_PASSWORD: s3cret, MARIADB_DATABASE: shop },
    command: [--log-bin=own, --innodb-page-size=8k, '--innodb-data-file-path=ibdata1:12M;ibdata2:12M:autoextend']`,
    {
      setUp: `CREATE TABLE prices (n INT) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (1); UPDATE prices SET n = 2;
        CREATE SEQUENCE tickets; CREATE TABLE seats (n INT DEFAULT NEXTVAL(tickets)); INSERT INTO seats VALUES ();
        CREATE TRIGGER named BEFORE INSERT ON shop.seats FOR EACH ROW DO 1; CREATE TABLE aria ENGINE = Aria AS SELECT 4 n`,
      check: `SELECT (SELECT sum(n) FROM prices FOR SYSTEM_TIME ALL) = 3 AND (SELECT sum(n) FROM prices) = 2
        AND NEXTVAL(tickets) > 1 AND (SELECT n FROM seats) = 1 AND (SELECT n FROM aria) = 4`,
    },
  );
