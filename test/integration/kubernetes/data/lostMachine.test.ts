import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ensureDebianPackage } from '../../../programs/debian';
import { removeFolder, temporaryFolder } from '../../../programs/folders';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { noLog } from '../../../programs/log';
import { allowAllBut, startMinio, type RunningMinio } from '../../../programs/storage/minio';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { keysEnvironment } from '../../../programs/storage/s3Server';
import { objectOf } from '../../../support/kubernetes/archives';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { runPrinted } from '../../cli/support/docsCommands';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { startApiRelay } from '../support/apiRelay';
import {
  addDisk,
  claimOf,
  filesIn,
  importRestic,
  inFolder,
  untilReady,
  UNUSUAL_FILES,
  userOf,
} from '../support/disks';
import { onlyNamespaces, PASSPHRASE } from '../support/kubernetesSite';
import { deleteAndWait } from '../support/restoring';

const NAMESPACE = 'lost-machine';
const WITH_PASSPHRASE = ['--passphrase-env', 'PASSPHRASE', '--yes'];
const REPLACE = ['--only', `volume/${NAMESPACE}/web`, '--conflict', 'replace'];

/** The pods have no route to the bucket, so all data has to pass through the new machine. */
describe('Kubernetes volumes after the loss of the machine with the backups @repeatable', function () {
  this.timeout(1_800_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let minio: RunningMinio;
  let folder: string;
  let location: string;
  let readOnly: Record<string, string>;
  let backup: { id: string; file: string };
  let disk: string;
  let saved: string;

  const entry = (fields: object = {}) => ({
    system: 'kubernetes',
    kubeconfig: cluster.kubeconfig,
    timeouts: { connect: 300, headers: 300, idle: 300 },
    ...fields,
  });
  const entryWith = (...copies: string[]) =>
    entry({
      ...onlyNamespaces(NAMESPACE),
      encryption: { passphrase: { env: 'PASSPHRASE' } },
      incremental: true,
      copies,
    });
  const machine = (name: string, env: Record<string, string> = readOnly) =>
    new CliWorkspace(join(folder, name), {
      ...env,
      PASSPHRASE,
      PATH: process.env['PATH'] ?? '',
      RCLONE_CONFIG_NAS_TYPE: 'local',
    });
  const nas = () => `rclone:nas:${join(folder, 'nas')}`;

  async function succeed(at: CliWorkspace, ...args: string[]): Promise<string> {
    const { code, out, err } = await at.run(args);
    assert.equal(code, 0, out + err);
    return out + err;
  }

  async function changeFiles(): Promise<string> {
    await inFolder(disk, 'echo later > plain; touch newer; rm random');
    return filesIn(disk);
  }

  before(async () => {
    await ensureDebianPackage('rclone', 'rclone', noLog);
    [cluster, minio, { path: folder }] = await Promise.all([
      sharedKubernetes(),
      startMinio(),
      temporaryFolder('lost-machine'),
    ]);
    await importRestic(cluster);
    await minio.mc('mb', '--with-versioning', 'minio/copies');
    location = `s3://copies/clusters?endpoint=${minio.endpoint}`;
    const keys = await minio.addKeys(allowAllBut(['s3:Put*', 's3:Delete*']));
    readOnly = { ...minio.env, ...keysEnvironment(keys) };

    const oldDisk = await addDisk(cluster, NAMESPACE);
    await inFolder(oldDisk, `head -c 40M /dev/urandom > random${UNUSUAL_FILES}`);
    await cluster.create(
      objectOf('Namespace', NAMESPACE),
      claimOf(NAMESPACE, 'web', NAMESPACE),
      userOf(NAMESPACE, 'web'),
    );
    await untilReady(cluster, NAMESPACE, 'deploy/web');
    saved = await filesIn(oldDisk);
    const old = machine('old', minio.env);
    await old.configure({ prod: entryWith(location, nas(), join(folder, 'usb')) });
    backup = outputSchemas.create.parse(await old.json(['backup', 'prod'])).backup.manifest;

    await rm(old.folder, { recursive: true });
    await deleteAndWait(cluster, `/api/v1/namespaces/${NAMESPACE}`);
    await deleteAndWait(cluster, `/api/v1/persistentvolumes/${basename(oldDisk)}`);
    await rm(oldDisk, { recursive: true });
    disk = await addDisk(cluster, NAMESPACE);
  });
  after(async () => {
    await cluster.request('DELETE', `/api/v1/namespaces/${NAMESPACE}`);
    await Promise.all([minio.stop(), removeFolder(folder)]);
  });

  it('come back from a bucket that may only be read, as the manual says', async () => {
    const at = machine('new', { ...readOnly, CLUSTER_BACKUP_CONFIG: '' });
    await mkdir(at.folder);
    await runPrinted(at, linesOf(printedBlock('docs/disaster-recovery.md', 'Kubernetes')), {
      's3://BUCKET/PREFIX': location,
      'new-cluster.yaml': cluster.kubeconfig,
    });
    await untilReady(cluster, NAMESPACE, 'deploy/web');
    assert.equal(await filesIn(disk), saved);
    assert.match(await cluster.kubectl(['logs', '-n', NAMESPACE, 'deploy/web']), /random/);

    await cluster.kubectl(['label', '-n', NAMESPACE, 'deploy/web', 'mistake=yes']);
    const only = `namespace/${NAMESPACE}/deployments.apps/web`;
    await succeed(at, 'undo', 'prod', 'now', '--only', only, '--yes');
    const labels = await cluster.kubectl(['get', '-n', NAMESPACE, 'deploy', '--show-labels']);
    assert.doesNotMatch(labels, /mistake/);
  });

  it('are replaced from rclone storage by the ID of the backup', async () => {
    const at = machine('rclone');
    await at.configure({ prod: entryWith(nas()) });
    await changeFiles();
    await succeed(at, 'restore', backup.id, ...REPLACE, '--no-safety-backup', '--yes');
    assert.equal(await filesIn(disk), saved);
  });

  it('are replaced from a folder, if the repository or all of the backup folder is gone', async () => {
    const at = machine('folder');
    await at.configure({ prod: entryWith(join(folder, 'usb')) });
    await succeed(at, 'backup', 'prod');
    await changeFiles();
    await inFolder(at.backupFolder, 'rm -r prod/restic/*/passwords');
    const plan = await succeed(at, 'restore', 'prod', ...REPLACE, '--dry-run');
    assert.match(plan, /Using\s+its\s+copy\s+at/);

    await rm(at.backupFolder, { recursive: true });
    const args = ['restore', backup.id, ...REPLACE, '--yes'];
    assert.match((await at.run(args)).err, /--new-backup-folder/);
    assert.match(await succeed(at, ...args, '--new-backup-folder'), /safety backup/i);
    assert.equal(await filesIn(disk), saved);
  });

  it('are replaced from a deleted copy by its address, and a killed restore is finished', async () => {
    await minio.mc('rm', '--recursive', '--force', 'minio/copies/clusters');
    const relay = await startApiRelay(cluster);
    try {
      const at = machine('bare');
      await at.configure({ prod: entry({ kubeconfig: relay.kubeconfig }) });
      const copy = location.replace('?', `/prod/${backup.file}?`);
      await succeed(at, 'verify', copy, '--passphrase-env', 'PASSPHRASE');
      const changed = await changeFiles();
      const { child, result } = at.start(['restore', copy, ...REPLACE, ...WITH_PASSPHRASE]);
      relay.before = ({ search }) => {
        if (!decodeURIComponent(search).includes('command=restore&')) return;
        child.kill('SIGKILL');
        throw new Error('killed');
      };
      const { code, out, err } = await result;
      relay.before = undefined;
      assert.equal(code, null, out + err);
      const [safety] = outputSchemas.list.parse(await at.json(['list'])).backups;
      assert.equal(safety?.manifest.encryption.kind, 'passphrase');

      await succeed(at, 'repair', 'prod', '--finish', ...WITH_PASSPHRASE);
      assert.equal(await filesIn(disk), saved);
      await untilReady(cluster, NAMESPACE, 'deploy/web');
      await succeed(at, 'restore', safety.manifest.id, ...REPLACE, ...WITH_PASSPHRASE);
      assert.equal(await filesIn(disk), changed);
    } finally {
      relay.close();
    }
  });
});
