import assert from 'node:assert/strict';
import { mariadbServer } from './support/mysql';
import { killTrials, lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy MariaDB with history, a sequence and a binary log', () => {
  const server = mariadbServer();
  const busy = useBusyServer(server);
  killTrials(['mariadb-backup', 'mariadb-dump'], busy);
  lossTrial(server, busy);

  it('is copied by its own program, without a pause of its container', async () => {
    const { at, backup } = busy();
    assert.match((await at.cli.run(['show', backup, '--json'])).out, /"state": "logged"/);
  });
});
