import assert from 'node:assert/strict';
import { mysqlServer } from './support/mysql';
import {
  ask,
  dumpTrials,
  problemOfBackup,
  sheetTrial,
  useBusyServer,
} from './support/serverTrials';

describe('Dumps and restores of MySQL', () => {
  const server = mysqlServer();
  const busy = useBusyServer(server);
  const machine = () => busy().at;
  sheetTrial(busy);
  dumpTrials(server, busy);

  it('is read as files if no dump could stand for them', async () => {
    const problemAfter = async (statements: string) => {
      await ask(machine(), server, statements);
      return problemOfBackup(machine());
    };
    assert.match(await problemAfter('DROP TABLE odd'), /A table or view can't be read/);
    assert.match(
      await problemAfter('DROP VIEW notes, lengths; DROP DATABASE tuesday; CREATE TABLESPACE own'),
      /tablespaces of its own/,
    );
    assert.match(
      await problemAfter(
        `DROP TABLESPACE own; CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'localhost'`,
      ),
      /It is a replica/,
    );
    assert.match(
      await problemAfter(`ALTER USER root@localhost IDENTIFIED BY 'unknown'`),
      /MySQL accepts no login.*passwordVariable/,
    );
  });
});
