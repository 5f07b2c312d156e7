import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import {
  membersOf,
  metaFor,
  metaJson,
  snapOf,
  sumsFor,
  tarOf,
  type TestMember,
} from '../../../../../support/snapshots/archives';
import { read } from '../../../../../support/snapshots/reading';
import { encode } from '../../../../../support/snapshots/msgpack';
import { kv, mixedRecords, stateBin } from '../../../../../support/snapshots/records';

const state = stateBin(mixedRecords());
const TAR_BLOCK = 512;

async function refusal(bytes: Buffer): Promise<string | undefined> {
  return (await read(bytes)).code;
}

async function packed(members: readonly TestMember[]): Promise<Buffer> {
  return gzipSync(await tarOf(members));
}

describe('a damaged snapshot is refused with its own error', () => {
  it('when it is cut anywhere', async () => {
    const whole = await snapOf(state);
    for (let length = 0; length < whole.length; length += length < 64 ? 1 : 37) {
      assert.equal(await refusal(whole.subarray(0, length)), 'snapshot.truncated', `at ${length}`);
    }
    assert.equal(await refusal(whole.subarray(0, -1)), 'snapshot.truncated');
  });

  it('when the tar inside is cut at any block and the gzip is intact', async () => {
    const tar = await tarOf(membersOf(state));
    for (let length = 0; length < tar.length; length += TAR_BLOCK) {
      assert.equal(await refusal(gzipSync(tar.subarray(0, length))), 'snapshot.truncated');
    }
  });

  it('when the tar inside is cut within a block', async () => {
    const tar = await tarOf(membersOf(state));
    for (const length of [1, 511, 600, 1500, tar.length - 1]) {
      assert.equal(await refusal(gzipSync(tar.subarray(0, length))), 'snapshot.truncated');
    }
  });

  it('when a bit is flipped in a member and the gzip is intact', async () => {
    for (const index of [0, 1]) {
      const content = membersOf(state)[index]?.content ?? Buffer.alloc(0);
      for (let at = 0; at < content.length; at += Math.ceil(content.length / 60)) {
        const members = membersOf(state);
        const flipped = Buffer.from(content);
        flipped[at] = (flipped[at] ?? 0) ^ (1 << (at % 8));
        members[index] = { name: members[index]?.name ?? '', content: flipped };
        assert.equal(await refusal(await packed(members)), 'snapshot.badChecksum', `byte ${at}`);
      }
    }
  });

  it('when a bit is flipped in the list of checksums', async () => {
    const [meta, records, sums] = membersOf(state);
    assert.ok(meta && records && sums);
    const codes = new Set<string | undefined>();
    for (let at = 0; at < sums.content.length; at++) {
      const content = Buffer.from(sums.content);
      content[at] = (content[at] ?? 0) ^ 1;
      codes.add(await refusal(await packed([meta, records, { name: 'SHA256SUMS', content }])));
    }
    assert.deepEqual([...codes].sort(), ['snapshot.badChecksum', 'snapshot.badSums']);
  });

  it('when a bit is flipped in a tar header', async () => {
    const tar = await tarOf(membersOf(state));
    for (let at = 0; at < TAR_BLOCK; at += 5) {
      const flipped = Buffer.from(tar);
      flipped[at] = (flipped[at] ?? 0) ^ 4;
      const code = await refusal(gzipSync(flipped));
      // The name and the type are not interpreted before the header is checked.
      assert.equal(code, 'snapshot.badTar', `byte ${at}`);
    }
  });

  it('when the compressed bytes are damaged', async () => {
    const whole = await snapOf(state);
    const content = gunzipSync(whole);
    const codes = new Set<string | undefined>();
    for (let at = 10; at < whole.length; at += 11) {
      const flipped = Buffer.from(whole);
      flipped[at] = (flipped[at] ?? 0) ^ 16;
      const { code, report } = await read(flipped);
      // Some bits of a deflate stream are unused, or give the same content.
      if (report) assert.ok(gunzipSync(flipped).equals(content), `byte ${at}`);
      codes.add(code);
    }
    assert.ok(codes.has('snapshot.badGzip'));
  });

  it('when the gzip checksum is wrong', async () => {
    const whole = Buffer.from(await snapOf(state));
    whole[whole.length - 6] = (whole.at(-6) ?? 0) ^ 1;
    assert.equal(await refusal(whole), 'snapshot.badGzip');
  });

  it('when a member is missing', async () => {
    const members = membersOf(state);
    for (const [i, { name }] of members.entries()) {
      const { code, message } = await read(await packed(members.filter((_, j) => j !== i)));
      assert.equal(code, 'snapshot.missingMember');
      assert.ok(message?.includes(name));
    }
    assert.equal(await refusal(await packed([])), 'snapshot.missingMember');
  });

  it('when a member is duplicated', async () => {
    const members = membersOf(state);
    for (const member of members) {
      assert.equal(await refusal(await packed([...members, member])), 'snapshot.duplicateMember');
    }
  });

  it('when a member’s path leaves the target folder, or it is not a file', async () => {
    const members = membersOf(state);
    const content = Buffer.from('x');
    const names = ['../evil', '/etc/evil', 'a/../../evil', '..\\evil', 'C:evil', '..'];
    const bad: TestMember[] = [
      ...names.map((name) => ({ name, content })),
      { name: 'state.bin', content, type: 'symlink', linkname: '/etc/passwd' },
      { name: 'state.bin', content, type: 'link', linkname: 'meta.json' },
      { name: 'elsewhere', content, type: 'symlink', linkname: '..' },
      { name: 'meta.json', content, type: 'directory' },
      { name: 'state.bin', content, type: 'fifo' },
      { name: `${'long/'.repeat(60)}../../evil`, content },
    ];
    for (const member of bad) {
      assert.equal(await refusal(await packed([member, ...members])), 'snapshot.unsafeMember');
    }
  });

  it('when a member is sparse', async () => {
    const archive = pack();
    for (const { name, content } of membersOf(state)) {
      const pax = name === 'state.bin' ? { 'GNU.sparse.realsize': `${content.length}` } : {};
      archive.entry({ name, size: content.length, pax }, content);
    }
    archive.finalize();
    assert.equal(await refusal(gzipSync(await buffer(archive))), 'snapshot.unsafeMember');
  });

  it('when it has a global pax header, which Consul does not accept', async () => {
    const content = Buffer.from('13 comment=x\n');
    const header = await tarOf([{ name: 'pax_global_header', content }]);
    header.write('g', 156, 'latin1');
    header.write('        ', 148, 'latin1');
    const sum = header.subarray(0, TAR_BLOCK).reduce((all, byte) => all + byte, 0);
    header.write(sum.toString(8).padStart(6, '0'), 148, 'latin1');
    const tar = Buffer.concat([header.subarray(0, 2 * TAR_BLOCK), await tarOf(membersOf(state))]);
    assert.equal(await refusal(gzipSync(tar)), 'snapshot.unexpectedMember');
  });

  it('when extra bytes follow the tar or the gzip', async () => {
    const tar = await tarOf(membersOf(state));
    const more = [Buffer.from('x'), Buffer.alloc(512), Buffer.alloc(9216), tar.subarray(0, 1024)];
    for (const tail of more) {
      const code = await refusal(gzipSync(Buffer.concat([tar, tail])));
      assert.equal(code, 'snapshot.trailingData');
    }
    const snap = gzipSync(tar);
    const tails = [Buffer.from([0]), Buffer.alloc(4096), Buffer.from('x'), Buffer.from('<html>')];
    for (const tail of [...tails, snap, gzipSync('more')]) {
      for (const sizes of [[65_536], [snap.length, 1_000_000], [1]]) {
        const { code } = await read(Buffer.concat([snap, tail]), sizes);
        assert.equal(code, 'snapshot.trailingData', `${tail.length} bytes in ${sizes.join()}`);
      }
    }
  });

  it('when it is something else altogether', async () => {
    for (const text of ['No cluster leader', '<html></html>', '{"error":1}', 'x'.repeat(9e5)]) {
      assert.equal(await refusal(Buffer.from(text)), 'snapshot.notGzip');
    }
    assert.equal(await refusal(await tarOf(membersOf(state))), 'snapshot.notGzip');
    assert.equal(
      await refusal(gzipSync('a text that is no archive'.repeat(99))),
      'snapshot.badTar',
    );
  });

  it('when the size in meta.json is not the actual size', async () => {
    assert.equal(
      await refusal(await snapOf(state, { Size: state.length - 1 })),
      'snapshot.sizeMismatch',
    );
    const tail = Buffer.from([16, 0xc0]);
    const meta = metaJson(metaFor(state));
    const longer = membersOf(Buffer.concat([state, tail]), meta);
    assert.equal(await refusal(await packed(longer)), 'snapshot.sizeMismatch');
  });

  it('when a checksum file is malformed, lists too little or too much', async () => {
    const [meta, records, sums] = membersOf(state);
    assert.ok(meta && records && sums);
    const good = sums.content.toString();
    const bad = ['', '\n', good.replaceAll('  ', ' '), sumsFor([meta]).toString(), `${good}\n`];
    bad.push(good + sumsFor([{ name: 'other', content: meta.content }]).toString());
    for (const text of bad) {
      const member = { name: 'SHA256SUMS', content: Buffer.from(text) };
      assert.equal(await refusal(await packed([meta, records, member])), 'snapshot.badSums');
    }
  });

  it('when meta.json or the checksum file is too large', async () => {
    for (const name of ['meta.json', 'SHA256SUMS']) {
      const content = Buffer.alloc(1024 * 1024 + 1, ' ');
      assert.equal(await refusal(await packed([{ name, content }])), 'snapshot.tooLarge');
    }
  });

  it('when a new member does not match its checksum, or there are very many', async () => {
    const summed = [...membersOf(state).slice(0, 2), { name: 'new', content: Buffer.from('a') }];
    const sums = { name: 'SHA256SUMS', content: sumsFor(summed) };
    const changed = summed.with(2, { name: 'new', content: Buffer.from('b') });
    assert.equal(await refusal(await packed([...changed, sums])), 'snapshot.badChecksum');
    const many = Array.from({ length: 98 }, (_, at) => ({ name: `${at}`, content: state }));
    assert.equal(await refusal(await packed([...membersOf(state), ...many])), 'snapshot.tooLarge');
  });

  it('when it was written by another product', async () => {
    const backupFolder = Buffer.concat(
      ['core/audit', 'logical/1'].map((key) => {
        const entry = Buffer.concat([
          Buffer.from([0x0a, key.length]),
          Buffer.from(key),
          Buffer.from([0x12, 1, 7]),
        ]);
        return Buffer.concat([Buffer.from([entry.length]), entry]);
      }),
    );
    const nomad = Buffer.concat([Buffer.from([0x80, 0]), encode({ ID: 'node', Name: 'n' })]);
    for (const bytes of [backupFolder, nomad]) {
      for (const sizes of [[65_536], [1]]) {
        const { code } = await read(await snapOf(bytes), sizes);
        assert.equal(code, 'snapshot.otherProduct');
      }
    }
    const sealed = { name: 'SHA256SUMS.sealed', content: Buffer.from('x') };
    const members = [...membersOf(state), sealed];
    assert.equal(await refusal(await packed(members)), 'snapshot.otherProduct');
  });

  it('but its readable part is still reported', async () => {
    const records = Array.from({ length: 3000 }, (_, i) => kv(`key/${i}`, `value ${i * 7919}`));
    const whole = await snapOf(stateBin(records));
    const cut = await read(whole.subarray(0, whole.length / 2));
    assert.equal(cut.partial.identity.index, 42);
    assert.ok((cut.partial.counts.KVS ?? 0) > 1000);

    const flipped = Buffer.from(whole);
    const half = Math.floor(whole.length / 2);
    flipped.fill(0xff, half, half + 20);
    const damaged = await read(flipped);
    assert.equal(damaged.code, 'snapshot.badGzip');
    assert.ok((damaged.partial.counts.KVS ?? 0) > 500);
  });
});
