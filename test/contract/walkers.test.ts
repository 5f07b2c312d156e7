import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { Lister } from '../../src/core/index/lister';
import { type Listing, listingOf } from '../../src/core/index/listing';
import { IndexTable } from '../../src/core/index/table';
import type { SnapshotChecker, SnapshotFormat } from '../../src/core/ports';
import { exportText } from '../../src/systems/dcos/marathon/tree';
import { autoDetectingFormat } from '../../src/systems/formatDetection';
import { formatById } from '../../src/systems/formats';
import { systems } from '../../src/systems/registry';
import { createSwarmArchive } from '../../src/systems/docker/archive/archiveWriter';
import { kubernetesArchive, objectOf } from '../support/kubernetes/archives';
import { notebookFormat } from '../support/notebook/format';
import { snapOf } from '../support/snapshots/archives';
import { storedNomadSnapshot } from '../support/snapshots/nomad';
import { memoryReader, memoryTempFile } from '../support/snapshots/reading';
import { mixedRecords, stateBin } from '../support/snapshots/records';
import { CREATED, manifestOf, smallCluster, tarWith } from '../support/snapshots/swarm';
import { type Member, ucpMembers } from '../support/snapshots/ucp';
import { storedEtcdSnapshot } from '../support/snapshots/etcd';
import { openWalker } from '../../src/core/contents/checkedWalk';
import { upsunExport } from '../support/snapshots/upsun';

const filesIn = (folder: string): Member[] => [
  { name: `${folder}file`, content: randomBytes(20_000) },
  { name: `${folder}hard`, type: 'link', linkname: `${folder}file` },
  { name: `${folder}soft`, type: 'symlink', linkname: 'file' },
  { name: `${folder}hard to soft`, type: 'link', linkname: `${folder}soft` },
  { name: `${folder}empty/`, type: 'directory' },
  { name: `${folder}é%`, content: '' },
];

async function swarmBackup(): Promise<Buffer> {
  const value = { Spec: { Name: 'db', TaskTemplate: { ContainerSpec: { Env: ['PASSWORD=x'] } } } };
  const service = { kind: 'service', name: 'db', value } as const;
  const definitions = [...((await smallCluster()).definitions ?? []), service];
  const volume = { node: 'node1', name: 'data', tar: await tarWith(filesIn('')) };
  const dump = { id: 'dump/db/orders', service: 'db', name: 'orders', folder: 'dumps/db/orders' };
  const manifest = { ...manifestOf({ definitions, volumes: [volume] }), dumps: [dump] };
  const writer = createSwarmArchive();
  const bytes = buffer(writer.stream);
  await writer.manifest(manifest);
  for (const definition of definitions) await writer.definition(definition);
  for (const { folder } of [...manifest.volumes, dump]) {
    const content = writer.content(folder);
    await content.write(folder === dump.folder ? Buffer.from('select 1') : volume.tar);
    await content.end();
  }
  await writer.finish(new Date(CREATED));
  return bytes;
}

const marathonTree = { id: '/', apps: [{ id: '/web', env: { PASSWORD: 'x' } }, { id: '/api' }] };
const about = { takenAt: CREATED, address: 'https://dcos.example.com', marathonVersion: '1.10.17' };

const samples: Record<string, () => Promise<Buffer>> = {
  consul: () => snapOf(stateBin(mixedRecords())),
  nomad: () => storedNomadSnapshot('1.11.3'),
  swarm: swarmBackup,
  kubernetes: () =>
    kubernetesArchive(['ConfigMap', 'Secret', 'Event'].map((kind) => objectOf(kind, 'shop/a'))),
  etcd: () => storedEtcdSnapshot(),
  upsun: async () => upsunExport({ tar: await tarWith(filesIn('')) }),
  ucp: () => tarWith([...ucpMembers(), ...filesIn('ucp-kv/')]),
  marathon: () => Promise.resolve(Buffer.from(exportText(marathonTree, about))),
};

async function read(checker: SnapshotChecker, bytes: Buffer) {
  for (let at = 0; at < bytes.length; at += 700) await checker.push(bytes.subarray(at, at + 700));
  return checker.finish();
}

const withTempFile = (format: SnapshotFormat): SnapshotFormat => ({
  ...format,
  walker: (visitor) => openWalker(format, visitor, { openTempFile: memoryTempFile, env: {} }),
});

const EMPTY = new IndexTable();
function indexOf(listing: Listing) {
  const table = EMPTY.withTemporary('it', listing);
  const tree = table.tree('it');
  const objects = [...table.objects()].map(({ path, spans }) => {
    const { entries } = tree.list(path.replace(/[^/]*\/?$/, ''), { limit: Infinity });
    return { path, spans, entry: entries.find((entry) => entry.path === path) };
  });
  return { objects, coverage: listing.coverage };
}

describe('the walker of a format', () => {
  it('has a sample here', async () => {
    const formats = await Promise.all(
      systems.flatMap(
        ({ format }) => format?.load(() => import('../../src/systems/formats')) ?? [],
      ),
    );
    const ids = formats.flatMap((format) => (format.walker === undefined ? [] : format.id));
    assert.deepEqual([...new Set(ids)].sort(), Object.keys(samples).sort());
  });

  for (const [id, sample] of Object.entries(samples)) {
    it(`gives the index the same objects as the tree, and does not change the report: ${id}`, async () => {
      const format = withTempFile(await formatById(id));
      const bytes = await sample();
      const report = await read(format.checker(), bytes);
      const reader = memoryReader(format, bytes);
      assert.deepEqual(await read(reader, bytes), report);
      const expected = indexOf(await listingOf(await reader.contents()));
      assert.ok(expected.objects.length > 2);
      const detecting = autoDetectingFormat(await formatById(id === 'consul' ? 'swarm' : 'consul'));
      for (const lister of [new Lister(format), new Lister(withTempFile(detecting))]) {
        assert.deepEqual(await read(lister, bytes), report);
        assert.deepEqual(indexOf(lister.listing()), expected);
      }
    });

    it(`rejects a backup that is cut off: ${id}`, async () => {
      const format = withTempFile(await formatById(id));
      const bytes = await sample();
      const half = bytes.subarray(0, bytes.length >> 1);
      await assert.rejects(read(new Lister(format), half), { code: /^snapshot\./ });
    });

    it(`still verifies a backup that has too many objects to list: ${id}`, async () => {
      const format = withTempFile(await formatById(id));
      const bytes = await sample();
      const lister = new Lister(format, { limit: 2 });
      assert.deepEqual(await read(lister, bytes), await read(format.checker(), bytes));
      assert.throws(() => lister.listing(), { code: 'contents.tooLarge' });
    });
  }

  const notebook = Buffer.from('Notebook: 2 notes\nmilk\nbread\n');

  it("may be missing: the backup is then verified, but can't be listed", async () => {
    assert.throws(() => new Lister(notebookFormat), { code: 'core.unsupported' });
    const lister = new Lister(autoDetectingFormat(notebookFormat));
    assert.deepEqual((await read(lister, notebook)).counts, { Note: 2 });
    assert.throws(() => lister.listing(), { code: 'core.unsupported' });
  });

  it("may fail: the backup is then intact, but can't be listed or browsed", async () => {
    const failure = new Error('This record is unknown.');
    const walker = () => ({ push: () => Promise.reject(failure), finish: () => ({}) });
    const format = { ...notebookFormat, walker };
    const lister = new Lister(format);
    const reader = memoryReader(format, notebook);
    for (const one of [lister, reader]) {
      assert.deepEqual((await read(one, notebook)).counts, { Note: 2 });
    }
    assert.throws(() => lister.listing(), failure);
    await assert.rejects(reader.contents(), failure);
  });

  it('needs to report only the path and the value of an object, and whether it is secret', async () => {
    const format: SnapshotFormat = {
      ...notebookFormat,
      walker: (visitor) => ({
        push(chunk) {
          for (const line of chunk.toString().trimEnd().split('\n').slice(1)) {
            const value = Buffer.from(line);
            visitor.object({
              path: `list/${line}`,
              kind: 'note',
              value,
              isSecret: line === 'milk',
            });
          }
        },
        finish: () => ({}),
      }),
    };
    const reader = memoryReader(format, notebook);
    await read(reader, notebook);
    const contents = await reader.contents();
    assert.deepEqual(contents.list('list/', { limit: 9 }).entries, [
      { path: 'list/bread', kind: 'note', size: 5 },
      { path: 'list/milk', kind: 'note', size: 4, secret: true },
    ]);
    const shown = async (secrets: boolean) =>
      (await contents.find('list/milk')?.content(secrets))?.bytes.toString();
    assert.deepEqual([await shown(false), await shown(true)], ['********', 'milk']);
  });
});
