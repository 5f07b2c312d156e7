import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { timeText } from '../../src/text/localTime';
import { platformTimestamp } from '../mocks/upsun/factories';
import { startUpsunWindow, type UpsunWindow } from '../support/editor/upsunWindow';
import type { Workbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const PLAN = { name: 'Restore plan: shop' };
const rowOf = (backup?: { created_at: string }) => timeText(backup?.created_at ?? '');

describe('A person with a project on Upsun @repeatable', function () {
  this.timeout(240_000);
  let site: UpsunWindow;
  let workbench: Workbench;

  before(async () => {
    site = await startUpsunWindow();
    ({ workbench } = site);
    await workbench.openView('Cluster Backup');
  });

  after(() => site.stop());

  it('adds the project by entering a token and selecting the project and its environments', async () => {
    const { apiAddress, authAddress, apiToken } = site.upsun;
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('Upsun / Platform.sh');
    await workbench.pick('Another address');
    await workbench.answer(apiAddress, { expect: 'Address of the API' });
    await workbench.answer(authAddress, { expect: 'exchanged' });
    await workbench.answer(apiToken, { expect: 'only its name' });
    await workbench.pick('Acme');
    await workbench.page.getByPlaceholder('Select a project').waitFor();
    await workbench.pick('Shop');
    await workbench.page.getByPlaceholder('or none to show all of them').waitFor();
    await workbench.pickMany([
      /^main(?!-)/,
      /^staging/,
      /^feature\/checkout/,
      /^feature\/old-idea/,
    ]);
    await workbench.addOnly('shop', { encrypts: false, schedules: false });
    const told = await workbench.notification('Added shop');
    assert.match(await told.innerText(), /Shop, region eu-2\.platform\.sh, healthy/);
    const text = await readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');
    assert.match(text, /"project": "shop4uy2mkqwe"/);
    assert.match(text, /"main",\s+"staging",\s+"feature\/checkout",\s+"feature\/old-idea"/);
    assert.ok(!text.includes(apiToken));
    await workbench.hideNotifications();
  });

  it('sees the environments and the state of each backup', async () => {
    await workbench.row(VIEW, { spoken: /^Cluster shop, .*healthy/ });
    await workbench.row(VIEW, { spoken: /^Backups of shop, 7, .*not change your Git/ });
    await workbench.row(VIEW, /^main4 backups · 1 not restorable · 2 hours ago$/);
    await workbench.row(VIEW, /^feature\/old-idea1/);
    await workbench.row(VIEW, /default for restores · .*expires in /);
    await workbench.row(VIEW, /^Not restorable: \d+ \w+ /);
    await workbench.assertFirstWordsVisible(VIEW);
    assert.ok(!(await workbench.contextMenuEntries(VIEW, /^Not restorable/)).includes('Restore…'));
  });

  it('backs up after a warning about the pause and the replaced backup, and sees the progress', async () => {
    const goingRow = rowOf(site.backups('main').at(-1));
    await workbench.contextMenu(
      VIEW,
      /^shop/,
      'Back Up with Options…',
      workbench.quickPickItem(/Environment.*main/),
    );
    await workbench.pick('Back Up Now');
    const question = await workbench.dialogText();
    assert.match(question, /main is paused .*\b15 to 30 seconds/);
    assert.match(question, /replaces the backup of \d.* in main/);
    assert.match(await workbench.dialogDetails(), /keeps 2 manual .*environment.* has 2/);
    site.upsun.hold(true);
    await workbench.answerDialog(/^Back Up$/);
    await workbench.notification(/The backup of main.*\d%/);
    await workbench.row('Activity', /^Back up shop.*\d%/);
    site.upsun.hold(false);
    await workbench.notification('Backed up shop on the platform');
    await workbench.row(VIEW, /^main4 backups · just now/);
    assert.ok(!(await workbench.hasRow(VIEW, goingRow)));
    assert.deepEqual(site.sent(/\/main\/backup$/), [{ safe: true }]);
    await workbench.hideNotifications();
  });

  it('restores a backup to another environment, without code, after a safety backup', async () => {
    const page = workbench.customEditorFrame();
    await (await workbench.row(VIEW, /default for restores/)).click();
    await page.getByRole('heading', { name: 'Metadata' }).waitFor();
    await page.getByRole('button', { name: 'Restore…' }).click();
    await page.getByRole('heading', PLAN).waitFor();
    await page.getByText('All data and deployed code of main').first().waitFor();
    await page.getByLabel('Environment to restore to').selectOption('staging');
    await page.getByText('Restore to staging, not to main').first().waitFor();
    await page.getByLabel('Restore the code').selectOption('no');
    await page.getByText('Only the data is restored').first().waitFor();
    await page.getByText('All data of staging').first().waitFor();
    await page.getByRole('button', { name: 'Restore…' }).click();
    const question = await workbench.dialogText();
    assert.match(question, /A safety backup is made first/);
    assert.match(question, /All data of staging \(staging\) are replaced/);
    await workbench.answerDialog('Restore shop');
    const told = await workbench.notification('Restored', 90_000);
    await page.getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    assert.deepEqual(site.sent(/restore$/), [{ environment_name: 'staging', restore_code: false }]);
    assert.deepEqual(site.sent(/\/staging\/backup$/), [{ safe: true }]);
    await told.getByRole('button', { name: 'Revert Restore…' }).click();
    await page.getByText('Reverts a restore').waitFor();
    assert.equal(await page.getByLabel('Environment to restore to').inputValue(), 'staging');
    await page.getByRole('button', { name: 'Close' }).click();
    await workbench.hideNotifications();
  });

  it('is told why a restore failed, and finds the platform’s log in Activity', async () => {
    const log = 'E: The volume "uploads" is full';
    const type = 'environment.restore';
    site.upsun.faults.activities({ kind: 'fails', reason: 'error', log }, { type });
    await workbench.expand(VIEW, /^feature\/checkout/);
    const page = workbench.customEditorFrame();
    const planned = page.getByRole('heading', { name: /of feature\/checkout .* are replaced/ });
    const row = rowOf(site.backups('feature/checkout')[0]);
    await workbench.contextMenu(VIEW, row, 'Restore…', planned);
    await page.getByLabel('Make a safety backup').uncheck();
    await page.getByText('No safety backup').first().waitFor();
    await page.getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore shop');
    await page.getByRole('heading', { name: 'The restore failed' }).waitFor();
    await page.getByRole('main').getByText(log).first().waitFor();
    await workbench.hideNotifications();
    const editor = workbench.page.locator('.editor-instance .view-lines:visible');
    await workbench.contextMenu('Activity', /^Failed: Restore shop/, 'Show Log', editor);
    await editor.getByText('The volume').first().waitFor();
    site.upsun.faults.clear();
  });

  it('keeps the state that the failed restore has left', async () => {
    await workbench.runCommand('Cluster Backup: Refresh');
    await (await workbench.row(VIEW, /^Restore not finished/)).click();
    await workbench.customEditorFrame().getByRole('button', { name: 'Keep State…' }).click();
    await workbench.answerDialog('Keep State');
    await workbench.notification('has no unfinished restore');
    await workbench.hideNotifications();
  });

  it('is asked before a rehearsal runs cron jobs, and cancels it', async () => {
    const crons = { invoices: { spec: '*/5 * * * *' } };
    const app = { name: 'app', type: 'php:8.4', mounts: {}, relationships: {}, crons };
    site.upsun.project().deployments.set('main', { webapps: { app }, workers: {}, services: {} });
    await workbench.runCommand('Cluster Backup: Test Restore (Rehearse)…');
    assert.match(await workbench.dialogText(), /run in the rehearsal: app\/invoices/);
    await workbench.screenshot('upsun-rehearsal-crons');
    await workbench.narrowScreenshot('upsun-rehearsal-crons-300');
    await workbench.answerDialog('Cancel');
    assert.equal(site.sent(/restore$/).length, 2);
  });

  it('permanently deletes a backup on the platform', async () => {
    const row = rowOf(site.backups('staging').at(-1));
    await workbench.expand(VIEW, /^staging/);
    await workbench.contextMenu(VIEW, row, 'Delete Backup (Remove Backup)…', workbench.dialog());
    assert.match(await workbench.dialogText(), /There is no other copy of this backup/);
    await workbench.answerDialog('Delete Permanently');
    await workbench.page.locator('.statusbar').getByText('Deleted').waitFor();
    await workbench.row(VIEW, /^staging1/);
    assert.ok(!(await workbench.hasRow(VIEW, row)));
    await workbench.hideNotifications();
  });

  it('sees how long backups are kept, and where the platform default applies', async () => {
    await workbench.runCommand('View: Close All Editors');
    const page = workbench.customEditorFrame();
    const limits = page.getByText('manual backups (Production: 2, Staging: not reported');
    await workbench.contextMenu(
      VIEW,
      /^shop/,
      'Edit Policy (Schedule, Retention, How Long to Keep)…',
      limits,
    );
    await workbench.screenshotsInThemes('upsun-policy');
    await page.getByRole('tab', { name: /^Production/ }).click();
    await page.getByText('7 daily; 2 manual; 20 in total').waitFor();
    await page.locator('.rules', { hasText: /^every day: 7\b/ }).waitFor();
    await page.getByRole('tab', { name: /^Staging/ }).click();
    await page.getByText('Default policy of the platform').waitFor();
    await workbench.narrowScreenshot('upsun-default-policy');
    await page.getByRole('tab', { name: /^Production/ }).click();
  });

  it('previews, reviews and confirms a retention change, which is sent as shown', async () => {
    const page = workbench.customEditorFrame();
    await page.getByRole('button', { name: 'Add Schedule' }).click();
    const added = page.getByRole('group', { name: 'Schedule 2' });
    await added.getByLabel('One every').fill('1');
    await added.getByLabel('Unit').selectOption('M');
    await added.getByLabel('keep the newest').fill('12');
    await page.getByLabel('Made by hand: keep the newest').fill('4');
    await page.getByLabel('In total: keep at most').fill('30');
    await page.getByRole('listbox', { name: /^With the change/ }).waitFor();
    await page.locator('.rules', { hasText: /every month: 12\b/ }).waitFor();
    await page.getByRole('button', { name: 'Review the Change…' }).click();
    await page.getByRole('heading', { name: 'Review: Production' }).waitFor();
    await workbench.page.locator('.tab', { hasText: 'Retention of Production on shop' }).waitFor();
    const [line, ...body] = (await page.locator('pre.request').innerText()).split('\n');
    assert.match(line ?? '', /^PATCH \/projects\/shop4uy2mkqwe\/settings$/);
    await page.getByRole('button', { name: 'Save…' }).click();
    assert.match(await workbench.dialogText(), /7 daily, 12 monthly; 4 manual; 30 in total/);
    await workbench.screenshot('upsun-limits-question');
    await workbench.answerDialog('Change Limits');
    await page.getByRole('heading', { name: 'Changed: Production' }).waitFor();
    await page.getByRole('button', { name: 'Change… Retention' }).click();
    await page.getByText('Current policy: 7 daily, 12 monthly; 4 manual; 30 in total').waitFor();
    const production = {
      max_backups: 30,
      default_config: {
        manual_count: 4,
        schedule: [
          { interval: '1d', count: 7 },
          { interval: '1M', count: 12 },
        ],
      },
    };
    assert.deepEqual(site.sent(/^PATCH .*settings/), [{ data_retention: { production } }]);
    assert.deepEqual(JSON.parse(body.join('\n')), { data_retention: { production } });
    assert.deepEqual(site.upsun.project().settings.data_retention, { production });
    await workbench.row('Activity', /^Set retention of shop.*done/);
  });

  it('sees that the platform has missed its backups', async () => {
    await workbench.runCommand('View: Close All Editors');
    for (const backup of site.backups('main'))
      backup.created_at = platformTimestamp(Date.parse(backup.created_at) - 3 * 86_400_000);
    await workbench.runCommand('Cluster Backup: Refresh');
    await workbench.row(VIEW, /^Overdue on the platform/);
    await workbench.hideNotifications();
  });

  it('adds a schedule, which the editor runs on the platform', async () => {
    const before = site.backups('main').length;
    const page = workbench.customEditorFrame();
    const often = page.getByRole('combobox', { name: 'Back up' });
    await workbench.contextMenu(
      VIEW,
      /^shop/,
      'Edit Policy (Schedule, Retention, How Long to Keep)…',
      often,
    );
    await often.selectOption('every day');
    await workbench.page.getByRole('tab', { name: 'Cluster: shop (unsaved)' }).waitFor();
    await often.press('Control+s');
    await page.getByRole('region', { name: 'Saved' }).waitFor();
    await workbench.changeSettings({ 'clusterBackup.schedules.run': true }, () =>
      workbench.hasRow(VIEW, new RegExp(`^main${before + 1} `)),
    );
    assert.ok(!(await workbench.hasRow(VIEW, /^Overdue on the platform/)));
  });
});
