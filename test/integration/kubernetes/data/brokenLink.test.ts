import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { runScript, shellIn } from '../../../../src/systems/kubernetes/data/helper/exec';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { Link } from '../../../programs/server/link';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { kubeconfigText } from '../../../support/kubernetes/kubeconfigText';
import { type ApiRelay, startApiRelay } from '../support/apiRelay';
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
import { withClient } from '../support/whoAmI';

const NAME = 'broken-link';
const { signal } = new AbortController();

describe('A bad link to Kubernetes', function () {
  this.timeout(600_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let link: Link;
  let site: KubernetesSite;
  let disk: string;
  let saved: string;
  let backup: string;

  const get = (what: string, path: string) =>
    cluster.kubectl(['get', what, '-n', NAME, '-o', `jsonpath=${path}`]);
  const restore = () =>
    site.cli.run(
      [
        'restore',
        backup,
        '--only',
        `namespace/${NAME}`,
        '--yes',
        '--no-safety-backup',
        '--conflict',
        'replace',
      ],
      { PATH: process.env['PATH'] ?? '' },
    );

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    relay = await startApiRelay(cluster);
    link = new Link(Number(new URL(relay.address).port));
    await writeFile(
      relay.kubeconfig,
      kubeconfigText(`http://127.0.0.1:${await link.listenOnPort()}`),
    );
    site = await KubernetesSite.make(relay, {
      ...ENCRYPTED,
      ...onlyNamespaces(NAME),
      incremental: true,
    });
    disk = await addDisk(cluster, NAME);
    await inFolder(disk, 'seq 9999 > orders');
    await cluster.create(
      objectOf('Namespace', NAME),
      claimOf(NAME, 'web', NAME),
      userOf(NAME, 'web'),
    );
    await untilReady(cluster, NAME, 'deploy/web');
    saved = await filesIn(disk);
    backup = (await site.backUp()).manifest.id;
  });
  afterEach(() => {
    relay.before = undefined;
    link.state = 'up';
  });
  after(async () => {
    link.close();
    relay.close();
    await site.remove();
    await cluster.request('DELETE', `/api/v1/namespaces/${NAME}`);
  });

  it('ends a command if it is silent, but not if only the command is', async () => {
    const pods = await get(
      'pods',
      '{range .items[*]}{.metadata.name} {.spec.containers[0].name} {end}',
    );
    const [, pod = '', container = ''] = /(?:^| )(web-\S+) (\S+)/.exec(pods) ?? [];
    const sleep = ({ kubeconfig }: { kubeconfig: string }, onStart = () => {}) =>
      withClient({ kubeconfig }, {}, (client) => {
        const shell = shellIn(client, { namespace: NAME, pod, container });
        return runScript((command) => shell(command).finally(onStart), ['sleep 62'], signal);
      });
    const quiet = sleep(cluster);
    await assert.rejects(
      sleep(relay, () => (link.state = 'silent')),
      /did not finish/,
    );
    assert.equal((await quiet).code, 0);
  });

  it('keeps the files, and starts the workload again, if restic in the helper gets no data', async () => {
    await inFolder(disk, 'echo newer > newer');
    const before = await filesIn(disk);
    relay.before = ({ search }) => {
      if (search.includes('--no-lock')) throw new Error('cut');
    };
    const { code, err } = await restore();
    assert.equal(code, 1, err);
    assert.equal(await filesIn(disk), before);
    assert.equal(await get('deploy/web', '{.spec.replicas}'), '1');
  });

  it('lets a restore finish after a short break at the start of the workload', async () => {
    await inFolder(disk, 'echo wrong > orders');
    let patches = 0;
    relay.before = ({ pathname, searchParams }, { req }) => {
      const isScaling = req.method === 'PATCH' && pathname.endsWith('/deployments/web');
      if (!isScaling || searchParams.has('dryRun') || ++patches !== 2) return;
      link.breakFor(5000);
      throw new Error('cut');
    };
    const { code, out, err } = await restore();
    assert.equal(code, 0, out + err);
    assert.ok(patches > 2);
    assert.equal(await filesIn(disk), saved);
    assert.equal(await get('deploy/web', '{.spec.replicas}'), '1');
  });
});
