import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { ChangeResult } from '../../../../src/core/model/changeResult';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, startKubernetes } from '../../../programs/kubernetes/cluster';
import { startRelay } from '../../../programs/relay';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { startApiRelay } from '../support/apiRelay';
import { crdOf, CRDS } from '../support/customResources';
import { claimOf, importRestic, untilReady, userOf } from '../support/disks';
import { deleteAndWait, only, planRestore, restore } from '../support/restoring';
import { foreignBackup, lineOf, namespaceOf, useSites } from './plan/planSite';
import { provisionerStandIn, webhookStandIn } from './support/standIns';

const ADMISSION = 'admissionregistration.k8s.io/v1';

describe('A restore of a cluster with its operators @repeatable', () => {
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  const cleanUps: (() => unknown)[] = [];
  before(async () => {
    const apiServerArgs = ['--enable-aggregator-routing'];
    cluster = await startKubernetes({ parts: 'node', apiServerArgs });
    await importRestic(cluster);
  });
  after(async () => {
    for (const cleanUp of cleanUps) await cleanUp();
    await cluster.stop();
  });

  const k = (command: string) => cluster.kubectl(command.split(' '));
  const siteFor = (name: string, fields = {}) =>
    siteOf(cluster, `${name}*`, { clusterObjects: true, ...fields });
  const deleteNamespaces = (...names: string[]) =>
    Promise.all(names.map((name) => deleteAndWait(cluster, `/api/v1/namespaces/${name}`)));
  const findingsOf = (changes: ChangeResult[] = []) => changes.filter(({ warning }) => warning);

  function workloadOf(namespace: string, name: string, container: object = {}) {
    const workload = userOf(namespace, name, { tier: 'test' });
    const containers = [{ name: 'main', image: cluster.image, ...container }];
    Object.assign(workload.spec.template.spec, { volumes: [], containers });
    return workload;
  }

  const webhookOf = (type: string, name: string, resource: string, clientConfig: object) =>
    objectOf(`${ADMISSION}/${type}WebhookConfiguration`, name, {
      webhooks: [
        {
          name: `${name}.example.com`,
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
          clientConfig,
          namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
          rules: [
            {
              operations: resource === 'pods' ? ['CREATE'] : ['CREATE', 'UPDATE'],
              apiGroups: [''],
              apiVersions: ['v1'],
              resources: [resource],
            },
          ],
        },
      ],
    });

  it('gives an object its owner before it creates the operator', async () => {
    await cluster.create(crdOf('Ledger', 'owners.example.com'), namespaceOf('owners'));
    const [ledger] = await cluster.create(objectOf('owners.example.com/v1/Ledger', 'owners/main'));
    const ownerReferences = [
      {
        apiVersion: 'owners.example.com/v1',
        kind: 'Ledger',
        name: 'main',
        uid: ledger?.metadata.uid,
      },
    ];
    await cluster.create(
      objectOf('ConfigMap', 'owners/rows', { metadata: { ownerReferences } }),
      workloadOf('owners', 'operator'),
    );
    const relay = await startApiRelay(cluster);
    cleanUps.push(() => relay.close());
    const site = await siteOf(cluster, 'owners', { kubeconfig: relay.kubeconfig });
    const backup = await site.backUp();
    await deleteNamespaces('owners');
    let owner: string | undefined;
    relay.before = async ({ pathname, searchParams }, { req }) => {
      if (req.method === 'POST' && pathname.endsWith('/deployments') && !searchParams.has('dryRun'))
        owner = await k(
          'get -n owners configmap/rows -o jsonpath={.metadata.ownerReferences[0].name}',
        );
    };
    await restore(site, backup);
    assert.equal(owner, 'main');
  });

  it('brings back a dead webhook before what it guards, converts or injects', async () => {
    const { objects, clientConfig } = await webhookStandIn(cluster, 'hooks');
    const crd = crdOf('Widget', 'hooks.example.com', ['v1', 'v2']);
    const webhook = { clientConfig: clientConfig(), conversionReviewVersions: ['v1'] };
    Object.assign(crd['spec'] as object, { conversion: { strategy: 'Webhook', webhook } });
    await cluster.create(...objects, crd, namespaceOf('hooks-app'), namespaceOf('hooks-free'));
    await untilReady(cluster, 'hooks', 'deploy/hooks');
    await cluster.create(
      objectOf('ConfigMap', 'hooks-app/guarded'),
      objectOf('hooks.example.com/v1/Widget', 'hooks-app/one'),
      workloadOf('hooks-app', 'web'),
      objectOf('ConfigMap', 'hooks-free/free'),
      webhookOf('Validating', 'hooks-app', 'configmaps', clientConfig()),
      webhookOf('Mutating', 'hooks-app', 'pods', clientConfig('/inject')),
    );
    await untilReady(cluster, 'hooks-app', 'deploy/web');
    const site = await siteFor('hooks');
    const backup = await site.backUp();
    await deleteAndWait(cluster, `${CRDS}/${crd.metadata.name}`);
    await k('delete mutatingwebhookconfiguration hooks-app');
    await deleteNamespaces('hooks', 'hooks-app', 'hooks-free');

    const { plan, changes } = await restore(site, backup);

    assert.match(
      lineOf(plan, 'webhookFirst'),
      /^info.*wait.*: namespace\/hooks-app\/configmaps\/guarded\.$/,
    );
    assert.deepEqual(findingsOf(changes), []);
    await k('get -n hooks-app widgets.v2.hooks.example.com/one configmap/guarded');
    assert.equal(await k('get pods -n hooks-app -o jsonpath={..annotations.injected}'), 'yes');
    const [free = '', server = ''] = await Promise.all([
      k('get -n hooks-free configmap/free -o jsonpath={..creationTimestamp}'),
      k('get -n hooks pods -o jsonpath={..conditions[?(@.type=="Ready")].lastTransitionTime}'),
    ]);
    assert.ok(free <= server, 'What the webhook does not guard has waited for it.');

    // Now its custom resources exist, but can't be read.
    await deleteNamespaces('hooks');
    assert.deepEqual(findingsOf((await restore(site, backup)).changes), []);
    await k('get -n hooks-app widgets.v2.hooks.example.com/one');
  });

  it('restores the rest if the server of a webhook does not start, and names the cause', async () => {
    const { objects, clientConfig } = await webhookStandIn(cluster, 'broken');
    await cluster.create(webhookOf('Validating', 'broken-app', 'configmaps', clientConfig()));
    const site = await siteFor('broken');
    const backup = await foreignBackup(site, [
      ...objects.filter(({ kind }) => kind !== 'Deployment'),
      workloadOf('broken', 'broken', { image: 'localhost/none:1', imagePullPolicy: 'Never' }),
      namespaceOf('broken-app'),
      objectOf('ConfigMap', 'broken-app/guarded'),
      objectOf('Secret', 'broken-app/free'),
    ]);

    await assert.rejects(restore(site, backup), ({ changes }: { changes: ChangeResult[] }) => {
      const { result, message = '' } = changes.find(({ id }) => id.endsWith('/guarded')) ?? {};
      assert.equal(result, 'notReached');
      assert.match(message, /needs the webhook broken-app.*ErrImageNeverPull.*kubectl patch/);
      return true;
    });
    await k('get -n broken-app secret/free');
  });

  it('brings back a provisioner, then a webhook with a claim, then the rest, and keeps a Retain that was set by hand', async () => {
    const relay = await startApiRelay(cluster);
    const port = Number(/127\.0\.0\.1:(\d+)/.exec(await readFile(relay.kubeconfig, 'utf8'))?.[1]);
    const inside = await startRelay(cluster.folder, { network: cluster.node.pid, port }, { port });
    cleanUps.push(inside.stop, () => relay.close());
    await cluster.create(
      ...(await provisionerStandIn(cluster, 'disks', `http://127.0.0.1:${port}`)),
      namespaceOf('disks-app'),
      claimOf('disks-app', 'web', 'disks'),
      userOf('disks-app', 'web'),
    );
    await untilReady(cluster, 'disks-app', 'deploy/web');
    await k('exec -n disks-app deploy/web -- touch /files/order');
    const volumeName = () => k('get -n disks-app pvc/web -o jsonpath={.spec.volumeName}');
    const old = await volumeName();
    await k(`patch pv ${old} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`);
    const hook = await webhookStandIn(cluster, 'disks-hook', 'disks');
    await cluster.create(...hook.objects);
    await untilReady(cluster, 'disks-hook', 'deploy/disks-hook');
    await cluster.create(webhookOf('Validating', 'disks-app', 'pods', hook.clientConfig()));
    const site = await siteFor('disks', { incremental: true, claims: { startSeconds: 120 } });
    const backup = await site.backUp();
    await deleteNamespaces('disks', 'disks-app', 'disks-hook');
    await k('delete pv --all');
    await k('delete storageclass/disks clusterrole/disks clusterrolebinding/disks');

    const { plan, changes } = await restore(site, backup);

    assert.match(lineOf(plan, 'driverFirst'), /the storage driver runs.*disks\/deployments/);
    assert.deepEqual(findingsOf(changes), []);
    assert.equal(await k('logs -n disks-app deploy/web'), 'order\n');
    const volume = await cluster.get(`/api/v1/persistentvolumes/${await volumeName()}`);
    assert.notEqual(volume.metadata.name, old);
    assert.equal(textAt(volume, 'spec', 'persistentVolumeReclaimPolicy'), 'Retain');

    // A workload that is restored alone brings its claim.
    await k('delete -n disks-app deploy/web pvc/web');
    await k(`delete pv ${volume.metadata.name}`);
    const web = only('namespace/disks-app/deployments.apps/web');
    const blocked = await planRestore(site, backup, { ...web, answers: { storageClass: 'none' } });
    assert.match(lineOf(blocked, 'storageClass'), /1 claim can't get a volume/);
    assert.equal(blocked.possible, false);
    await restore(site, backup, web);
    assert.equal(await k('logs -n disks-app deploy/web'), 'order\n');
  });

  it('exits with 4 if a workload gets no pods, exits soon or lacks its data, and says so first', async () => {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await cluster.create(objectOf('Namespace', 'runs-strict', { metadata: { labels } }));
    const claim = claimOf('runs', 'data', 'none', { volumeName: 'runs-lost' });
    const agent = workloadOf('runs', 'agent');
    Object.assign(agent.spec.template.spec, { nodeSelector: { pool: 'old' } });
    const site = await siteFor('runs');
    const { ref } = await foreignBackup(
      site,
      [
        namespaceOf('runs'),
        claim,
        workloadOf('runs', 'exits', { command: ['sh', '-c', 'sleep 4; exit 3'] }),
        {
          ...agent,
          kind: 'DaemonSet',
          status: {
            observedGeneration: 1,
            desiredNumberScheduled: 1,
            updatedNumberScheduled: 1,
            numberReady: 1,
          },
        },
        workloadOf('runs-strict', 'web'),
        { ...workloadOf('runs-strict', 'db'), kind: 'StatefulSet' },
      ],
      { gaps: [{ reason: 'claimData', resource: 'claims', namespace: 'runs', name: 'data' }] },
    );
    assert.ok(ref.kind === 'file');

    const { code, out, err } = await site.cli.run([
      'restore',
      ref.path,
      '--to',
      'prod',
      '--yes',
      '--verbose',
    ]);

    assert.equal(code, 4, out + err);
    const text = out.replace(/\s+/g, ' ');
    assert.match(text, /5 objects are not working after the restore/);
    assert.doesNotMatch(text, /Restored "prod"/);
    assert.match(text, /claims\/data It is empty, because the backup lacks its data/);
    assert.match(text, /exits Not ready[^/]*(exited with 3|CrashLoopBackOff)/);
    for (const name of ['web', 'db'])
      assert.match(text, new RegExp(`/${name} Not ready[^/]*violates PodSecurity`));
    assert.match(text, /agent Not ready \(0 pods\): no node has its labels/);

    const again = await site.cli.run([
      'restore',
      ref.path,
      '--to',
      'prod',
      '--yes',
      '--only',
      'namespace/runs-strict',
    ]);
    assert.equal(again.code, 4, again.out + again.err);
    assert.match(again.out, /2 objects are not working/);
  });

  it('gives the output of a failed probe, and does not blame a pod that still starts', async () => {
    const site = await siteFor('probes', { claims: { startSeconds: 45 } });
    const exec = { command: ['sh', '-c', 'echo torn index; exit 1'] };
    const probe = { exec, periodSeconds: 3, timeoutSeconds: 30, failureThreshold: 999 };
    const command = ['sleep', '9999'];
    const backup = await foreignBackup(site, [
      namespaceOf('probes'),
      workloadOf('probes', 'failing', { command, readinessProbe: probe }),
      workloadOf('probes', 'slow', { command, startupProbe: probe }),
      workloadOf('probes', 'well', { command }),
    ]);

    const { programs = [], changes = [] } = await restore(site, backup);

    assert.deepEqual(
      programs.map(({ works }) => works),
      ['no', 'unknown', 'yes'],
    );
    assert.match(
      changes.flatMap(({ problem }) => problem ?? []).join('\n'),
      /^.*Readiness probe failed: torn index\. See its log\.$/,
    );
    await k('delete deployments --all -n probes');
  });

  it('waits for a workload that starts slowly, and for one that fails until then', async () => {
    const site = await siteFor('slow');
    const probe = { exec: { command: ['test', '-e', '/tmp/ready'] }, periodSeconds: 1 };
    const marker = `${cluster.folder}/slow`;
    const hostPath = { path: marker, type: 'DirectoryOrCreate' };
    const [db, web] = [
      workloadOf('slow', 'db', {
        command: ['sh', '-c', 'sleep 25; touch /tmp/ready; sleep 9999'],
        readinessProbe: probe,
      }),
      workloadOf('slow', 'web', { command: ['sh', '-c', 'test -e /tmp/ready && sleep 9999'] }),
    ];
    for (const { spec } of [db.spec.template, web.spec.template]) {
      Object.assign(spec, { volumes: [{ name: 'shared', hostPath }] });
      Object.assign(spec.containers[0] ?? {}, {
        volumeMounts: [{ name: 'shared', mountPath: '/tmp' }],
      });
    }
    const backup = await foreignBackup(site, [namespaceOf('slow'), db, web]);

    assert.deepEqual(findingsOf((await restore(site, backup)).changes), []);
  });

  it('gives a pod the priority of this cluster, and brings the class that a workload needs', async () => {
    const classOf = (name: string, value: number) =>
      objectOf('scheduling.k8s.io/v1/PriorityClass', name, { value });
    const site = await siteFor('ranks');
    const web = workloadOf('ranks', 'web');
    const spec = { ...web.spec.template.spec, priorityClassName: 'ranks-changed' };
    Object.assign(web.spec.template.spec, { priorityClassName: 'ranks-lost' });
    await cluster.create(
      namespaceOf('ranks'),
      classOf('ranks-changed', 1),
      classOf('ranks-lost', 5),
    );
    await waitFor('the pod', () => cluster.create(objectOf('Pod', 'ranks/bare', { spec })), {
      timeoutMs: 60_000,
    });
    await cluster.create(web);
    const backup = await site.backUp();
    await deleteNamespaces('ranks');
    await k('delete priorityclass ranks-changed ranks-lost');
    await cluster.create(classOf('ranks-changed', 2));

    const { changes } = await restore(site, backup, only('namespace/ranks'));

    assert.deepEqual(findingsOf(changes), []);
    assert.equal(await k('get pods -n ranks -o jsonpath={..priority}'), '2 5');
  });
});
