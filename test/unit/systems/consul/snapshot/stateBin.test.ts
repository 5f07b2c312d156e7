import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Crc64, StateBinChecker } from '../../../../../src/systems/consul/snapshot/stateBin';
import type { KeysQuery } from '../../../../../src/core/ports';
import type { KeyStats } from '../../../../../src/systems/consul/snapshot/keyStats';
import { toInspectJson } from '../../../../../src/systems/consul/snapshot/inspectOutput';
import { metaFor, metaJson, type TestMeta } from '../../../../support/snapshots/archives';
import { inspect } from '../../../../support/snapshots/inspect';
import { mixedRecords, stateBin } from '../../../../support/snapshots/records';

function crcOf(bytes: Buffer): string {
  const crc = new Crc64();
  crc.update(bytes);
  return crc.digest().toString('base64');
}

describe("a server's own Raft folder", () => {
  const state = stateBin(mixedRecords());
  let folder = '';
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'raft-'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  async function write(bytes: Buffer, meta: Partial<TestMeta> = {}): Promise<void> {
    await writeFile(join(folder, 'state.bin'), bytes);
    await writeFile(
      join(folder, 'meta.json'),
      metaJson(metaFor(state, { CRC: crcOf(state), ...meta })),
    );
  }

  const opened = (stats?: KeyStats) => new StateBinChecker(join(folder, 'state.bin'), stats);
  const read = async (keys?: KeysQuery) =>
    inspect([await readFile(join(folder, 'state.bin'))], keys, opened);

  it('is checked with the same CRC-64 as Go uses', () => {
    const crc = new Crc64();
    crc.update(Buffer.from('1234'));
    crc.update(Buffer.from('56789'));
    // The check value of CRC-64/XZ.
    assert.equal(crc.digest().toString('hex'), '995dc9bbdf1939fa');
    assert.equal(new Crc64().digest().toString('hex'), '0000000000000000');
  });

  it('is read like a snapshot', async () => {
    await write(state);
    const inspection = await read({ depth: 2, filter: '' });
    assert.equal(inspection.report.totalSize, state.length);
    assert.equal(inspection.report.counts.KVS, 5);
    assert.equal(inspection.keys?.totalCount, 5);
    assert.match(toInspectJson(inspection), /"Index": 42/);
  });

  it('is refused when the CRC, the size or the folder is wrong', async () => {
    const flipped = Buffer.from(state);
    flipped[300] = (flipped[300] ?? 0) ^ 1;
    await write(flipped);
    await assert.rejects(read(), { code: 'snapshot.badChecksum' });
    await write(state.subarray(0, -5));
    await assert.rejects(read(), { code: 'snapshot.sizeMismatch' });
    await write(state, { CRC: null, Version: 'x' as never });
    await assert.rejects(read(), { code: 'snapshot.badMeta' });
    await rm(join(folder, 'meta.json'));
    await assert.rejects(read(), { code: 'snapshot.notRaftFolder' });
  });

  it('reports its readable part if it is damaged', async () => {
    const flipped = Buffer.from(state);
    flipped.fill(0xc1, state.length - 300);
    await write(flipped);
    const checker = opened();
    await checker.push(flipped);
    await assert.rejects(checker.finish(), { code: 'snapshot.badChecksum' });
    assert.ok(((await checker.partial()).stats ?? []).length > 3);
  });

  it('of Nomad is refused as another product', async () => {
    await write(Buffer.from([0x80, 0, 0x80]), { Size: 3, CRC: null });
    await assert.rejects(read(), { code: 'snapshot.otherProduct' });
  });
});
