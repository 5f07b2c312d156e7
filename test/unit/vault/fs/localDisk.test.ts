import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { POOL_BUFFER_BYTES } from '../../../../src/core/util/bufferPool';
import { isOnLocalDisk } from '../../../../src/vault/fs/localDisk';
import { readAll, sha256, someManifest, temporaryVault } from '../fixtures';

describe('the blocks of a backup', () => {
  const { platform } = process;
  const pretend = (value: string) => Object.defineProperty(process, 'platform', { value });
  afterEach(() => pretend(platform));

  // Only Linux reports whether a disk is local. On other systems, and for shares, threads read and write.
  for (const system of ['linux', 'darwin']) {
    it(`come back as they were written, as on ${system}`, async () => {
      const { vault, folder, remove } = await temporaryVault();
      try {
        pretend(system);
        if (platform === 'linux') assert.equal(await isOnLocalDisk('/dev/shm'), system === 'linux');
        const content = Buffer.from(
          Array.from({ length: 5 * POOL_BUFFER_BYTES + 7 }, (_, at) => at % 253),
        );
        const manifest = someManifest();
        const writer = await vault.create({ ...manifest, created: new Date(), ending: '.snap' });
        for (let from = 0, length = 1; from < content.length; from += length, length *= 7) {
          await writer.write(content.subarray(from, from + length));
        }
        const backup = await writer.commit({ ...manifest, sha256: {} });
        assert.equal(backup.manifest.sha256.stored, sha256(content));
        assert.ok((await readAll(await vault.read(backup))).equals(content), folder);
      } finally {
        await remove();
      }
    });
  }

  it('are no backup where the disk could not keep all, though it says so only once', async () => {
    const { vault, remove } = await temporaryVault();
    const file = await open(process.execPath);
    const kind = Object.getPrototypeOf(file) as Pick<FileHandle, 'sync' | 'datasync'>;
    const { sync, datasync } = kind;
    await file.close();
    let isTold = false;
    const failing = function (this: FileHandle): Promise<void> {
      if (isTold) return sync.call(this);
      isTold = true;
      return Promise.reject(Object.assign(new Error('i/o error'), { code: 'EIO' }));
    };
    try {
      const manifest = someManifest();
      const writer = await vault.create({ ...manifest, created: new Date(), ending: '.snap' });
      Object.assign(kind, { sync: failing, datasync: failing });
      const some = Buffer.alloc(80 << 20);
      await assert.rejects(
        writer.write(some).then(() => writer.commit({ ...manifest, sha256: {} })),
        /EIO/,
      );
      assert.deepEqual(await vault.list('prod'), []);
    } finally {
      Object.assign(kind, { sync, datasync });
      await remove();
    }
  });
});
