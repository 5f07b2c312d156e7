import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { ensureDebianPackage } from '../../../programs/debian';
import { noLog } from '../../../programs/log';
import { freePorts } from '../../../programs/ports';
import { run, startProcess } from '../../../programs/processes';
import { ensureVault, type RunningVault } from '../../../programs/vault/server';
import {
  FORCE,
  readMark,
  restoreSite,
  type RestoreSite,
  WITH_KEYS,
  writeMark,
} from './restoreSite';

const ACCEPT = ['--accept', 'hashicorpVault.auditDevices'];

/** Returns the quoted command that starts with these words. */
function printed(text: string, start: string): string {
  const command = new RegExp(`"(${start}[^"]*)"`).exec(text)?.[1];
  assert.ok(command, text);
  assert.doesNotMatch(text, /empty data folder/);
  return command;
}

describe('Restoring Vault with audit devices', function () {
  this.timeout(300_000);
  let site: RestoreSite;
  let vault: RunningVault;
  let program: string;

  before(async () => {
    await ensureDebianPackage('socat', 'socat', noLog);
    site = await restoreSite();
    // Root could write to any folder.
    const limit = userInfo().uid === 0 ? 'setpriv --bounding-set=-dac_override' : '';
    program = join(site.cli.folder, 'limited-vault');
    await writeFile(program, `#!/bin/sh\nexec ${limit} '${await ensureVault()}' "$@"\n`, {
      mode: 0o700,
    });
    vault = await site.start({ program });
    await writeMark(vault, 'saved');
  });
  after(() => site.remove());

  it('needs a decision for a retired socket, fails, and says how to delete the device', async () => {
    const [port = 0] = await freePorts(1);
    const sockets: Socket[] = [];
    const receiver = createServer((socket) =>
      sockets.push(socket.on('error', () => undefined).resume()),
    );
    await once(receiver.listen(port, '127.0.0.1'), 'listening');
    await vault.api('PUT', '/v1/sys/audit/old', {
      type: 'socket',
      options: { address: `127.0.0.1:${port}` },
    });
    const restore = await site.backUp(vault);
    assert.match(
      await site.run(0, [...restore, '--dry-run']),
      /audit devices that the cluster uses now.*opens their files again/,
    );
    await vault.api('DELETE', '/v1/sys/audit/old');
    receiver.close();
    for (const socket of sockets) socket.destroy();
    assert.doesNotMatch(await site.run(0, [...(await site.backUp(vault)), '--dry-run']), /audit/);

    const refused = await site.run(3, [...restore, '--yes']);
    assert.match(refused, /may not work in this cluster.*The cluster has none/);
    assert.match(
      refused,
      /Next: Check that each server .* add --accept hashicorpVault\.auditDevices/,
    );

    // This login is newer than the backup.
    const { auth } = await vault.api<{ auth: { client_token: string } }>(
      'POST',
      '/v1/auth/token/create',
      {},
    );
    site.cli.env['TOKEN'] = auth.client_token;
    const text = await site.run(4, [...restore, '--yes', ...ACCEPT]);
    assert.match(text, /serves no requests.*audit devices.*checkAfterRestore/);
    assert.doesNotMatch(text, /configure a login/);
    assert.ok(vault.output().includes('failed to audit') && vault.output().includes(`:${port}`));

    const [socat = '', ...args] = printed(text, 'socat')
      .replace('PORT', `${port},bind=127.0.0.1`)
      .split(' ');
    const temporary = startProcess(socat, args);
    try {
      await vault.until('a request', () => readMark(vault).catch(() => undefined));
      await vault.cli(printed(text, 'vault audit').replace('PATH', 'old').split(' ').slice(1));
    } finally {
      await temporary.stop();
    }
    assert.equal(await readMark(vault), 'saved');
  });

  describe('whose file is in a folder that Vault may not create', () => {
    let restore: string[];
    const parent = () => join(site.cli.folder, 'logs');
    const file = () => join(parent(), 'vault', 'audit.log');
    const breakFolder = async () => {
      await rm(parent(), { recursive: true });
      await mkdir(parent(), { mode: 0o500 });
    };
    const repair = async (text: string, server: RunningVault) => {
      assert.match(server.output(), /failed to create audit entry.*audit\.log/);
      const command = printed(text, 'mkdir')
        .replace('FOLDER', join(file(), '..'))
        .replaceAll('FILE', file())
        .replace('USER', userInfo().username);
      await run('sh', ['-c', `chmod u+w '${parent()}' && ${command}`]);
    };

    before(async () => {
      await mkdir(join(file(), '..'), { recursive: true });
      await vault.api('PUT', '/v1/sys/audit/file', {
        type: 'file',
        options: { file_path: file() },
      });
      restore = [...(await site.backUp(vault)), '--yes', ...ACCEPT];
      await vault.api('DELETE', '/v1/sys/audit/file');
    });

    it('says how to unseal a leader that has sealed itself', async () => {
      await breakFolder();
      const text = await site.run(1, restore);
      assert.match(text, /then sealed itself.*audit devices/);
      assert.match(text, /In a script, add --yes, and --keys-file/);
      await repair(text, vault);
      const unseal = printed(text, 'cluster-backup repair').split(' ').slice(1);
      await site.run(0, [...unseal, '--yes', ...WITH_KEYS], vault.keys);
      assert.equal(await readMark(vault), 'saved');
    });

    it('says how to get a leader in a new cluster', async () => {
      await vault.stopServer(0);
      await breakFolder();
      const target = await site.start({ program });
      await site.use(target, { timeouts: { apply: 10 } });
      const text = await site.run(4, [...restore, ...FORCE, ...WITH_KEYS], vault.keys);
      assert.match(text, /but no leader.*audit devices/);
      await repair(text, target);
      assert.equal(await readMark(target, vault.token), 'saved');
    });
  });
});
