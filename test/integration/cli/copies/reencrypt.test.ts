import assert from 'node:assert/strict';
import { copyFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import { listCopies } from '../../../../src/backupFolder/copies/listCopies';
import { openCopies } from '../../../../src/backupFolder/copies/openCopies';
import { sharedConsul } from '../../../programs/consul/shared';
import type { RunningConsul } from '../../../programs/consul/server';
import { temporaryFolder } from '../../../programs/folders';
import { allowAllBut, type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { waitFor } from '../../../programs/wait';
import { startFaultProxy } from '../../../support/faultProxy';
import { type Programs, startPrograms } from '../../gpg/programs';
import { CliWorkspace } from '../support/cliWorkspace';
import { outputSchemas } from '../support/outputSchemas';

const PASSPHRASE = 'correct horse battery';
const ENCRYPT = ['manage', 'passphrase', 'prod', '--encrypt-again', '--yes'];
const WITH_PASSPHRASE = { passphrase: { env: 'PASSPHRASE' } };
const { signal } = new AbortController();

const resultSchema = z.object({
  encryptedAgain: z.array(z.string()),
  left: z.array(
    z.object({
      file: z.string().optional(),
      at: z.string(),
      encryption: z.string(),
      reason: z.string(),
    }),
  ),
});

describe('Re-encrypting on the command line', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let s3: RunningMinio;
  let programs: Programs;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    folder = await temporaryFolder('again');
    [consul, s3, programs] = await Promise.all([
      sharedConsul(),
      startMinio(),
      startPrograms(folder.path, PASSPHRASE),
    ]);
    Object.assign(process.env, s3.env);
  });
  after(async () => {
    for (const name of Object.keys(s3.env)) Reflect.deleteProperty(process.env, name);
    await Promise.all([s3.stop(), programs.stop()]);
    await folder.remove();
  });

  function workspace(name: string) {
    const at = new CliWorkspace(join(folder.path, name), { ...s3.env, PASSPHRASE });
    const configure = (fields: Record<string, unknown>) =>
      at.configure({ prod: { system: 'consul', address: consul.address, ...fields } });
    const create = async () => outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
    const encrypt = async (...args: string[]) => {
      const { code, out, err } = await at.run([...ENCRYPT, ...args, '--json']);
      return { code, err, ...resultSchema.parse(JSON.parse(out)) };
    };
    return { at, configure, create, encrypt };
  }

  /** Returns what gpg decrypts from each copy, newest first. Fails if the location has any other file. */
  async function decryptedCopies(address: string): Promise<Buffer[]> {
    const store = await openCopies(address);
    try {
      const { copies } = await listCopies(store, { address, signal });
      const files = (await store.list('prod', signal)).map(({ name }) => name);
      assert.equal(
        files.filter((name) => name !== 'prod/.configuration').length,
        2 * copies.length,
      );
      const contents: Buffer[] = [];
      for (const { name } of copies) {
        await programs.write('copy.gpg', await buffer(await store.read(name, signal)));
        await programs.gpg('--output', 'copy', '--decrypt', 'copy.gpg');
        contents.push(await programs.read('copy'));
      }
      return contents;
    } finally {
      store.close();
    }
  }

  it('finishes after a crash, also for a backup that exists only as copies', async () => {
    const { at, configure, create, encrypt } = workspace('crash');
    const proxy = await startFaultProxy(s3.endpoint);
    try {
      const disk = join(at.folder, 'disk');
      const copies = [disk, `s3://${s3.bucket}/crash?endpoint=${proxy.address}`];
      await configure({ copies, encryption: 'none' });
      await mkdir(disk);
      const older = await create();
      const newer = await create();
      const contents = [await readFile(newer.path), await readFile(older.path)];
      assert.equal((await at.run(['manage', 'delete', older.manifest.id, '--yes'])).code, 0);
      const prod = join(at.backupFolder, 'prod');
      assert.ok((await readdir(prod)).includes('.notes'));

      await configure({ copies, encryption: WITH_PASSPHRASE });
      const { child, result } = at.start(ENCRYPT);
      let isDeleting = false;
      const isHeld = (method: string, path: string) =>
        method === 'DELETE' && path.includes(older.manifest.file) && (isDeleting = true);
      proxy.inject({ kind: 'lost' }, { when: isHeld });
      // The other location works at the same time, and must not be killed at a random step.
      const isDiskDone = async () =>
        !(await readdir(join(disk, 'prod'))).some((name) =>
          /\.snap(\.manifest\.json)?$/.test(name),
        );
      await waitFor('the deletion', async () => (isDeleting && (await isDiskDone())) || undefined, {
        timeoutMs: 100_000,
      });
      child.kill('SIGKILL');
      await result;
      assert.equal(child.signalCode, 'SIGKILL');
      proxy.inject(undefined);

      // If the kill hits the disk's lock while it is released, that lock has to expire first.
      const unlessLocked = async () => {
        const run = await encrypt();
        return run.err.includes('vault.locked') ? undefined : run;
      };
      const { code, err, left } = await waitFor('the lock to expire', unlessLocked, {
        timeoutMs: 100_000,
        everyMs: 3000,
      });
      assert.deepEqual([code, left], [0, []], err);
      for (const address of copies) assert.deepEqual(await decryptedCopies(address), contents);
      const names = (await readdir(prod)).filter((name) => !name.includes('.lock'));
      assert.deepEqual(
        names.map((name) => name.replace(/^prod-[^.]*/, '')),
        ['.configuration', '.schedule.json.times', '.snap.gpg', '.snap.gpg.manifest.json'],
      );
      const verified = await at.run(['verify', newer.manifest.id]);
      assert.equal(verified.code, 0, verified.err);
    } finally {
      await proxy.close();
    }
  });

  it('changes from a passphrase to keys, to other keys, and back', async () => {
    const { at, configure, create, encrypt } = workspace('keys');
    const keyOf = async (name: string) => {
      await programs.gpg('--quick-generate-key', name, 'future-default', 'default', 'never');
      await programs.gpg('--output', `${name}.asc`, '--armor', '--export', name);
      await programs.gpg('--output', `${name}.key`, '--export-secret-keys', name);
      return programs.path(`${name}.asc`);
    };
    const stays = await keyOf('stays');
    const leaves = await keyOf('leaves');
    const copies = [join(at.folder, 'disk')] as const;
    await configure({ copies, encryption: WITH_PASSPHRASE });
    await mkdir(copies[0]);
    await create();
    const contents = await decryptedCopies(copies[0]);
    const passphrase = ['--passphrase-env', 'PASSPHRASE'];
    const privateKey = ['--private-key', programs.path('stays.key'), ...passphrase];
    for (const [encryption, secret, reason, packets] of [
      [{ publicKeys: [stays, leaves] }, passphrase, 'needsPassphrase', ['pubkey', 'pubkey']],
      [{ publicKeys: [stays] }, privateKey, 'needsKey', ['pubkey']],
      [WITH_PASSPHRASE, privateKey, 'needsKey', ['symkey']],
    ] as const) {
      await configure({ copies, encryption });
      const locked = await encrypt();
      assert.deepEqual([locked.code, locked.left.map((one) => one.reason)], [3, [reason, reason]]);
      assert.ok(locked.err.includes(secret[0] ?? ''), locked.err);
      const { code, err, encryptedAgain } = await encrypt(...secret);
      assert.deepEqual([code, encryptedAgain.length], [0, 1], err);
      assert.deepEqual(await decryptedCopies(copies[0]), contents);
      const listed = await programs.gpg('--list-packets', 'copy.gpg');
      assert.deepEqual(listed.match(/\w+(?= enc packet)/g), packets);
    }
  });

  it('names each file that is left, and does the rest', async () => {
    const { at, configure, create, encrypt } = workspace('left');
    const silent = await startFaultProxy(s3.endpoint);
    await s3.mc('mb', '--with-lock', 'minio/locked');
    await s3.mc('retention', 'set', '--default', 'governance', '1d', 'minio/locked');
    const { id, secret } = await s3.addKeys(allowAllBut(['s3:DeleteObject']));
    at.env['AWS_CONFIG_FILE'] = join(folder.path, 'aws-config');
    await writeFile(
      at.env['AWS_CONFIG_FILE'],
      `[profile adding]\naws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`,
    );
    try {
      const copies = [
        `s3://locked/left?endpoint=${s3.endpoint}`,
        `s3://backups/refusing?endpoint=${s3.endpoint}&profile=adding`,
        `s3://backups/left?endpoint=${silent.address}`,
      ];
      await configure({ copies, encryption: 'none' });
      const intact = await create();
      await configure({});
      const damaged = await create();
      await copyFile(intact.path, join(at.backupFolder, 'prod', 'by hand.old'));
      await writeFile(damaged.path, (await readFile(damaged.path)).fill(1, 100, 110));
      silent.inject({ kind: 'reset' });

      await configure({ copies, encryption: WITH_PASSPHRASE });
      const { code, err, encryptedAgain, left } = await encrypt();
      const { file } = intact.manifest;
      assert.deepEqual([code, encryptedAgain], [3, [file]], err);
      const where = [at.backupFolder, ...copies];
      assert.deepEqual(
        left.map((one) => [where.indexOf(one.at), one.reason, one.file, one.encryption]).sort(),
        [
          [0, 'damaged', damaged.manifest.file, 'none'],
          [0, 'unknownFile', 'by hand.old', 'none'],
          [1, 'keptVersion', file, 'none'],
          [2, 'refused', file, 'none'],
          [3, 'unreachable', undefined, 'unknown'],
        ],
      );
      assert.match(err, /not finished for 4 files and the copies at 1 location/);
    } finally {
      await silent.close();
    }
  });
});
