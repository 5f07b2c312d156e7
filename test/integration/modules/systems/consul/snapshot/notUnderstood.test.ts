import assert from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import { Lister } from '../../../../../../src/core/index/lister';
import { snapshotRemarks } from '../../../../../../src/systems/consul/snapshot/report';
import { consulFormat } from '../../../../../../src/systems/consul/snapshotFormat';
import {
  membersOf,
  metaFor,
  metaJson,
  snapOf,
  sumsFor,
  tarOf,
  type TestMember,
} from '../../../../../support/snapshots/archives';
import { encode } from '../../../../../support/snapshots/msgpack';
import { contentsOf, read } from '../../../../../support/snapshots/reading';
import { kv, mixedRecords, stateBin } from '../../../../../support/snapshots/records';

const state = stateBin(mixedRecords());
const packed = async (members: readonly TestMember[]) => gzipSync(await tarOf(members));
const hex = (header: Buffer, text: string) => Buffer.concat([header, Buffer.from(text, 'hex')]);

/** Asserts that the snapshot is intact, and that nothing presents a part of its objects as all of them. */
async function reasonFor(bytes: Buffer): Promise<string> {
  const { report, message } = await read(bytes);
  assert.ok(report?.notUnderstood, message);
  assert.deepEqual(report.counts, {});
  await assert.rejects(contentsOf(bytes), { code: 'contents.notUnderstood' });
  const lister = new Lister(consulFormat);
  await lister.push(bytes);
  await lister.finish();
  assert.throws(() => lister.listing(), { code: 'contents.notUnderstood' });
  return report.notUnderstood;
}

describe('a snapshot whose checksums match is intact, but not listed', () => {
  it('if meta.json has an unknown format', async () => {
    const bad = ['', '{', '[]', 'null', '"text"', '{"Version":1}', '{"Version":-1}', '\xff\xfe'];
    const metas: Buffer[] = [
      ...bad.map((text) => Buffer.from(text, 'latin1')),
      Buffer.alloc(5000, '['),
    ];
    const wrong = { Size: -1 };
    metas.push(metaJson(metaFor(state, wrong)), metaJson(metaFor(state, { Index: 2n ** 64n })));
    for (const meta of metas) {
      assert.match(await reasonFor(await packed(membersOf(state, meta))), /^meta\.json/);
    }
  });

  it('if a record or the header can’t be decoded', async () => {
    const header = stateBin([]);
    const bad: Record<string, Buffer> = {
      'cut in a record': state.subarray(0, -3),
      'a type byte alone': Buffer.concat([header, Buffer.from([2])]),
      'a raw of 4 GB': hex(header, '02dbffffffff61'),
      'a bin of 4 GB': hex(header, '02c6ffffffff61'),
      'a map of 4 billion': hex(header, '02dfffffffff'),
      'an array of 4 billion': hex(header, '06ddffffffff01'),
      'a map one pair too long': hex(header, '0282a14b01'),
      'an extension of 4 GB': hex(header, '02c9ffffffff01'),
      'a cut float': hex(header, '02cb00'),
      'the byte that is never used': hex(header, '02c1'),
      'a nesting of 100,000': Buffer.concat([
        header,
        Buffer.from([2]),
        Buffer.alloc(1e5, 0x91),
        Buffer.from([1]),
      ]),
      'a key record without key': Buffer.concat([header, Buffer.from([2]), encode({ Value: 'x' })]),
      'a key record that is none': Buffer.concat([header, Buffer.alloc(1e4, 2)]),
      'many zeros': Buffer.concat([header, Buffer.alloc(1e4 + 1)]),
      'a new header': Buffer.concat([encode({ Epoch: 1, LastIndex: 42 }), state.subarray(12)]),
      'a key over the limit': stateBin([kv('k'.repeat(3 << 20), '')]),
      'no header': state.subarray(12),
      'nothing at all': Buffer.alloc(0),
    };
    for (const [what, bytes] of Object.entries(bad)) {
      const reason = await reasonFor(await snapOf(bytes));
      if (/ of 4 /.test(what)) assert.match(reason, /states \d+ bytes where only/, what);
    }
  });

  it('if it is nested deeper than anything Consul writes', async () => {
    const nested = (levels: number) =>
      Buffer.concat([stateBin([]), Buffer.from([50]), Buffer.alloc(levels, 0x91), Buffer.of(1)]);
    await contentsOf(await snapOf(nested(64)));
    for (const levels of [65, 1_000_000]) {
      assert.match(await reasonFor(await snapOf(nested(levels))), /nested/);
    }
  });

  it('if it has more members, with or without a checksum', async () => {
    const members = membersOf(state);
    const extra: TestMember = { name: 'more/state2.bin', content: Buffer.from('hello') };
    const folder: TestMember = { name: 'more/', content: Buffer.alloc(0), type: 'directory' };
    const summed = [...members.slice(0, 2), extra];
    for (const all of [
      [...members, extra],
      [folder, extra, ...members],
      [...summed, { name: 'SHA256SUMS', content: sumsFor(summed) }],
    ]) {
      assert.match(await reasonFor(await packed(all)), /unknown files: .*state2\.bin/);
    }
  });

  it('if it has a newer format version, whose size may mean something else', async () => {
    assert.match(await reasonFor(await snapOf(state, { Version: 2, Size: 1 })), /version 2/);
  });
});

describe('a snapshot is listed', () => {
  it('if it has a new record type or a new field in meta.json, and names the type', async () => {
    const newer = Buffer.concat([state, Buffer.of(60), encode({ New: 1 })]);
    const bytes = await snapOf(newer, { Compression: { Level: 1 } });
    const { report } = await read(bytes);
    assert.equal(report?.counts['KVS'], 5);
    assert.match(snapshotRemarks(report)[0]?.title ?? '', /does not know: .*Unknown\(60\)/);
    assert.ok((await contentsOf(bytes)).list('kv/', { limit: 9 }).entries.length > 0);
  });
});
