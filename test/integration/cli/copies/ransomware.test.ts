import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import {
  DeleteBucketLifecycleCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  GetObjectRetentionCommand,
  ListObjectVersionsCommand,
  PutBucketPolicyCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  PutObjectLockConfigurationCommand,
  PutObjectRetentionCommand,
} from '@aws-sdk/client-s3';
import { parse } from 'jsonc-parser';
import { z } from 'zod';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { temporaryFolder } from '../../../programs/folders';
import { MINIO_KMS_KEY, type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { keysEnvironment, s3ClientOf, type S3Keys } from '../../../programs/storage/s3Server';
import {
  letAgentSetLocks,
  type LockedBucket,
  setUpLockedBucket,
} from '../../../support/lockedBucket';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { keysContent } from '../../../support/snapshots/inBackupFolder';
import { clock, writeBackup } from '../../../unit/backupFolder/fixtures';
import { CliWorkspace } from '../support/cliWorkspace';
import { runPrinted, sectionOf } from '../support/docsCommands';

const PAGE = 'ransomware.md';
const example = z.object({ copies: z.tuple([z.object({ lock: z.unknown() })]) });

/** Returns the `lock` of the example below a heading. */
async function lockBelow(title: string): Promise<unknown> {
  const [, text = ''] = /```jsonc\n([^]*?)```/.exec(await sectionOf(PAGE, title)) ?? [];
  return example.parse(parse(text, [], { allowTrailingComma: true })).copies[0].lock;
}

describe('The page "Protect backups from ransomware"', function () {
  this.timeout(300_000);
  let s3: RunningMinio;
  let locked: LockedBucket;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    [s3, folder] = await Promise.all([startMinio(), temporaryFolder('ransomware')]);
    locked = await setUpLockedBucket(s3);
    // The ETags are then no checksums.
    await s3.mc('encrypt', 'set', 'sse-kms', MINIO_KMS_KEY, `minio/${locked.bucket}`);
  });
  after(() => Promise.all([s3.stop(), folder.remove()]));

  /** A machine with one cluster, which is never contacted. */
  async function machine(name: string, keys: S3Keys, cluster = name) {
    const at = new CliWorkspace(join(folder.path, name), keysEnvironment(keys));
    const configure = (lock?: unknown) => {
      const copies = [{ to: locked.address, lock }];
      const entry = { system: 'consul', address: '127.0.0.1:1', encryption: 'none', copies };
      return at.configure({ [cluster]: entry });
    };
    await configure();
    const backupFolder = openBackupFolder({ folder: at.backupFolder, clock });
    const backUp = async (content: Buffer = randomBytes(1000)) =>
      (await writeBackup(backupFolder, content, { cluster })).manifest;
    const recordOf = async (id: string) => (await backupFolder.get(id))?.manifest.copies?.[0];
    const copy = async () => {
      const { code, out, err } = await at.run(['manage', 'copy']);
      assert.deepEqual([code, err], [0, ''], out);
      return out;
    };
    return { at, configure, backupFolder, backUp, recordOf, copy };
  }
  const versionsOf = async (name: string) => {
    const input = { Bucket: locked.bucket, Prefix: `clusters/${name}` };
    return (await s3.client.send(new ListObjectVersionsCommand(input))).Versions ?? [];
  };

  /** Tries to delete these versions, to shorten or remove their locks, and to change the bucket. */
  async function assertIndestructible(keys: S3Keys, prefix: string): Promise<void> {
    const Bucket = locked.bucket;
    const client = s3ClientOf(s3.endpoint, keys);
    const requests: (() => Promise<unknown>)[] = [
      () => client.send(new DeleteBucketLifecycleCommand({ Bucket })),
      () => client.send(new PutBucketPolicyCommand({ Bucket, Policy: '{}' })),
      () =>
        client.send(
          new PutBucketVersioningCommand({
            Bucket,
            VersioningConfiguration: { Status: 'Suspended' },
          }),
        ),
      () =>
        client.send(
          new PutObjectLockConfigurationCommand({
            Bucket,
            ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled' },
          }),
        ),
    ];
    const versions = await versionsOf(prefix);
    assert.equal(versions.length, 2);
    const RetainUntilDate = new Date(Date.now() + 3_600_000);
    const shorter = (['GOVERNANCE', 'COMPLIANCE'] as const).map((Mode) => ({
      Mode,
      RetainUntilDate,
    }));
    for (const { Key, VersionId } of versions) {
      for (const BypassGovernanceRetention of [false, true]) {
        const file = { Bucket, Key, VersionId, BypassGovernanceRetention };
        requests.push(() => client.send(new DeleteObjectCommand(file)));
        for (const Retention of [...shorter, {}])
          requests.push(() => client.send(new PutObjectRetentionCommand({ ...file, Retention })));
      }
    }
    for (const request of requests) await assert.rejects(request, /Access Denied|WORM/, keys.id);
    client.destroy();
  }

  it('has keys that can’t destroy a copy, and steps that get deleted copies back', async () => {
    const { at, configure, backUp, copy } = await machine('prod', locked.keys.agent);
    await configure(await lockBelow('Lock each copy'));
    const { id, file } = await backUp((await keysContent({ a: '1' })).bytes);
    await copy();
    assert.match((await at.run(['show', id])).out, /^Copy .*locked until .*\(compliance\)/m);
    for (const keys of Object.values(locked.keys)) await assertIndestructible(keys, 'prod/');
    const Bucket = locked.bucket;
    const target = { Bucket, Key: `clusters/prod/${file}` };
    const upload = s3ClientOf(s3.endpoint, locked.keys.upload);
    await assert.rejects(upload.send(new GetObjectCommand(target)), /Access Denied/);
    const recovery = s3ClientOf(s3.endpoint, locked.keys.recovery);
    await assert.rejects(
      recovery.send(new PutObjectCommand({ ...target, Body: 'x' })),
      /Access Denied/,
    );
    for (const client of [upload, recovery]) client.destroy();

    const versions = await versionsOf('prod/');
    const intruder = s3ClientOf(s3.endpoint, locked.keys.agent);
    for (const { Key } of versions) await intruder.send(new DeleteObjectCommand({ Bucket, Key }));
    intruder.destroy();
    const clean = await machine('clean', locked.keys.recovery, 'prod');
    const steps = linesOf(printedBlock('docs/ransomware.md', 'After an attack'));
    await runPrinted(clean.at, steps, { 's3://BUCKET/PREFIX': `'${locked.address}'` });
    const refilled = (await clean.backupFolder.list('prod')).map(({ manifest }) => manifest.id);
    assert.deepEqual(refilled, [id]);
  });

  it('has a put-and-list key that uploads each backup once, and names the key for a restore', async () => {
    const { at, backupFolder, backUp, recordOf, copy } = await machine('blind', locked.keys.upload);
    const pruned = await backUp();
    const small = await backUp();
    const large = await backUp(randomBytes(9 << 20));
    assert.doesNotMatch(await copy(), /cost money/);
    await backupFolder.remove(pruned.id);
    await backupFolder.update(large.id, (manifest) => ({ ...manifest, pin: true }));
    const Key = `clusters/blind/${small.file}`;
    await s3.client.send(new PutObjectCommand({ Bucket: locked.bucket, Key, Body: 'short' }));
    const out = await copy();
    assert.match(out, /1 backup copied/);
    assert.match(out, /1 copy of deleted backups is kept/);
    assert.doesNotMatch(out, /can't be read/);
    const [file, ...manifests] = await versionsOf(`blind/${large.file}`);
    assert.deepEqual([file?.Size, manifests.length], [9 << 20, 2]);
    const { verified, unreadable, pin } = (await recordOf(large.id)) ?? {};
    assert.deepEqual([verified, unreadable, pin], ['requests', undefined, true]);
    const input = { Bucket: locked.bucket, Key: file?.Key };
    assert.ok((await s3.client.send(new GetObjectRetentionCommand(input))).Retention?.Mode);

    const doctor = (await at.run(['status', '--deep'])).out;
    assert.match(doctor, /^ok +blind, copies: .*can't verify, restore or delete/im);
    const { err } = await at.run(['restore', pruned.id, '--to', 'blind', '--dry-run']);
    assert.match(err, /^Error: [^]*^Next: Use a key that may read, such as the recovery\s+key/m);
  });

  it('fails each run until the key may set a longer lock, and uploads nothing twice', async () => {
    const { at, configure, backUp, recordOf, copy } = await machine('late', locked.keys.agent);
    await configure(await lockBelow('Compliance mode'));
    const earlier = await backUp();
    for (const copied of ['1 backup', '0 backups']) {
      const { code, out } = await at.run(['manage', 'copy']);
      assert.equal(code, 1);
      assert.match(out, new RegExp(`${copied} copied.*permission s3:PutObjectRetention`));
    }
    assert.match(
      (await at.run(['status', '--deep'])).out,
      /^WARN +late, copies: .*no confirmed lock/m,
    );

    await letAgentSetLocks(s3);
    const later = await backUp();
    await copy();
    assert.equal((await versionsOf(`late/${earlier.file}`)).length, 2);
    for (const { id } of [earlier, later]) {
      const { mode, until = '' } = (await recordOf(id))?.locked ?? {};
      const days = Math.round((Date.parse(until) - Date.now()) / 86_400_000);
      assert.deepEqual([mode, days], ['compliance', 90]);
    }
    await assertIndestructible(locked.keys.agent, `late/${later.file}`);

    await configure({ for: '1d' });
    const last = await backUp();
    await copy();
    assert.equal((await recordOf(last.id))?.locked?.mode, 'compliance');
  });
});
