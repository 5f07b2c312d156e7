import assert from 'node:assert/strict';
import { mariadbServer } from './support/mysql';
import {
  ask,
  DB,
  dumpTrials,
  problemOfBackup,
  sheetTrial,
  useBusyServer,
} from './support/serverTrials';

describe('Dumps and restores of MariaDB', () => {
  const server = mariadbServer();
  const busy = useBusyServer(server);
  const machine = () => busy().at;
  sheetTrial(busy);
  dumpTrials(server, busy);

  it('gives a renamed database its own sequence', async () => {
    const defaults = `SELECT count(*) FROM information_schema.columns
      WHERE table_name = 'seats' AND column_default LIKE CONCAT('nextval(_', table_schema, '_._tickets_)')`;
    assert.equal(await ask(machine(), server, defaults), '2');
  });

  it('still passes the health check of its image', async () => {
    assert.equal(await machine().exec(DB, 'healthcheck.sh && echo healthy'), 'healthy\n');
  });

  it('is at risk without a pause once a FLOAT has more digits than its dump', async () => {
    await machine().configure({ pause: false });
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
    const { code, out, err } = await machine().tryRestore(
      await machine().backUp(),
      '--only',
      `dump/${DB}/mariadb`,
    );
    assert.equal(code, 3, out + err);
    assert.match(out + err, /is not exact[^]*--accept database\.inexact/);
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
