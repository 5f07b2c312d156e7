import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  DeleteObjectCommand,
  ListObjectVersionsCommand,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import { ensureDebianPackage } from '../../../programs/debian';
import { temporaryFolder } from '../../../programs/folders';
import { noLog } from '../../../programs/log';
import { type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { keysEnvironment, s3ClientOf } from '../../../programs/storage/s3Server';
import { type LockedBucket, setUpLockedBucket } from '../../../support/lockedBucket';
import { followSheet, keyAnswers } from '../../../support/machines/followSheet';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { CliWorkspace } from '../support/cliWorkspace';
import { runPrinted } from '../support/docsCommands';

const PASSPHRASE = 'a passphrase that was kept elsewhere';
const portOf = (address: string) => Number(new URL(address).port);

describe('The day on which an intruder destroys all that the agent can reach', function () {
  this.timeout(400_000);
  const ends: (() => Promise<void>)[] = [];
  let folder: string;
  let consul: RunningConsul;
  let s3: RunningMinio;
  let locked: LockedBucket;
  let prod: Record<string, unknown>;
  let sheet: string;

  const set = (value: string) => consul.request('PUT', '/v1/kv/orders', { body: value });
  const get = async () => (await consul.request('GET', '/v1/kv/orders?raw')).body.toString();

  before(async () => {
    const temporary = await temporaryFolder('bad-day');
    folder = temporary.path;
    await ensureDebianPackage('rclone', 'rclone', noLog);
    [consul, s3] = await Promise.all([startConsul(), startMinio()]);
    ends.push(consul.stop, s3.stop, temporary.remove);
    locked = await setUpLockedBucket(s3);
    prod = {
      system: 'consul',
      address: consul.address,
      encryption: { passphrase: { env: 'PASSPHRASE' } },
      copies: [{ to: locked.address, lock: { for: '30d' } }],
      policy: { schedules: [{ interval: '1s', count: 10 }] },
    };
    const machine = new CliWorkspace(join(folder, 'machine'), {
      ...keysEnvironment(locked.keys.agent),
      PASSPHRASE,
    });
    await machine.configure({ prod });
    for (const value of ['of yesterday', 'of last night']) {
      await set(value);
      const { code, err } = await machine.run(['agent', '--once']);
      // The backup of the next second may be overdue when the run ends.
      assert.equal(code, /scheduled for \S+ was not made/.test(err) ? 4 : 0, err);
    }
    sheet = (await machine.run(['manage', 'sheet'])).out;

    await rm(join(machine.backupFolder, 'prod'), { recursive: true });
    await destroyCopies();
    await rm(machine.folder, { recursive: true });
  });
  after(async () => {
    for (const end of ends) await end();
  });
  beforeEach(() => set('destroyed'));

  /** With the agent's key: tries to delete each version, overwrites each file, and deletes the older backup's too. */
  async function destroyCopies(): Promise<void> {
    const client = s3ClientOf(s3.endpoint, locked.keys.agent);
    const Bucket = locked.bucket;
    const { Versions = [] } = await client.send(new ListObjectVersionsCommand({ Bucket }));
    const ofCopies = Versions.filter(({ Key }) => Key?.endsWith('/.configuration') === false);
    assert.equal(ofCopies.length, 4);
    for (const [at, { Key, VersionId, Size = 0 }] of ofCopies.entries()) {
      await assert.rejects(
        client.send(new DeleteObjectCommand({ Bucket, Key, VersionId })),
        /WORM/,
      );
      await client.send(new PutObjectCommand({ Bucket, Key, Body: randomBytes(Size) }));
      if (at < 2) await client.send(new DeleteObjectCommand({ Bucket, Key }));
    }
    client.destroy();
  }

  it('ends with a cluster that the program has restored from the older versions', async () => {
    const clean = new CliWorkspace(join(folder, 'clean'), {
      ...keysEnvironment(locked.keys.recovery),
      AWS_ENDPOINT_URL: s3.endpoint,
      PASSPHRASE,
    });
    await mkdir(clean.folder);
    await clean.configure({ prod });
    const restored = await clean.run(['restore', 'prod', '--no-safety-backup', '--yes']);
    assert.equal(restored.code, 0, restored.err);
    assert.equal(await get(), 'of last night');

    const printed = await runPrinted(
      clean,
      linesOf(printedBlock('docs/ransomware.md', 'After an attack')),
      { 'BUCKET/PREFIX': `${locked.bucket}/clusters` },
    );
    assert.equal(printed.match(/Someone has overwritten 2 copies/g)?.length, 2, printed);
    assert.match(printed, /prod: 2 backups downloaded/);
    const [older = ''] = (await readdir(join(clean.backupFolder, 'prod')))
      .filter((name) => name.endsWith('.gpg'))
      .sort();
    const again = await clean.run(['restore', older, '--no-safety-backup', '--yes']);
    assert.equal(again.code, 0, again.err);
    assert.equal(await get(), 'of yesterday');
  });

  it('ends with a cluster that was restored with only the printed sheet', async () => {
    const { out } = await followSheet(sheet, {
      folder,
      from: 's3://',
      usesVersions: true,
      passphrase: PASSPHRASE,
      answers: keyAnswers(locked.keys.recovery),
      programs: [consul.program],
      ports: [portOf(s3.endpoint), portOf(consul.address)],
    });
    assert.match(out, /STOP: Backups were deleted or overwritten/);
    assert.equal(await get(), 'of last night');
  });
});
