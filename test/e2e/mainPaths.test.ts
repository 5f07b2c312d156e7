import assert from 'node:assert/strict';
import { readFile, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { globSync } from 'glob';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { repositoryRoot } from '../programs/folders';
import { PALETTE_WORDS } from '../support/editor/paletteWords';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const KEYS = 40;
const KEY = 'app/config/item-0';
/** The tree is redrawn after the notification. Until then, the first backup is the default for restores. */
const SECOND_BACKUP = /^(?!before-upgrade).*default for restores/;

/** The three ways in which the editor is used, and each of its pages. Variants belong to the other journeys. */
describe('A person with the packaged extension @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let workbench: Workbench;
  const drawnPages = new Set<string>();
  const page = () => workbench.customEditorFrame();

  const readKey = async (key: string) => {
    const { status, body } = await consul.request('GET', `/v1/kv/${key}?raw`);
    return status === 404 ? undefined : String(body);
  };

  /** Waits for a text on the open page, and records which script has drawn it. */
  async function seeOnPage(text: string | RegExp): Promise<void> {
    await page().getByText(text).first().waitFor();
    const script = await page().locator('script[src*="/dist/webview/"]').getAttribute('src');
    drawnPages.add(basename(script ?? '', '.js'));
  }

  before(async () => {
    consul = await startConsul();
    for (let index = 0; index < KEYS; index++) {
      await consul.request('PUT', `/v1/kv/app/config/item-${index}`, { body: `value ${index}` });
    }
    const prod = { system: 'consul', address: consul.address, encryption: 'none' };
    workbench = await openWorkbench({
      files: {
        'cluster-backup.jsonc': JSON.stringify({ backupFolder: './backups', clusters: { prod } }),
        'by-hand.snap': (await consul.request('GET', '/v1/snapshot')).body,
      },
    });
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
  });

  it('opens a snapshot file from the Explorer, and sees its metadata and keys', async () => {
    await (await workbench.row('Files Explorer', 'by-hand.snap')).click();
    await page().getByRole('heading', { level: 1, name: 'by-hand.snap' }).waitFor();
    await page()
      .getByRole('row', { name: new RegExp(`^KVS\\b.*\\b${KEYS}\\b`) })
      .waitFor();
    await workbench.screenshotsInThemes('main-file');
    await seeOnPage(/^\d+-\d+-\d{13}$/);
  });

  it('backs up by right-click, with a label', async () => {
    await workbench.openView('Cluster Backup');
    const healthy = await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    assert.match((await healthy.getAttribute('aria-label')) ?? '', /No backup/);
    await workbench.contextMenu(
      VIEW,
      'prod',
      'Back Up with Options…',
      workbench.quickPickItem('Back Up Now'),
    );
    await workbench.pick('Label');
    await workbench.answer('   ', { expect: 'Label' });
    await workbench.questionMessage(/one line of text/);
    await workbench.answer('before-upgrade', { expect: 'Label' });
    await workbench.pick('Back Up Now');
    const told = await (await workbench.notification('Backed up prod')).innerText();
    assert.match(told, /Backed up prod \([\d.]+ kB\)\./);
    await workbench.expand(VIEW, /^prod/);
    await workbench.row(VIEW, { spoken: /^Backup before-upgrade, .*not encrypted, verified/ });
    await workbench.row('Activity', /Back up prod.*done/);
    const [clusters = 0, activity = 0] = await workbench.page
      .locator('.part.sidebar .pane')
      .evaluateAll((panes) => panes.map((pane) => pane.clientHeight));
    assert.ok(clusters > 2 * activity, 'the clusters get most of the side bar');
    const files = await readdir(join(workbench.workspace, 'backups', 'prod'));
    assert.equal(files.filter((name) => name.endsWith('.snap')).length, 1);
  });

  it('finds the right command first for each phrase that a person would type', async () => {
    const found: Record<string, string> = {};
    for (const [phrase, wanted] of Object.entries(PALETTE_WORDS)) {
      const [first = ''] = await workbench.paletteEntries(phrase);
      found[phrase] = first.startsWith(`Cluster Backup: ${wanted}`) ? wanted : first;
    }
    assert.deepEqual(found, PALETTE_WORDS);
  });

  it('gets a deleted key back in four actions', async () => {
    await workbench.closeEditors();
    await consul.request('DELETE', `/v1/kv/${KEY}`);
    await workbench.expand(VIEW, /^Find missing objects/);
    await workbench.row(VIEW, /^item-0key · in app\/config/);
    await workbench.screenshotsInThemes('main-missing');
    const restore = page().getByRole('button', { name: 'Restore…', exact: true });
    await workbench.inlineAction(VIEW, /^item-0/, 'Restore…', restore);
    await restore.click();
    await workbench.answerDialog('Restore prod');
    await workbench.row(VIEW, 'Nothing is missing');
    assert.equal(await readKey(KEY), 'value 0');
    await (await workbench.row(VIEW, /^Find missing objects/)).click();
  });

  it('opens the backup, a value in it, and the history of a key', async () => {
    await workbench.hideNotifications();
    await workbench.openRow(VIEW, 'before-upgrade');
    await page().getByRole('heading', { level: 1, name: 'before-upgrade' }).waitFor();
    const grid = page().getByRole('treegrid', { name: 'Contents' });
    for (const name of [/^kv\//, /^app\//, /^config\//, /^item-0/]) {
      await grid.getByRole('row', { name }).focus();
      await workbench.page.keyboard.press('Enter');
    }
    await workbench.page.getByRole('tab', { name: /app∕config∕item-0/ }).waitFor();
    await workbench.page
      .locator('.editor-instance .view-lines')
      .getByText(/value\s0/)
      .waitFor();
    await workbench.runCommand('View: Close Editor');
    await page().getByRole('button', { name: 'Browse Backup' }).click();
    // The button moves the focus, so the user can keep typing.
    await workbench.page.keyboard.type('ITEM-38');
    await grid.getByRole('row', { name: /^kv\/app\/config\/item-38/ }).hover();
    await grid.getByRole('button', { name: 'More for kv/app/config/item-38' }).click();
    await workbench.pick('Show History across Backups');
    await page()
      .getByRole('listitem', { name: /^Oldest version/ })
      .waitFor();
    await seeOnPage(/item-38/);
  });

  it('loses keys, and restores from the Command Palette after a plan and a question', async () => {
    await consul.request('DELETE', '/v1/kv/app/?recurse');
    await consul.request('PUT', '/v1/kv/late', { body: 'written after the backup' });
    await workbench.closeEditors();
    await workbench.runCommand('Cluster Backup: Restore a Backup (Rollback)…');
    await workbench.pick('before-upgrade');
    await seeOnPage('Restore plan: prod');
    await page().getByRole('heading', { name: 'To delete: 1 key' }).waitFor();
    await page()
      .getByRole('heading', { name: /^Replaces everything in "prod": changes since .* are lost/ })
      .waitFor();
    await page().getByRole('button', { name: 'Restore…' }).click();
    assert.match(await workbench.dialogText(), /Replace everything in cluster "prod"\?/);
    await workbench.answerDialog('Cancel');
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.dialogText();
    assert.equal(await readKey(KEY), undefined);

    await consul.request('PUT', '/v1/kv/later', { body: 'written after the plan' });
    await workbench.answerDialog('Restore prod');
    await page().getByRole('heading', { name: 'To delete: 2 keys' }).waitFor();
    assert.equal(await readKey('later'), 'written after the plan');
    await workbench.screenshotsInThemes('main-new-plan');

    await consul.request('PUT', '/v1/kv/last', { body: 'written after the second plan' });
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await workbench.notification('Restored "prod" from before-upgrade.');
    await seeOnPage('matches the snapshot');
    await page().getByRole('heading', { name: 'Deleted: 3 keys' }).waitFor();
    await workbench.screenshot('main-result');
    assert.deepEqual([await readKey(KEY), await readKey('late')], ['value 0', undefined]);
    await workbench.row(VIEW, /^Safety backup/);
    await workbench.assertFirstWordsVisible(VIEW);
  });

  it('has the result and the plan again after a reload, and reverts the restore', async () => {
    await workbench.reload();
    await page().getByRole('button', { name: 'Revert Restore…' }).click();
    await page().getByRole('heading', { name: 'To create: 3 keys' }).waitFor();
    await workbench.reload();
    await page().getByRole('heading', { name: 'To create: 3 keys' }).waitFor();
    await page().getByRole('button', { name: 'Restore…', exact: true }).click();
    await workbench.answerDialog('Restore prod');
    await page().getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    assert.equal(await readKey('late'), 'written after the backup');
  });

  it('backs up with a right-click and one more click', async () => {
    await workbench.hideNotifications();
    await consul.request('PUT', '/v1/kv/new', { body: 'new' });
    const done = workbench.page.locator('.notification-toast', { hasText: 'Backed up prod' });
    await workbench.contextMenu(VIEW, /^prod/, 'Back Up Now', done);
    await workbench.hideNotifications();
  });

  it('sees on the backup’s page what has changed, pins it, and sets how long backups are kept', async () => {
    await workbench.openRow(VIEW, SECOND_BACKUP);
    await seeOnPage(/\d+ added/);
    await seeOnPage('Until you delete it');
    await workbench.screenshotsInThemes('main-backup');
    await page().getByRole('button', { name: 'Show Changes' }).click();
    await workbench.page.getByRole('tab', { name: /↔.*added/ }).waitFor();
    await workbench.openRow(VIEW, SECOND_BACKUP);
    await page().getByRole('button', { name: 'Pin', exact: true }).click();
    await seeOnPage('Until you unpin it');
    await page().getByRole('button', { name: 'Edit Retention…' }).click();
    await seeOnPage('No automatic backups yet.');
    await page().getByRole('combobox', { name: 'Back up' }).selectOption({ index: 2 });
    await seeOnPage('every day: 7 · every week: 4');
    await workbench.page.getByRole('tab', { name: 'Cluster: prod (unsaved)' }).waitFor();
    await workbench.screenshotsInThemes('main-policy');
    await page().getByRole('combobox', { name: 'Back up' }).press('Control+s');
    await page().getByRole('heading', { name: 'Saved', exact: true }).waitFor();
    await seeOnPage('Scheduled backups: 7 daily');
    await workbench.screenshotsInThemes('main-saved');
    const text = await readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');
    assert.match(text, /"interval": "1d",\s*"count": 7/);
  });

  it('sees the overview, and the cluster’s page, also after a reload', async () => {
    await workbench.closeEditors();
    await workbench.contextMenu(
      VIEW,
      /^prod/,
      'Overview',
      page().locator('.lane', { hasText: 'prod' }),
    );
    await seeOnPage(/can be restored/);
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    await seeOnPage('All objects');
    await workbench.reload();
    await seeOnPage(/^Every day at/);
    await seeOnPage('Scheduled backups: 7 daily');
    await workbench.screenshotsInThemes('main-cluster');
  });

  it('edits the retention on the cluster’s page, has the edit after a reload, and cancels it', async () => {
    await page().getByRole('button', { name: 'Change… Retention' }).press('Enter');
    await page().locator('#policy-title:focus').waitFor();
    await page().getByLabel('Keep manual backups').selectOption('for a week');
    const tabs = workbench.page.getByRole('tab', { name: /^Cluster: prod/ });
    await tabs.filter({ hasText: '(unsaved)' }).waitFor();
    await workbench.reload();
    assert.equal(await page().getByLabel('Keep manual backups').inputValue(), '1w');
    await page().getByRole('button', { name: 'Cancel' }).click();
    await seeOnPage('All objects');
    await tabs.filter({ hasNotText: '(unsaved)' }).waitFor();
    assert.equal(await tabs.count(), 1);
  });

  it('sees that the cluster needs no recovery', async () => {
    await workbench.closeEditors();
    await workbench.runCommand('Cluster Backup: Recover Quorum or Unseal…');
    await seeOnPage('nothing to recover');
  });

  it('has seen each page', () => {
    const pages = globSync('src/webview/*/main.tsx', { cwd: repositoryRoot });
    assert.deepEqual(drawnPages, new Set(pages.map((file) => basename(dirname(file)))));
  });
});
