import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const CHANGED_KEY = 'app/config/item-0';

describe('A person who restores single keys of Consul @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let workbench: Workbench;
  const restoreThis = () => workbench.page.getByRole('button', { name: 'Restore This…' });
  const undoChanges = () => workbench.page.getByRole('button', { name: 'Undo Changes…' });

  const value = async (key: string) => {
    const { status, body } = await consul.request('GET', `/v1/kv/${key}?raw`);
    return status === 404 ? undefined : String(body);
  };

  async function backUp(label: string): Promise<void> {
    await workbench.contextMenu(
      VIEW,
      'prod',
      'Back Up with Options…',
      workbench.quickPickItem('Label'),
    );
    await workbench.pick('Label');
    await workbench.answer(label, { expect: 'Label' });
    await workbench.pick('Back Up Now');
    await workbench.notification('Backed up prod');
    await workbench.expand(VIEW, /^prod/);
    await workbench.row(VIEW, label);
  }

  before(async () => {
    consul = await startConsul();
    for (let i = 0; i < 40; i++) {
      const key = `app/${i % 3 === 0 ? 'config' : 'feature'}/item-${i}`;
      await consul.request('PUT', `/v1/kv/${key}`, { body: 'v'.repeat(200 + i * 20) });
    }
    const prod = { system: 'consul', address: consul.address, encryption: 'none' };
    // The backup's own cluster is not the first one.
    const clusters = { alpha: prod, prod };
    workbench = await openWorkbench({
      files: { 'cluster-backup.jsonc': JSON.stringify({ clusters }) },
    });
    await workbench.openView('Cluster Backup');
    await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await backUp('before-upgrade');
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
  });

  it('compares the backup with the cluster, and restores one key from the differences', async () => {
    await consul.request('PUT', `/v1/kv/${CHANGED_KEY}`, { body: 'a mistake' });
    await consul.request('PUT', '/v1/kv/late', { body: 'written after the backup' });
    await workbench.runCommand('View: Close All Editors');
    const now = workbench.page.getByRole('tab', { name: /before-upgrade ↔ prod now/ });
    await workbench.contextMenu(VIEW, 'before-upgrade', 'Compare Backups (Diff)…', now);
    await restoreThis().click();
    const frame = workbench.customEditorFrame();
    await frame.getByRole('row', { name: /item-0.*Update/s }).waitFor();
    assert.equal(await restoreThis().count(), 0);
    assert.doesNotMatch((await workbench.paletteEntries('Restore')).join(), /Restore This/);
    await frame.getByRole('button', { name: 'Close' }).click();
    await restoreThis().waitFor();
    assert.match((await workbench.paletteEntries('Restore')).join(), /Restore This/);
  });

  it('restores a key from its diff, with the option that the plan shows', async () => {
    await (await workbench.row(VIEW, 'before-upgrade')).click();
    const frame = workbench.customEditorFrame();
    const chooseAction = async (action: string) => {
      await frame.getByRole('searchbox', { name: 'Find in the contents' }).fill(CHANGED_KEY);
      await frame.getByRole('row', { name: /^kv\/app\/config\/item-0/ }).hover();
      await frame.getByRole('button', { name: `More for kv/${CHANGED_KEY}` }).click();
      await workbench.pick(action);
    };
    await chooseAction('Restore Only This…');
    const policy = frame.getByLabel('If an object already exists');
    assert.equal(await policy.inputValue(), 'replace');
    await workbench.screenshotsInThemes('consul-one-key');
    await policy.selectOption('skip');
    await frame.getByRole('row', { name: /item-0.*Conflict/s }).waitFor();
    await frame.getByRole('button', { name: 'Close' }).click();
    await frame.getByRole('row', { name: /^kv\/app\/config\/item-0/ }).hover();
    await workbench.screenshot('consul-row-buttons');
    await frame.getByRole('button', { name: `Restore Only kv/${CHANGED_KEY}…` }).click();
    await frame.getByRole('row', { name: /item-0.*Update/s }).waitFor();
    await frame.getByRole('button', { name: 'Close' }).click();
    await chooseAction('Compare with Current Cluster');
    await workbench.page.getByRole('tab', { name: /item-0: .* ↔ prod now/ }).waitFor();
    await restoreThis().waitFor();
    await workbench.screenshot('consul-restore-from-diff');
    await restoreThis().click();
    await frame.getByRole('row', { name: /item-0.*Update/s }).waitFor();
    await frame.getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await frame.getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    const { body } = await consul.request('GET', `/v1/kv/${CHANGED_KEY}?raw`);
    assert.equal(String(body), 'v'.repeat(200));
    assert.equal((await consul.request('GET', '/v1/kv/late')).status, 200);
  });

  it('reverts the restore of that key, after seeing its diff', async () => {
    const frame = workbench.customEditorFrame();
    await workbench.screenshotsInThemes('consul-restore-result');
    await frame.getByRole('button', { name: 'Revert Restore…' }).click();
    await frame.getByText('Reverts a restore').waitFor();
    assert.equal(await value(CHANGED_KEY), 'v'.repeat(200));
    await frame.getByRole('button', { name: CHANGED_KEY, exact: true }).press('Enter');
    const written = workbench.page.locator('.monaco-diff-editor .modified .view-lines');
    await written.getByText('a mistake').waitFor();
    await workbench.screenshot('consul-plan-diff');
    await workbench.page.getByRole('tab', { name: /Restore plan/ }).click();
    await frame.getByRole('button', { name: 'Restore…', exact: true }).click();
    await workbench.answerDialog('Restore prod');
    await frame.getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    assert.equal(await value(CHANGED_KEY), 'a mistake');
  });

  it('plans a restore into the original cluster from the backup page, and sees the keys to delete', async () => {
    await workbench.runCommand('View: Close All Editors');
    await workbench.runCommand('Notifications: Clear All Notifications');
    await (await workbench.row(VIEW, 'before-upgrade')).click();
    const frame = workbench.customEditorFrame();
    await frame.getByRole('button', { name: 'Restore…' }).first().click();
    await frame.getByRole('heading', { name: 'Restore plan: prod' }).waitFor();
    await frame.getByRole('heading', { name: 'To delete: 1 key' }).waitFor();
    await workbench.screenshotsInThemes('consul-own-cluster');
    await frame.getByRole('button', { name: 'kv/late', exact: true }).click();
    const now = workbench.page.locator('.monaco-diff-editor .original .view-lines');
    await workbench.page.getByRole('tab', { name: /late: prod now ↔ before-upgrade/ }).waitFor();
    await now.getByText('written after the backup').waitFor();
    await workbench.page.getByRole('tab', { name: /Restore plan/ }).click();
    await frame.getByRole('button', { name: 'Choose Another Cluster…' }).click();
    await frame
      .getByRole('heading', { level: 3, name: /backup of another cluster, "prod"/ })
      .waitFor();
    await workbench.screenshotsInThemes('consul-other-cluster');
    assert.equal(await workbench.page.getByRole('tab', { name: /Restore plan/ }).count(), 1);
  });

  it('undoes the changes between two backups, and keeps a key that was changed again', async () => {
    const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });
    await consul.request('DELETE', '/v1/kv/late');
    await put(CHANGED_KEY, 'a mistake');
    await put('app/config/item-3', 'another mistake');
    await put('app/added', 'by mistake');
    await put('app/wanted', 'on purpose');
    await consul.request('DELETE', '/v1/kv/app/feature/item-1');
    await workbench.runCommand('View: Close All Editors');
    await backUp('after-mistake');
    await put('app/config/item-3', '{\n  "repaired": true\n}');

    const other = workbench.quickPickItem('before-upgrade');
    await workbench.contextMenu(VIEW, 'after-mistake', 'Compare Backups (Diff)…', other);
    await workbench.pick('before-upgrade');
    await workbench.page.getByRole('tab', { name: /before-upgrade ↔ after-mistake/ }).waitFor();
    await workbench.hideNotifications();
    await undoChanges().waitFor();
    await workbench.screenshot('consul-undo-button');
    await undoChanges().click();
    const frame = workbench.customEditorFrame();
    await frame
      .getByText('revert 1 object, restore 1 object and delete 2 objects')
      .first()
      .waitFor();
    const conflict = frame.getByRole('region', { name: 'Conflicts (1)' });
    assert.match(await conflict.innerText(), /vvv.*another mistake.*"repaired": true/s);
    await workbench.screenshotsInThemes('consul-undo-plan');

    await conflict.getByRole('button', { name: 'Compare Before with Now' }).click();
    await workbench.page.getByRole('tab', { name: /item-3: prod now ↔ before-upgrade/ }).waitFor();
    // The cluster is not a backup.
    await undoChanges().waitFor({ state: 'hidden' });
    await workbench.runCommand('View: Close Editor');
    await conflict.getByRole('checkbox').check();
    await frame.getByRole('row', { name: /item-3.*Revert/s }).waitFor();
    await conflict.getByRole('checkbox').uncheck();
    await frame.getByRole('row', { name: /item-3.*Conflict/s }).waitFor();
    await frame.getByRole('checkbox', { name: 'kv/app/wanted' }).uncheck();
    await frame.getByText('restore 1 object and delete 1 object').first().waitFor();

    await frame.getByRole('button', { name: 'Undo…' }).click();
    assert.match(await workbench.dialogText(), /Undo the changes in cluster "prod"\?/);
    await workbench.screenshot('consul-undo-confirm');
    await put('app/added', 'needed after all');
    await workbench.answerDialog('Undo in prod');
    await frame.getByRole('heading', { name: 'Undid 2 changes in "prod".' }).waitFor();
    await frame.getByRole('row', { name: /app\/added.*Conflict.*after the plan/s }).waitFor();
    await workbench.hideNotifications();
    await workbench.screenshotsInThemes('consul-undo-result');
    assert.equal(await value(CHANGED_KEY), 'v'.repeat(200));
    assert.equal(await value('app/feature/item-1'), 'v'.repeat(220));
    assert.match((await value('app/config/item-3')) ?? '', /repaired/);
    assert.equal(await value('app/added'), 'needed after all');
    assert.equal(await value('app/wanted'), 'on purpose');
  });

  it('undoes the undo', async () => {
    const frame = workbench.customEditorFrame();
    await frame.getByRole('button', { name: 'Revert Undo…' }).click();
    await frame.getByText('revert 1 object and delete 1 object').first().waitFor();
    await frame
      .getByText('Changes between "Safety backup (before undo)" and "Safety backup (after undo)".')
      .waitFor();
    await workbench.screenshot('consul-undo-undo');
    await frame.getByRole('button', { name: 'Undo…', exact: true }).click();
    await workbench.answerDialog('Undo in prod');
    await frame.getByRole('heading', { name: 'Undid 2 changes in "prod".' }).waitFor();
    assert.equal(await value(CHANGED_KEY), 'a mistake');
    assert.equal(await value('app/feature/item-1'), undefined);
    assert.ok(
      (await workbench.paletteEntries('undo')).includes(
        'Cluster Backup: Undo Changes Since a Backup (Revert)…',
      ),
    );
  });
});
