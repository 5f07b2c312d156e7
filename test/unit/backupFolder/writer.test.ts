import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type FileHandle, open, readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { someManifest, temporaryBackupFolder } from './fixtures';

describe('writing a backup file', () => {
  let temporary: Awaited<ReturnType<typeof temporaryBackupFolder>>;
  beforeEach(async () => (temporary = await temporaryBackupFolder()));
  afterEach(() => temporary.remove());

  async function save(chunks: Buffer[]) {
    const manifest = someManifest();
    const writer = await temporary.backupFolder.create({
      ...manifest,
      created: new Date(),
      ending: '.snap',
    });
    try {
      for (const chunk of chunks) await writer.write(chunk);
      return await writer.commit({ ...manifest, sha256: {} });
    } finally {
      await writer.abort();
    }
  }

  /** Makes the first call of these methods fail on an open file. A disk, too, reports an error only once. */
  async function withDiskError(methods: (keyof FileHandle)[], run: () => Promise<void>) {
    const file = await open(process.execPath);
    const prototype = Object.getPrototypeOf(file) as Record<keyof FileHandle, unknown>;
    await file.close();
    const originals = Object.fromEntries(methods.map((name) => [name, prototype[name]]));
    const fail = () => {
      Object.assign(prototype, originals);
      return Promise.reject(Object.assign(new Error('i/o error'), { code: 'EIO' }));
    };
    for (const name of methods) prototype[name] = fail;
    await run().finally(() => Object.assign(prototype, originals));
  }

  const failures: [what: string, methods: (keyof FileHandle)[], sizes: number[]][] = [
    ['the last write', ['write', 'writev'], [10]],
    ['an earlier write', ['write', 'writev'], [10, 3_000_000, 10]],
    ['the sync', ['sync'], [10]],
  ];
  for (const [what, methods, sizes] of failures) {
    it(`stores no backup if ${what} fails`, async () => {
      // The first backup also creates the folders, with writes of their own.
      const folder = dirname((await save([randomBytes(10)])).path);
      const before = await readdir(folder);
      const chunks = sizes.map((size) => randomBytes(size));
      await withDiskError(methods, () => assert.rejects(save(chunks), /EIO/));
      assert.deepEqual(await readdir(folder), before);
    });
  }
});
