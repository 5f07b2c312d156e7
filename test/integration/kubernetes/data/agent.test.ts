import assert from 'node:assert/strict';
import { copyFile, mkdir, mkdtemp, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { runInNode } from '../../../programs/docker/labNode';
import { startKubernetes } from '../../../programs/kubernetes/cluster';
import type { RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { SERVICE_ADDRESS } from '../../../programs/kubernetes/credentials';
import { importImage } from '../../../programs/kubernetes/kubelet';
import { run } from '../../../programs/processes';
import { startRelay } from '../../../programs/relay';
import { resticImageFiles } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { addDisk, claimOf, importRestic, untilReady, userOf } from '../support/disks';
import { PASSPHRASE } from '../support/kubernetesSite';

const IMAGE = 'localhost/agent:1';
const AGENT = ['-n', 'cluster-backup', 'deploy/cluster-backup-agent'];

/** Imports what the Dockerfile would build, with this machine's Node.js. Returns its entry point. */
async function importAgentImage(cluster: RunningKubernetes, at: CliWorkspace): Promise<string[]> {
  const { out: dockerfile } = await at.run(['agent', 'unit', 'dockerfile']);
  const argumentOf = (start: string) =>
    new RegExp(`^${start} (.*)`, 'm').exec(dockerfile)?.[1] ?? assert.fail(dockerfile);
  assert.equal(argumentOf('COPY --from=\\S+ /usr/bin/restic'), '/usr/bin/');
  const files = join(at.folder, 'image.tar');
  await copyFile(await resticImageFiles(), files);
  const add = (...args: string[]) => run('tar', ['-rf', files, '--mode=a+rX', ...args]);
  const libraries = (await run('ldd', [process.execPath])).match(/\/\S+/g) ?? [];
  await add('--dereference', process.execPath, ...libraries);
  await add('-C', dirname(at.script), `--transform=s,^,.${argumentOf('COPY dist')}/,`, '.');
  // As in Debian. The account's token is mounted through this link.
  await mkdir(join(at.folder, 'var'));
  await symlink('/run', join(at.folder, 'var/run'));
  await add('-C', at.folder, 'var');
  const Entrypoint = JSON.parse(argumentOf('ENTRYPOINT')) as string[];
  const Env = [`PATH=${dirname(process.execPath)}:/usr/bin:/bin`];
  await importImage(cluster, IMAGE, files, { Entrypoint, Env });
  return Entrypoint;
}

describe('The agent inside Kubernetes @repeatable', function () {
  this.timeout(900_000);
  // Its own, because the agent backs up all claims, and needs a default storage class.
  let cluster: RunningKubernetes;
  let relay: { stop: () => Promise<void> } | undefined;

  before(async () => {
    cluster = await startKubernetes({ parts: 'node' });
    const { node, folder, address } = cluster;
    await runInNode(node, 'ip', 'address', 'add', `${SERVICE_ADDRESS}/32`, 'dev', 'lo');
    relay = await startRelay(
      folder,
      { network: node.pid, address: SERVICE_ADDRESS, port: 443 },
      { network: node.pid, port: Number(new URL(address).port) },
    );
    await importRestic(cluster);
    await writeFile(join(await addDisk(cluster, 'web'), 'page'), 'Welcome');
    await cluster.create(
      claimOf('default', 'web', 'web'),
      userOf('default', 'web', { 'cluster-backup.dump': 'echo rows' }),
    );
    await addDisk(cluster, 'usual', { capacity: { storage: '20Gi' } });
    await cluster.kubectl([
      'annotate',
      'storageclass/usual',
      'storageclass.kubernetes.io/is-default-class=true',
    ]);
  });
  after(async () => {
    await relay?.stop();
    await cluster.stop();
  });

  it('runs from the printed manifests, and backs up all volumes but its own', async () => {
    const at = new CliWorkspace(await mkdtemp(join(cluster.folder, 'agent-')));
    const prod = {
      system: 'kubernetes',
      encryption: { passphrase: { env: 'PASSPHRASE' } },
      incremental: true,
      policy: { schedules: [{ interval: '1d', count: 7 }] },
    };
    await writeFile(at.config, JSON.stringify({ clusters: { prod } }));
    const {
      code,
      out: input,
      err,
    } = await at.run(['agent', 'unit', 'kubernetes', '--image', IMAGE]);
    assert.equal(code, 0, err);
    const program = await importAgentImage(cluster, at);
    await untilReady(cluster, 'default', 'deploy/web');

    const secret = join(at.folder, 'passphrase');
    await writeFile(secret, PASSPHRASE);
    for (const [, command = ''] of input.replaceAll('\\\n#', '').matchAll(/^# +kubectl (.*)/gm))
      await cluster.kubectl(command.split(/ +/).map((word) => word.replace(/FILE$/, secret)));
    await cluster.kubectl(['apply', '-f', '-'], { input });
    await untilReady(cluster, 'cluster-backup', 'deploy/cluster-backup-agent');

    const inside = (...args: string[]) =>
      cluster.kubectl([
        'exec',
        ...AGENT,
        '--',
        ...program,
        ...args,
        '--config=/etc/cluster-backup/cluster-backup.jsonc',
      ]);
    const log = await waitFor(
      'the first backup',
      async () => {
        const text = await cluster.kubectl(['logs', ...AGENT]);
        return /prod: made |failed|incomplete/i.test(text) ? text : undefined;
      },
      { timeoutMs: 600_000, everyMs: 2000 },
    );
    assert.doesNotMatch(log, /failed|incomplete/i);
    assert.equal(await inside('cat', 'prod', 'volume/default/web/page'), 'Welcome');
    const volumes = await inside('ls', 'prod', 'volume/');
    assert.match(volumes, /default/);
    assert.doesNotMatch(volumes, /cluster-backup/);
  });
});
