import assert from 'node:assert/strict';
import { mongoWithLogin } from './support/mongo';
import { DB, killTrials, lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy MongoDB with a login', () => {
  const server = mongoWithLogin();
  const busy = useBusyServer(server);

  it('is locked instead of paused, so that it answers meanwhile', async () => {
    const { engine } = busy().at.machine;
    const id = (await engine.docker('inspect', '--format', '{{.Id}}', DB)).trim();
    const filters = ['--filter', 'event=pause', '--filter', `container=${id}`];
    assert.equal(await engine.docker('events', '--since', '1h', '--until', '0s', ...filters), '');
  });

  // `timeout` runs while the server is locked.
  killTrials(['timeout'], busy);
  lossTrial(server, busy);
});
