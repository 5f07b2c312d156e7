import assert from 'node:assert/strict';
import { MASK } from '../../../../../src/core/util/redact';
import { maskedOf } from '../../../../../src/systems/kubernetes/objects/masked';
import type { JsonObject } from '../../../../../src/systems/shared/jsonValues';

const PLAIN = 'hunter2-of-the-shop';
const ENCODED = Buffer.from(PLAIN).toString('base64');
const shown = (resource: string, object: JsonObject, name = 'a') =>
  JSON.stringify(maskedOf({ resource, name }, object));
const annotated = (key: string, value: string) => ({
  metadata: { annotations: { [key]: value, team: 'shop' } },
});
const APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const data = { login: ENCODED };
const pod = (container: JsonObject) => ({ spec: { containers: [container] } });
const variable = (name: string, value = PLAIN) => pod({ env: [{ name, value }] });

describe('Masking a Kubernetes object', () => {
  for (const key of [APPLIED, 'kapp.k14s.io/original', 'objectset.rio.cattle.io/applied']) {
    it(`hides the values of a Secret, also in ${key}, but not their keys`, () => {
      const text = shown('secrets', { ...annotated(key, 'hunter2'), data: { login: 'hunter2' } });
      assert.doesNotMatch(text, /hunter2/);
      assert.match(text, /"team":"shop".*"login"/);
    });
  }

  it('hides a field that is named like a password, but not the name of a Secret', () => {
    const spec = { adminPassword: 'hunter2', secretName: 'login' };
    assert.match(shown('dbs.example.com', { spec }), /"adminPassword":"\*+","secretName":"login"/);
  });

  it('hides a value that only the annotation still has', () => {
    assert.doesNotMatch(shown('secrets', annotated(APPLIED, 'hunter2')), /hunter2/);
  });

  it('hides variables that are named like passwords', () => {
    const env = [
      { name: 'DB_PASSWORD', value: 'hunter2' },
      { name: 'HOST', value: 'db' },
    ];
    const text = shown('pods', {
      ...annotated(APPLIED, 'hunter2'),
      spec: { containers: [{ env }] },
    });
    assert.doesNotMatch(text, /hunter2/);
    assert.match(text, /"db"/);
  });

  it('hides a Helm release in a ConfigMap, and leaves other ConfigMaps as they are', () => {
    const object = { data: { release: 'hunter2' } };
    assert.doesNotMatch(shown('configmaps', object, 'sh.helm.release.v1.web.v1'), /hunter2/);
    assert.equal(maskedOf({ resource: 'configmaps', name: 'a' }, object), object);
  });

  const cases: [what: string, resource: string, object: JsonObject, name?: string][] = [
    ['the values of a Secret', 'secrets', { data, stringData: { other: PLAIN } }],
    [
      "kubectl's copy of an emptied Secret",
      'secrets',
      annotated(APPLIED, JSON.stringify({ data })),
    ],
    ["kapp's copy", 'secrets', annotated('kapp.k14s.io/original', JSON.stringify({ data }))],
    ["Rancher's compressed copy", 'pods', annotated('objectset.rio.cattle.io/applied', ENCODED)],
    ["an unknown tool's YAML", 'secrets', annotated('a.io/copy', `data:\n  login: ${ENCODED}`)],
    ['a Helm release in a ConfigMap', 'configmaps', { data }, 'sh.helm.release.v1.shop.v1'],
    ['a Secret in a custom object', 'objects.a.io', { spec: [{ kind: 'Secret', data }] }],
    ['DB_PASS', 'pods', variable('DB_PASS')],
    ['MYSQL_PWD', 'pods', variable('MYSQL_PWD')],
    ['ENCRYPTION_KEY', 'pods', variable('ENCRYPTION_KEY')],
    ['the password in an address', 'pods', variable('DB', `postgres://shop:${PLAIN}@db/shop`)],
    ['an argument', 'pods', pod({ args: [`--api-token=${PLAIN}`] })],
    ['a mount option', 'persistentvolumes', { spec: { mountOptions: [`ro,password=${PLAIN}`] } }],
    [
      "a variable that only kubectl's copy still has",
      'pods',
      annotated(APPLIED, JSON.stringify(variable('TOKEN'))),
    ],
  ];
  for (const [what, resource, object, name = 'a'] of cases) {
    it(`hides ${what}`, () => {
      const before = structuredClone(object);
      const text = shown(resource, object, name);
      assert.ok(text.includes(MASK) && !text.includes(PLAIN) && !text.includes(ENCODED), text);
      assert.deepEqual(object, before);
    });
  }

  it('keeps the keys, the type and other annotations of a Secret', () => {
    const secret = { ...annotated('team', 'shop'), type: 'Opaque', data };
    assert.deepEqual(maskedOf({ resource: 'secrets', name: 'a' }, secret), {
      ...secret,
      data: { login: MASK },
    });
  });

  it('returns the object itself if it only refers to secrets', () => {
    const plain = pod({
      args: ['--tls-key-file=/tls/key'],
      env: [
        { name: 'KEYCLOAK_URL', value: 'https://login.example.com:8443/' },
        { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'login', key: 'password' } } },
      ],
    });
    const object = { ...plain, ...annotated(APPLIED, JSON.stringify(plain)) };
    assert.equal(maskedOf({ resource: 'pods', name: 'a' }, object), object);
  });
});
