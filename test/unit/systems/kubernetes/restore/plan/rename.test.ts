import assert from 'node:assert/strict';
import { gunzipSync, gzipSync } from 'node:zlib';
import { MAX_OBJECT_BYTES } from '../../../../../../src/systems/kubernetes/objects/object';
import { renamed } from '../../../../../../src/systems/kubernetes/restore/rename/rename';
import { textAt } from '../../../../../../src/systems/shared/jsonValues';
import { stepOf } from './steps';

describe('Renaming a Kubernetes namespace', () => {
  const names = new Map([['shop', '2024']]);
  const recordOf = (json: string | Buffer) =>
    stepOf('ConfigMap', 'shop/sh.helm.release.v1.store.v1', {
      data: { release: gzipSync(json).toString('base64') },
    });

  it('keeps the rights of the original in a binding that both use', () => {
    const account = { kind: 'ServiceAccount', name: 'web', namespace: 'shop' };
    const binding = stepOf('rbac.authorization.k8s.io/v1/ClusterRoleBinding', 'web', {
      subjects: [account],
    });
    assert.deepEqual(renamed([binding], names)[0]?.object['subjects'], [
      account,
      { ...account, namespace: '2024' },
    ]);
  });

  it("leaves out the original's volume", () => {
    const spec = { claimRef: { namespace: 'shop', name: 'data' } };
    assert.deepEqual(renamed([stepOf('PersistentVolume', 'disk', { spec })], names), []);
  });

  it('refuses to merge two objects', () => {
    assert.throws(
      () => renamed([stepOf('Secret', 'shop/a'), stepOf('Secret', '2024/a')], names),
      /would both be restored/,
    );
  });

  it("keeps the values in Helm's manifests, and drops what may be outside the namespace", () => {
    const manifest = [
      'kind: Pod\nmetadata: {namespace: shop}\nday: 2020-01-02\nmode: 0644\n',
      'kind: Pod\nmetadata: {name: far, namespace: other}\n',
      'apiVersion: apps/v1\nkind: DeploymentList\nitems: []\n',
    ].join('---\n');
    const [copy] = renamed([recordOf(JSON.stringify({ namespace: 'shop', manifest }))], names);
    const stored = Buffer.from(textAt(copy?.object, 'data', 'release') ?? '', 'base64');
    assert.deepEqual(JSON.parse(gunzipSync(stored).toString()), {
      namespace: '2024',
      manifest: '---\nday: "2020-01-02"\nkind: Pod\nmetadata:\n  namespace: "2024"\nmode: 420\n',
      hooks: [],
    });
  });

  it('refuses a release that is too large to adapt', () => {
    assert.throws(
      () => renamed([recordOf(Buffer.alloc(MAX_OBJECT_BYTES + 1))], names),
      /has over 32 MiB/,
    );
  });
});
