import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { waitFor } from '../../programs/wait';
import { objectOf } from '../../support/kubernetes/archives';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from './support/kubernetesSite';

const PASSWORD = 'hunter2-of-the-shop';
const ENCODED = Buffer.from(PASSWORD).toString('base64');
const WEB = 'namespace/inside/deployments.apps/web';
const LIMITS = 'namespace/inside/configmaps/limits';
const LOGIN = 'namespace/inside/secrets/login';

describe('Looking inside Kubernetes backups @repeatable', () => {
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let first: SiteBackup, idle: SiteBackup, last: SiteBackup;

  before(async () => {
    cluster = await sharedKubernetes();
    site = await KubernetesSite.make(cluster, { ...ENCRYPTED, ...onlyNamespaces('inside') });
    const labels = { app: 'web' };
    const containers = [
      { name: 'web', image: cluster.image, env: [{ name: 'DB_PASSWORD', value: PASSWORD }] },
    ];
    const template = {
      metadata: { labels },
      spec: { containers, terminationGracePeriodSeconds: 0 },
    };
    await cluster.create(objectOf('Namespace', 'inside'));
    const items = [
      objectOf('apps/v1/Deployment', 'inside/web', {
        spec: { selector: { matchLabels: labels }, template },
      }),
      objectOf('Service', 'inside/web', { spec: { selector: labels, ports: [{ port: 80 }] } }),
      objectOf('ConfigMap', 'inside/limits', { data: { mode: 'strict' } }),
      objectOf('Secret', 'inside/login', { stringData: { password: PASSWORD } }),
    ];
    await cluster.kubectl(['apply', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    });
    first = await site.backUp();
    await cluster.request('DELETE', '/api/v1/namespaces/inside/pods');
    idle = await site.backUp();
    const apps = '/apis/apps/v1/namespaces/inside';
    await cluster.request('PATCH', `${apps}/deployments/web`, {
      spec: { template: { spec: { hostname: 'edited' } } },
    });
    await cluster.request('DELETE', '/api/v1/namespaces/inside/configmaps/limits');
    const secondSet = async () =>
      (await cluster.get<{ items: object[] }>(`${apps}/replicasets`)).items[1];
    await waitFor('the rollout to start', secondSet, { timeoutMs: 300_000 });
    // `--at` can't tell two backups of the same second apart.
    await delay(Math.max(0, Date.parse(idle.manifest.finished) + 1000 - Date.now()));
    last = await site.backUp();
  });
  after(() => Promise.all([site.remove(), cluster.request('DELETE', '/api/v1/namespaces/inside')]));

  /** Every output is searched for the secret. */
  async function run(...args: string[]): Promise<string> {
    const { out, err } = await site.cli.run(args);
    assert.notEqual(out, '', err);
    for (const secret of [PASSWORD, ENCODED]) assert.ok(!(out + err).includes(secret), out + err);
    return out;
  }
  const pathsIn = (text: string) => [...new Set(text.match(/namespace\/inside\/[\w./-]+/g))].sort();

  it('finds no difference if only controllers were at work', async () => {
    assert.deepEqual(pathsIn(await run('diff', first.manifest.id, idle.manifest.id)), []);
  });

  it('shows one edit and one deletion, and nothing else', async () => {
    assert.deepEqual(pathsIn(await run('diff', first.manifest.id)), [LIMITS, WEB]);
    assert.deepEqual(pathsIn(await run('diff', first.manifest.id, last.manifest.id)), [
      LIMITS,
      WEB,
    ]);
  });

  it('backs up a part of a namespace, and takes nothing else for deleted', async () => {
    const made = await run('--json', 'backup', 'prod', '--only', 'namespace/inside/secrets');
    const { id, counts } = (JSON.parse(made) as { backup: SiteBackup }).backup.manifest;
    assert.deepEqual(counts, { Secret: 1 });
    assert.deepEqual(pathsIn(await run('diff', first.manifest.id, id)), []);
  });

  it('shows objects as YAML, with secrets masked', async () => {
    assert.match(await run('cat', 'prod', LOGIN), /^ {2}password: "\*+"$/m);
    const web = await run('cat', 'prod', WEB);
    assert.match(web, /hostname: edited/);
    assert.doesNotMatch(web, /managedFields|resourceVersion|status:/);
  });

  it('searches all backups, and shows an object at a time and in its history', async () => {
    assert.deepEqual(pathsIn(await run('find', '--cluster', 'prod', 'mode: strict')), [LIMITS]);
    assert.match(await run('cat', 'prod', LIMITS, '--at', idle.manifest.finished), /mode: strict/);
    assert.match(await run('history', 'prod', LIMITS), /deleted|removed/i);
  });
});
