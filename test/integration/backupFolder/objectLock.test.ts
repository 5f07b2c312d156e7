import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectRetentionCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
} from '@aws-sdk/client-s3';
import { openCopies } from '../../../src/backupFolder/copies/openCopies';
import { lockFrom, type LockSetting } from '../../../src/core/model/copyLock';
import type { CopyStore } from '../../../src/core/ports';
import { temporaryFolder } from '../../programs/folders';
import { startMinio } from '../../programs/storage/minio';
import type { RunningS3 } from '../../programs/storage/s3Server';
import { startSeaweed } from '../../programs/storage/seaweed';
import { startFaultProxy } from '../../support/faultProxy';
import { testWritingAt } from '../../../src/runtime/storage/testWriting';

const DAY_MS = 86_400_000;
const GOVERNANCE: LockSetting = { for: '30d' };
const COMPLIANCE: LockSetting = {
  for: '30d',
  mode: 'compliance',
  confirm: 'nobody can delete copies for 30d',
};

for (const [title, start] of [
  ['MinIO', startMinio],
  ['SeaweedFS', startSeaweed],
] as const) {
  describe(`Object Lock on ${title}`, function () {
    this.timeout(240_000);
    const Bucket = 'locked';
    const { signal } = new AbortController();
    const stores: CopyStore[] = [];
    let s3: RunningS3;
    let folder: Awaited<ReturnType<typeof temporaryFolder>>;

    before(async () => {
      [s3, folder] = await Promise.all([start(), temporaryFolder('object-lock')]);
      Object.assign(process.env, s3.env);
      await s3.client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
    });
    after(async () => {
      for (const store of stores) store.close();
      for (const name of Object.keys(s3.env)) Reflect.deleteProperty(process.env, name);
      await Promise.all([s3.stop(), folder.remove()]);
    });

    const open = async (lock: LockSetting | undefined, bucket = Bucket) => {
      const store = await openCopies(`s3://${bucket}?endpoint=${s3.endpoint}`, undefined, lock);
      stores.push(store);
      return store;
    };
    const put = async (store: CopyStore, name: string, bytes = 100) => {
      const path = join(folder.path, 'file');
      const data = randomBytes(bytes);
      await writeFile(path, data);
      const sha256 = createHash('sha256').update(data).digest('hex');
      await store.put(name, { path, bytes, sha256 }, { signal, progress: () => undefined });
    };
    const ensure = async (store: CopyStore, name: string, setting: LockSetting) => {
      const wanted = lockFrom(setting, new Date());
      assert.ok(wanted !== undefined);
      return store.ensureLock?.(name, wanted, signal);
    };
    /** Returns the mode and the remaining days, as the server reports them. */
    const lockOf = async (Key: string) => {
      const { Retention } = await s3.client.send(new GetObjectRetentionCommand({ Bucket, Key }));
      const days = (Number(Retention?.RetainUntilDate) - Date.now()) / DAY_MS;
      return `${Retention?.Mode} ${Math.round(days)}`;
    };

    for (const [mode, setting] of Object.entries({ GOVERNANCE, COMPLIANCE })) {
      it(`locks small, large, rewritten and moved files: ${mode}`, async () => {
        const store = await open(setting);
        await put(store, `${mode}/small`);
        await put(store, `${mode}/large`, 9 << 20);
        await store.write(`${mode}/manifest`, '1', signal);
        await store.write(`${mode}/manifest`, '2', signal);
        await put(await open(undefined), `${mode}/old`);
        await store.move?.(`${mode}/old`, `${mode}/moved`, signal);
        for (const Key of ['small', 'large', 'manifest', 'moved'].map((one) => `${mode}/${one}`)) {
          assert.equal(await lockOf(Key), `${mode} 30`, Key);
          assert.equal((await ensure(store, Key, setting))?.mode, mode.toLowerCase());
          const { VersionId } = await s3.client.send(new HeadObjectCommand({ Bucket, Key }));
          await assert.rejects(s3.client.send(new DeleteObjectCommand({ Bucket, Key, VersionId })));
        }
      });
    }

    it("passes a schedule's test, which leaves no file", async () => {
      const to = `s3://${Bucket}/tested?endpoint=${s3.endpoint}`;
      await testWritingAt({ to, lock: COMPLIANCE }, 'prod', signal);
      const { Contents = [] } = await s3.client.send(
        new ListObjectsV2Command({ Bucket, Prefix: 'tested/' }),
      );
      assert.deepEqual(Contents, []);
    });

    it('warns about governance mode only where it is known to be weak', async () => {
      const ruleOf = async (lock: LockSetting) => (await open(lock)).rule?.(signal);
      assert.equal((await ruleOf(GOVERNANCE))?.startsWith('On MinIO') ?? false, title === 'MinIO');
      assert.equal(await ruleOf(COMPLIANCE), undefined);
    });

    it('locks a file whose upload was started without a lock', async () => {
      await s3.client.send(new CreateMultipartUploadCommand({ Bucket, Key: 'resumed' }));
      const store = await open(GOVERNANCE);
      await put(store, 'resumed', 9 << 20);
      await ensure(store, 'resumed', GOVERNANCE);
      assert.equal(await lockOf('resumed'), 'GOVERNANCE 30');
    });

    it('extends a lock in its mode, never shortens one, and needs a confirmation to extend compliance mode', async () => {
      const store = await open({ for: '2d' });
      await put(store, 'short');
      assert.equal((await ensure(store, 'short', COMPLIANCE))?.mode, 'governance');
      await ensure(store, 'short', { for: '1d' });
      assert.equal(await lockOf('short'), 'GOVERNANCE 30');
      await put(await open(COMPLIANCE), 'strict');
      const unconfirmed = ensure(store, 'strict', { for: '1y', mode: 'compliance' });
      await assert.rejects(unconfirmed, { code: 'copies.notLocked' });
      assert.equal(await lockOf('strict'), 'COMPLIANCE 30');
    });

    it('claims no lock that the service has ignored', async () => {
      const proxy = await startFaultProxy(s3.endpoint);
      const store = await openCopies(`s3://${Bucket}?endpoint=${proxy.address}`);
      try {
        await put(store, 'ignored');
        for (const [method, body] of [
          ['PUT', ''],
          ['GET', 'the file itself'],
        ] as const) {
          proxy.inject(
            { kind: 'answer', status: 200, body },
            { when: (one, path) => one === method && path.includes('retention') },
          );
          await assert.rejects(ensure(store, 'ignored', GOVERNANCE), { code: 'copies.notLocked' });
        }
      } finally {
        store.close();
        await proxy.close();
      }
    });

    it('stores a file in a bucket without Object Lock, and says that it is not locked', async () => {
      const store = await open(GOVERNANCE, s3.bucket);
      await put(store, 'small');
      await put(store, 'large', 9 << 20);
      for (const name of ['small', 'large']) {
        await assert.rejects(ensure(store, name, GOVERNANCE), {
          code: 'copies.notLocked',
          message: /has no Object Lock/,
        });
      }
      assert.equal((await store.list('', signal)).length, 2);
    });
  });
}
