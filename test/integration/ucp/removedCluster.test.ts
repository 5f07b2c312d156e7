import assert from 'node:assert/strict';
import { installUcp, removeUcp } from '../../mocks/ucp/image';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { run as runProgram } from '../../programs/processes';
import { addUnnamed, assertHasKeptSettings, KEPT_SETTINGS } from '../cli/support/addAgain';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { VERSION } from './backedUpUcp';

describe('UCP (mock): a cluster is recognized by its swarm', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  async function run(line: string, expected = 0): Promise<string> {
    const { code, out, err } = await at.run(line.split(' '));
    assert.equal(code, expected, out + err);
    return out;
  }

  before(async () => {
    [engine, folder] = await Promise.all([
      startEngine({ hostname: 'manager1' }),
      temporaryFolder('ucp-removed'),
    ]);
    await installUcp(engine, VERSION);
    at = new CliWorkspace(folder.path, { PASSPHRASE: 'a long passphrase' });
    await at.configure({ prod: { system: 'ucp', host: engine.host, ...KEPT_SETTINGS } });
    await run('backup prod');
  });
  after(() => Promise.all([engine.stop(), folder.remove()]));

  it('gets its name and settings back at another address', async () => {
    await run('manage remove prod --yes');
    const host = engine.host.replace(/[^/]+$/, './$&');
    assert.match(await addUnnamed(at, 'ucp', { host }), /prod has 1 backup/);
    await assertHasKeptSettings(at, 'prod');
  });

  it('is not restorable on another swarm, until its backup is restored there', async () => {
    const OTHER = /is a different one/;
    const status = async () => (await at.run(['status', 'prod'])).out.replace(/\s+/g, ' ');
    assert.doesNotMatch(await status(), OTHER);
    await removeUcp(engine);
    await engine.docker('swarm', 'leave', '--force');
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    assert.match(await status(), OTHER);
    // A restore asks the controller for its health, in the manager's network.
    const inNetwork = ['-t', String(engine.node.pid), '--net', process.execPath, at.script];
    await runProgram('nsenter', [...inNetwork, 'restore', 'prod', '--yes'], {
      env: at.environment(),
    });
    assert.doesNotMatch(await status(), OTHER);
  });
});
