import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { temporaryFolder } from '../programs/folders';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { daysAgo, inThePast } from '../support/history/pastCluster';

const RESULTS = 'Search Results';
const limits = (requests: number) => JSON.stringify({ requests, burst: 20, region: 'eu-west' });

describe('A person who wants to know what a key was @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let workbench: Workbench;
  const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });
  const value = async (key: string) =>
    String((await consul.request('GET', `/v1/kv/${key}?raw`)).body);
  const frame = () => workbench.customEditorFrame();
  const heading = (name: string) => frame().getByRole('heading', { level: 1, name });
  const versions = (name: RegExp) => frame().getByRole('listitem', { name });
  const titleButton = () =>
    workbench.page.locator('.editor-actions').getByRole('button', { name: /^Show History/ });

  before(async () => {
    [consul, folder] = await Promise.all([startConsul(), temporaryFolder('history')]);
    const backupFolder = folder.path;
    const prod = { system: 'consul', address: consul.address, encryption: 'none', backupFolder };
    await inThePast({ name: 'prod', backupFolder }, prod, async (past) => {
      await put('web/image', 'web:4.1');
      await put('web/password', 'hunter2');
      for (const [days, requests] of [
        [9, 100],
        [6, 250],
        [4, 250],
        [2, 5],
      ] as const) {
        await put('web/limits', limits(requests));
        if (days === 2) await consul.request('DELETE', '/v1/kv/web/password');
        await past.backUp(daysAgo(days), { label: `${days}-days-ago` });
      }
    });
    const files = { 'cluster-backup.jsonc': JSON.stringify({ clusters: { prod } }) };
    workbench = await openWorkbench({ files });
    await workbench.openView('Cluster Backup');
    await workbench.row('Clusters', /^prod/);
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
    await folder.remove();
  });

  async function restoreWith(button: ReturnType<typeof versions>, path: string): Promise<void> {
    await button.click();
    await frame()
      .getByRole('heading', { name: /^Restore plan/ })
      .waitFor();
    await frame().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await frame()
      .getByRole('heading', { name: /^Restored/ })
      .first()
      .waitFor();
    await workbench.page.getByRole('tab', { name: /^History/ }).click();
    await heading(path).waitFor();
  }

  it('types a name into the first box, and sees which keys changed', async () => {
    await workbench.runCommand('Cluster Backup: Search All Backups…');
    await workbench.quickPickItem('Search Paths and Values').waitFor();
    await workbench.page.keyboard.type('web/\n');
    await workbench.page.getByText('Found "web/" in 3 objects.').waitFor();
    // Consul also stores the name of a deleted key.
    await workbench.row(RESULTS, /^Other data in the backups/);
    await workbench.row(RESULTS, /^Deleted after/);
    assert.match(
      (await workbench.rows(RESULTS)).join('\n'),
      /image.*\nUnchanged since.*\nlimits.*\nChanged after.*\npassword.*\nDeleted after/,
    );
  });

  it('opens the history from a result, and sees each change and each value', async () => {
    await workbench.inlineAction(RESULTS, /^limits/, 'Show History', heading('kv/web/limits'));
    await versions(/^Now: unchanged/).waitFor();
    await versions(/^Oldest version/)
      .getByText('"requests": 100')
      .waitFor();
    assert.deepEqual(await frame().locator('mark').allInnerTexts(), ['250', '5', '100', '250']);
    await workbench.screenshotsInThemes('history');
    await frame().getByRole('listbox', { name: 'Versions' }).focus();
    for (const key of ['Home', 'Enter']) await workbench.page.keyboard.press(key);
    await versions(/^Oldest version/)
      .and(frame().locator(':focus'))
      .waitFor();
  });

  it('restores a version through the plan, and the history follows', async () => {
    const restore = versions(/^Changed/)
      .last()
      .getByRole('button', { name: /^Restore This Version/ });
    await restoreWith(restore, 'kv/web/limits');
    assert.equal(await value('web/limits'), limits(250));
    await versions(/^Now: changed/)
      .getByText('"requests": 250')
      .waitFor();
    await frame().getByText('3 versions in 5 backups').waitFor();
  });

  it('opens a diff, and returns to the history from its title', async () => {
    await versions(/^Changed/)
      .first()
      .getByRole('button', { name: /^Open Diff/ })
      .click();
    await workbench.page.getByRole('tab', { name: /^limits: .* ↔ / }).waitFor();
    await workbench.page.getByRole('button', { name: 'Undo Changes…' }).waitFor();
    await titleButton().click();
    await heading('kv/web/limits').waitFor();
  });

  it('finds a deleted key from the palette, never sees its secret, and brings it back', async () => {
    await workbench.runCommand('Cluster Backup: Show History of an Object…');
    await workbench.quickPickItem('deleted').waitFor();
    await workbench.pressInPick('pass web\n');
    await versions(/^Oldest version/)
      .getByText('Secrets are masked.')
      .waitFor();
    assert.doesNotMatch(await frame().locator('body').innerHTML(), /hunter2/);
    assert.equal(await workbench.page.getByRole('tab', { name: /^History/ }).count(), 1);
    await restoreWith(
      frame().getByRole('button', { name: 'Restore Deleted Object…' }),
      'kv/web/password',
    );
    assert.equal(await value('web/password'), 'hunter2');
    await versions(/^Now: added/).waitFor();
  });

  it('opens the history of the focused object in a list of differences', async () => {
    await workbench.runCommand('View: Close All Editors');
    await workbench.runCommand('Cluster Backup: Compare Backups (Diff)…');
    await workbench.pick('9-days-ago');
    await workbench.pick('2-days-ago');
    await workbench.page
      .locator('.editor.modified .view-line', { hasText: 'requests' })
      .last()
      .click();
    await titleButton().click();
    await heading('kv/web/limits').waitFor();
  });
});
