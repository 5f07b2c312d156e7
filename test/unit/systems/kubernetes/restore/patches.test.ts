import assert from 'node:assert/strict';
import { encodeText } from '../../../../../src/core/util/textEncoding';
import type { StoredData } from '../../../../../src/systems/kubernetes/archive/storedData';
import { markOf } from '../../../../../src/systems/kubernetes/restore/mark';
import { changedImage } from '../../../../../src/systems/kubernetes/restore/patch/images';
import { valueAt } from '../../../../../src/systems/shared/jsonValues';
import { temporaryFolder } from '../../../../programs/folders';
import { objectOf } from '../../../../support/kubernetes/archives';
import { applyPatches, PATCHABLE, podTemplate } from '../../../../support/kubernetes/patching';

const WEB = 'apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n';
const podPatch = (spec: string) => `${WEB}spec: {template: {spec: {${spec}}}}`;
const operation = (text: string) => `patches: [{target: {kind: Deployment}, patch: '[{${text}}]'}]`;
const SCALE = 'replicas:\n- name: web\n  count: 1\n';

describe('Patches of a Kubernetes restore', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => (folder = await temporaryFolder('patches')));
  after(() => folder.remove());
  const apply = (text: string | Buffer, objects = PATCHABLE, choices = {}) =>
    applyPatches(folder.path, text, objects, choices);

  it('say what they change, without secrets', async () => {
    const env = '{name: DB_PASSWORD, value: swordfish}, {name: HOST, value: new}';
    const secret = 'apiVersion: v1\nkind: Secret\nmetadata: {name: login}\nstringData: {user: me}';
    const text = `${podPatch(`containers: [{name: main, env: [${env}]}]`)}\n---\n${secret}\n---\n`;
    const { steps, lines } = await apply(text);
    assert.deepEqual(
      steps.flatMap(({ patched = [] }) => patched),
      [
        'spec.template.spec.containers.main.env.DB_PASSWORD.value is changed',
        'spec.template.spec.containers.main.env.HOST.value: from "old.example.com" to "new"',
        'data.user is changed',
      ],
    );
    assert.deepEqual(steps.at(-1)?.object['data'], { user: btoa('me') });
    assert.deepEqual(
      lines.map(({ title }) => title),
      ['The patches in kustomization.yaml change 2 objects'],
    );
  });

  it('keep the order of existing items', async () => {
    const { steps } = await apply(podPatch('containers: [{name: proxy, image: new}]'));
    assert.match(JSON.stringify(steps[0]?.object), /"name":"main".*"name":"proxy","image":"new"/);
  });

  it('change a registry with one entry', () => {
    const cases = [
      ['old.io/*', 'old.io/team/app:1@sha256:a', 'new.io/x/team/app:1@sha256:a'],
      ['old.io/*', 'old.io.example/app', undefined],
      ['old.io:5000/team/*', 'old.io:5000/team/app', 'new.io/x/app'],
      ['docker.io/*', 'nginx:1', 'new.io/x/library/nginx:1'],
      ['docker.io/*', 'quay.io/nginx', undefined],
      ['bitnami/*', 'bitnami/redis', 'new.io/x/redis'],
      ['*', 'localhost/app', 'new.io/x/app'],
      ['*', 'team/app:1', 'new.io/x/team/app:1'],
    ] as const;
    for (const [name, image, expected] of cases)
      assert.equal(changedImage(image, { name, newName: 'new.io/x/*' }), expected);
  });

  it('change the image that loads a dump without its workload', async () => {
    const { patches } = await apply('images: [{name: postgres, newName: mirror/postgres}]');
    const image = { name: 'postgres:17' };
    patches.applyToDumps({ dumps: [{ database: { image } }, {}] } as StoredData);
    assert.equal(image.name, 'mirror/postgres:17');
  });

  it('block the plan if they fail, or change what an object is', async () => {
    const cases = [
      [operation('op: remove, path: /spec/nothing'), /"remove" does not find \/spec\/nothing$/],
      [operation('op: add, path: /kind/a, value: b'), /"add" does not find/],
      [operation('op: test, path: /spec/replicas, value: 9'), /test of \/spec\/replicas fails$/],
      [operation('op: replace, path: /metadata/name, value: b'), /can't change metadata.name$/],
      [operation('op: remove, path: /metadata/namespace'), /can't change metadata.namespace$/],
      [operation('op: replace, path: /kind, value: Pod'), /can't change kind$/],
      [`${WEB}$patch: delete`, /can't delete an object$/],
      [podPatch('containers: [{image: a}]'), /"containers" lacks "name"$/],
      [podPatch('$retainKeys: [a]'), /"\$retainKeys" is not supported$/],
      [podPatch('tolerations: [{key: old, $patch: delete}]'), /replaced as a whole/],
    ] as const;
    for (const [text, expected] of cases) {
      const { blockers } = await apply(text);
      assert.match(
        blockers.join('\n'),
        /^patch\S* fails on namespace\/shop\/deployments.apps\/web/,
      );
      assert.match(blockers.join('\n'), expected);
    }
  });

  it('block the plan if they match nothing, until that is accepted', async () => {
    const text = `${SCALE}images: [{name: ngin, newTag: a}]\npatches: [{target: {name: we}, patch: 'a: b'}]`;
    assert.deepEqual((await apply(text)).blockers, [
      'No chosen object matches patches[0], images[0] (ngin)',
    ]);
    const accept = ['kubernetes.patchUnmatched'];
    assert.deepEqual((await apply(text, PATCHABLE, { accept })).blockers, []);
  });

  it('are refused with the place of a mistake, and without its value', async () => {
    const cases = [
      [`${SCALE}namePrefix: a\nresources: []`, /does not support namePrefix, resources\.$/],
      ['patches: [{path: a, options: {}}]', /does not support patches\[0\].options\.$/],
      ['patches: [{target: {}}]', /patches\[0\] needs either/],
      ['patches: [{path: missing.yaml}]', /missing.yaml can't be read \(ENOENT\)/],
      ['patches: [{path: a, target: {name: "("}}]', /target.name is not a regular/],
      ['patches: [{path: a, target: {labelSelector: "a b"}}]', /labelSelector is not a selector/],
      ['images: [{name: a, newTag: 1.20}]', /images\[0\].newTag must be a text/],
      ['images: [{name: a/*, newName: b}]', /needs "\*" in both/],
      ['replicas: [{name: a, count: -1}]', /count must not be negative/],
      [operation('op: put, path: /a'), /\[0\].op must be add, replace/],
      [operation('op: add, path: /a'), /\[0\].value is missing/],
      [operation('op: add, path: /__proto__/a, value: hunter2'), /only a strategic merge/],
      ['- {op: remove, path: /a}', /needs a "target"/],
      ['kind: Secret', /needs "apiVersion"/],
      ['a: 1\nb: "hunter2\n', /not valid YAML or JSON in line \d/],
      [`${SCALE}${SCALE}`, /repeats a field in line 4/],
      [`${SCALE}---\n${WEB}`, /a kustomization and other documents/],
      [`${WEB}spec: &a {b: *a}`, /nested too deeply/],
      ['# nothing', /has no patch/],
      ['images:', /has no patch/],
      [Buffer.from(`${WEB}a: é`, 'latin1'), /neither UTF-8 nor UTF-16/],
    ] as const;
    for (const [text, expected] of cases) {
      await assert.rejects(apply(text), ({ message }: Error) => {
        assert.match(message, expected);
        return !message.includes('hunter2');
      });
    }
  });

  it('have the same fingerprint in each encoding, and another one after a change', async () => {
    const { choices } = (await apply(SCALE)).patches;
    for (const mark of ['utf-8', 'utf-16le', 'utf-16be'] as const) {
      const bytes = encodeText({ text: SCALE.replaceAll('\n', '\r\n'), mark });
      assert.deepEqual((await apply(bytes)).patches.choices, choices);
    }
    await assert.rejects(apply(SCALE.replace('1', '2'), PATCHABLE, choices), {
      code: 'core.planChanged',
    });
  });

  it('do not finish an object that was written with other patches', async () => {
    const marks = new Set<string>();
    for (const count of ['1', '1', '2', '3'])
      marks.add(markOf((await apply(SCALE.replace('1', count))).steps[0] ?? assert.fail()));
    assert.equal(marks.size, 3);
  });

  describe('for a Deployment with a ReplicaSet', () => {
    const spec = { replicas: 3, template: podTemplate('nginx') };
    const ownerReferences = [{ kind: 'Deployment', name: 'web', uid: 'web', controller: true }];
    const withHistory = (fields: object, metadata: object = {}) => [
      objectOf('apps/v1/Deployment', 'shop/web', {
        metadata: { uid: 'web', ...metadata },
        spec: { ...spec, ...fields },
      }),
      objectOf('apps/v1/ReplicaSet', 'shop/web-1', { metadata: { ownerReferences }, spec }),
    ];
    const IMAGE = 'images: [{name: nginx, newTag: new}]';

    it('keep the revision, without replicas', async () => {
      const { steps } = await apply(IMAGE, withHistory({}));
      assert.deepEqual(steps[1]?.object['spec'], { ...spec, replicas: 0 });
    });

    it('leave out the revision that a paused rollout would start', async () => {
      const { steps } = await apply(IMAGE, withHistory({ paused: true }));
      assert.equal(steps.length, 1);
      assert.match(steps[0]?.patched?.at(-1) ?? '', /paused/);
      assert.equal((await apply(SCALE, withHistory({ paused: true }))).steps.length, 2);
    });

    it('scale it if it was held when the backup was made', async () => {
      const labels = { 'cluster-backup/replicas': '3' };
      const held = withHistory({ replicas: 0 }, { labels });
      const [step] = (await apply(SCALE.replace('1', '0'), held)).steps;
      assert.deepEqual(step?.patched, ['spec.replicas: from 3 to 0']);
      assert.equal(valueAt(step.object.metadata, 'labels'), undefined);
    });
  });
});
