import assert from 'node:assert/strict';
import { mysqlServer } from './support/mysql';
import { ask, DB, problemOfBackup, serverTrials } from './support/serverTrials';

describe('A busy MariaDB with history, a sequence and a binary log', () => {
  const server = mysqlServer(
    'mariadb',
    'environment: { MARIADB_ROOT_PASSWORD: s3cret, MARIADB_DATABASE: shop }, command: [--log-bin=own]',
    {
      setUp: `CREATE TABLE prices (n INT) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (1); UPDATE prices SET n = 2;
        CREATE SEQUENCE tickets; CREATE TABLE seats (n INT DEFAULT NEXTVAL(tickets)); INSERT INTO seats VALUES ();
        CREATE TRIGGER named BEFORE INSERT ON shop.seats FOR EACH ROW DO 1; CREATE TABLE aria ENGINE = Aria AS SELECT 4 n`,
      check: `SELECT (SELECT sum(n) FROM prices FOR SYSTEM_TIME ALL) = 3 AND (SELECT sum(n) FROM prices) = 2
        AND NEXTVAL(tickets) > 1 AND (SELECT n FROM seats) = 1 AND (SELECT n FROM aria) = 4`,
    },
  );
  const machine = serverTrials(server);

  it('gives a renamed database its own sequence', async () => {
    const defaults = `SELECT count(*) FROM information_schema.columns
      WHERE table_name = 'seats' AND column_default LIKE CONCAT('nextval(_', table_schema, '_._tickets_)')`;
    assert.equal(await ask(machine(), server, defaults), '2');
  });

  it('still passes the health check of its image', async () => {
    assert.equal(await machine().exec(DB, 'healthcheck.sh && echo healthy'), 'healthy\n');
  });

  it('is at risk once a FLOAT has more digits than its dump', async () => {
    const statusAfter = async (statements: string) => {
      await ask(machine(), server, statements);
      await machine().backUp();
      return (await machine().cli.run(['status'])).out;
    };
    assert.doesNotMatch(
      await statusAfter('CREATE TABLE places (f FLOAT); INSERT INTO places VALUES (0.1), (NULL)'),
      /six\s+digits/,
    );
    assert.match(await statusAfter('INSERT INTO places VALUES (1234567)'), /six\s+digits/);
  });

  it('is read as files if no dump could stand for them', async () => {
    const problemAfter = async (statements: string) => {
      await ask(machine(), server, statements);
      return problemOfBackup(machine());
    };
    assert.match(
      await problemAfter(`CREATE TABLE far (n INT) DATA DIRECTORY = '/tmp'`),
      /No dump would contain .*far\.isl/,
    );
    assert.match(await problemAfter('DROP TABLE far, odd'), /A table or view can't be read/);
    assert.match(
      await problemAfter(`CHANGE MASTER TO MASTER_HOST = 'localhost'`),
      /It is a replica/,
    );
  });
});
