import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { inPhase } from '../restore/support/workloads';
import { startApiRelay } from '../support/apiRelay';
import {
  addDisk,
  claimOf,
  filesIn,
  importRestic,
  inFolder,
  untilReady,
  userOf,
} from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { deleteAndWait } from '../support/restoring';

const NAME = 'retained-half';
const NAMESPACE = `/api/v1/namespaces/${NAME}`;

describe('A half-restored volume whose namespace was deleted', function () {
  this.timeout(600_000);
  useQuickResticKeys();
  const cleanups: (() => unknown)[] = [];
  after(() => Promise.all(cleanups.map((cleanUp) => cleanUp())));

  it('is bound and replaced by one repair --finish', async () => {
    const cluster = await sharedKubernetes();
    await importRestic(cluster);
    const relay = await startApiRelay(cluster);
    const site = await KubernetesSite.make(relay, {
      ...ENCRYPTED,
      ...onlyNamespaces(NAME),
      incremental: true,
    });
    cleanups.push(
      () => relay.close(),
      () => site.remove(),
      () => cluster.request('DELETE', NAMESPACE),
    );
    const disk = await addDisk(cluster, NAME);
    await inFolder(disk, 'echo saved > orders');
    await cluster.create(
      objectOf('Namespace', NAME),
      claimOf(NAME, 'web', NAME),
      userOf(NAME, 'web'),
    );
    await untilReady(cluster, NAME, 'deploy/web');
    const saved = await filesIn(disk);
    const { id } = (await site.backUp()).manifest;

    await inFolder(disk, 'touch newer');
    const env = { PATH: process.env['PATH'] ?? '' };
    const restore = [
      'restore',
      id,
      '--only',
      `namespace/${NAME}`,
      '--conflict',
      'replace',
      '--yes',
    ];
    const { child, result } = site.cli.start(restore, { env });
    relay.before = () => {
      if (existsSync(join(disk, 'newer'))) return;
      child.kill('SIGKILL');
      throw new Error('killed');
    };
    const killed = await result;
    assert.equal(killed.code, null, killed.err);
    relay.before = undefined;
    await deleteAndWait(cluster, NAMESPACE);
    await inPhase(cluster, `/api/v1/persistentvolumes/${basename(disk)}`, 'Released');
    await inFolder(disk, 'echo half > orders');

    const { code, out, err } = await site.cli.run(['repair', 'prod', '--finish', '--yes'], env);
    assert.equal(code, 0, out + err);
    assert.match(err, /A volume is bound again/);
    assert.equal(await filesIn(disk), saved);
    await untilReady(cluster, NAME, 'deploy/web');
  });
});
