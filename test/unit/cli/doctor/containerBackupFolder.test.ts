import assert from 'node:assert/strict';
import { backup, cluster, run } from '../mocks';

describe('the default backup folder in a container', function () {
  if (process.platform !== 'linux') return;
  const operations = { backup: () => Promise.resolve({ backup: backup() }) };
  const env = { REMOTE_CONTAINERS: 'true' };
  const deleted =
    /backup folder \/vault .*in this container.* is deleted .* "backupFolder" in \/home\/me/;

  it('causes a warning that it is deleted with the container', async () => {
    const config = { clusters: [cluster({ isDefaultBackupFolder: true })] };
    for (const command of [
      ['backup', 'prod'],
      ['status', '--deep'],
    ]) {
      const world = { config, operations, backups: [backup()] };
      const { code, out, err } = await run(command, { ...world, env });
      if (command[0] === 'backup') assert.equal(code, 4);
      assert.match((out + err).replace(/\s+(Next: )?/g, ' '), deleted);
      const elsewhere = await run(command, world);
      assert.doesNotMatch(elsewhere.out + elsewhere.err, /container/);
    }
  });

  it('causes no warning if the configuration names the folder', async () => {
    const { err } = await run(['backup', 'prod'], {
      config: { clusters: [cluster()] },
      operations,
      env,
    });
    assert.doesNotMatch(err, /container/);
  });
});
