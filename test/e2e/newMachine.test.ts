import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { startConsul } from '../programs/consul/server';
import type { RunningConsul } from '../programs/consul/server';
import { temporaryFolder } from '../programs/folders';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const PASSPHRASE = 'correct horse battery';

describe('A user on a new machine @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let workbench: Workbench;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const file = () => join(workbench.workspace, 'cluster-backup.jsonc');

  before(async () => {
    [consul, workbench, folder] = await Promise.all([
      startConsul(),
      openWorkbench(),
      temporaryFolder('lost'),
    ]);
    await consul.request('PUT', '/v1/kv/a', { body: Buffer.from('kept') });
    const lost = new CliWorkspace(join(folder.path, 'machine'), { PASSPHRASE });
    await lost.configure({
      prod: {
        system: 'consul',
        address: consul.address,
        encryption: { passphrase: { env: 'PASSPHRASE' } },
        copies: [join(folder.path, 'copies')],
        policy: { schedules: [{ interval: '1d', count: 7 }], before: [{ command: ['sync'] }] },
      },
    });
    await lost.json(['create', 'prod']);
    await consul.request('DELETE', '/v1/kv/a');
  });
  after(async () => {
    await workbench.close();
    await Promise.all([consul.stop(), folder.remove()]);
  });

  it('adds the cluster from a location, and reads its settings first', async () => {
    await workbench.openView('Cluster Backup');
    await workbench.welcome().getByText('Recover from a Location…').click();
    await workbench.pick('Folder');
    await workbench.answer(join(folder.path, 'copies'), { expect: 'path of the folder' });
    await workbench.pick(/prod.*1 backup/s);
    await workbench.pick('workspace');
    await workbench.answer('a wrong passphrase', { expect: 'Enter the passphrase of prod' });
    await workbench.answer(PASSPHRASE, { expect: 'That is not the passphrase' });
    await workbench.pick('Enter the New Address…');
    await workbench.answer(consul.address, { expect: 'Address' });
    await workbench.pick('No token');
    await workbench.answer('', { expect: 'folder for new backups' });
    assert.match(await workbench.dialogDetails(), /"count":7[^]*policy\.before[^]*1 backup at/);
    await workbench.answerDialog('Add Cluster');
    await workbench.notification('Added prod');
    assert.match(await readFile(file(), 'utf8'), /\/\/ "before"/);
  });

  it('restores from the copy with the stored passphrase', async () => {
    await workbench.answerNotification('Added prod', 'Restore…');
    await workbench.pick(/\d\d:\d\d/);
    await workbench
      .customEditorFrame()
      .getByRole('heading', { name: 'Ready to restore' })
      .waitFor();
  });

  it('keeps the backups of a cluster that is renamed by hand', async () => {
    await workbench.runCommand('Cluster Backup: Back Up Now (Create Backup)…');
    await workbench.pick('prod');
    await workbench.pick('Back Up Now');
    await workbench.notification('Backed up prod');
    await workbench.hideNotifications();
    await workbench.row(VIEW, /newest restorable/);
    await writeFile(file(), (await readFile(file(), 'utf8')).replace('"prod"', '"live"'));
    await workbench.notification('The backups of "prod" were moved');
    await workbench.row(VIEW, { spoken: /^Cluster live, (?!No backup)/ });
  });
});
