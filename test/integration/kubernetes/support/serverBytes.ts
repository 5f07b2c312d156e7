import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { run } from '../../../programs/processes';
import { ensureGpg } from '../../../programs/tools/gpg';
import { objectOf, type TestObject } from '../../../support/kubernetes/archives';
import { crdOf, CRDS } from './customResources';
import { ENCRYPTED, type KubernetesSite, PASSPHRASE } from './kubernetesSite';

export async function textsBelow(folder: string): Promise<string[]> {
  const texts: string[] = [];
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (entry.isFile()) texts.push(await readFile(join(entry.parentPath, entry.name), 'utf8'));
  }
  return texts;
}

/** Unpacks a backup with gpg and tar into a new folder of the site. */
export async function unpack(site: KubernetesSite, path: string): Promise<string> {
  const folder = await mkdtemp(join(site.folder, 'unpacked-'));
  const plain = path.endsWith('.gz') ? path : `${folder}.tar.gz`;
  if (plain !== path) {
    const options = ['--batch', '--no-autostart', '--pinentry-mode=loopback', '--passphrase-fd=0'];
    await run(
      await ensureGpg(),
      [`--homedir=${site.folder}`, ...options, '-o', plain, '-d', path],
      { input: PASSPHRASE },
    );
  }
  await run('tar', ['-xzf', plain, '-C', folder]);
  return folder;
}

const GROUP = 'bytes.example.com';
const ROLE_NAMES = [
  'a:b',
  'a_b',
  'A:B',
  '-r f',
  '..\\größe 日本"?#\n',
  'x'.repeat(400),
  'x'.repeat(401),
];
const SPEC = '{"__proto__":{"a":1},"big":9007199254740993,"items":[{"text":"]}\\"\\\\"}]}';

/** Backs up awkward objects, and compares each unpacked file with the server's response for that object. */
export async function assertStoresServerBytes(
  cluster: RunningKubernetes,
  site: KubernetesSite,
): Promise<void> {
  const listOf = (apiVersion: string, kind: string) =>
    `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/bytes/${kind.toLowerCase()}s`;
  await cluster.create(objectOf('Namespace', 'bytes'), crdOf('Widget', GROUP, ['v1', 'v2']));
  const objects = [
    objectOf('ConfigMap', `bytes/${'c'.repeat(253)}`, {
      data: { text: '<ü>\u2028'.repeat(50_000) },
    }),
    ...ROLE_NAMES.map((name) => objectOf('rbac.authorization.k8s.io/v1/Role', `bytes/${name}`)),
    ...Array.from({ length: 510 }, (_, at) =>
      objectOf('Secret', `bytes/s${at}`, { data: { key: 'AP8=' } }),
    ),
  ];
  await cluster.create(...objects.slice(0, 10));
  await Promise.all(objects.slice(10).map((object) => cluster.create(object)));
  const widget = `{"apiVersion":"${GROUP}/v1","kind":"Widget","metadata":{"name":"w"},"spec":${SPEC}}`;
  assert.equal(
    (await cluster.request('POST', listOf(`${GROUP}/v1`, 'Widget'), widget)).status,
    201,
  );
  try {
    await site.configure({
      ...ENCRYPTED,
      namespaces: { include: ['bytes'] },
      resources: undefined,
      clusterObjects: true,
    });
    const { path, manifest } = await site.backUp();
    assert.equal(manifest.incomplete, undefined);
    const folder = await unpack(site, path);
    const stored = await textsBelow(join(folder, 'namespace'));
    const responseFor = async ({ apiVersion, kind, metadata }: TestObject) =>
      (
        await cluster.request(
          'GET',
          `${listOf(apiVersion, kind)}/${encodeURIComponent(metadata.name)}`,
        )
      ).text.trimEnd();
    objects.push(
      objectOf(`${GROUP}/v2/Widget`, 'bytes/w'),
      objectOf('ServiceAccount', 'bytes/default'),
    );
    assert.deepEqual(
      // A controller adds this one at some time, if the cluster has controllers.
      stored.filter((text) => !text.includes('"kube-root-ca.crt"')).sort(),
      (await Promise.all(objects.map(responseFor))).sort(),
    );
    assert.ok(stored.some((text) => text.includes(SPEC)));
    assert.equal(
      await readFile(
        join(
          folder,
          `cluster/customresourcedefinitions.apiextensions.k8s.io/widgets.${GROUP}.json`,
        ),
        'utf8',
      ),
      (await cluster.request('GET', `${CRDS}/widgets.${GROUP}`)).text.trimEnd(),
    );
  } finally {
    await cluster.request('DELETE', listOf('v1', 'Secret'));
  }
}
