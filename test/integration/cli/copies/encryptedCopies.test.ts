import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningConsul } from '../../../programs/consul/server';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { allowAllBut, type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { filesWithSecret } from '../../../support/plantedSecret';
import { startWebhookReceiver } from '../../agent/support/webhookReceiver';
import { CliWorkspace } from '../support/cliWorkspace';
import { outputSchemas } from '../support/outputSchemas';

const SECRET = 'only-in-the-cluster';
const ENCRYPTED = { encryption: { passphrase: { env: 'PASSPHRASE' } } };
const PLAIN = { encryption: 'none' };

describe('The encryption of copies', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let s3: RunningMinio;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    folder = await temporaryFolder('encrypted-copies');
    [consul, s3] = await Promise.all([sharedConsul(), startMinio()]);
    await consul.request('PUT', '/v1/kv/password', { body: Buffer.from(SECRET) });
    await s3.mc('mb', '--with-lock', 'minio/locked');
  });
  after(async () => {
    await s3.stop();
    await folder.remove();
  });

  function workspace(name: string, bucketName = s3.bucket) {
    const env = { ...s3.env, PASSPHRASE: 'correct horse battery' };
    const at = new CliWorkspace(join(folder.path, name), env);
    const run = async (expected: number, ...args: string[]) => {
      const { code, out, err } = await at.run(args);
      assert.equal(code, expected, out + err);
      return out + err;
    };
    return {
      at,
      run,
      bucket: `s3://${bucketName}/${name}?endpoint=${s3.endpoint}`,
      disk: join(at.folder, 'disk'),
      configure: (fields: object) =>
        at.configure({ prod: { system: 'consul', address: consul.address, ...fields } }),
      backUp: async () => outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup,
      /** Returns the names of the backups' files in the bucket, and of the files with the secret. */
      async inBucket() {
        const mirror = join(at.folder, 'mirror');
        await rm(mirror, { recursive: true, force: true });
        await mkdir(mirror);
        await s3.mc('mirror', `minio/${bucketName}/${name}/`, mirror);
        const names = await readdir(mirror, { recursive: true });
        const files = names.filter((file) => /\.snap(\.gpg)?$/.test(file));
        return { files, readable: await filesWithSecret(SECRET, mirror) };
      },
    };
  }

  it('covers older backups, which stay as they are, and whose copies restore and verify', async () => {
    const { at, run, bucket, disk, configure, backUp, inBucket } = workspace('older');
    await configure({});
    const older = await backUp();
    await configure({ ...ENCRYPTED, copies: [bucket, disk] });
    await backUp();
    const first = await inBucket();
    assert.deepEqual([first.files.length, first.readable], [2, []]);
    assert.deepEqual(await filesWithSecret(SECRET, disk), []);
    assert.deepEqual(await filesWithSecret(SECRET, at.backupFolder), [
      join('prod', older.manifest.file),
    ]);

    assert.doesNotMatch(await run(0, 'manage', 'copy'), /[12] backups? copied|deleted/);
    assert.deepEqual(await inBucket(), first);
    assert.match(await run(0, 'status'), /prod +Restorable .* yes +2/);
    assert.equal((await run(0, 'verify', 'prod', '--copies')).match(/^OK/gm)?.length, 4);

    await Promise.all([rm(older.path), rm(`${older.path}.manifest.json`)]);
    assert.match(await run(0, 'cat', older.manifest.id, 'kv/password'), new RegExp(SECRET));
    await run(0, 'repair', 'prod', '--refill', '--yes');
    await configure(ENCRYPTED);
    assert.match(await run(0, 'cat', older.manifest.id, 'kv/password'), new RegExp(SECRET));
  });

  it('makes a damaged copy of an older backup again, and prunes it with the backup', async () => {
    const { run, disk, configure, backUp } = workspace('damaged');
    const copies = async () =>
      (await readdir(join(disk, 'prod'))).filter((name) => name.endsWith('.gpg'));
    await configure({});
    await backUp();
    await configure({ ...ENCRYPTED, copies: [disk] });
    await run(0, 'manage', 'copy');
    const [copy = ''] = await copies();
    const path = join(disk, 'prod', copy);
    await writeFile(path, (await readFile(path)).fill(1, 200, 210));
    assert.match(await run(3, 'verify', 'prod', '--copies'), /DAMAGED/i);
    assert.match(await run(0, 'manage', 'copy'), /1 backup copied/);
    assert.equal((await copies()).length, 1);
    await run(0, 'verify', 'prod', '--copies');
    await run(0, 'status');

    await configure({ ...ENCRYPTED, copies: [disk], policy: { manualCount: 1 } });
    const newer = await backUp();
    assert.deepEqual(await copies(), [newer.manifest.file]);
  });

  it('copies no older backup without the passphrase, or with a mistyped one', async () => {
    const { at, disk, configure, backUp } = workspace('mistyped');
    await configure({});
    await backUp();
    await configure(ENCRYPTED);
    const newer = await backUp();
    await configure({ ...ENCRYPTED, copies: [disk] });
    for (const PASSPHRASE of ['', 'correct horse batterz']) {
      const { code, out } = await at.run(['manage', 'copy'], { PASSPHRASE });
      assert.equal(code, 1);
      assert.match(out, /passphrase.*Unencrypted backups were not copied/);
      const names = await readdir(join(disk, 'prod'));
      const files = names.filter((name) => /\.snap(\.gpg)?$/.test(name));
      assert.deepEqual(files, [newer.manifest.file]);
    }
  });

  it('replaces the unencrypted copies at a location, and is at risk until then', async () => {
    const { run, bucket, configure, backUp, inBucket } = workspace('replaced');
    await configure({ ...PLAIN, copies: [bucket] });
    await backUp();
    assert.equal((await inBucket()).readable.length, 1);
    await run(0, 'status');
    await configure({ ...ENCRYPTED, copies: [bucket] });
    assert.match(await run(4, 'status'), /still has unencrypted copies/);
    await backUp();
    const { files, readable } = await inBucket();
    assert.deepEqual([files.length, readable], [2, []]);
    await run(0, 'status');
  });

  it('is at risk for the unencrypted copy of a deleted backup, until the printed command replaces it', async () => {
    const { run, bucket, configure, backUp, inBucket } = workspace('deleted');
    await configure({ ...PLAIN, copies: [bucket] });
    const deleted = await backUp();
    await configure({ ...ENCRYPTED });
    await backUp();
    await run(0, 'manage', 'delete', deleted.manifest.id, '--yes');
    await configure({ ...ENCRYPTED, copies: [bucket] });
    await run(0, 'manage', 'copy');
    const status = await run(4, 'status');
    assert.match(status, /prod +At risk .* no +1/);
    const [, command = ''] = /run\s+"cluster-backup\s+([^"]*--encrypt-again)/.exec(status) ?? [];
    await run(0, ...command.split(/\s+/), '--yes');
    assert.deepEqual((await inBucket()).readable, []);
    await run(0, 'status');
  });

  it('stays at risk while a lock keeps an unencrypted copy, and locks the encrypted one', async () => {
    const { run, bucket, configure, backUp, inBucket } = workspace('kept', 'locked');
    const copies = [{ to: bucket, lock: { for: '7d' } }];
    await configure({ ...PLAIN, copies });
    const older = await backUp();
    await configure({ ...ENCRYPTED, copies });
    await backUp();
    await run(4, 'manage', 'copy');
    assert.equal((await inBucket()).files.length, 3);
    assert.match(await run(4, 'status'), /still has unencrypted copies/);
    assert.match(await run(0, 'show', older.manifest.id), /locked\s+until/);
  });

  it('sends an older backup only once with a key that may not read', async () => {
    const { at, run, bucket, configure, backUp, inBucket } = workspace('blind');
    const { id, secret } = await s3.addKeys(allowAllBut(['s3:GetObject', 's3:DeleteObject']));
    Object.assign(at.env, { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret });
    await configure({});
    const older = await backUp();
    await configure({ ...ENCRYPTED, copies: [bucket] });
    await backUp();
    await run(0, 'manage', 'pin', older.manifest.id);
    await run(0, 'manage', 'copy');
    const { files, readable } = await inBucket();
    assert.deepEqual([files.length, readable], [2, []]);
    await run(0, 'status');
    Object.assign(at.env, s3.env);
    assert.equal((await run(0, 'verify', 'prod', '--copies')).match(/^OK/gm)?.length, 2);
  });

  it('must be decided before a bucket gets a backup', async () => {
    const receiver = await startWebhookReceiver();
    try {
      const { at, run, bucket, disk, configure } = workspace('undecided');
      const policy = { notices: [{ webhook: `${receiver.origin}/told` }] };
      const settings = { copies: [bucket, disk], policy };
      await configure(settings);
      const refusal = /not\s+copied\s+to\s+s3:[^]*"encryption":\s+"none"/;
      assert.match(await run(4, 'backup', 'prod'), refusal);
      assert.match(await run(3, 'manage', 'copy'), refusal);
      assert.match(await run(3, 'manage', 'copy', '--to', bucket), refusal);
      assert.match(await run(4, 'status'), refusal);
      assert.match(await run(4, 'verify', 'prod', '--copies'), /There are no copies/);
      assert.notEqual((await at.run(['agent', '--once'])).code, 0);
      assert.match(JSON.stringify(await receiver.event('/told', 'copyFailed')), /encryption/);
      assert.equal(await s3.mc('ls', '--recursive', `minio/${s3.bucket}/undecided`), '');
      assert.equal((await filesWithSecret(SECRET, disk)).length, 1);

      await configure({ ...settings, ...PLAIN });
      assert.match(await run(0, 'manage', 'copy'), /s3:.*1 backup copied/);
      await run(0, 'status');
    } finally {
      await receiver.close();
    }
  });
});
