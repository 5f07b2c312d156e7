import assert from 'node:assert/strict';
import { mysqlServer } from './support/mysql';
import { ask, problemOfBackup, serverTrials } from './support/serverTrials';

describe('A busy MySQL with GTIDs and names in lower case', () => {
  const server = mysqlServer(
    'mysql',
    `environment: { MYSQL_ROOT_PASSWORD: s3cret, MYSQL_DATABASE: shop },
    command: [--gtid-mode=ON, --enforce-gtid-consistency=ON, --lower-case-table-names=1]`,
    { setUp: 'SET PERSIST max_connections = 77', check: 'SELECT @@max_connections = 77' },
  );
  const machine = serverTrials(server);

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
