import assert from 'node:assert/strict';
import { Hash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { mock } from 'node:test';
import zlib from 'node:zlib';
import { Lister } from '../../../../../src/core/index/lister';
import { createSwarmArchive } from '../../../../../src/systems/docker/archive/archiveWriter';
import { swarmFormat } from '../../../../../src/systems/docker/snapshotFormat';
import { gzipPiece, PIECE_BYTES } from '../../../../../src/archives/tar/gzipPiece';
import { walkSwarmArchive } from '../../../../../src/systems/docker/archive/walkArchive';
import { swarmArchive, tarWith, writeArchive } from '../../../../support/snapshots/swarm';
import { checkSwarmArchive, membersOf } from '../../../../support/snapshots/swarmDamage';

describe('The passes over the bytes of a volume', () => {
  afterEach(() => mock.restoreAll());

  it('are no decompression, and one checksum each for the volume and its file', async () => {
    const tar = await tarWith([{ name: 'photo', content: randomBytes(3 * PIECE_BYTES) }]);
    const spies = [mock.method(zlib, 'inflateRawSync'), mock.method(Hash.prototype, 'update')];
    const writer = createSwarmArchive(swarmFormat.checker());
    const lister = new Lister(swarmFormat, { checker: writer.checker });
    const read = async () => {
      for await (const chunk of writer.stream as AsyncIterable<Buffer>) await lister.push(chunk);
    };
    await Promise.all([read(), writeArchive(writer, { volumes: [{ node: 'n', name: 'v', tar }] })]);
    await lister.finish();
    assert.ok(lister.listing());
    const passes = spies.map((spy) => {
      const sizes = spy.mock.calls.map((call) => Buffer.byteLength(call.arguments[0]));
      return Math.round(sizes.reduce((sum, size) => sum + size, 0) / tar.length);
    });
    assert.deepEqual(passes, [0, 2]);
  });

  describe('in a backup with three volumes of four pieces', () => {
    let tar: Buffer;
    let archive: Buffer;

    before(async () => {
      tar = await tarWith([{ name: 'photo', content: randomBytes(3 * PIECE_BYTES) }]);
      const volumes = ['a', 'b', 'c'].map((name) => ({ node: 'n', name, tar }));
      archive = await swarmArchive({ volumes });
    });

    function damagedIn(...pieces: string[]): Buffer {
      const copy = Buffer.from(archive);
      for (const { name, content } of membersOf(copy))
        if (pieces.some((piece) => name.includes(piece))) content.fill(0, 100, 200);
      return copy;
    }

    async function readSecond(bytes: Buffer, endsEarly = false): Promise<Buffer> {
      const chunks: Buffer[] = [];
      let hasEnded = false;
      const sink = {
        write: (chunk: Buffer) => void chunks.push(Buffer.from(chunk)),
        end: () => void (hasEnded = true),
      };
      await walkSwarmArchive(Readable.from([bytes]), {
        content: (folder) => (folder === 'volumes/n/b' ? sink : undefined),
        isDone: () => endsEarly && hasEnded,
      });
      return Buffer.concat(chunks);
    }

    function countUnpacking() {
      const here = mock.method(zlib, 'inflateRawSync').mock;
      const inBackground = mock.method(zlib, 'inflateRaw').mock;
      return () => ({ here: here.callCount(), inBackground: inBackground.callCount() });
    }

    it('unpack each piece on another thread for a verification', async () => {
      const counts = countUnpacking();
      assert.equal((await checkSwarmArchive(archive)).code, undefined);
      assert.deepEqual(counts(), { here: 0, inBackground: 12 });
    });

    it('unpack only the volume that is restored', async () => {
      const counts = countUnpacking();
      assert.ok((await readSecond(archive)).equals(tar));
      assert.deepEqual(counts(), { here: 4, inBackground: 0 });
    });

    it('notice damage in a skipped volume, unless the reader was done before it', async () => {
      const damaged = damagedIn('c/tar.000002');
      await assert.rejects(readSecond(damaged), { code: 'snapshot.badChecksum' });
      assert.ok((await readSecond(damaged, true)).equals(tar));
    });

    it('name the first damage, and count all before it', async () => {
      const damaged = damagedIn('a/tar.000002', 'a/tar.000003');
      for (const bytes of [damaged, damaged.subarray(0, 2.5 * PIECE_BYTES)]) {
        const { message, report } = await checkSwarmArchive(bytes);
        assert.equal(message, 'volumes/n/a/tar.000002.gz does not match its checksum.');
        assert.equal(report.identity.size, PIECE_BYTES);
      }
    });
  });

  it('store pieces that zlib reads, at each size near the end of a block', async () => {
    for (const size of [1, 0xfffe, 0xffff, 0x10000, 2 * 0xffff, PIECE_BYTES]) {
      const bytes = randomBytes(size);
      assert.ok(zlib.gunzipSync(Buffer.concat(await gzipPiece(bytes, false))).equals(bytes));
    }
  });

  it('compress only the text of a piece that also has random bytes, and do not copy those', async () => {
    const photo = randomBytes(PIECE_BYTES / 2);
    const text = Buffer.alloc(PIECE_BYTES / 4, 'a line of a log\n');
    const bytes = Buffer.concat([text, photo, text]);
    const parts = await gzipPiece(bytes, true);
    assert.ok(Buffer.concat(parts.filter(({ buffer }) => buffer === bytes.buffer)).equals(photo));
    assert.ok(Buffer.concat(parts).length < photo.length * 1.01);
    assert.ok(zlib.gunzipSync(Buffer.concat(parts)).equals(bytes));
  });
});
