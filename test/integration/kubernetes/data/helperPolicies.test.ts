import assert from 'node:assert/strict';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ensureDebianPackage } from '../../../programs/debian';
import { runInNode } from '../../../programs/docker/labNode';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { importImage } from '../../../programs/kubernetes/kubelet';
import { noLog } from '../../../programs/log';
import { resticImageFiles, useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { addBoundClaim } from '../support/boundClaim';
import { addDisk, claimOf, importRestic, inFolder, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { type PodPolicy, startPodWebhook } from '../support/podWebhook';
import { carryOut, changeOf, only, planRestore, restore } from '../support/restoring';

const NAME = 'policies';
const PRIVATE_FILE = 'echo secret > key; chown -R 999:999 .; chmod 700 .; chmod 600 key';
const MODES = "stat -c '%a %u:%g' . key";

/** A stand-in for a CSI driver: the kubelet also applies an fsGroup to its volumes while they are in use. */
const DRIVER = String.raw`#!/bin/sh
case $1 in
  init) echo '{"status":"Success","capabilities":{"attach":false}}'; exit ;;
  unmount) umount "$2" ;;
  mount)
    folder=$(echo "$3" | sed 's/.*"folder":"\([^"]*\)".*/\1/')
    case $3 in *'readwrite":"ro"'*)
      [ ! -e "$folder.busy" ] || { echo '{"status":"Failure","message":"device already mounted"}'; exit 1; }
    esac
    mount --bind "$folder" "$2" ;;
  *) echo '{"status":"Not supported"}'; exit 1 ;;
esac
echo '{"status":"Success"}'
`;

/** A stand-in for Kyverno's sample policy add-default-securitycontext. */
const addsDefaults: PodPolicy = ({ spec }) => {
  const defaults = { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 3000, fsGroup: 2000 };
  spec.securityContext = { ...defaults, ...spec.securityContext };
  return undefined;
};

const addsGroup: PodPolicy = ({ spec }) => void (spec.securityContext['fsGroup'] ??= 2000);

/** A stand-in for OpenShift's restricted-v2, in a namespace whose range begins at 999. */
const assignsUser: PodPolicy = ({ spec: { securityContext } }) => {
  securityContext['fsGroup'] ??= 999;
  return (securityContext['runAsUser'] ??= 999) === 999 ? undefined : 'must be in the ranges';
};

const refusesRoot: PodPolicy = ({ spec }) =>
  spec.securityContext['runAsUser'] === 0 ? 'must not be root' : undefined;

describe('The helper pod under policies and storage drivers @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let webhook: Awaited<ReturnType<typeof startPodWebhook>>;
  let live: string;
  const gapsOf = ({ manifest }: SiteBackup) =>
    manifest.gaps?.map(({ text, next }) => `${text} ${next}`).join() ?? '';
  const backUp = async (claim: string, claims: object = {}, fields: object = {}) => {
    await site.configure({ claims: { include: [`${NAME}/${claim}`], ...claims }, ...fields });
    return site.backUp();
  };
  const replacing = (claim: string) =>
    ({ ...only(`volume/${NAME}/${claim}`), conflict: 'replace' }) as const;
  const addUser = async (claim: string) => {
    const user = userOf(NAME, claim);
    Object.assign(user.spec.template.spec, { securityContext: { runAsUser: 999 } });
    await cluster.create(user);
    await untilReady(cluster, NAME, `deploy/${claim}`);
  };

  before(async () => {
    cluster = await sharedKubernetes();
    await importRestic(cluster);
    const driver = join(cluster.folder, 'driver');
    await mkdir(driver);
    await writeFile(join(driver, 'disk'), DRIVER, { mode: 0o755 });
    await rename(driver, join(cluster.folder, 'flex', 'example.com~disk'));
    live = join(cluster.folder, 'policies-live');
    await mkdir(live);
    await inFolder(live, PRIVATE_FILE);
    const flexVolume = { driver: 'example.com/disk', options: { folder: live } };
    const volumeName = basename(await addDisk(cluster, NAME, { hostPath: null, flexVolume }));
    await cluster.create(objectOf('Namespace', NAME), claimOf(NAME, 'live', NAME, { volumeName }));
    await addUser('live');
    webhook = await startPodWebhook(cluster, NAME);
    const fields = { ...ENCRYPTED, ...onlyNamespaces(NAME), incremental: true };
    site = await KubernetesSite.make(cluster, fields);
  });
  beforeEach(() => {
    webhook.policy = undefined;
    webhook.created = [];
  });
  after(async () => {
    await webhook.stop();
    await cluster.kubectl(['delete', 'ns', NAME, '--wait=false']);
    await site.remove();
  });

  it('reads a claim without the injected fsGroup, as its user if root would not start', async () => {
    webhook.policy = addsDefaults;
    assert.equal(gapsOf(await backUp('live')), '');
    assert.equal(await inFolder(live, MODES), '700 999:999\n600 999:999\n');
    assert.deepEqual(
      webhook.created.map(({ spec }) => spec.securityContext['runAsUser']),
      [999],
    );
  });

  it('has a read-only volume for a plan and a safety backup, if it gets an fsGroup', async () => {
    const backup = await backUp('live');
    webhook.policy = addsGroup;
    const plan = await planRestore(site, backup, replacing('live'), true);
    await carryOut(site, backup, plan);
    // The backup, the plan, the safety backup, and the restore.
    assert.deepEqual(
      webhook.created.map(({ spec }) => spec.volumes[0]?.persistentVolumeClaim?.readOnly === true),
      [true, true, true, false],
    );
    assert.equal(await inFolder(live, MODES), '700 999:999\n600 999:999\n');
    await untilReady(cluster, NAME, 'deploy/live');
  });

  it('starts no pod while the workload is stopped, if a writer changes nothing', async () => {
    const backup = await backUp('live');
    const plan = await planRestore(site, backup, replacing('live'), true);
    let beforeStop: number | undefined;
    const progress = ({ phase }: { phase: string }) => {
      if (phase.startsWith('Stopping')) beforeStop ??= webhook.created.length;
    };
    const request = {
      source: backup.ref,
      cluster: site.cluster,
      decryption: site.decryption,
      plan,
    };
    await site.operations.restore(request, site.context({ progress }));
    assert.equal(webhook.created.length, beforeStop);
    await untilReady(cluster, NAME, 'deploy/live');
  });

  it('names a claim whose volume admission makes writable for an fsGroup', async () => {
    webhook.policy = (pod) => {
      delete pod.spec.volumes[0]?.persistentVolumeClaim?.readOnly;
      return addsGroup(pod);
    };
    assert.match(gapsOf(await backUp('live')), /fsGroup would change the modes.*Exempt pods/);
    assert.deepEqual(webhook.created, []);
  });

  it('mounts a disk that refuses to be read-only only if that changes nothing', async () => {
    await inFolder(live, 'touch "$PWD.busy"');
    try {
      assert.equal(gapsOf(await backUp('live')), '');
      const pod = { spec: { securityContext: { fsGroup: 2000 } } };
      assert.match(gapsOf(await backUp('live', { pod })), /already mounted.*fsGroup would change/);
      assert.equal(await inFolder(live, MODES), '700 999:999\n600 999:999\n');
    } finally {
      await inFolder(live, 'rm "$PWD.busy"');
    }
  });

  it('names what a policy demands, and gets it from "claims.pod"', async () => {
    webhook.policy = ({ metadata }) => (metadata.labels['team'] ? undefined : 'label the team');
    assert.match(gapsOf(await backUp('live')), /label the team.*"claims.pod"/);
    await cluster.create(objectOf('ServiceAccount', `${NAME}/backup`));
    const spec = { serviceAccountName: 'backup', imagePullSecrets: [{ name: 'mirror' }] };
    const pod = { metadata: { labels: { team: 'platform' } }, spec };
    assert.equal(gapsOf(await backUp('live', { pod })), '');
    const [made] = webhook.created;
    assert.deepEqual({ ...made?.spec, ...spec }, made?.spec);
    assert.equal(made?.spec.containers[0]?.image, 'docker.io/restic/restic:0.18.1');
    assert.equal(made.metadata.annotations['karpenter.sh/do-not-disrupt'], 'true');
  });

  it('takes the user that admission assigns, if the claim has no pod', async () => {
    await inFolder(await addBoundClaim(cluster, NAME, 'unused'), PRIVATE_FILE);
    webhook.policy = assignsUser;
    assert.equal(gapsOf(await backUp('unused')), '');
  });

  it('reads and writes as the user of the claim if root may not', async () => {
    webhook.policy = ({ spec }) =>
      void Object.assign(spec.containers[0]?.securityContext ?? {}, {
        capabilities: { drop: ['ALL'] },
      });
    const backup = await backUp('live');
    assert.equal(gapsOf(backup), '');
    assert.deepEqual(
      webhook.created.map(({ spec }) => spec.securityContext['runAsUser']),
      [0, 999],
    );
    await inFolder(live, 'echo newer > key');
    await carryOut(site, backup, await planRestore(site, backup, replacing('live'), true));
    assert.equal(await inFolder(live, 'cat key; stat -c "%a %u" key'), 'secret\n600 999\n');
    await untilReady(cluster, NAME, 'deploy/live');
  });

  it('restores as the user of the claim where root may set no owner', async () => {
    const bindfs = await ensureDebianPackage('bindfs', 'bindfs', noLog);
    const disk = await addBoundClaim(cluster, NAME, 'squashed');
    await inFolder(disk, PRIVATE_FILE);
    await runInNode(cluster.node, bindfs, '--chown-deny', '-o', 'nonempty', disk, disk);
    try {
      await addUser('squashed');
      const backup = await backUp('squashed');
      await inFolder(disk, 'rm key');
      const { changes } = await restore(site, backup, replacing('squashed'));
      assert.match(JSON.stringify(changes), /"done","message":"The helper may not run as root/);
      assert.equal(await inFolder(disk, `ls -A; ${MODES}`), 'key\n700 999:999\n600 999:0\n');
    } finally {
      await runInNode(cluster.node, 'umount', '--lazy', disk);
    }
  });

  it('has the user that only the image names', async () => {
    const image = 'localhost/restic:user';
    await importImage(cluster, image, await resticImageFiles(), { User: '999' });
    const disk = await addBoundClaim(cluster, NAME, 'image');
    await inFolder(disk, `${PRIVATE_FILE}; chmod 777 .`);
    const user = userOf(NAME, 'image');
    for (const one of user.spec.template.spec.containers) Object.assign(one, { image });
    await cluster.create(user);
    await untilReady(cluster, NAME, 'deploy/image');
    webhook.policy = refusesRoot;
    const backup = await backUp('image');
    assert.equal(gapsOf(backup), '');
    await inFolder(disk, 'rm key; mkdir up; touch up/newer; chown -R 999 up');
    const { changes } = await restore(site, backup, replacing('image'));
    assert.doesNotMatch(JSON.stringify(changes), /"problem"/);
    assert.equal(await inFolder(disk, 'ls; stat -c %u key'), 'key\n999\n');
  });

  it('has the owner of the files if no pod tells, and reports those that get another', async () => {
    const disk = await addBoundClaim(cluster, NAME, 'owned');
    await inFolder(disk, `${PRIVATE_FILE}; chmod 777 .; touch other`);
    webhook.policy = refusesRoot;
    const backup = await backUp('owned');
    assert.equal(gapsOf(backup), '');
    await inFolder(disk, 'rm key other');
    const { changes } = await restore(site, backup, replacing('owned'));
    assert.equal(await inFolder(disk, 'stat -c %u key other'), '999\n999\n');
    assert.match(JSON.stringify(changes), /"problem":"Some files had another owner than 999/);
  });

  it('changes no other file for one, with the fsGroup of a workload without replicas', async () => {
    const folder = join(cluster.folder, 'policies-group');
    await mkdir(folder);
    await inFolder(folder, `echo one > one; ${PRIVATE_FILE}; chmod 2770 .`);
    const flexVolume = { driver: 'example.com/disk', options: { folder } };
    await addBoundClaim(cluster, NAME, 'group', {}, { hostPath: null, flexVolume });
    const user = userOf(NAME, 'group');
    Object.assign(user.spec, { replicas: 0 });
    Object.assign(user.spec.template.spec, { securityContext: { runAsUser: 999, fsGroup: 999 } });
    await cluster.create(user);
    const backup = await backUp('group');
    webhook.policy = ({ spec }) => void (spec.securityContext['fsGroup'] = 2000);
    const plan = await planRestore(site, backup, replacing('group/one'));
    assert.match(changeOf(plan, 'group/one').reason ?? '', /fsGroup 2000 would change.*Exempt/);
    for (const policy of [addsGroup, addsDefaults]) {
      webhook.policy = policy;
      await inFolder(folder, 'echo two > one');
      await restore(site, backup, replacing('group/one'));
      assert.equal(await inFolder(folder, `cat one; ${MODES}`), 'one\n2770 999:999\n600 999:999\n');
    }
  });

  it('reads a shared volume on another node if its own has no room', async () => {
    const shared = { accessModes: ['ReadWriteMany'] };
    const flexVolume = { driver: 'example.com/disk', options: { folder: live } };
    const disk = await addDisk(cluster, NAME, { ...shared, hostPath: null, flexVolume });
    await cluster.create(claimOf(NAME, 'shared', NAME, { ...shared, volumeName: basename(disk) }));
    await addUser('shared');
    // A stand-in for a full node: a pod that insists on it gets none.
    webhook.policy = ({ spec }) => {
      if (JSON.stringify(spec['affinity']).includes('node1'))
        spec['nodeSelector'] = { has: 'room' };
      return undefined;
    };
    assert.equal(gapsOf(await backUp('shared')), '');
    assert.match(
      gapsOf(await backUp('live', { startSeconds: 3 })),
      /0\/1 nodes are available.*It must run on node1/,
    );
  });

  it('waits for the next attempt after a failed pull', async () => {
    const image = 'localhost/restic:late';
    let importing: Promise<void> | undefined;
    const fields = { incremental: { image }, claims: { include: [`${NAME}/live`] } };
    await site.configure(fields);
    const files = await resticImageFiles();
    const progress = ({ phase }: { phase: string }) => {
      if (/^Waiting for a helper.*pull/.test(phase))
        importing ??= importImage(cluster, image, files);
    };
    assert.equal(gapsOf(await site.backUp({}, { progress })), '');
    assert.ok(importing);
  });
});
