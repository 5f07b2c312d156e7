import assert from 'node:assert/strict';
import { compareContents } from '../../../../../src/core/contents/compare';
import type { Contents } from '../../../../../src/core/ports';
import { formatById } from '../../../../../src/systems/formats';
import { kubernetesArchive, objectOf } from '../../../../support/kubernetes/archives';
import { memoryReader } from '../../../../support/snapshots/reading';

async function open(...backup: Parameters<typeof kubernetesArchive>): Promise<Contents> {
  const bytes = await kubernetesArchive(...backup);
  const reader = memoryReader(await formatById('kubernetes'), bytes);
  await reader.push(bytes);
  await reader.finish();
  return reader.contents();
}

async function changes(before: Contents, after: Contents): Promise<string[]> {
  const { signal } = new AbortController();
  const { differences } = await compareContents(before, after, { limit: 99 }, signal);
  return differences.map(({ change, kind }) => `${change} ${kind}`);
}

const ownedBy = (kind: string) => ({
  metadata: { ownerReferences: [{ kind, name: 'o', controller: true }] },
});

describe('The objects of a Kubernetes backup', () => {
  it('show their API version, which alone is no change', async () => {
    const at = (version: string, target = 'v1') =>
      open([objectOf(`a.io/${version}/Widget`, 'shop/a', { about: { apiVersion: target } })]);
    const old = await at('v1beta1');
    const now = await at('v1');
    assert.deepEqual(await changes(old, now), []);
    assert.deepEqual(await changes(now, await at('v1', 'v2')), ['changed Widget']);
    const shown = await old.find('namespace/shop/widgets.a.io/a')?.content(false);
    assert.match(String(shown?.bytes), /^apiVersion: a.io\/v1beta1$/m);
  });

  it('differ if a masked value does, but not if an unencrypted backup lacks the Secrets', async () => {
    const withKey = (key: string) => open([objectOf('Secret', 'shop/a', { data: { key } })]);
    const first = await withKey('eA==');
    const unencrypted = await open([], { gaps: [{ reason: 'unencrypted', resource: 'secrets' }] });
    assert.deepEqual(await changes(first, await withKey('eQ==')), ['changed Secret']);
    assert.deepEqual(await changes(first, unencrypted), []);
    assert.deepEqual(await changes(first, await open([])), ['removed Secret']);
  });

  it('have the texts of a Secret decoded, for a search that includes secrets', async () => {
    const contents = await open([
      objectOf('Secret', 'shop/a', { data: { text: btoa('hunter2'), bytes: '/w==' } }),
    ]);
    const secret = contents.find('namespace/shop/secrets/a');
    assert.deepEqual(
      [true, false].map((secrets) => secret?.contains(Buffer.from('hunter2'), secrets)),
      [true, false],
    );
    assert.match(String((await secret?.content(true))?.bytes), /^data:\n {2}bytes: \/w==$/m);
  });

  it('differ if their deletion waits for a finalizer', async () => {
    const claim = (metadata: object) =>
      open([objectOf('PersistentVolumeClaim', 'shop/a', { metadata })]);
    const deleted = await claim({ deletionTimestamp: '2026-01-02T03:04:05Z' });
    assert.deepEqual(await changes(await claim({}), deleted), ['changed PersistentVolumeClaim']);
  });

  it('are no change if Kubernetes generates them', async () => {
    const managedFields = [{ manager: 'kube-controller-manager' }];
    const generated = await open([
      objectOf('Pod', 'shop/a', ownedBy('Job')),
      objectOf('Pod', 'shop/mirror', ownedBy('Node')),
      objectOf('batch/v1/Job', 'shop/a', ownedBy('CronJob')),
      objectOf('ConfigMap', 'shop/kube-root-ca.crt'),
      objectOf('Endpoints', 'shop/a', { metadata: { managedFields } }),
      objectOf('Endpoints', 'default/kubernetes'),
      objectOf('discovery.k8s.io/v1/EndpointSlice', 'default/kubernetes'),
    ]);
    assert.deepEqual(await changes(await open([]), generated), []);
  });

  it('are a change if people make them, and always if they are Secrets or claims', async () => {
    const objects = [
      ...['Pod', 'batch/v1/Job', 'Endpoints'].map((type) => objectOf(type, 'shop/kubernetes')),
      ...['Secret', 'PersistentVolumeClaim'].map((type) =>
        objectOf(type, 'shop/a', ownedBy('Pod')),
      ),
    ];
    assert.equal((await changes(await open([]), await open(objects))).length, objects.length);
  });

  it('have their UID, version, owner and release as facts', async () => {
    const annotations = {
      'meta.helm.sh/release-name': 'web',
      'meta.helm.sh/release-namespace': 'shop',
    };
    const metadata = { ...ownedBy('Widget').metadata, annotations, uid: 'u', resourceVersion: '7' };
    const contents = await open([objectOf('ConfigMap', 'shop/a', { metadata })]);
    assert.deepEqual(contents.find('namespace/shop/configmaps/a')?.facts, {
      'Helm release': 'web',
      Owner: 'Widget o',
      UID: 'u',
      'Resource version': '7',
    });
  });
});
