import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { type RunningConsul, startConsul } from '../programs/consul/server';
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
        policy: {
          schedules: [{ interval: '1d', count: 7 }],
          before: [{ command: ['sync'] }],
          rehearse: { every: '1w' },
        },
      },
    });
    await lost.json(['backup', 'prod']);
    await consul.request('DELETE', '/v1/kv/a');
  });
  after(async () => {
    await workbench.close();
    await Promise.all([consul.stop(), folder.remove()]);
  });

  it('adds the cluster from a location, and reads its settings first', async () => {
    await workbench.openView('Cluster Backup');
    await workbench.welcome().getByText('recover from a location').click();
    await workbench.pick('Folder');
    await workbench.answer(join(folder.path, 'copies'), { expect: 'path of the folder' });
    await workbench.pick('workspace');
    await workbench.pick('Replace the Lost Machine');
    await workbench.answer('a wrong passphrase', { expect: 'Enter the passphrase of prod' });
    await workbench.answer(PASSPHRASE, { expect: 'That is not the passphrase' });
    await workbench.pick('Enter the New Address…');
    await workbench.answer(consul.address, { expect: 'Address' });
    await workbench.pick('No token');
    await workbench.answer('', { expect: 'folder for new backups' });
    await workbench.quickPickItem('Turn On Rehearsals').waitFor();
    await workbench.screenshot('new-machine-rehearsals');
    await workbench.pick('Turn On Rehearsals');
    assert.match(await workbench.dialogText(), /1 backup[^]*7 daily[^]*on: hooks\./);
    await workbench.dialog().getByRole('button', { name: 'Add Cluster' }).waitFor();
    await workbench.screenshotsInThemes('new-machine-question');
    assert.match(await workbench.dialogDetails(), /^[^{]*1 backup at[^{]*$/);
    await workbench.screenshot('new-machine-details');
    await workbench.answerDialog('Add Cluster');
    await workbench.row(VIEW, /^prod/);
    assert.match(await readFile(file(), 'utf8'), /\/\/ "before"/);
  });

  it('restores from the copy with the stored passphrase', async () => {
    const page = workbench.customEditorFrame();
    await page.getByRole('heading', { name: /^Replaces everything in "prod"/ }).waitFor();
    await workbench.screenshotsInThemes('new-machine-plan');
    await page.getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await workbench.notification('Restored "prod"');
    await workbench.notification('no backup on this machine yet, and nothing runs its schedules');
    assert.equal((await consul.request('GET', '/v1/kv/a')).status, 200);
    await page
      .locator('summary', { hasText: /^Details$/ })
      .last()
      .click();
    await page
      .getByRole('definition')
      .filter({ hasText: /^\d+ \w+ \d\d:\d\d$/ })
      .waitFor();
  });

  it('has the rehearsals on again, and keeps the hook off', async () => {
    await workbench.notification('off since the recovery: hooks');
    const text = await readFile(file(), 'utf8');
    assert.match(text, /^\s*"rehearse"/m);
    assert.match(text, /\/\/ "before"/);
    await workbench.hideNotifications();
  });

  it('keeps the backups of a cluster that is renamed by hand', async () => {
    await workbench.runCommand('Cluster Backup: Back Up Now (Create Backup)');
    await workbench.notification('Backed up prod');
    await workbench.hideNotifications();
    await workbench.row(VIEW, /default for restores/);
    await writeFile(file(), (await readFile(file(), 'utf8')).replace('"prod"', '"live"'));
    await workbench.notification('The backups of "prod" were moved');
    await workbench.row(VIEW, { spoken: /^Cluster live, (?!No backup)/ });
  });
});
