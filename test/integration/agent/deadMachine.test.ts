import assert from 'node:assert/strict';
import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { AGENT_WAIT, type RunningAgent, startAgent } from './support/runningAgent';

const BEAT_MS = 1_000;

describe('The agent that shares a backup folder with another machine', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let agent: RunningAgent | undefined;
  let heart: NodeJS.Timeout | undefined;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('dead-machine');
    at = new CliWorkspace(join(folder.path, 'place'));
  });
  after(async () => {
    clearInterval(heart);
    await agent?.end('SIGKILL');
    await folder.remove();
  });

  /** Creates the lock of another machine that shares only the backup folder with this one. */
  const lockFromElsewhere = async (): Promise<void> => {
    const cluster = join(at.backupFolder, 'prod');
    await mkdir(join(cluster, '.lock'), { recursive: true });
    const owner = { host: 'elsewhere', pid: 4711, space: 'another', token: 'another' };
    const holder = { ...owner, purpose: 'scheduled backup', since: new Date().toISOString() };
    await writeFile(join(cluster, '.lock.json'), JSON.stringify(holder));
    heart = setInterval(() => {
      const now = new Date();
      utimes(join(cluster, '.lock'), now, now).catch(() => clearInterval(heart));
    }, BEAT_MS);
  };

  it('waits while the other machine has the lock, names it, and continues after it dies', async () => {
    const policy = { schedules: [{ interval: '1d', count: 3 }] };
    await at.configure({ prod: { system: 'consul', address: consul.address, policy } });
    await lockFromElsewhere();
    agent = startAgent(at);
    await agent.waitForOutput(/prod: .*is running on the machine elsewhere/);
    assert.deepEqual(
      (await at.backupFolderFiles()).filter((name) => name.endsWith('.manifest.json')),
      [],
    );
    assert.equal((await agent.metric('failures_in_a_row')) ?? 0, 0, 'to wait is no failure');
    clearInterval(heart);
    const made = await waitFor(
      'a backup once the other machine is silent',
      async () =>
        (await agent?.metric('runs_total', '{cluster="prod",result="done"}')) || undefined,
      AGENT_WAIT,
    );
    assert.equal(made, 1);
    assert.equal((await agent.metric('runs_total', '{cluster="prod",result="failed"}')) ?? 0, 0);
  });
});
