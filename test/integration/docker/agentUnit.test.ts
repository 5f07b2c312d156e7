import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { removeStack } from '../../programs/docker/stacks';
import { nodeImageFiles } from '../../programs/docker/nodeImage';
import { type RunningSwarm, startSwarm } from '../../programs/docker/swarm';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const TOKEN = 'a-token-nobody-may-see';
const IMAGE = 'cluster-backup:test';
/** The command line as it is packaged. */
const PACKAGED = join(repositoryRoot, 'dist', 'cli.js');

describe('The agent as a service of a real swarm', function () {
  this.timeout(600_000);
  let swarm: RunningSwarm;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  before(async () => {
    folder = await temporaryFolder('agent-stack');
    at = new CliWorkspace(join(folder.path, 'place'), {}, PACKAGED);
    await at.configure({
      prod: {
        system: 'consul',
        address: 'http://127.0.0.1:1',
        token: { secret: 'prod.token' },
        caFile: './ca.pem',
        policy: { schedules: [{ interval: '1h', count: 24 }] },
      },
      other: {
        system: 'consul',
        backupFolder: '/srv/backups',
        policy: { schedules: [{ interval: '1d', count: 7 }] },
      },
    });
    await writeFile(join(at.folder, 'ca.pem'), 'a certificate');
    swarm = await startSwarm(1);
  });
  after(async () => {
    await swarm.stop();
    await folder.remove();
  });

  const printed = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await at.run(['agent', 'unit', ...args, '--image', IMAGE]);
    assert.equal(code, 0, err);
    return out;
  };

  it('is built, deployed and healthy, and has its secrets, files and volumes', async () => {
    const [engine] = swarm.engines;
    assert.ok(engine);
    const docker = (...args: string[]) => engine.docker(...args);
    await engine.importBusybox('shell:1');
    await docker('import', await nodeImageFiles(folder.path), 'node:here');

    const context = dirname(dirname(PACKAGED));
    const dockerfile = await printed('dockerfile');
    assert.ok(dockerfile.includes(`-f Dockerfile ${context}\n`), dockerfile);
    // The build context that the Dockerfile names, without the files that only this repository has.
    const lean = join(folder.path, 'context');
    await cp(join(context, 'dist'), join(lean, 'dist'), { recursive: true });
    const file = join(folder.path, 'Dockerfile');
    await writeFile(file, dockerfile);
    await docker('build', '--build-arg', 'BASE=node:here', '-t', IMAGE, '-f', file, lean);

    const stack = join(folder.path, 'agent.stack.yaml');
    const text = await printed('swarm');
    await writeFile(stack, text);
    assert.ok(!text.includes(TOKEN));
    const token = join(folder.path, 'token');
    await writeFile(token, TOKEN);
    const [, create = ''] = /docker secret create (\S+) FILE/.exec(text) ?? [];
    await docker('secret', 'create', create, token);
    // As the stack file's comment says, the service needs a node with this label.
    await docker('node', 'update', '--label-add', 'cluster-backup=true', engine.hostname);
    await docker('stack', 'deploy', '-c', stack, 'cluster-backup');

    const container = await waitFor(
      'a healthy agent',
      async () =>
        (await docker('ps', '-q', '--filter', 'health=healthy')).trim().split('\n')[0] || undefined,
      {
        timeoutMs: 240_000,
        everyMs: 1000,
      },
    );
    const inside = (...args: string[]) => docker('exec', container, ...args);
    const secret = '/run/secrets/CLUSTER_BACKUP_SECRET_PROD_TOKEN';
    assert.equal(await inside('cat', secret), TOKEN);
    assert.equal(await inside('cat', '/etc/cluster-backup/ca.pem'), 'a certificate');
    assert.equal((await inside('id', '-u')).trim(), '1000');
    // The agent can write to its new volumes.
    await inside(
      'touch',
      '/srv/backups/x',
      '/etc/cluster-backup/vault/x',
      '/var/lib/cluster-backup/x',
    );
    await assert.rejects(inside('touch', '/opt/x'), /[Rr]ead-only/);
    const logs = await docker('service', 'logs', '--raw', 'cluster-backup_agent').catch(String);
    assert.ok(!logs.includes(TOKEN));
    assert.doesNotMatch(logs, /secretMissing/);
    const mounts = await docker('inspect', '--format', '{{json .Mounts}}', container);
    for (const path of ['/var/lib/cluster-backup', '/srv/backups', '/etc/cluster-backup/vault']) {
      assert.ok(mounts.includes(`"Destination":"${path}"`), mounts);
    }
    await removeStack({ docker }, 'cluster-backup');
  });
});
