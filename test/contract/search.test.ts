import assert from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import { openWalker } from '../../src/core/contents/checkedWalk';
import type { Contents, SnapshotFormat } from '../../src/core/ports';
import { searchContents } from '../../src/core/search/search';
import { searchFiles } from '../../src/core/search/searchFiles';
import { exportText } from '../../src/systems/dcos/marathon/tree';
import { DEFINITION_KINDS, PER_NODE_KINDS } from '../../src/systems/docker/archive/layout';
import { formatById } from '../../src/systems/formats';
import { RecordType } from '../../src/systems/nomad/snapshot/recordTypes';
import { systems } from '../../src/systems/registry';
import { kubernetesArchive, objectOf } from '../support/kubernetes/archives';
import { snapOf } from '../support/snapshots/archives';
import { storedEtcdSnapshot } from '../support/snapshots/etcd';
import { nomadSnapshot, storedNomadSnapshot } from '../support/snapshots/nomad';
import { memoryReader, memoryTempFile } from '../support/snapshots/reading';
import { kv, node, stateBin } from '../support/snapshots/records';
import { CREATED, swarmArchive, tarWith } from '../support/snapshots/swarm';
import { KEY, type Member, ucpMembers } from '../support/snapshots/ucp';
import { upsunExport } from '../support/snapshots/upsun';
import { coreContext } from '../unit/core/mocks';

/** Returns a text that is nowhere else in the backup. */
type Mark = (where: string) => string;

const base64 = (bytes: string | Buffer) => Buffer.from(bytes).toString('base64');
const binary = (text: string) => base64(Buffer.concat([Buffer.from([0xff, 0]), Buffer.from(text)]));

const filesIn = (folder: string, mark: Mark): Member[] => [
  { name: `${folder}file`, content: mark('file') },
  { name: `${folder}key`, content: KEY.replace('bm8ga2V5', mark('private key')) },
  { name: `${folder}link`, type: 'symlink', linkname: mark('link') },
  { name: `${folder}tagged`, pax: { 'SCHILY.xattr.user.a': mark('attribute') } } as Member,
];

const samples: Record<string, (mark: Mark) => Promise<Buffer>> = {
  consul(mark) {
    const types = Array.from({ length: 70 }, (_, type) => type).filter((type) => type !== 2);
    const Check = { CheckID: 'c', Output: mark('output'), Notes: mark('notes') };
    return snapOf(
      stateBin([
        kv('a', mark('key')),
        node('n1', { Check }),
        ...types.map((type) => ({
          type,
          value: {
            ID: `id${type}`,
            Node: 'n2',
            Field: mark(`type ${type}`),
            Token: type ? mark(`token ${type}`) : '',
          },
        })),
      ]),
    );
  },
  nomad: (mark) =>
    nomadSnapshot(
      [...Object.values(RecordType), 70].flatMap((type) =>
        (type === RecordType.SchedulerConfig ? [1] : [1, 2]).map((Version) => ({
          type,
          value: {
            ID: `id${type}-${Version}`,
            Name: `name${Version}`,
            Path: `path${Version}`,
            AccessorID: `accessor${Version}`,
            Version,
            StatusDescription: mark(`type ${type}, version ${Version}`),
          },
        })),
      ),
    ),
  async swarm(mark) {
    const definitions = DEFINITION_KINDS.filter((kind) => kind !== 'folder').map((kind) => ({
      kind,
      name: kind,
      ...(PER_NODE_KINDS.has(kind) && kind !== 'secret' && { node: 'node1' }),
      value: {
        ID: kind,
        Name: kind === 'container' ? `/${kind}` : kind,
        Spec: {
          Name: kind,
          Labels: { a: mark(`${kind} label`) },
          ...(kind === 'config' && { Data: binary(mark('data')) }),
        },
        PreviousSpec: {
          Env: [`A=${mark(`${kind} before`)}`, `PASSWORD=${mark(`${kind} password`)}`],
        },
        State: { Health: { Log: [{ Output: mark(`${kind} output`) }] } },
      },
    }));
    return swarmArchive({
      definitions,
      secrets: { 'secret/secret': `\0${mark('secret')}` },
      volumes: [{ node: 'node1', name: 'volume', tar: await tarWith(filesIn('', mark)) }],
      raft: await tarWith([{ name: 'swarm/state.json', content: '{}' }]),
      change: (manifest) => manifest.notes.push(mark('note')),
    });
  },
  kubernetes: (mark) =>
    kubernetesArchive([
      objectOf('Pod', 'shop/web', {
        metadata: { generateName: mark('metadata') },
        spec: { nodeName: mark('node') },
        status: { message: mark('status') },
      }),
      objectOf('ConfigMap', 'shop/files', { binaryData: { a: binary(mark('binary data')) } }),
      objectOf('Secret', 'shop/keystore', { data: { a: binary(mark('binary secret')) } }),
      objectOf('Secret', 'shop/account', {
        type: 'kubernetes.io/service-account-token',
        data: { token: base64(mark('token')) },
      }),
      objectOf('Secret', 'shop/sh.helm.release.v1.web.v1', {
        data: { release: base64(base64(gzipSync(`{"config":"${mark('Helm value')}"}`))) },
      }),
    ]),
  async etcd(mark) {
    // Without its hash, a snapshot can be changed. A page has no value after its header.
    const file = (await storedEtcdSnapshot()).subarray(0, -32);
    file.write(mark('unused bytes'), 2048);
    return file;
  },
  upsun: async (mark) =>
    upsunExport({
      tar: await tarWith(filesIn('', mark)),
      dump: mark('dump'),
      secret: mark('secret'),
      project: mark('project'),
    }),
  ucp: (mark) => tarWith([...ucpMembers(), ...filesIn('ucp-kv/', mark)]),
  marathon(mark) {
    const apps = [{ id: '/web', cmd: mark('app'), env: { PASSWORD: mark('password') } }];
    const tree = { id: '/', role: mark('group'), apps, pods: [{ id: '/pod', user: mark('pod') }] };
    return Promise.resolve(Buffer.from(exportText(tree, { takenAt: CREATED })));
  },
};

async function open(id: string, bytes: Buffer): Promise<Contents> {
  const plain = await formatById(id);
  const format: SnapshotFormat = {
    ...plain,
    walker: (visitor) => openWalker(plain, visitor, { openTempFile: memoryTempFile, env: {} }),
  };
  const reader = memoryReader(format, bytes, true);
  await reader.push(bytes);
  await reader.finish();
  return reader.contents();
}

async function search(contents: Contents, text: string, secrets: boolean) {
  const context = coreContext();
  const query = { limit: Infinity, secrets };
  const objects = await searchContents(contents, text, query, context.signal);
  const files = await searchFiles(contents, text, query, context);
  return {
    paths: [...objects.found, ...files.found].map(({ path }) => path),
    secretsLeft: (objects.secretsLeft ?? 0) + (files.secretsLeft ?? 0),
    undecoded: objects.undecoded,
  };
}

async function marked(id: string) {
  const marks: string[] = [];
  const bytes = await samples[id]?.((where) => {
    marks.push(`(mark in ${where})`);
    return `(mark in ${where})`;
  });
  assert.ok(bytes);
  return { contents: await open(id, bytes), marks };
}

describe('a search in a backup', () => {
  it('has a sample of each format here', async () => {
    const formats = await Promise.all(
      systems.flatMap(
        ({ format }) => format?.load(() => import('../../src/systems/formats')) ?? [],
      ),
    );
    const ids = formats.flatMap((format) => (format.walker === undefined ? [] : format.id));
    assert.deepEqual([...new Set(ids)].sort(), Object.keys(samples).sort());
  });

  for (const id of Object.keys(samples)) {
    it(`finds a text in each part once, or says that secrets were left out: ${id}`, async () => {
      const { contents, marks } = await marked(id);
      for (const mark of marks) {
        assert.equal((await search(contents, mark, true)).paths.length, 1, mark);
        const { paths, secretsLeft } = await search(contents, mark, false);
        assert.ok(paths.length + secretsLeft > 0, mark);
      }
    });
  }

  it('finds a previous definition, but its password only with secrets', async () => {
    const { contents } = await marked('swarm');
    const paths = async (text: string) => (await search(contents, text, false)).paths;
    assert.deepEqual(await paths('service before'), ['raw/service/service']);
    assert.deepEqual(await paths('service password'), []);
    assert.deepEqual(await paths('mark in secret)'), []);
  });

  it('names the parts that it can not decode', async () => {
    assert.deepEqual((await search((await marked('swarm')).contents, 'x', true)).undecoded, [
      'raft',
    ]);
    const redacted = await open('nomad', await storedNomadSnapshot('redacted'));
    assert.match(
      (await search(redacted, 'x', false)).undecoded?.join() ?? '',
      /^job\/.*dispatch.*,variable\//,
    );
  });

  it('counts a file whose private key it has left out', async () => {
    const tar = await tarWith([{ name: 'key', content: KEY }]);
    const bytes = await swarmArchive({ volumes: [{ node: 'node1', name: 'data', tar }] });
    assert.equal((await search(await open('swarm', bytes), 'bm8ga2V5', false)).secretsLeft, 1);
  });

  it('continues in the raw records on the next page', async () => {
    const { contents } = await marked('consul');
    const paths: string[] = [];
    for (let from: string | undefined = ''; from !== undefined;) {
      const query = { from, limit: 7, secrets: true };
      const page = await searchContents(contents, 'mark in', query, coreContext().signal);
      paths.push(...page.found.map(({ path }) => path));
      from = page.next;
    }
    assert.deepEqual(paths, (await search(contents, 'mark in', true)).paths);
  });

  it('lists no raw record, and shows one only with secrets', async () => {
    const { contents } = await marked('consul');
    for await (const { path } of contents.walk()) assert.doesNotMatch(path, /^raw\//);
    const shown = async (path: string, secrets: boolean) =>
      (await contents.raw?.find(path)?.content(secrets))?.bytes.toString() ?? '';
    assert.equal(await shown('raw/check/n1/c', false), '********');
    assert.equal(await shown('raw/check/n1/c', true), '(mark in output)');
    assert.match(await shown('raw/Tombstone/1', true), /"Field": "\(mark in type 5\)"/);
  });
});
