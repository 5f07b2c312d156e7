import assert from 'node:assert/strict';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { keepManualBackups } from '../support/editor/retentionPage';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const CONFIG = 'cluster-backup.jsonc';

describe('A person who backs up only by hand @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let workbench: Workbench;

  before(async () => {
    consul = await startConsul();
    const prod = { system: 'consul', address: consul.address, encryption: 'none' };
    const text = JSON.stringify({ backupFolder: './backups', clusters: { prod } });
    workbench = await openWorkbench({ files: { [CONFIG]: text } });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
  });

  const page = () => workbench.customEditorFrame();
  const files = async () =>
    (await readdir(join(workbench.workspace, 'backups', 'prod')))
      .filter((name) => name.endsWith('.snap'))
      .sort();
  const backUp = async () => {
    await workbench.runCommand('Notifications: Clear All Notifications');
    await workbench.contextMenu(
      VIEW,
      /^prod/,
      'Back Up Now',
      workbench.notificationToast(/Backed up prod/),
    );
  };

  it('keeps backups for a week without a schedule, and sees the date on the open page of a backup', async () => {
    for (let count = 0; count < 4; count++) await backUp();
    await workbench.hideNotifications();
    await workbench.openRow(VIEW, /default for restores/);
    await workbench.page.locator('.part.editor .tab').dblclick();
    await page().getByText('Until you delete it').waitFor();
    await page().getByRole('button', { name: 'Edit Retention…' }).click();
    await keepManualBackups(workbench, 'for a week');
    assert.match(
      await readFile(join(workbench.workspace, CONFIG), 'utf8'),
      /"policy": \{\s*"keepManual": "1w"\s*\}/,
    );
    await workbench.runCommand('View: Close Editor');
    await page()
      .getByText(/^Until \d+ \w+/)
      .waitFor();
    await workbench.screenshotsInThemes('retention-of-backup');
    await workbench.row(VIEW, { spoken: /^Cluster prod, Restorable/ });
  });

  it('sees what saving deletes, and only that is deleted', async () => {
    const before = await files();
    await page().getByRole('button', { name: 'Edit Retention…' }).click();
    await page().getByLabel('Keep manual backups').selectOption('the last 3');
    await page().getByText('Saving deletes 1 backup, from').waitFor();
    await workbench.screenshotsInThemes('retention-preview');
    await keepManualBackups(workbench, 'the last 3');
    assert.deepEqual(await files(), before.slice(1));
  });

  it('has the oldest backup deleted after the next one', async () => {
    const before = await files();
    await backUp();
    await workbench.notification(/Deleted 1 backup of cluster "prod"/);
    assert.deepEqual((await files()).slice(0, -1), before.slice(1));
  });
});
