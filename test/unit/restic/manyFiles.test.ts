import assert from 'node:assert/strict';
import { latin1ToRaw, textToRaw } from '../../../src/core/util/fileName';
import { InodeMap } from '../../../src/restic/read/inPlace/inodeMap';
import {
  packEntries,
  unpackEntries,
  type SavedEntry,
} from '../../../src/restic/read/inPlace/packedEntries';

describe('What a restore remembers about each file', () => {
  const at = { repository: 'node1', snapshot: 'a', path: '/data' };
  const entry = (name: string, size: number, path = `/data/${name}`): SavedEntry => ({
    ...{
      name: latin1ToRaw(name),
      path,
      type: 'file',
      size,
      mode: 0o644,
      uid: 1,
      gid: 2,
      mtime: 3,
      ctime: 4,
    },
    ...{ inode: `5:${size}`, links: 6, link: textToRaw('target'), device: '7:8' },
  });

  it('is complete, and takes less than 12 bytes for a simple name', () => {
    const entries = Array.from({ length: 1000 }, (_, size) => entry(`uploads/${size}.jpg`, size));
    entries.push(entry('', 0, '/data'), entry('odd\xff', 0, '/data/odd\uFFFD'));
    const packed = packEntries(entries, at);
    assert.deepEqual(unpackEntries(packed, at), entries);
    assert.ok(packed.buffer.byteLength < 12_000, String(packed.length));
  });

  it('distinguishes devices, and inodes of 64 bits', () => {
    const inodes = ['1:11', '11:1', ':11', '1:1000000011', `1:${2n ** 63n}`, `1:${2n ** 63n + 1n}`];
    const map = new InodeMap();
    for (const count of [1, 2]) for (const inode of inodes) assert.equal(map.count(inode), count);
  });
});
