import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectVersionsCommand,
  PutObjectCommand,
  PutObjectLockConfigurationCommand,
  PutObjectRetentionCommand,
} from '@aws-sdk/client-s3';
import { ulid } from 'ulid';
import type { LocalBackupFolder } from '../../../src/backupFolder/backupFolder';
import { copiesReader } from '../../../src/backupFolder/copies/copiesReader';
import { listCopies } from '../../../src/backupFolder/copies/listCopies';
import { openCopies } from '../../../src/backupFolder/copies/openCopies';
import type { FolderRetention } from '../../../src/core/config/policy';
import type { BackupFile } from '../../../src/core/model/model';
import { copyBackups } from '../../../src/core/operations/copy/copyBackups';
import { AS_STORED } from '../../../src/core/ports';
import { startMinio } from '../../programs/storage/minio';
import type { RunningS3 } from '../../programs/storage/s3Server';
import { startSeaweed } from '../../programs/storage/seaweed';
import { waitFor } from '../../programs/wait';
import { someManifest, temporaryBackupFolder } from '../../unit/backupFolder/fixtures';
import { coreContext } from '../../unit/core/mocks';

const MANIFEST = '.manifest.json';

for (const [server, start] of Object.entries({ MinIO: startMinio, SeaweedFS: startSeaweed })) {
  describe(`Copies in a locked bucket of ${server}`, function () {
    this.timeout(180_000);
    const environment = { ...process.env };
    const Bucket = 'locked';
    let s3: RunningS3;
    let backupFolder: LocalBackupFolder;
    let remove: () => Promise<void>;
    let prefix: string;
    const address = () => `s3://${Bucket}/${prefix}?endpoint=${s3.endpoint}`;

    before(async () => {
      s3 = await start();
      Object.assign(process.env, s3.env);
      await s3.client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
      const Rule = { DefaultRetention: { Mode: 'GOVERNANCE', Days: 30 } } as const;
      const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const;
      await s3.client.send(
        new PutObjectLockConfigurationCommand({ Bucket, ObjectLockConfiguration }),
      );
    });
    after(async () => {
      for (const name of Object.keys(s3.env)) Reflect.deleteProperty(process.env, name);
      Object.assign(process.env, environment);
      await s3.stop();
    });
    beforeEach(async () => {
      ({ backupFolder, remove } = await temporaryBackupFolder());
      prefix = ulid();
    });
    afterEach(() => remove());

    async function make(day: number): Promise<BackupFile> {
      const created = new Date(Date.now() - day * 86_400_000);
      const manifest = someManifest('prod', created, ulid(created.getTime()));
      const writer = await backupFolder.create({ ...manifest, created, ending: '.snap' });
      await writer.write(Buffer.from(`day ${day}`));
      const verification = { at: created.toISOString(), by: '0', result: 'ok' } as const;
      return writer.commit({ ...manifest, verification, sha256: { content: AS_STORED } });
    }

    async function copy(policy?: FolderRetention) {
      const [report] =
        (await copyBackups(
          {
            backupFolder,
            cluster: 'prod',
            policy,
            targets: [{ to: address() }],
            open: (to) => openCopies(to),
            list: (store, { to, folders }, { signal }) =>
              listCopies(store, { address: to, folders, signal }),
          },
          { ...coreContext(), clock: { now: () => new Date() } },
        )) ?? [];
      assert.ok(report);
      assert.equal(report.error, undefined);
      return report;
    }

    /** Returns what a new machine reads: the content of each copy, oldest first, and the warnings. */
    async function recover() {
      const store = await openCopies(address());
      const warnings: string[] = [];
      const log = { ...coreContext().log, warn: (text: string) => void warnings.push(text) };
      const location = copiesReader(store, address(), log);
      const files = (await location.list('prod')).reverse();
      const contents = await Promise.all(
        files.map(async (file) => String(await buffer(await location.read(file)))),
      );
      store.close();
      return { contents, hidden: files.map(({ hidden }) => hidden?.how), files, warnings };
    }

    const keyOf = ({ manifest }: BackupFile, suffix = '') => ({
      Bucket,
      Key: `${prefix}/prod/${manifest.file}${suffix}`,
    });
    const put = (file: BackupFile, suffix: string, Body: string) =>
      s3.client.send(new PutObjectCommand({ ...keyOf(file, suffix), Body }));
    const hide = (file: BackupFile, suffix: string) =>
      s3.client.send(new DeleteObjectCommand(keyOf(file, suffix)));
    const manifestOf = async (file: BackupFile) =>
      (await (
        await s3.client.send(new GetObjectCommand(keyOf(file, MANIFEST)))
      ).Body?.transformToString()) ?? '';
    const versions = () =>
      s3.client.send(new ListObjectVersionsCommand({ Bucket, Prefix: prefix }));

    it('are read from their hidden versions whatever was done to them, and are made again', async () => {
      const forge = async (file: BackupFile) => {
        const sha256 = createHash('sha256').update('other').digest('hex');
        const text = (await manifestOf(file)).replaceAll(file.manifest.sha256.stored, sha256);
        await put(file, '', 'other');
        await put(file, MANIFEST, text);
      };
      const claimDamage = async (file: BackupFile) =>
        put(file, MANIFEST, (await manifestOf(file)).replace('"ok"', '"damaged"'));
      const attacks: [string | undefined, (file: BackupFile) => Promise<unknown>][] = [
        ['deleted', (file) => hide(file, '').then(() => hide(file, MANIFEST))],
        ['deleted', (file) => hide(file, MANIFEST)],
        [
          'overwritten',
          (file) => put(file, '', 'Pay us.').then(() => put(file, MANIFEST, 'Pay us.')),
        ],
        ['overwritten', (file) => put(file, '', '12345').then(() => put(file, '', '54321'))],
        ['overwritten', forge],
        [undefined, claimDamage],
      ];
      const files: BackupFile[] = [];
      for (const at of attacks.keys()) files.push(await make(9 - at));
      await copy();
      // SeaweedFS has times in whole seconds, as Amazon does.
      const second = Math.floor(Date.now() / 1000);
      await waitFor('the next second', () => Date.now() >= (second + 1) * 1000 || undefined, {
        timeoutMs: 60_000,
      });
      for (const [at, file] of files.entries()) await attacks[at]?.[1](file);

      const contents = files.map((_, at) => `day ${9 - at}`);
      const found = await recover();
      assert.deepEqual([found.contents, found.hidden], [contents, attacks.map(([how]) => how)]);
      assert.ok(found.files.every(({ manifest }) => manifest.verification?.result === 'ok'));
      assert.match(found.warnings.join(), /^Someone has deleted or overwritten 5 copies/);

      const { defects = [] } = await copy();
      assert.deepEqual(
        defects.reverse().map(({ cause, repaired }) => repaired && cause),
        attacks.flatMap(([how]) => how ?? []),
      );
      const repaired = await recover();
      assert.deepEqual([repaired.contents, repaired.warnings], [contents, []]);
      assert.deepEqual((await copy()).copied, []);
    });

    it('stay visible when they expire, and are deleted with all versions when their lock ends', async () => {
      const [hidden, old] = [await make(3), await make(2), await make(1)];
      await copy();
      await hide(hidden, '');
      for (const { manifest } of [hidden, old]) await backupFolder.remove(manifest.id);
      const ids = [hidden.manifest.id, old.manifest.id];
      const { removed, notRemoved, defects, rule } = await copy({ manualCount: 1 });
      assert.deepEqual([removed, notRemoved?.ids, defects], [[], ids, undefined]);
      assert.match(notRemoved?.error.message ?? '', /is locked until \d{4}-/);
      assert.doesNotMatch(rule ?? '', /cost money/);
      assert.deepEqual((await recover()).hidden, ['deleted', undefined, undefined]);

      const end = Math.ceil(Date.now() / 1000) * 1000 + 3000;
      for (const { Key, VersionId } of (await versions()).Versions ?? []) {
        const Retention = {
          Mode: 'GOVERNANCE',
          RetainUntilDate: new Date(Math.max(end, Date.now() + 3000)),
        } as const;
        await s3.client.send(
          new PutObjectRetentionCommand({
            Bucket,
            Key,
            VersionId,
            Retention,
            BypassGovernanceRetention: true,
          }),
        );
      }
      await waitFor(
        'the locks to end',
        async () => {
          await copy({ manualCount: 1 });
          const { Versions = [], DeleteMarkers = [] } = await versions();
          return Versions.length + DeleteMarkers.length === 2 || undefined;
        },
        { timeoutMs: 120_000, everyMs: 1_500 },
      );
      assert.deepEqual((await recover()).contents, ['day 1']);
    });
  });
}
