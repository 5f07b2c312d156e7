import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadEncryptor } from '../../../../src/runtime/cluster/createClusterDependencies';
import { backupsOf } from '../../../../src/core/backups/backup';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { readPassword } from '../../../../src/restic/passwords';
import { shellIn } from '../../../../src/systems/kubernetes/data/helper/exec';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { dashTar, INSTALL_DASH } from '../../../support/dashAsShell';
import { objectOf } from '../../../support/kubernetes/archives';
import type { CliResult } from '../../cli/support/cliWorkspace';
import { addBoundClaim } from '../support/boundClaim';
import { addDisk, importRestic, inFolder, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { only, restore } from '../support/restoring';
import { withClient } from '../support/whoAmI';

const [OPEN, STRICT, FULL, TIGHT] = ['un-open', 'un-strict', 'un-full', 'un-tight'] as const;
const resources = { requests: { memory: '10Mi' } };
const { signal } = new AbortController();

function restrictedUserOf(name: string) {
  const user = userOf(STRICT, name);
  const securityContext = {
    runAsUser: 1234,
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  for (const one of user.spec.template.spec.containers) Object.assign(one, { securityContext });
  return user;
}

describe('A Kubernetes backup that cannot read all data @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let created: CliResult;
  const kubectl = (line: string) => cluster.kubectl(line.split(' '));
  const cli = (...args: string[]) => site.cli.run(args, { PATH: process.env['PATH'] ?? '' });
  const gapsOf = ({ manifest }: SiteBackup) =>
    manifest.gaps?.map(({ text, next }) => `${text} ${next}`).join() ?? '';

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    const quota = (namespace: string, memory: string) =>
      objectOf('ResourceQuota', `${namespace}/memory`, {
        spec: { hard: { 'requests.memory': memory } },
      });
    await cluster.create(
      objectOf('Namespace', STRICT, { metadata: { labels } }),
      ...[OPEN, FULL, TIGHT].map((name) => objectOf('Namespace', name)),
      quota(FULL, '5Mi'),
      quota(TIGHT, '15Mi'),
    );
    const [own, foreign] = await Promise.all([
      addBoundClaim(cluster, STRICT, 'own'),
      addBoundClaim(cluster, STRICT, 'foreign'),
      addBoundClaim(cluster, OPEN, 'single', { accessModes: ['ReadWriteOncePod'] }),
      addBoundClaim(cluster, OPEN, 'block', { volumeMode: 'Block' }),
      addBoundClaim(cluster, FULL, 'data'),
      addBoundClaim(cluster, TIGHT, 'a'),
      addBoundClaim(cluster, TIGHT, 'b'),
    ]);
    await inFolder(
      own,
      'mkdir sub; echo mine > sub/file; chown -R 1234 sub; chmod -R go= sub; echo all > public',
    );
    await inFolder(foreign, 'echo root | tee closed shut; chmod 600 closed shut; echo all > open');
    await cluster.create(
      restrictedUserOf('own'),
      userOf(OPEN, 'single', {
        'cluster-backup.dump.half': 'echo half; echo "no table payroll" >&2; (exit 3) | cat',
        'cluster-backup.dump.silent': 'true',
      }),
    );
    await untilReady(cluster, STRICT, 'deploy/own');
    await untilReady(cluster, OPEN, 'deploy/single');
    for (const namespace of [FULL, TIGHT])
      await kubectl(`wait -n ${namespace} quota/memory --for=jsonpath={.status.used} --timeout=5m`);
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces(OPEN, STRICT, FULL, TIGHT),
      incremental: true,
      claims: { resources, parallel: 1 },
    });
    created = await cli('backup', 'prod');
    const [made] = await site.withDependencies(({ backupFolder }) => backupFolder.list('prod'));
    assert.ok(made, created.err);
    const { backupFolder } = site.cluster;
    backup = { ...made, ref: { kind: 'backup', backupFolder, id: made.manifest.id } };
  });
  after(async () => {
    await kubectl(
      `delete ns ${OPEN} ${STRICT} ${FULL} ${TIGHT} un-copy --wait=false --ignore-not-found`,
    );
    await site.remove();
  });

  it('names each claim and dump with the reason and the remedy', () => {
    for (const expected of [
      /un-strict\/foreign: restic could not read.*permission denied.*Allow the level "baseline"/,
      /un-open\/single: Only one pod may mount it.*a dump or a CSI snapshot/,
      /un-open\/block: It is a block device/,
      /un-full\/data: .*requested: requests.memory=10Mi.*un-full\/data: Raise the quota/,
      /single\/half: Its command exited with 3/,
      /single\/silent: Its command printed nothing/,
    ])
      assert.match((created.out + created.err).replace(/\s+/g, ' '), expected);
    assert.doesNotMatch(JSON.stringify(backup.manifest), /payroll/);
  });

  it('exits with 4, and is not green', () => {
    assert.equal(created.code, 4);
    const found = { backups: backupsOf([backup]), vanished: [], unknown: [] };
    assert.match(
      verdictOf(found, { name: 'prod', key: '' }, new Date()).state,
      /atRisk|notRestorable/,
    );
  });

  it('has the other claims, also where the quota has room for only one helper', () => {
    assert.deepEqual(backup.manifest.incremental?.contents.map(({ id }) => id).sort(), [
      'volume/un-strict/foreign',
      'volume/un-strict/own',
      'volume/un-tight/a',
      'volume/un-tight/b',
    ]);
  });

  it('has the readable files of a claim with an unreadable one', async () => {
    const { out } = await cli('cat', backup.manifest.id, `volume/${STRICT}/foreign/open`);
    assert.equal(out, 'all\n');
    assert.match(gapsOf(backup), /Not read: (closed, shut|shut, closed)\./);
    assert.equal(backup.manifest.inventory?.stored[`volume/${STRICT}/foreign`], undefined);
  });

  it('has a repository and a password for each namespace', async () => {
    const repositories = backup.manifest.incremental?.repositories ?? [];
    assert.deepEqual(repositories.map(({ node }) => node).sort(), [STRICT, TIGHT]);
    const keys = { encryptor: await loadEncryptor(), decryption: site.decryption };
    const [first, second] = await Promise.all(
      repositories.map(({ name }) =>
        readPassword(join(site.cli.backupFolder, 'prod', 'restic', name), keys, signal),
      ),
    );
    assert.notEqual(first, second);
  });

  it('restores into a restricted namespace as the user of the claim', async () => {
    const copy = await addDisk(cluster, 'un-copy');
    await restore(site, backup, {
      ...only(`namespace/${STRICT}`),
      except: [`namespace/${STRICT}/persistentvolumeclaims/foreign`],
      rename: { [`namespace/${STRICT}`]: 'un-copy' },
      answers: { storageClass: 'un-copy' },
    });
    assert.equal(
      await inFolder(copy, 'cat sub/file public; stat -c %u sub/file public; stat -c %a sub/file'),
      'mine\nall\n1234\n1234\n600\n',
    );
  });

  it('stores a dump whose pipe the shell cannot check, and is not green', async () => {
    await addBoundClaim(cluster, OPEN, 'dash');
    await cluster.create(userOf(OPEN, 'dash', { 'cluster-backup.dump': 'false | echo half' }));
    await untilReady(cluster, OPEN, 'deploy/dash');
    const pod = /dash-\S+/.exec(await kubectl(`get pods -n ${OPEN} -o name`))?.[0] ?? '';
    await kubectl(`cp ${await dashTar(site.cli.folder)} ${OPEN}/${pod}:/dash.tar`);
    await cluster.kubectl(['exec', '-n', OPEN, pod, '--', 'sh', '-c', INSTALL_DASH]);
    await site.configure({ ...onlyNamespaces(OPEN), claims: { include: [`${OPEN}/dash`] } });
    const made = await site.backUp();
    assert.match(gapsOf(made), /dump\/un-open\/dash\/dump may be incomplete/);
    assert.equal((await cli('cat', made.manifest.id, `dump/${OPEN}/dash/dump`)).out, 'half\n');
  });

  it('names an image that cannot be pulled', async () => {
    await site.configure({
      ...onlyNamespaces(STRICT),
      incremental: { image: 'localhost/Invalid:1' },
      claims: { include: [`${STRICT}/own`] },
    });
    assert.match(gapsOf(await site.backUp()), /image can't be pulled.*"incremental.image"/);
  });

  it('names a helper that is evicted, and leaves no Job or lock @once', async () => {
    await inFolder(await addBoundClaim(cluster, STRICT, 'huge'), 'truncate -s 1T endless');
    await site.configure({ ...onlyNamespaces(STRICT), claims: { include: [`${STRICT}/huge`] } });
    let isReading = false;
    const running = site.backUp(
      {},
      {
        progress: ({ phase, done = 0 }) => void (isReading ||= phase.endsWith('huge') && done > 0),
      },
    );
    await waitFor('restic', () => isReading || undefined, { timeoutMs: 300_000 });
    const pods = `/api/v1/namespaces/${STRICT}/pods`;
    const { items } = await cluster.get<{ items: { metadata: { name: string } }[] }>(
      `${pods}?labelSelector=job-name`,
    );
    for (const { name } of items.map(({ metadata }) => metadata))
      await cluster.request(
        'POST',
        `${pods}/${name}/eviction`,
        objectOf('policy/v1/Eviction', name),
      );
    const made = await running;
    assert.match(gapsOf(made), /was evicted/);
    assert.deepEqual(made.manifest.incomplete, ['volume/un-strict/huge']);
    assert.equal(await kubectl(`get jobs -n ${STRICT} -o name`), '');
    const files = await readdir(site.cli.backupFolder, { recursive: true });
    assert.deepEqual(
      files.filter((path) => path.includes('/locks/')),
      [],
    );
  });

  async function readSlowly(script: string): Promise<number> {
    const pod = await kubectl(`get pods -n ${OPEN} -o jsonpath={.items[0].metadata.name}`);
    return withClient({ kubeconfig: cluster.kubeconfig }, {}, async (client) => {
      const shell = shellIn(client, { namespace: OPEN, pod, container: 'main' }, 'confirmed');
      const { output } = await shell({
        command: ['sh', '-c', script],
        input: Readable.from([]),
        signal,
      });
      let bytes = 0;
      for await (const { length } of output as AsyncIterable<Buffer>) {
        bytes += length;
        await sleep(length / 5000);
      }
      return bytes;
    });
  }

  it('gives a slow reader of a dump all bytes, or an error', async () => {
    assert.equal(await readSlowly('head -c 20000000 /dev/urandom'), 20_000_000);
    await assert.rejects(readSlowly('echo half; kill $PPID'), /did not finish/);
  });
});
