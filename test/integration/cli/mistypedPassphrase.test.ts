import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { createMessage, decrypt, encrypt, readMessage } from 'openpgp';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

describe('A passphrase from the environment', function () {
  this.timeout(120_000);

  it('must open the newest backup, unless the previous passphrase does or it is declared new', async () => {
    const [consul, folder] = await Promise.all([sharedConsul(), temporaryFolder('mistyped')]);
    try {
      const at = new CliWorkspace(folder.path);
      const encryption = { passphrase: { secret: 'key' } };
      await at.configure({
        prod: {
          system: 'consul',
          address: consul.address,
          encryption,
          policy: { schedules: [{ interval: '1y', count: 2 }] },
        },
      });
      const create = (passphrase: string, args: string[] = [], former?: string) =>
        at.run(['backup', 'prod', ...args], {
          CLUSTER_BACKUP_SECRET_KEY: passphrase,
          ...(former === undefined ? {} : { CLUSTER_BACKUP_SECRET_KEY_FORMER: former }),
        });
      const first = await create('right');
      assert.equal(first.code, 4);
      assert.match(first.err, /another passphrase .*"prod".*at least 8 /);
      const second = await create('right', ['--new-passphrase']);
      assert.equal(second.code, 0, 'a short passphrase that opens the backups is not new');
      const weak = await create('x', ['--new-passphrase']);
      assert.equal(weak.code, 3);
      assert.match(weak.err, /Use at least 8 characters.*\[config\.weakPassphrase/s);
      const before = await at.backupFolderFiles();
      const refused = await create('rihgt');
      assert.equal(refused.code, 3);
      assert.match(refused.err, /does not open the newest encrypted backup.*\[config\.other/s);
      const once = await at.run(['agent', '--once'], { CLUSTER_BACKUP_SECRET_KEY: 'rihgt' });
      assert.notEqual(once.code, 0);
      assert.match(once.err + once.out, /does not open the newest encrypted backup/);
      assert.deepEqual(await at.backupFolderFiles(), before);
      assert.equal((await create('a changed one', [], 'right')).code, 0);
      assert.equal((await create('lost the old one', ['--new-passphrase'])).code, 0);
      assert.equal((await create('lost the old one')).code, 0);
    } finally {
      await folder.remove();
    }
  });

  it('opens a backup that was encrypted again by hand, after the step that the error names', async () => {
    const [consul, folder] = await Promise.all([sharedConsul(), temporaryFolder('byHand')]);
    try {
      const at = new CliWorkspace(folder.path);
      const encryption = { passphrase: { env: 'KEY' } };
      await at.configure({ prod: { system: 'consul', address: consul.address, encryption } });
      const run = (...args: string[]) => at.run(args, { KEY: 'open sesame' });
      await run('backup', 'prod');
      const file = /^.*\.snap\.gpg$/m.exec((await run('show', 'prod')).out.replace(/^File +/m, ''));
      const path = file?.[0] ?? assert.fail();
      const passwords = ['open sesame'];
      const message = await readMessage({ binaryMessage: await readFile(path) });
      const { data: binary } = await decrypt({ message, passwords, format: 'binary' });
      const plain = await createMessage({ binary });
      await writeFile(path, await encrypt({ message: plain, passwords, format: 'binary' }));
      const refused = await run('verify', path);
      assert.match(refused.out + refused.err, /contents are intact.*delete its manifest/s);
      await rm(`${path}.manifest.json`);
      assert.equal((await run('verify', path)).code, 0);
    } finally {
      await folder.remove();
    }
  });

  it('does not encrypt a safety backup if it is mistyped, unless the user accepts that', async () => {
    const [consul, folder] = await Promise.all([sharedConsul(), temporaryFolder('safety')]);
    try {
      const at = new CliWorkspace(folder.path);
      const env = (KEY: string) => ({ KEY, OLD: 'open sesame' });
      const run = async (line: string, passphrase: string) => {
        const { code, out, err } = await at.run(line.split(' '), env(passphrase));
        assert.equal(code, 0, out + err);
        return out;
      };
      const change = (body: string) =>
        fetch(`${consul.address}/v1/kv/mistyped`, { method: 'PUT', body });
      const prod = { system: 'consul', address: consul.address };
      await change('saved');
      await at.configure({ prod });
      await run('backup prod', 'unused');
      const plain = (await at.backupFolderFiles()).find((name) => name.endsWith('.snap')) ?? '';
      await at.configure({ prod: { ...prod, encryption: { passphrase: { env: 'KEY' } } } });
      await run('backup prod', 'open sesame');

      for (const command of [
        'restore prod --only kv/mistyped',
        'undo prod now --only kv/mistyped',
      ]) {
        await change(command);
        await run(`${command} --yes --passphrase-env OLD`, 'open seasme');
      }
      const opened = await run('manage passphrase prod', 'open sesame');
      assert.equal(opened.match(/\.safety\.\S+\.gpg .*current passphrase/g)?.length, 3);

      const plan = `restore ${basename(plain)} --only kv/mistyped --dry-run`;
      await change('later');
      const refused = await at.run(plan.split(' '), env('open seasme'));
      assert.equal(refused.code, 3, refused.err);
      const accepted = await run(`${plan} --accept config.otherPassphrase`, 'open seasme');
      assert.match(accepted, /passphrase does not open the newest/);
      assert.doesNotMatch(await run(plan, 'open sesame'), /passphrase does not open/);
    } finally {
      await folder.remove();
    }
  });

  it('encrypts the backups that a cluster already has, and their copies', async () => {
    const [consul, folder] = await Promise.all([sharedConsul(), temporaryFolder('existing')]);
    try {
      const env = { CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE: 'open sesame' };
      const at = new CliWorkspace(folder.path, env);
      const copies = [join(folder.path, 'second disk')];
      await mkdir(join(folder.path, 'second disk'));
      await at.configure({ prod: { system: 'consul', address: consul.address, copies } });
      assert.equal((await at.run(['backup', 'prod'])).code, 0);
      const args = ['manage', 'passphrase', 'prod', '--encrypt-again', '--yes'];
      assert.match((await at.run(args)).err, /Encryption is off.*--turn-on/s);
      const { code, out, err } = await at.run([...args, '--turn-on']);
      assert.equal(code, 0, err);
      assert.match(out, /not encrypted.*\nEncrypted: 1 backup and 1 copy\.\n$/s);
      assert.match(
        (await at.run(['manage', 'passphrase', 'prod'])).out,
        /\.snap\.gpg .*current passphrase/,
      );
      const copied = await readdir(join(folder.path, 'second disk'), { recursive: true });
      assert.equal(copied.filter((name) => name.endsWith('.snap')).length, 0);
      assert.equal(copied.filter((name) => name.endsWith('.snap.gpg')).length, 1);
    } finally {
      await folder.remove();
    }
  });
});
