import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { untilSaved } from '../support/editor/savedState';
import { writeSampleBackup } from '../support/editor/folderBackups';
import { keysContent, writeBackupOfDay } from '../support/snapshots/inBackupFolder';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { untilWorkspaceShows } from '../support/editor/workspaceFolders';

const VIEW = 'Clusters';
const RESULTS = 'Search Results';
const FIRST = 'the first passphrase';
const SECOND = 'the second passphrase';

describe('A person who encrypts the backups of an existing cluster @repeatable', function () {
  this.timeout(240_000);
  let workbench: Workbench;

  before(async () => {
    // Nothing here needs the cluster.
    const prod = { system: 'consul', address: 'unix:///nobody/consul.sock' };
    const config = JSON.stringify({ backupFolder: 'vault', clusters: { prod } }, null, 2);
    workbench = await openWorkbench({ files: { 'cluster-backup.jsonc': config } });
    for (const [hours, label] of [
      [1, 'newer'],
      [2, 'older'],
    ] as const) {
      const created = new Date(Date.now() - hours * 3_600_000);
      await writeSampleBackup(join(workbench.workspace, 'vault'), 'prod', {
        created,
        check: 'ok',
        label,
      });
    }
    await workbench.openView('Cluster Backup');
  });
  after(() => workbench.close());

  /** Locates a notification, as a toast or in the list of notifications. */
  const notification = (hasText: string) =>
    workbench.page.locator('.notification-list-item').filter({ hasText, visible: true }).first();

  const enterTwice = async (passphrase: string, expect: string) => {
    await workbench.answer(passphrase, { expect });
    await workbench.answer(passphrase, { expect: 'Enter the new passphrase again' });
  };

  it('looks at one backup after the other in a preview tab, and keeps the focus in the tree', async () => {
    const { page } = workbench;
    for (const name of ['newer', 'older']) {
      await (await workbench.row(VIEW, name)).click();
      await workbench.customEditorFrame().getByRole('heading', { level: 1, name }).waitFor();
      await workbench.customEditorFrame().getByText('Not encrypted').waitFor();
    }
    const tabs = page.locator('.tabs-container .tab');
    assert.equal(await tabs.count(), 1);
    assert.match(
      await tabs.locator('.italic .label-name').innerText(),
      /^prod · \d+ \w{3} [\d :]+$/,
    );
    await page.locator('.part.sidebar:focus-within').waitFor();
    await workbench.screenshotsInThemes('backup-preview');
  });

  it('chooses a passphrase, and is asked about the existing backups', async () => {
    const choice = workbench.quickPickItem('OpenPGP public keys');
    await workbench.runCommand('Cluster Backup: Encrypt Backups…');
    await choice.waitFor();
    await workbench.screenshotsInThemes('encryption-choice');
    await workbench.pick('Passphrase');
    await workbench.answer('x', { expect: 'Enter a new passphrase' });
    await workbench.questionMessage('Use at least 8 characters');
    await enterTwice(FIRST, 'Use at least 8 characters');
    assert.match(await workbench.dialogText(), /Also encrypt 2 existing backups of prod/);
    await workbench.screenshotsInThemes('encryption-existing');
  });

  it('has only encrypted backups afterwards', async () => {
    await workbench.answerDialog('Encrypt Existing Backups');
    await workbench.notification('Encrypted 2 backups of prod');
    const files = await readdir(join(workbench.workspace, 'vault', 'prod'));
    assert.equal(files.filter((name) => name.endsWith('.snap.gpg')).length, 2);
    assert.equal(files.filter((name) => name.endsWith('.snap')).length, 0);
    const config = await readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');
    assert.match(config, /"secret": "prod\.passphrase"/);
  });

  it('sees the encrypted file on the open page, and the history of a key with one click', async () => {
    const frame = workbench.customEditorFrame();
    await frame.getByText('With a passphrase (OpenPGP)').waitFor();
    await frame.getByRole('row', { name: /^kv\// }).click();
    await frame.getByRole('row', { name: /^made/ }).hover();
    await workbench.screenshotsInThemes('backup-encrypted');
    await frame.getByRole('button', { name: 'Show History of made' }).click();
    const tabs = workbench.page.locator('.tabs-container .tab');
    await tabs.filter({ hasText: /History/ }).waitFor();
    await tabs.filter({ hasText: 'prod · ' }).waitFor();
    await workbench.runCommand('View: Close All Editors');
  });

  it('changes the passphrase, and keeps the backups as they are', async () => {
    await workbench.hideNotifications();
    const question = workbench.question('Enter a new passphrase');
    await workbench.clusterPageButton(/^prod/, 'Change Passphrase…');
    await question.waitFor();
    await enterTwice(SECOND, 'Enter a new passphrase');
    await workbench.answerDialog('Not Now');
  });

  it('is told when VS Code has lost the passphrases', async () => {
    const { page } = workbench;
    await untilSaved(page, /stored:secret:prod/);
    // VS Code does the same when it can't decrypt its secrets.
    await page.evaluate(() => localStorage.removeItem('secrets.provider'));
    await page.reload();
    // The window restores its side bar while it loads, which can undo a click.
    const row = page.locator('.part.sidebar').getByText('Needs a secret').first();
    for (let attempt = 0; attempt < 30 && !(await row.isVisible()); attempt++) {
      const title = page.locator('.part.sidebar').getByText(VIEW, { exact: true }).first();
      const icon = page.locator('.activitybar [aria-label^="Cluster Backup"]').first();
      if (!(await title.isVisible())) await icon.locator('..').click();
      await row.waitFor({ timeout: 3_000 }).catch(() => undefined);
    }
    // The toast may have disappeared by now, but the list of notifications keeps it.
    await page.locator('[id="status.notifications"]').click();
    // The tooltip of the bell would cover the notification's button.
    await page.mouse.move(600, 300);
    await notification('VS Code has lost the stored secrets of prod').waitFor();
  });

  it('enters the current and the previous passphrase again', async () => {
    await notification('VS Code has lost').getByRole('button', { name: 'Enter Secrets…' }).click();
    await workbench.answer(SECOND, { expect: 'Enter the passphrase for backups' });
    await workbench.answerDialog('Use as New Passphrase');
    await workbench.answer(SECOND, { expect: 'Enter the new passphrase again' });
    await workbench.answer('not this one', { expect: 'No stored passphrase opens 2 backups' });
    await workbench.answer(FIRST, { expect: 'That passphrase was wrong' });
    await notification('The stored passphrases now open all backups of prod').waitFor();
  });

  it('searches all backups for a password, and sees what was not searched', async () => {
    const backupFolder = join(workbench.workspace, 'vault');
    for (const [day, password] of ['hunter2', 'hunter2', 'other', 'hunter2'].entries()) {
      const content = await keysContent({
        'app/dsn': `me:${password}@db`,
        'db/password': day < 2 ? password : 'new',
      });
      await writeBackupOfDay([backupFolder, 'prod'], day + 1, content, { passphrase: SECOND });
    }
    const whole = await keysContent({ cut: 'off' });
    await writeBackupOfDay(
      [backupFolder, 'prod'],
      -1,
      { ...whole, bytes: whole.bytes.subarray(0, -40) },
      { passphrase: SECOND },
    );
    await workbench.page.keyboard.press('Escape');
    await workbench.runCommand('Cluster Backup: Search All Backups…');
    await workbench.quickPickItem('Paths Only').waitFor();
    await workbench.screenshotsInThemes('search-choice');
    await workbench.pick('Search Secrets Too');
    await workbench.answer('hunter2', { expect: 'Enter the text to find' });
    await workbench.page.getByText('Found the hidden text in 2 objects.').waitFor();
    await workbench.row(RESULTS, /^password/);
    await workbench.row(RESULTS, /^Only 4 Mar/);
    await workbench.row(RESULTS, /^prod: 1 unreadable backup/);
    assert.doesNotMatch(await workbench.page.locator('.part.sidebar').innerText(), /hunter2/);
  });

  it('opens a result in its backup, and closes the results', async () => {
    const { page } = workbench;
    await (await workbench.row(RESULTS, /^1 Mar.* to 2 Mar/)).click();
    await page.getByRole('tab', { name: /^kv.app.dsn \(2 Mar/ }).waitFor();
    await page.locator('.view-line', { hasText: 'me:hunter2@db' }).waitFor();
    await workbench.screenshotsInThemes('search-results');
    await (await workbench.row(RESULTS, /^Not searched/)).hover();
    await page.getByRole('button', { name: 'Close Search Results' }).click();
    await page.getByRole('tree', { name: RESULTS }).waitFor({ state: 'hidden' });
  });

  it('opens the cluster at a time in a window without a folder', async () => {
    const { page, folder, server } = workbench;
    const backupFolder = join(folder, 'other-vault');
    await writeBackupOfDay([backupFolder, 'prod'], 2, await keysContent({ limits: 'burst=50' }));
    const address = `unix://${join(folder, 'none.sock')}`;
    const clusters = { prod: { system: 'consul', address, backupFolder } };
    const own = join(folder, 'home', '.config', 'cluster-backup');
    await mkdir(own, { recursive: true });
    await writeFile(join(own, 'cluster-backup.jsonc'), JSON.stringify({ clusters }));
    await page.goto(`${server.origin}/?ew=true`);
    await page
      .locator('.statusbar')
      .getByText(/prod: /)
      .waitFor();
    await workbench.runCommand('Cluster Backup: Open Cluster at a Time…');
    const reloaded = page.waitForEvent('load');
    await workbench.quickPickItem('2 Mar').waitFor();
    await workbench.typeIntoPick('2026-03-03');
    await workbench.pick(/3 Mar 2026 23:59:59 UTC.*Uses the backup of 2 Mar/);
    await workbench.answerDialog('Reload This Window');
    await reloaded;
    await untilWorkspaceShows(page, /^kv$/);
    await workbench.row('Files Explorer', /^prod at 2 Mar 2026 12:00:00 UTC/);
    await workbench.row('Files Explorer', /^kv/);
    const question = workbench.dialog();
    await workbench.contextMenu('Files Explorer', /^prod at /, 'Close Cluster Folder', question);
    assert.match(await workbench.dialogText(), /reloads the extensions/);
    await workbench.answerDialog('Cancel');
  });
});
