import { objectOf, type TestObject } from './archives';

export const SECRET_VALUE = 'never-shown-value';

/** A namespace with the Helm release `store`, whose Deployment never gets ready. */
export function shopObjects(namespace: string): TestObject[] {
  const annotations = {
    'meta.helm.sh/release-name': 'store',
    'meta.helm.sh/release-namespace': namespace,
  };
  const metadata = { annotations, labels: { 'app.kubernetes.io/managed-by': 'Helm' } };
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } };
  const spec = { replicas: 2, paused: true, selector: { matchLabels: labels }, template };
  const applied = JSON.stringify({ stringData: { password: SECRET_VALUE } });
  return [
    objectOf('Namespace', namespace),
    objectOf('ConfigMap', `${namespace}/settings`, { metadata, data: { colour: 'blue' } }),
    objectOf('apps/v1/Deployment', `${namespace}/web`, { metadata, spec }),
    objectOf('Secret', `${namespace}/login`, {
      metadata: {
        ...metadata,
        annotations: {
          ...annotations,
          'kubectl.kubernetes.io/last-applied-configuration': applied,
        },
      },
      data: { password: btoa(SECRET_VALUE) },
    }),
  ];
}
