import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sweepLeftovers } from '../../programs/docker/leftovers';
import { waitFor } from '../../programs/wait';

/**
 * Finds the engine's cgroups at the top level or under a controller. Deeper ones belong to other engines and keep
 * changing.
 */
function cgroupsOf(folder: string): string[] {
  const top = '/sys/fs/cgroup';
  const groups = ['', ...readdirSync(top)].map((place) => join(top, place, basename(folder)));
  return groups.filter((group) => existsSync(group));
}

describe('The Docker engines that tests start', function () {
  this.timeout(300_000);

  it('leave nothing behind when the process that started them is killed outright', async () => {
    const owner = spawn(
      process.execPath,
      [join(__dirname, '../../support/machines/engineOwner.js')],
      {
        stdio: ['ignore', 'pipe', 'inherit'],
      },
    );
    const [line] = (await once(owner.stdout, 'data')) as [Buffer];
    const left = JSON.parse(line.toString()) as { folder: string; node: number; pid: number };
    assert.ok(existsSync(left.folder) && existsSync(`/proc/${left.pid}`));
    owner.kill('SIGKILL');
    await once(owner, 'exit');
    await waitFor(
      'dockerd, the shims and the containers to end',
      () =>
        existsSync(`/proc/${left.pid}`) || existsSync(`/proc/${left.node}`) ? undefined : true,
      { timeoutMs: 60_000 },
    );
    await sweepLeftovers();
    assert.ok(!existsSync(left.folder));
    assert.deepEqual(cgroupsOf(left.folder), []);
  });
});
