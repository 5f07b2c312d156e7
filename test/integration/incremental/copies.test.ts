import assert from 'node:assert/strict';
import { cp, mkdtemp, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  DeleteObjectCommand,
  GetObjectRetentionCommand,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { findBackupFiles } from '../../../src/runtime/reading/backupFiles';
import { filesInFolder, withStore } from '../../../src/restic/files';
import { openRepository } from '../../../src/restic/read/openRepository';
import { ensureDebianPackage } from '../../programs/debian';
import { noLog } from '../../programs/log';
import { allowAllBut, startMinio, type RunningMinio } from '../../programs/storage/minio';
import { keysEnvironment } from '../../programs/storage/s3Server';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { CopyCommands } from '../../support/copyCommands';
import { PASSPHRASE } from '../swarm/support/swarmFixture';
import { forwardInto } from './support/bucket';
import { IncrementalSite, NEVER, type MadeIncremental } from './support/incrementalSite';

describe('copies of incremental backups', function () {
  this.timeout(600_000);
  useQuickResticKeys();
  let environment: NodeJS.ProcessEnv;
  let site: IncrementalSite;
  let minio: RunningMinio;
  let commands: CopyCommands;
  let first: MadeIncremental;
  let second: MadeIncremental;
  let repository: string;

  const inSite = (...names: string[]) => join(site.fixture.folder, ...names);
  const bucket = (path: string) => `s3://${path}?endpoint=${minio.endpoint}`;
  const filesAt = (to: string, folder = 'prod') =>
    withStore(to, (store) => store.list(folder, NEVER));
  const packs = async () =>
    (await filesInFolder(inSite('vault')).list(`${repository}/data`, NEVER)).map(
      ({ name }) => name,
    );

  /** Puts the cluster's folder back to its state after a backup. */
  async function rewind(state: 'first' | 'second') {
    await rm(site.backups, { recursive: true, force: true });
    await cp(inSite(state), site.backups, { recursive: true });
  }

  /** Reads as all commands do, but the backup folder is gone. */
  async function readFrom(to: string, { ref, data }: MadeIncremental) {
    const lost = { ...ref, backupFolder: inSite('lost'), cluster: 'prod', locations: [to] };
    const source = await (await findBackupFiles(lost, commands.context)).any();
    const [content] = data.contents;
    assert.ok(source.openData && content);
    const reader = await source.openData(await site.readingOptions());
    return text(reader.dump({ ...content, path: `${content.path}/note` }, NEVER));
  }

  async function restic(backups: string, ...args: string[]) {
    const options = { ...(await site.readingOptions()), backups };
    const opened = await openRepository(basename(repository), options, NEVER);
    await opened.run(args, { purpose: 'test', signal: NEVER });
  }

  async function lockedBucket(name: string) {
    await minio.mc('mb', '--with-lock', `minio/${name}`);
    await minio.mc('retention', 'set', '--default', 'compliance', '1d', `minio/${name}`);
    return bucket(name);
  }

  before(async () => {
    await ensureDebianPackage('rclone', 'rclone', noLog);
    [site, minio] = await Promise.all([IncrementalSite.make(), startMinio()]);
    environment = { ...process.env };
    commands = new CopyCommands(inSite('vault'), { passphrase: PASSPHRASE });
    await site.inVolume(
      'data',
      'for i in $(seq 100); do head -c 100000 /dev/urandom > $i; done; printf one > note',
    );
    first = await site.backUp();
    await cp(site.backups, inSite('first'), { recursive: true });
    await site.inVolume('data', 'head -c 100000 /dev/urandom > 1; printf two > note');
    second = await site.backUp();
    await cp(site.backups, inSite('second'), { recursive: true });
    repository = `prod/restic/${first.data.repositories[0]?.name}`;
  });

  beforeEach(() => {
    Object.assign(process.env, minio.env, { RCLONE_CONFIG_NAS_TYPE: 'local' });
    return rewind('first');
  });

  after(async () => {
    for (const name of [...Object.keys(minio.env), 'RCLONE_CONFIG_NAS_TYPE'])
      Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, environment);
    await Promise.all([site.remove(), minio.stop()]);
  });

  for (const [kind, address] of Object.entries({
    folder: () => inSite('my usb'),
    bucket: () => bucket('backups/my copies'),
    'rclone remote': () => `rclone:nas:${inSite('my nas')}`,
  })) {
    it(`adds at most 2% to a ${kind} after a change of 1%, and reads from there`, async () => {
      const to = address();
      const size = async () => (await filesAt(to)).reduce((sum, { bytes }) => sum + bytes, 0);
      await commands.copy({ to });
      const before = await size();
      await rewind('second');
      assert.deepEqual((await commands.copy({ to })).copied, [second.ref.id]);
      assert.ok(before > 10e6 && (await size()) - before <= 200_000);
      assert.equal(await readFrom(to, second), 'two');
    });
  }

  it('keeps a pruned backup restorable for restic, and stays valid when its copy is deleted', async () => {
    const to = inSite('longer');
    await commands.copy({ to });
    await rewind('second');
    await commands.folder.remove(first.ref.id);
    const { snapshot, path } = first.data.contents[0] ?? assert.fail();
    await restic(site.backups, 'forget', snapshot, '--prune', '--max-unused=0');
    await commands.copy({ to });
    const target = await mkdtemp(inSite('restored'));
    await restic(join(to, 'prod'), 'restore', snapshot, '--verify', '--target', target);
    assert.equal(await readFile(join(target, path, 'note'), 'utf8'), 'one');
    assert.deepEqual((await commands.planRefill(to)).wanted, []);

    for (const end of ['', '.manifest.json']) await rm(join(to, 'prod', first.manifest.file + end));
    await commands.copy({ to });
    const left = (await filesAt(to, `${repository}/data`)).map(({ name }) => name);
    assert.deepEqual(left.sort(), (await packs()).sort());
    await restic(join(to, 'prod'), 'check', '--read-data');
  });

  it('refills lost and damaged files of a repository', async () => {
    const to = inSite('spare');
    await rewind('second');
    await commands.copy({ to });
    const [lost, cut, changed] = (await packs()).map((name) => inSite('vault', name));
    assert.ok(lost && cut && changed);
    await rm(lost);
    await truncate(cut, 10);
    await writeFile(changed, (await readFile(changed)).reverse());
    assert.equal((await commands.verify(second.ref.id))?.result, 'damaged');
    assert.deepEqual((await commands.refill(to)).failed, []);
    await restic(site.backups, 'check', '--read-data');
    for (const { manifest } of await commands.folder.list())
      assert.equal(manifest.verification?.result, 'ok');
  });

  it('extends the lock of old files, with a default retention and with its own lock', async () => {
    await minio.mc('mb', '--with-lock', 'minio/own');
    await lockedBucket('default');
    for (const [Bucket, setting] of [
      ['default', {}],
      ['own', { lock: { for: '30d' } }],
    ] as const) {
      const to = bucket(Bucket);
      const endOf = async (Key: string) =>
        (await minio.client.send(new GetObjectRetentionCommand({ Bucket, Key }))).Retention
          ?.RetainUntilDate ?? assert.fail(`${Key} has no lock`);
      await rewind('first');
      await commands.copy({ to });
      if (Bucket === 'default')
        await minio.mc('retention', 'set', '--default', 'compliance', '2d', 'minio/default');
      await rewind('second');
      await commands.copy({ to, ...setting });
      const end = await endOf(`prod/${second.manifest.file}`);
      const needed = (await filesAt(to, repository)).filter(
        ({ name }) => !/\/(lists|snapshots)\//.test(name),
      );
      assert.ok(needed.length > 6);
      for (const { name } of needed) assert.ok((await endOf(name)) >= end, name);
    }
  });

  it('restores and refills from the older versions of a locked bucket, and continues in that repository', async () => {
    const Bucket = 'attacked';
    const to = await lockedBucket(Bucket);
    await commands.copy({ to });
    for (const [at, { name: Key, bytes }] of (await filesAt(to, repository)).entries()) {
      if (at % 2 === 0) await minio.client.send(new DeleteObjectCommand({ Bucket, Key }));
      else
        await minio.client.send(new PutObjectCommand({ Bucket, Key, Body: Buffer.alloc(bytes) }));
    }
    await rm(site.backups, { recursive: true });
    assert.equal(await readFrom(to, first), 'one');
    await site.engine.docker('volume', 'rm', 'data');
    await site.fixture.restore({ ...first.ref, cluster: 'prod', locations: [to] }, site.cluster);
    assert.equal(await site.inVolume('data', 'cat note'), 'one');
    await rm(site.backups, { recursive: true, force: true });
    await site.inVolume('data', 'printf two > note');
    assert.deepEqual(await commands.refill(to), { refilled: [first.ref.id], failed: [] });
    const next = await site.backUp();
    assert.deepEqual(next.data.repositories, first.data.repositories);
    assert.ok(next.data.added < 200_000);
    await commands.copy({ to });
    assert.equal(await readFrom(to, first), 'one');
  });

  it('copies with a key that may only put and list, and sends lost files again', async () => {
    const to = await lockedBucket('upload');
    const keys = await minio.addKeys(
      allowAllBut(['s3:Get*', 's3:Delete*', 's3:PutObjectRetention']),
    );
    Object.assign(process.env, keysEnvironment(keys));
    await commands.copy({ to });
    await rewind('second');
    await commands.copy({ to });
    for (const Key of await packs())
      await minio.client.send(new DeleteObjectCommand({ Bucket: 'upload', Key }));
    await commands.copy({ to });
    Object.assign(process.env, minio.env);
    assert.deepEqual(await commands.states(to), ['intact', 'intact']);
    assert.deepEqual(await commands.verifyCopies(to), ['ok', 'ok']);
  });

  it('re-encrypts a copy, whose repository then has only the new password file', async () => {
    const to = inSite('reencrypted');
    await commands.copy({ to });
    const [old] = await filesAt(to, `${repository}/passwords`);
    const passphrase = 'another made-up passphrase';
    const cluster = {
      ...site.fixture.cluster(site.cluster),
      encryption: { kind: 'passphrase', passphrase } as const,
      decryption: { passphrase, previousPassphrases: [PASSPHRASE] },
    };
    const params = { cluster, targets: [{ to }], knownPassphrase: true };
    const { operations, context } = commands;
    const plan = await operations.planEncryption(params, context);
    assert.deepEqual((await operations.applyEncryption({ ...params, plan }, context)).left, []);
    assert.deepEqual(await commands.states(to), ['intact']);
    const passwords = await filesAt(to, `${repository}/passwords`);
    assert.deepEqual(
      passwords.map(({ name }) => name === old?.name),
      [false],
    );
  });

  it('copies a repository that is in a bucket, restores from the copy, and refills that bucket', async () => {
    const to = bucket('backups/from bucket');
    const stop = await forwardInto(site.engine, minio.endpoint);
    try {
      await rm(site.backups, { recursive: true });
      const address = bucket('backups/live');
      site.configure({ incremental: { repository: address } });
      const made = await site.backUp();
      await commands.copy({ to });
      await minio.mc('rm', '--recursive', '--force', 'minio/backups/live');
      assert.equal(await readFrom(to, made), 'two');
      await site.engine.docker('volume', 'rm', 'data');
      const { operations, context } = commands;
      const target = { source: made.ref, cluster: site.fixture.cluster(site.cluster) };
      const plan = await operations.planRestore({ ...target, safetyBackup: false }, context);
      await operations.restore({ ...target, plan }, context);
      assert.equal(await site.inVolume('data', 'cat note'), 'two');
      await rename(site.backups, inSite('gone'));
      assert.deepEqual((await commands.refill(to, address)).failed, []);
      const next = await site.backUp();
      assert.deepEqual(next.data.repositories, made.data.repositories);
    } finally {
      site.configure({});
      await stop();
    }
  });
});
