import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestoreChoices } from '../../../src/core/model/model';
import type { KubernetesObject } from '../../../src/systems/kubernetes/objects/object';
import { pathOf } from '../../../src/systems/kubernetes/objects/paths';
import { Patches } from '../../../src/systems/kubernetes/restore/patch/patches';
import type { Step } from '../../../src/systems/kubernetes/restore/step';
import { objectOf, resourceOf, type TestObject } from './archives';

export const podTemplate = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: {
    initContainers: [{ name: 'setup', image: 'busybox' }],
    containers: [
      {
        name: 'main',
        image,
        args: ['--port', '80'],
        env: [
          { name: 'HOST', value: 'old.example.com' },
          { name: 'DB_PASSWORD', value: 'hunter2' },
        ],
        ports: [{ containerPort: 80, protocol: 'TCP' }],
        volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
      },
      { name: 'proxy', image: 'old.example.com:5000/team/proxy:1@sha256:abc' },
    ],
    volumes: [{ name: 'cache', emptyDir: {} }],
    tolerations: [{ key: 'old', operator: 'Exists' }],
  },
});

export const PATCHABLE = [
  objectOf('apps/v1/Deployment', 'shop/web', {
    metadata: { uid: 'web', labels: { app: 'web', tier: 'front' }, annotations: { team: 'a' } },
    spec: { replicas: 3, template: podTemplate('nginx:1.27') },
  }),
  objectOf('apps/v1/StatefulSet', 'bank/web', {
    metadata: { labels: { tier: 'back' } },
    spec: { replicas: 2, template: podTemplate('nginx-extra') },
  }),
  objectOf('batch/v1/CronJob', 'shop/report', {
    spec: { jobTemplate: { spec: { template: podTemplate('nginx') } } },
  }),
  objectOf('Service', 'shop/dns', {
    spec: { ports: ['TCP', 'UDP'].map((protocol) => ({ port: 53, protocol, targetPort: 53 })) },
  }),
  objectOf('networking.k8s.io/v1/Ingress', 'shop/web', {
    spec: { rules: [{ host: 'old.example.com' }, { host: 'www.example.com' }] },
  }),
  objectOf('example.com/v1/Widget', 'shop/one', { spec: { template: podTemplate('nginx:1') } }),
  objectOf('Secret', 'shop/login', { data: { user: btoa('boss') } }),
];

/** Writes `kustomization.yaml`, and applies it as a restore that creates all objects. */
export async function applyPatches(
  folder: string,
  content: string | Buffer,
  objects: readonly TestObject[] = PATCHABLE,
  choices: RestoreChoices = {},
) {
  const file = join(folder, 'kustomization.yaml');
  await writeFile(file, content);
  const patches = await Patches.read({ ...choices, patch: { ...choices.patch, file } });
  const sources = objects.map((one) => {
    const resource = resourceOf(one);
    const object = structuredClone(one) as KubernetesObject;
    const ref = {
      resource: resource.id,
      name: one.metadata.name,
      namespace: one.metadata.namespace,
    };
    return { id: pathOf(ref), ref, resource, object };
  });
  const steps = patches.apply(sources).map((one): Step => ({
    ...one,
    action: 'create',
    wanted: one.object,
    owners: new Map(),
    needs: [],
    notes: [],
  }));
  const lines = patches.lines(steps);
  const blockers = lines.flatMap(({ severity, title }) => (severity === 'blocker' ? title : []));
  return { patches, steps, lines, blockers };
}
