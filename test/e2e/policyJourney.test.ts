import assert from 'node:assert/strict';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { applyEdits, modify } from 'jsonc-parser';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { plainEnvironment, startProcess } from '../programs/processes';
import { waitFor } from '../programs/wait';
import { isolatedEnvironment } from '../support/machines/isolation';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { untilWorkspaceShows } from '../support/editor/workspaceFolders';

const VIEW = 'Clusters';
const RESULTS = 'Search Results';
const EXPLORER = 'Files Explorer';
const CONFIG = 'cluster-backup.jsonc';
const SCHEDULED = /^\d+ \w+ \d\d:/;

/** Contains a user's comments, which edits must preserve. */
const configurationText = (address: string) => `{
  // Kept by the platform team: ask before you change it.
  "vault": "./vault",
  "clusters": {
    "prod": {
      "system": "consul", // the old servers
      "address": ${JSON.stringify(address)},
      /* Only in the test room. */
      "vault": "./vault", "encryption": "none"
    }
  }
}
`;

describe('A person with a policy @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let workbench: Workbench;

  before(async () => {
    consul = await startConsul();
    for (const [name, body] of Object.entries({ limits: 'burst=50', password: 'hunter2' }))
      await consul.request('PUT', `/v1/kv/${name}`, { body });
    workbench = await openWorkbench({ files: { [CONFIG]: configurationText(consul.address) } });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
  });

  const status = () => workbench.page.locator('.statusbar-item[id$="clusterBackup.state"]');
  const statusIs = async (text: string, kind?: 'error') => {
    const worn = kind === undefined ? ':not(.warning-kind, .error-kind)' : `.${kind}-kind`;
    // Waits for both conditions together, because the state lasts only a moment.
    await status().and(workbench.page.locator(worn)).filter({ hasText: text }).waitFor();
  };
  const configuration = () => readFile(join(workbench.workspace, CONFIG), 'utf8');
  /** Changes the policy in the configuration file, as a user would in the text editor. */
  const writePolicy = async (policy: object) => {
    const text = await configuration();
    const edits = modify(text, ['clusters', 'prod', 'policy'], policy, {});
    await writeFile(join(workbench.workspace, CONFIG), applyEdits(text, edits));
  };
  /** Files of backups, oldest first. */
  const backups = async () =>
    (await readdir(join(workbench.workspace, 'vault', 'prod')))
      .filter((name) => name.endsWith('.snap'))
      .sort();
  const page = () => workbench.customEditorFrame();
  const key = (name: string) => workbench.page.keyboard.press(name);

  it('sees that a cluster has no backup, and selects a preset with the keyboard', async () => {
    await workbench.row(VIEW, { spoken: /^Cluster prod, No backup, healthy/ });
    await statusIs('prod: No backup', 'error');
    const nothing = page().getByText('No automatic backups yet.');
    await workbench.contextMenu(
      VIEW,
      /^prod/,
      'Edit Policy (Schedule, Retention, How Long to Keep)…',
      nothing,
    );
    await page().getByText('none will be made').waitFor();
    assert.equal(await page().getByRole('textbox').count(), 0, 'no fields before the forecast');
    await page().getByRole('combobox', { name: 'Back up' }).focus();
    await key('ArrowDown');
    await key('ArrowDown');
    await page().getByText('every day: 7 · every week: 4').waitFor();
    await workbench.screenshotsInThemes('policy-question');
    await key('Tab');
    await key('Tab');
    await key('Enter');
    await page().getByRole('group', { name: 'Schedule 3' }).waitFor();
    await page().getByRole('group', { name: 'Schedule 1' }).getByLabel('One every').focus();
    await key('Tab');
    await key('Tab');
    // Control+A goes through the editor, and takes effect after the keys that are typed next.
    await key('Home');
    await key('Shift+End');
    await workbench.page.keyboard.type('10');
    await page().getByText('every day: 10 · every week: 4').waitFor();
    await page().getByText('More settings').click();
    await page().getByLabel('Time zone').waitFor();
    await workbench.screenshotsInThemes('policy-expanded');
    // The draft survives closing the editor by mistake.
    await workbench.runCommand('View: Close Editor');
    const again = page().getByRole('heading', { name: 'Not saved yet' });
    await workbench.contextMenu(
      VIEW,
      /^prod/,
      'Edit Policy (Schedule, Retention, How Long to Keep)…',
      again,
    );
    await page().getByText('every day: 10 · every week: 4').waitFor();
  });

  it('sees the backups of an agent that runs outside the window', async () => {
    await workbench.runCommand('View: Close All Editors');
    await writePolicy({ schedules: [{ interval: '2s', count: 30 }] });
    const extensions = join(workbench.server.dataDir, 'extensions');
    const [ours = ''] = (await readdir(extensions)).filter((name) => /^cluster-backup/.test(name));
    const cli = join(extensions, ours, 'dist', 'cli.js');
    const agent = startProcess(process.execPath, [cli, 'agent', '--no-listen'], {
      cwd: workbench.workspace,
      env: {
        ...plainEnvironment(),
        ...(await isolatedEnvironment(workbench.folder)),
        CLUSTER_BACKUP_CONFIG: join(workbench.workspace, CONFIG),
      },
    });
    try {
      await workbench.row('Activity', /^Background work.*done/);
      await workbench.row(VIEW, SCHEDULED);
      await statusIs('prod: Restorable · just now');
      const some = async () => (await backups()).length > 2 || undefined;
      await waitFor('several backups', some, { timeoutMs: 60_000 });
    } finally {
      await agent.stop();
    }
  });

  it('finds the intended command first in the palette, and a short menu on a backup', async () => {
    const [backUp] = await workbench.paletteEntries('back up');
    assert.equal(backUp, 'Cluster Backup: Back Up Now (Create Backup)');
    const [restore] = await workbench.paletteEntries('restore');
    assert.equal(restore, 'Cluster Backup: Restore a Backup (Rollback)…');
    assert.deepEqual(await workbench.contextMenuEntries(VIEW, SCHEDULED), [
      'Restore…',
      'Test Restore (Rehearse)…',
      'Open Backup',
      'Compare Backups (Diff)…',
      'Verify Backup',
      'Manage',
      'Delete Backup (Remove Backup)…',
    ]);
  });

  it('pins a backup, and prunes with a plan that shows its reasons', async () => {
    const newest = (await backups()).at(-1);
    const older = /^\d+ \w+ \d\d:(?!.*default for restores)/;
    const isPinned = workbench.notificationToast(/Pinned .*no policy will delete it/);
    await workbench.contextMenu(VIEW, older, 'Manage > Pin Backup', isPinned);
    await workbench.row(VIEW, /pinned/);
    await workbench.hideNotifications();
    await writePolicy({ schedules: [{ interval: '1d', count: 1 }] });
    await workbench.row(VIEW, /to be pruned/);
    const plan = workbench.page.getByPlaceholder(/^Uncheck to keep/);
    await workbench.clusterPageButton(/^prod/, 'Prune…');
    await plan.waitFor();
    await workbench.quickPickItem(/newer backup|limit of 1/).waitFor();
    await key('Enter');
    assert.match(await workbench.dialogText(), /Delete \d+ backups? of cluster "prod"\?/);
    await workbench.answerDialog(/^Delete \d+ Backup/);
    await workbench.notification(/Deleted \d+ backups? of cluster "prod" \(/);
    await workbench.row('Activity', /^Prune prod.*done/);
    await workbench.row(VIEW, /^Backups2$/);
    await workbench.row(VIEW, /pinned/);
    assert.deepEqual((await backups()).slice(1), [newest], 'the newest stays, and the pinned');
  });

  it("searches the paths of one cluster's backups from its menu", async () => {
    await workbench.hideNotifications();
    const scope = workbench.quickPickItem('Paths Only');
    await workbench.contextMenu(VIEW, /^prod/, 'History > Search All Backups…', scope);
    await workbench.pick('Paths Only');
    await workbench.answer('LIMITS', { expect: 'Enter the text to find' });
    await workbench.row(RESULTS, /^limits/);
    await workbench.screenshotsInThemes('search-paths');
    await (await workbench.row(RESULTS, /^limits/)).hover();
    await workbench.page.getByRole('button', { name: 'Close Search Results' }).click();
    await workbench.page.getByRole('tree', { name: RESULTS }).waitFor({ state: 'hidden' });
  });

  it('adds a folder for copies, and finds the copies there', async () => {
    await workbench.runCommand('Cluster Backup: Add Location for Copies (Folder, S3, rclone)…');
    await workbench.quickPickItem('S3 Bucket').waitFor();
    await workbench.screenshotsInThemes('location-type');
    await workbench.pick('Folder');
    await workbench.answer('./vault/copies', { expect: 'Enter the path of the folder' });
    await workbench.questionMessage('outside the backup folder');
    await workbench.answer('./nas');
    await workbench.notification('will be copied to ./nas');
    await workbench.screenshotsInThemes('location-added');
    await workbench.answerNotification('will be copied to ./nas', 'Copy Backups Now');
    assert.match(await configuration(), /\/\/ the old servers[^]*"copies": \[\s*"\.\/nas"/);
    const newest = join(workbench.workspace, 'nas', 'prod', (await backups()).at(-1) ?? '');
    await waitFor('the copy', () => readFile(newest), { timeoutMs: 60_000 });
  });

  it('opens the cluster at a time as a folder, and compares and copies its files', async () => {
    const { page: window, workspace } = workbench;
    await workbench.hideNotifications();
    await workbench.runCommand('Cluster Backup: Open Cluster at a Time…');
    await workbench.quickPickItem(/pinned/).waitFor();
    await workbench.screenshotsInThemes('cluster-at-a-time-backups');
    await workbench.typeIntoPick('banana 14:00');
    await workbench.quickPickItem('is not a valid time').waitFor();
    await workbench.screenshotsInThemes('cluster-at-a-time-invalid');
    await workbench.typeIntoPick('yesterday 14:00');
    await workbench.quickPickItem(/\d{4} 14:00:00 UTC.*No backup is that old/).waitFor();
    await workbench.typeIntoPick('now');
    await workbench.quickPickItem(/:\d\d UTC.*Uses the backup of/).waitFor();
    await workbench.screenshotsInThemes('cluster-at-a-time-question');
    await key('Enter');
    assert.match(await workbench.dialogText(), /has to reload/);
    await workbench.screenshotsInThemes('cluster-at-a-time-reload');
    const opened = window.context().waitForEvent('page');
    await workbench.answerDialog('Open in New Window');
    const other = await opened;
    await untilWorkspaceShows(other, /^kv$/);
    await other.close();

    await workbench.runCommand('Cluster Backup: Open Cluster at a Time…');
    await workbench.pick(/default for restores/);
    const reloaded = window.waitForEvent('load');
    await workbench.answerDialog('Reload This Window');
    await reloaded;
    // The window becomes a workspace and reloads, so the folder is read from its URI alone.
    await untilWorkspaceShows(window, /^kv$/);
    await workbench.row(EXPLORER, /^prod at .* UTC/);
    await workbench.expand(EXPLORER, /^kv$/);
    const text = window.locator('.monaco-editor .view-lines');
    await (await workbench.row(EXPLORER, /^limits$/)).click();
    await text.getByText('burst=50').waitFor();
    await window
      .locator('.editor-actions')
      .getByRole('button', { name: /^Show History/ })
      .click();
    await workbench.customEditorFrame().getByRole('heading', { name: 'kv/limits' }).waitFor();
    await workbench.runCommand('View: Close Editor');

    const explorer = window.getByRole('tree', { name: EXPLORER });
    await workbench.contextMenu(EXPLORER, /^limits$/, 'Select for Compare', explorer);
    const comparison = window.locator('.monaco-diff-editor');
    await workbench.contextMenu(EXPLORER, CONFIG, 'Compare with Selected', comparison);
    await comparison.getByText('burst=50').first().waitFor();
    await workbench.screenshotsInThemes('cluster-at-a-time-folder');

    await window.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await workbench.contextMenu(EXPLORER, /^kv$/, 'Copy', explorer);
    await (await workbench.row(EXPLORER, CONFIG)).click();
    await key('ControlOrMeta+V');
    assert.match(await workbench.dialogText(), /kv\/password contains secrets/);
    await workbench.answerDialog('Allow Secrets');
    const copied = async () =>
      (await readFile(join(workspace, 'kv', 'password'), 'utf8')) || undefined;
    assert.equal(await waitFor('the copy', copied, { timeoutMs: 60_000 }), 'hunter2');

    await workbench.contextMenu(EXPLORER, /^prod at /, 'Close Cluster Folder', explorer);
    await explorer.getByText(/^prod at /).waitFor({ state: 'detached' });
  });
});
