import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { openContentsReader, openLister } from '../../src/core/contents/openReader';
import { listingOf } from '../../src/core/index/listing';
import { IndexTable } from '../../src/core/index/table';
import type { Listing, SnapshotChecker, SnapshotFormat } from '../../src/core/ports';
import { exportText } from '../../src/systems/dcos/marathon/tree';
import { autoDetectingFormat } from '../../src/systems/formatDetection';
import { formatById } from '../../src/systems/formats';
import { systems } from '../../src/systems/registry';
import { createSwarmArchive } from '../../src/systems/swarm/archive/archiveWriter';
import { snapOf } from '../support/snapshots/archives';
import { memoryTempFile } from '../support/snapshots/reading';
import { mixedRecords, stateBin } from '../support/snapshots/records';
import { CREATED, manifestOf, smallCluster, tarWith } from '../support/snapshots/swarm';
import { ucpMembers } from '../support/snapshots/ucp';
import type { Member } from '../support/snapshots/ucp';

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
  swarm: swarmBackup,
  ucp: () => tarWith([...ucpMembers(), ...filesIn('ucp-kv/')]),
  marathon: () => Promise.resolve(Buffer.from(exportText(marathonTree, about))),
};

async function read(checker: SnapshotChecker, bytes: Buffer) {
  for (let at = 0; at < bytes.length; at += 700) await checker.push(bytes.subarray(at, at + 700));
  return checker.finish();
}

const EMPTY = new IndexTable();
function notesOf(listing: Listing) {
  const table = EMPTY.withTemporary('it', listing);
  const tree = table.tree('it');
  const objects = [...table.objects()].map(({ path, spans }) => {
    const { entries } = tree.list(path.replace(/[^/]*\/?$/, ''), { limit: Infinity });
    return { path, spans, entry: entries.find((entry) => entry.path === path) };
  });
  return { objects, coverage: listing.coverage };
}

describe('the lister of a format', () => {
  it('exists if the format has a reader, and has a sample here', async () => {
    const formats = await Promise.all(systems.flatMap(({ format }) => format?.load() ?? []));
    const idsWith = (part: keyof SnapshotFormat) =>
      formats.flatMap((one) => (one[part] ? one.id : [])).sort();
    assert.deepEqual(idsWith('lister'), idsWith('reader'));
    assert.deepEqual(idsWith('lister'), Object.keys(samples).sort());
  });

  for (const [id, sample] of Object.entries(samples)) {
    it(`lists what the reader does, and reports what the checker does: ${id}`, async () => {
      const [format, bytes] = [await formatById(id), await sample()];
      const noValues = () => Promise.reject(new Error('No value is needed.'));
      const reader = await openContentsReader(format, memoryTempFile(), noValues);
      await read(reader, bytes);
      const expected = notesOf(await listingOf(reader.contents()));
      assert.ok(expected.objects.length > 2);
      const report = await read(format.checker(), bytes);
      const detecting = autoDetectingFormat(await formatById(id === 'consul' ? 'swarm' : 'consul'));
      for (const lister of [
        await openLister(format),
        await openLister(format, { isVerified: true }),
        await openLister(detecting),
      ]) {
        assert.deepEqual(await read(lister, bytes), report);
        assert.deepEqual(notesOf(lister.listing()), expected);
      }
    });

    it(`rejects a backup that is cut off: ${id}`, async () => {
      const [format, bytes] = [await formatById(id), await sample()];
      const half = bytes.subarray(0, bytes.length >> 1);
      await assert.rejects(read(await openLister(format), half), { code: /^snapshot\./ });
    });
  }

  it("verifies a file that can't be listed, but refuses at once if someone waits for the listing", async () => {
    const bytes = await swarmBackup();
    const swarm = await formatById('swarm');
    const report = await read(swarm.checker(), bytes);
    const mockChecker = {
      push: () => Promise.resolve(),
      finish: () => Promise.resolve(report),
      partial: () => report,
      destroy: () => undefined,
    };
    const format = autoDetectingFormat({ id: 'mock', title: 'mock', checker: () => mockChecker });
    const unknown = Buffer.alloc(10_000, 'unknown');
    const onTheWay = await openLister(format, { limit: 10 });
    assert.equal(await read(onTheWay, unknown), report);
    assert.throws(() => onTheWay.listing(), { code: 'core.unsupported' });
    await assert.rejects((await openLister(format)).push(unknown), { code: 'core.unsupported' });
  });

  for (const id of ['consul', 'swarm', 'ucp']) {
    it(`still verifies a backup that has too many objects to list: ${id}`, async () => {
      const [format, bytes] = [await formatById(id), (await samples[id]?.()) ?? Buffer.alloc(0)];
      const lister = await openLister(format, { limit: 2 });
      assert.deepEqual(await read(lister, bytes), await read(format.checker(), bytes));
      assert.throws(() => lister.listing(), { code: 'contents.tooLarge' });
    });
  }
});
