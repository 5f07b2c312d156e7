import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { ensureKubectl } from '../../programs/kubernetes/programs';
import { run } from '../../programs/processes';
import type { TestObject } from '../../support/kubernetes/archives';
import { applyPatches, PATCHABLE } from '../../support/kubernetes/patching';

const patchOf = (target: string, patch: string) =>
  `patches:\n- target: {${target}}\n  patch: |\n    ${patch}\n`;
const podPatch = (spec: string, kind = 'Deployment') =>
  patchOf(
    `kind: ${kind}`,
    `{kind: Any, metadata: {name: any}, spec: {template: {spec: {${spec}}}}}`,
  );
const mainPatch = (fields: string) => podPatch(`containers: [{name: main, ${fields}}]`);
const labelled = (target: string) =>
  patchOf(target, '{kind: Any, metadata: {name: any, labels: {seen: "yes"}}}');
const operations = (...all: string[]) => patchOf('kind: Ingress', `- ${all.join('\n    - ')}`);

const CASES = {
  'a changed and a new variable': mainPatch('env: [{name: NEW, value: a}, {name: HOST, value: b}]'),
  'a deleted variable': mainPatch('env: [{name: HOST, $patch: delete}]'),
  'a replaced list': mainPatch('env: [{$patch: replace}, {name: ONLY, value: a}]'),
  'a list without a key': podPatch('tolerations: [{key: new}]'),
  'a list of texts, and null': mainPatch('args: [--quiet], ports: null'),
  'ports and mounts': mainPatch(
    'ports: [{containerPort: 80, protocol: TCP, name: http}], volumeMounts: [{mountPath: /new, name: cache}]',
  ),
  'a new container': podPatch('containers: [{name: extra, image: extra}]'),
  'a deleted container': podPatch('containers: [{name: proxy, $patch: delete}]'),
  'an octal mode': podPatch(
    'volumes: [{name: cache, emptyDir: null, secret: {defaultMode: 0640}}]',
  ),
  'a list of a custom resource': podPatch('containers: [{name: main, image: other}]', 'Widget'),
  'a replaced map': patchOf(
    'kind: Deployment',
    '{kind: Any, metadata: {name: any}, spec: {template: {$patch: replace, spec: {hostname: a}}}}',
  ),
  'the port of one protocol': patchOf(
    'kind: Service',
    '{kind: Any, metadata: {name: any}, spec: {ports: [{port: 53, protocol: TCP, targetPort: 54}]}}',
  ),
  'a patch in another file': 'patches: [{path: other.yaml}]',
  'all operations': operations(
    '{op: test, path: /spec/rules/0/host, value: old.example.com}',
    '{op: replace, path: /spec/rules/0/host, value: new.example.com}',
    '{op: add, path: /spec/rules/-, value: {host: third}}',
    '{op: copy, from: /spec/rules/0, path: /spec/defaultBackend}',
    '{op: move, from: /spec/rules/2, path: /spec/rules/0}',
    '{op: remove, path: /spec/rules/2}',
  ),
  'a first annotation': operations('{op: add, path: /metadata/annotations/a~1b, value: c}'),
  'the replacement of a missing field': operations('{op: replace, path: /spec/other, value: c}'),
  patterns: labelled('kind: "Deployment|Stateful.*", name: w.b'),
  'group, version and namespace': labelled('group: apps, version: v1, namespace: bank'),
  'labels that are equal': labelled('labelSelector: "app=web,tier==front"'),
  'labels in a set': labelled('labelSelector: "tier in (front, back),!app"'),
  'labels that differ': labelled('labelSelector: "tier notin (back),app!=web"'),
  'an annotation': labelled('annotationSelector: team'),
  replicas: 'replicas: [{name: web, count: 0}]',
  'a name and a tag':
    'images: [{name: nginx, newName: mirror/nginx}, {name: busybox, newTag: "2"}]',
  'a digest': 'images: [{name: nginx, digest: "sha256:def"}]',
  'a tag in place of a digest': 'images: [{name: "old.example.com:5000/team/proxy", newTag: v2}]',
  'one tag of an image': 'images: [{name: "nginx:1.27", newTag: v2, digest: "sha256:def"}]',
  'the order of the fields': `images: [{name: other, newTag: v2}]\n${mainPatch('image: other')}`,
};

describe('Patches of a restore give the same objects as "kubectl kustomize"', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let kubectl = '';

  before(async () => {
    kubectl = await ensureKubectl();
    folder = await temporaryFolder('kustomize');
    const objects = PATCHABLE.map((one) => JSON.stringify(one));
    await writeFile(join(folder.path, 'objects.yaml'), objects.join('\n---\n'));
    await writeFile(
      join(folder.path, 'other.yaml'),
      '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 7}}',
    );
  });
  after(() => folder.remove());

  async function compare(text: string): Promise<void> {
    const { steps, blockers } = await applyPatches(folder.path, text);
    assert.deepEqual(blockers, []);
    assert.ok(steps.some(({ patched }) => patched));
    await writeFile(join(folder.path, 'kustomization.yaml'), `resources: [objects.yaml]\n${text}`);
    const built = parseAllDocuments(await run(kubectl, ['kustomize', folder.path])).map(
      (one) => one.toJS() as TestObject,
    );
    for (const { object } of steps)
      assert.deepEqual(
        object,
        built.find(({ kind }) => kind === object['kind']),
      );
  }

  for (const [title, text] of Object.entries(CASES)) it(`for ${title}`, () => compare(text));

  it('for the example in docs/kubernetes-restore.md', async () => {
    const page = await readFile(join(repositoryRoot, 'docs', 'kubernetes-restore.md'), 'utf8');
    await compare(/```yaml\n(.*?)```/s.exec(page)?.[1] ?? '');
  });
});
