import assert from 'node:assert/strict';
import { copyFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Manifest } from '../../src/core/model/model';
import { timeText } from '../../src/text/localTime';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { temporaryFolder } from '../programs/folders';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { addConsulHistory } from '../support/history/consulHistory';
import { DAILY_POLICY } from '../support/history/pastCluster';

describe('A person who opens the overview @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let workbench: Workbench;
  let backups: Manifest[];

  before(async () => {
    [consul, folder] = await Promise.all([startConsul(), temporaryFolder('overview')]);
    const { address } = consul;
    const backupFolder = join(folder.path, 'backups');
    const copies = [folder.path];
    backups = await addConsulHistory({ name: 'prod', address, backupFolder, copies, days: 7 });
    const clusters = {
      prod: { system: 'consul', address, policy: DAILY_POLICY, copies },
      lab: { system: 'consul', address, encryption: 'none' },
    };
    workbench = await openWorkbench({
      files: { 'cluster-backup.jsonc': JSON.stringify({ backupFolder, clusters }) },
    });
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
    await folder.remove();
  });

  const page = () => workbench.customEditorFrame();
  const lane = (name: string) => page().locator('.lane', { hasText: name });
  const track = () => page().getByRole('listbox', { name: 'Backups of prod' });
  const activeTab = (text: string | RegExp) =>
    workbench.page.locator('.tab.active', { hasText: text });
  const status = () => workbench.page.locator('.statusbar-item[id$="clusterBackup.state"]');

  it('sees from the status bar which cluster could be restored, and fixes the other with its button', async () => {
    await status().getByText('lab: No backup').click();
    await page().getByRole('heading', { name: '1 of 2 clusters can be restored' }).waitFor();
    assert.match(
      await lane('prod').innerText(),
      /Restorable.*7 backups.*Next backup due \d.*Copied to the same disk$/s,
    );
    await track()
      .getByRole('option', {
        name: /restorable backup · Since the previous backup: 2 objects added/,
      })
      .waitFor();
    await workbench.screenshotsInThemes('overview');
    await lane('lab').getByRole('button', { name: 'Back Up' }).click();
    await lane('lab').getByText('Restorable · just now').waitFor();
    await page().getByRole('heading', { name: '2 of 2 clusters can be restored' }).waitFor();
  });

  it('starts a restore from a row, which also leads to the cluster’s page', async () => {
    assert.deepEqual(await lane('lab').getByRole('button').allInnerTexts(), [
      'Back Up',
      'Restore…',
      'Details',
    ]);
    await lane('lab').getByRole('button', { name: 'Restore…' }).click();
    await workbench.quickPickItem('Choose File…').waitFor();
    await workbench.page.keyboard.press('Escape');
  });

  it('opens a backup with a click, and compares two by keyboard', async () => {
    await workbench.hideNotifications();
    await track().press('Home');
    const ring = await page().locator('.ring.active').boundingBox();
    assert.ok(ring);
    await workbench.page.mouse.click(ring.x + ring.width / 2, ring.y + ring.height / 2);
    await activeTab(timeText(backups[0]?.created ?? '')).waitFor();
    await workbench.openView('Cluster Backup');
    await workbench.contextMenu('Clusters', /^prod/, 'Overview', activeTab('Overview'));
    await lane('prod').and(page().locator('.revealed')).waitFor();
    // The backup that was opened is still selected.
    await track().press('End');
    await track().press('Space');
    await activeTab('↔').waitFor();
  });

  it('opens it from the view’s title, sees a lost file without a refresh, and gets it back', async () => {
    const view = workbench.page.locator('.pane', { hasText: 'Clusters' }).first();
    await view.hover();
    await view.getByRole('button', { name: /Overview/ }).click();
    await activeTab('Overview').waitFor();
    await rm(join(folder.path, 'backups', 'prod', backups.at(-1)?.file ?? ''));
    await lane('prod').getByText('At risk · backup file missing').waitFor();
    await track()
      .getByRole('option', { name: /file missing, but its copy is intact/ })
      .waitFor();
    await lane('prod').getByRole('button', { name: 'Refill from Copies…' }).waitFor();
    await workbench.contextMenu('Clusters', /^prod/, 'Show Cluster Page', activeTab('Cluster'));
    await page().getByRole('button', { name: 'Refill from Copies…' }).first().waitFor();
    await workbench.screenshotsInThemes('protection-fix');
    await page().getByRole('button', { name: 'Refill from Copies…' }).first().click();
    await workbench.answerDialog('Download');
    await page()
      .getByRole('heading', { name: /^Restorable from the backup/ })
      .waitFor();
  });

  it('sees that a copy was deleted, and makes it again', async () => {
    await workbench.runCommand('View: Close Editor');
    await lane('lab').getByRole('button', { name: 'Details' }).waitFor();
    await rm(join(folder.path, 'prod', backups.at(-1)?.file ?? ''));
    await workbench.runCommand('Cluster Backup: Refresh');
    await lane('prod').getByText('At risk · copy missing').waitFor();
    await lane('prod').getByText('Copied to 0 of 1 location').waitFor();
    await workbench.hideNotifications();
    await workbench.screenshotsInThemes('copy-gone');
    await lane('prod').getByRole('button', { name: 'Copy (prod)' }).click();
    await lane('prod')
      .getByText(/^Restorable/)
      .waitFor();
  });

  it('sees that an unreachable cluster is restorable, but has a problem', async () => {
    await workbench.openView('Cluster Backup');
    await consul.stop();
    await workbench.runCommand('Cluster Backup: Refresh');
    await page().getByRole('main').getByText('2 restorable, but with a problem').waitFor();
    await lane('lab').getByRole('button', { name: 'Review and Fix…' }).waitFor();
    await status().getByText('Restorable · not reachable').waitFor();
    await (await workbench.row('Clusters', /^lab/)).click();
    await workbench.row('Clusters', /^Not reachable/);
  });

  it('compares two snapshot files that are selected in the Explorer', async () => {
    for (const [name, backup] of [
      ['a.snap', backups[0]],
      ['b.snap', backups.at(-1)],
    ] as const)
      await copyFile(
        join(folder.path, 'backups', 'prod', backup?.file ?? ''),
        join(workbench.workspace, name),
      );
    await workbench.runCommand('View: Close All Editors');
    await workbench.openView('Explorer');
    for (const name of ['b.snap', 'a.snap'])
      await (await workbench.row('Files Explorer', name)).click({ modifiers: ['Control'] });
    await workbench.contextMenu(
      'Files Explorer',
      'b.snap',
      'Compare as Backups',
      activeTab(/a\.snap \(.*\) ↔ b\.snap/),
    );
    await workbench.page.locator('.multiDiffEditor .view-line').first().waitFor();
  });
});
