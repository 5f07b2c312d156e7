import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { consulFormat } from '../../../../../../src/systems/consul/snapshotFormat';
import { expectError } from '../../../../../support/expectError';
import { metaFor, metaJson, snapOf, tarHeader } from '../../../../../support/snapshots/archives';
import { inspect } from '../../../../../support/snapshots/inspect';
import { encodeRecord, kv, stateBin } from '../../../../../support/snapshots/records';

describe('the streaming checker of a snapshot', () => {
  let snap: Buffer = Buffer.alloc(0);
  before(async () => {
    const records = Array.from({ length: 3000 }, (_, i) => kv(`k/${i}`, randomBytes(1000)));
    snap = await snapOf(stateBin(records));
  });

  it('applies backpressure instead of filling memory', async () => {
    const checker = consulFormat.checker();
    const pushing = checker.push(snap);
    let done = false;
    void pushing.then(() => (done = true));
    await Promise.resolve();
    assert.equal(done, false);
    await pushing;
    await checker.finish();
    checker.destroy();
  });

  it('refuses more bytes after a failure, and may be destroyed at any time', async () => {
    const checker = consulFormat.checker();
    await assert.rejects(
      (async () => {
        for (let i = 0; i < 100; i++) await checker.push(Buffer.from('no snapshot at all'));
        await checker.finish();
      })(),
      { code: 'snapshot.notGzip' },
    );
    await assert.rejects(checker.push(Buffer.from('x')), { code: 'snapshot.notGzip' });
    checker.destroy();

    const other = consulFormat.checker();
    const pushing = other.push(snap);
    other.destroy();
    await assert.rejects(pushing, { code: 'core.cancelled' });
    await assert.rejects(other.finish(), { code: 'core.cancelled' });
  });

  it('uses little memory even for highly compressed data', async () => {
    // 272 MB of empty values in half a megabyte, as a store of zeros gives them.
    const record = encodeRecord(kv('k', Buffer.alloc(500_000)));
    const block = Buffer.concat(Array.from({ length: 16 }, () => record));
    const packedBlock = gzipSync(block);
    const blocks = Array.from({ length: 34 }, () => packedBlock);
    const start = stateBin([]);
    const size = start.length + blocks.length * block.length;
    const hash = createHash('sha256').update(start);
    blocks.forEach(() => hash.update(block));
    const meta = metaJson(metaFor(start, { Size: size }));
    const sums = Buffer.from(
      `${createHash('sha256').update(meta).digest('hex')}  meta.json\n${hash.digest('hex')}  state.bin\n`,
    );
    const padding = (length: number) => Buffer.alloc((512 - (length % 512)) % 512);
    const member = async (name: string, content: Buffer) =>
      Buffer.concat([await tarHeader(name, content.length), content, padding(content.length)]);
    const stream = [
      gzipSync(
        Buffer.concat([await member('meta.json', meta), await tarHeader('state.bin', size), start]),
      ),
      ...blocks,
      gzipSync(
        Buffer.concat([padding(size), await member('SHA256SUMS', sums), Buffer.alloc(1024)]),
      ),
    ];
    const before = process.memoryUsage().rss;
    const { report } = await inspect(stream);
    assert.equal(report.counts['KVS'], blocks.length * 16);
    assert.ok(process.memoryUsage().rss - before < 150 * 1024 ** 2);
  });

  it('advises decompressing a snapshot that was compressed twice', async () => {
    const error = await expectError(inspect([gzipSync(snap)]), 'snapshot.notGzip');
    assert.match(error.next, /Decompress it once/);
  });
});
