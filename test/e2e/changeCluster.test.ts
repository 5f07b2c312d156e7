import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { temporaryFolder } from '../programs/folders';
import { openWorkbench, type Workbench } from '../support/editor/workbench';

const TOKEN = 'f0f0f0f0-0000-4000-8000-000000000001';
const PASSPHRASE = 'correct horse battery';

describe('A user who changes a cluster on its page', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let workbench: Workbench;

  const page = () => workbench.customEditorFrame();
  const press = (name: string) => page().getByRole('button', { name }).first().press('Enter');

  async function expectNotification(text: string): Promise<void> {
    await workbench.notification(text);
    await workbench.hideNotifications();
  }

  before(async () => {
    consul = await startConsul({ acl: { masterToken: TOKEN } });
    folder = await temporaryFolder('life');
    const prod = {
      system: 'consul',
      address: 'unix:///nobody/consul.sock',
      backupFolder: join(folder.path, 'old'),
      encryption: { passphrase: { secret: 'prod.passphrase' } },
      copies: [join(folder.path, 'nas')],
      policy: { notices: [{ mail: 'ops@example.com', server: 'smtp://127.0.0.1:1' }] },
    };
    const files = { 'cluster-backup.jsonc': JSON.stringify({ clusters: { prod } }) };
    workbench = await openWorkbench({ files });
    await workbench.openView('Cluster Backup');
  });
  after(async () => {
    await workbench.close();
    await Promise.all([consul.stop(), folder.remove()]);
  });

  it('gets from an unreachable cluster to its new address and login', async () => {
    await workbench.row('Clusters', /^prod/);
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    await page().getByText('is missing').waitFor();
    await press('Enter Secrets…');
    await workbench.answer(PASSPHRASE, { expect: /passphrase/i });
    await workbench.answer(PASSPHRASE, { expect: 'again' });
    await page().getByRole('button', { name: 'Try Again' }).waitFor();
    await workbench.screenshot('change-unreachable');
    await press('Change Address or Login…');
    await workbench.pick('unix:///nobody');
    await workbench.answer(consul.address, { expect: 'Address' });
    await workbench.answer(TOKEN, { expect: 'token' });
    await expectNotification('The new connection works');
    await press('Back Up Now');
    await workbench.row('Clusters', /^Backups\s*1/);
    await workbench.hideNotifications();
  });

  it('keeps the login for another address', async () => {
    const address = consul.address.replace('127.0.0.1', 'localhost');
    await press('Change Address or Login…');
    await workbench.pick(consul.address);
    await workbench.answer(address, { expect: 'Address' });
    await workbench.quickPickItem(`It is sent to ${address}`).waitFor();
    await workbench.screenshot('change-login');
    await workbench.pick('Keep the login');
    await expectNotification('The new connection works');
  });

  it('moves the backups and renames the cluster, and is asked for no secret again', async () => {
    const moved = join(folder.path, 'new');
    await press('Move Backups…');
    await workbench.answer(moved, { expect: 'backups are moved there' });
    await expectNotification('are now in');
    await press('Rename…');
    await workbench.answer('paris', { expect: 'name for the cluster' });
    await workbench.page.getByRole('tab', { name: /^Cluster: prod/ }).waitFor({ state: 'hidden' });
    await page().getByText(moved).waitFor();
    await workbench.screenshot('change-renamed');
    await workbench.hideNotifications();
    await press('Back Up Now paris');
    await workbench.row('Clusters', /^Backups\s*2/);
    const files = await readdir(join(moved, 'paris'));
    assert.equal(files.filter((name) => name.endsWith('.snap.gpg')).length, 2);
    await workbench.hideNotifications();
    await page().getByRole('button', { name: 'Rename…' }).scrollIntoViewIfNeeded();
    await workbench.screenshotsInThemes('change-page');
  });

  it('removes the location and the recipient', async () => {
    await press('Remove Location…');
    assert.match(await workbench.dialogText(), /copies there are kept/);
    await workbench.screenshot('change-location');
    await workbench.answerDialog('Remove Location');
    await expectNotification('Removed the location');
    await press('Remove Recipient…');
    assert.match(await workbench.dialogText(), /ops@example.com[^]*Nobody is then told/);
    await workbench.answerDialog('Remove Recipient');
    await page().getByText('Nobody is told').waitFor();
    assert.equal(await page().getByRole('button', { name: 'Remove Location…' }).count(), 0);
  });
});
