import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import { THIS_MACHINE } from '../../../../src/runtime/cluster/clusterEntry';
import { fullTimeText, timeText } from '../../../../src/text/localTime';
import { clusterFolderUri } from '../../../../src/vscode/documents/clusterFolders';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { startConsul } from '../../../programs/consul/server';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
} from '../../../support/editor/hostServices';

const PASSPHRASE = 'a passphrase for tests';
const BINARY = Buffer.of(0, 0xff, 10);
const { fs } = vscode.workspace;

describe('The folder of a cluster at a time @repeatable', function () {
  this.timeout(120_000);
  let services: Services;
  let root: vscode.Uri;
  const at = (path: string) => vscode.Uri.joinPath(root, path);
  const read = async (path: string) => Buffer.from(await fs.readFile(at(path)));
  const entry = () => services.store.entries[0] ?? assert.fail();

  before(async () => {
    services = await activatedServices();
    const consul = await startConsul();
    try {
      const keys = { a: 'key', 'a/': 'marker', 'a/b': BINARY, 'a//c': 'deep', password: 'hunter2' };
      const operations = Object.entries(keys).map(([Key, value]) => ({
        KV: { Verb: 'set', Key, Value: Buffer.from(value).toString('base64') },
      }));
      await consul.request('PUT', '/v1/txn', { body: JSON.stringify(operations) });
      const past = { system: 'consul', address: consul.address, backupFolder: './vault' };
      const encryption = { passphrase: { secret: 'past.passphrase' } };
      await configure(services, { clusters: { past: { ...past, encryption } } });
      services.ui = scriptedUi({ inputs: [PASSPHRASE, PASSPHRASE], picks: ['Back Up Now'] });
      await vscode.commands.executeCommand(commands.enterSecrets, { entry: entry() });
      await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
      // Without the passphrase in the configuration, the folder has to ask for it.
      await configure(services, { clusters: { past } });
      await until('the backup', () => entry().backups[0]);
      root = clusterFolderUri(THIS_MACHINE, entry().backups[0]?.id ?? '', 'past');
    } finally {
      await consul.stop();
    }
  });
  after(async () => {
    services.ui = editorUi;
    await unconfigure(services);
  });

  it('asks for the passphrase only when it is listed, and only once', async () => {
    const ui = (services.ui = scriptedUi({ inputs: [PASSPHRASE] }));
    assert.equal((await fs.stat(root)).type, vscode.FileType.Directory);
    await assert.rejects(read('.vscode/settings.json'), { code: 'FileNotFound' });
    assert.equal(ui.asked.length, 0);
    const names = (await fs.readDirectory(at('kv'))).map(([name]) => name);
    assert.deepEqual(names.sort(), ['a', 'a.key', 'password']);
    // The shared process also ends like this when it is idle.
    await services.machines.local.dispose();
    assert.equal(String(await read('kv/a.key')), 'key');
    assert.equal(ui.asked.length, 1);
  });

  it('contains every value byte for byte, and is read-only', async () => {
    assert.deepEqual(await read('kv/a/b'), BINARY);
    assert.equal(String(await read('kv/a/%2F.key')), 'marker');
    assert.equal(String(await read('kv/a/%2F/c')), 'deep');
    await assert.rejects(async () => fs.writeFile(at('kv/a/b'), BINARY), { code: 'NoPermissions' });
  });

  it('returns a secret unmasked, and only after a confirmation', async () => {
    services.ui = scriptedUi({ confirm: false });
    await assert.rejects(read('kv/password'), /contains secrets/);
    const ui = (services.ui = scriptedUi({ confirm: true }));
    const values = await Promise.all([read('kv/password'), read('kv/password')]);
    assert.deepEqual([values.join(), ui.asked.length], ['hunter2,hunter2', 1]);
  });

  it('reports only once that its backup no longer exists', async () => {
    const ui = (services.ui = scriptedUi({}));
    const list = async () =>
      fs.readDirectory(clusterFolderUri(THIS_MACHINE, '0'.repeat(26), 'past'));
    await assert.rejects(list, /not in the backup folder.*Close the folder/);
    await assert.rejects(list, /not in the backup folder/);
    assert.equal(ui.told.length, 1);
  });

  it('is found by the time that the editor shows for its backup, and reloads nothing unasked', async () => {
    const created = entry().backups[0]?.created ?? 0;
    const answers = { typed: [timeText(created)], picks: [fullTimeText(created)] };
    const ui = (services.ui = scriptedUi({ ...answers, decisions: [undefined] }));
    await vscode.commands.executeCommand(commands.openAtTime, { entry: entry() });
    assert.match(ui.dialogs.join(), /has to reload/);
    assert.equal(vscode.workspace.workspaceFolders?.length, 1);
  });

  it('is not opened if that would stop a running activity', async () => {
    const ui = (services.ui = scriptedUi({
      typed: ['now'],
      picks: ['UTC'],
      decisions: ['Reload This Window'],
    }));
    const running = services.activities.track('running', new AbortController());
    await vscode.commands.executeCommand(commands.openAtTime, { entry: entry() });
    running.dispose();
    assert.match(ui.told.join(), /would stop a running activity/);
  });
});
