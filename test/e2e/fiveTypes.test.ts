import assert from 'node:assert/strict';
import { JOURNEY_CLUSTERS, type JourneyCluster } from '../support/editor/journeyClusters';
import { keepManualBackups } from '../support/editor/retentionPage';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const RESTORE = 'Cluster Backup: Restore a Backup (Rollback)…';

for (const [type, start] of Object.entries(JOURNEY_CLUSTERS)) {
  describe(`The same steps with ${type} @repeatable`, function () {
    this.timeout(240_000);
    this.bail(true);
    let cluster: JourneyCluster;
    let workbench: Workbench;
    const page = () => workbench.customEditorFrame();
    const retention = () => page().getByRole('region', { name: 'Retention' });
    const preselected = () => workbench.page.locator('.quick-input-list .monaco-list-row.focused');

    async function openNewestGood(): Promise<void> {
      await workbench.openRow(VIEW, /default for restores/);
      await retention().waitFor();
    }

    async function planDefaultRestore(): Promise<void> {
      await workbench.closeEditors();
      await workbench.runCommand(RESTORE);
      await preselected().filter({ hasText: 'default for restores' }).waitFor();
      assert.doesNotMatch(await preselected().innerText(), /Safety/);
      await workbench.screenshotsInThemes(`${type}-picker`.replace('/', ''));
      await workbench.pressInPick('\n');
      await page().getByRole('heading', { name: 'Restore plan: prod' }).waitFor();
    }

    before(async () => {
      cluster = await start();
      workbench = await openWorkbench(cluster.window);
      await workbench.openView('Cluster Backup');
    });

    after(async () => {
      await workbench.close();
      await cluster.stop();
    });

    it('adds the cluster', async () => {
      await workbench.runCommand('Cluster Backup: Add Cluster…');
      await cluster.connect(workbench);
      await workbench.addOnly('prod', cluster.added);
      await workbench.notification('Added prod');
      const row = await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
      // Revealing the new row moves the focus, which would close a menu.
      await row.and(workbench.page.locator('.selected')).waitFor();
      await workbench.hideNotifications();
    });

    it('backs up by right-click', async () => {
      const { row = /^prod/, warns } = cluster;
      const done = workbench.notificationToast('Backed up');
      await workbench.contextMenu(VIEW, row, 'Back Up Now', warns ? workbench.dialog() : done);
      if (warns) await workbench.answerDialog(/^Back Up$/);
      await done.waitFor();
      await workbench.row(VIEW, cluster.backedUpRow ?? /^prod.*just now/);
      await workbench.hideNotifications();
    });

    it('opens its page, which says how long it is kept', async () => {
      await openNewestGood();
      assert.match(
        await page().getByRole('region', { name: 'Metadata' }).innerText(),
        /Created.*Origin\s+manual/s,
      );
      assert.match(await retention().innerText(), cluster.kept);
      assert.doesNotMatch(await page().getByRole('main').innerText(), /STATUS_|CREATED|no unit/);
    });

    it('keeps manual backups for a week, and sees the date on the page', async () => {
      await retention().getByRole('button', { name: 'Edit Retention…' }).click();
      await keepManualBackups(workbench, 'for a week');
      await openNewestGood();
      await retention()
        .getByText(/Until \d+ [A-Z]/)
        .waitFor();
      assert.doesNotMatch(await retention().innerText(), /Scheduled backups/);
      await workbench.screenshotsInThemes(`${type}-backup`.replace('/', ''));
    });

    let restoredId: string;
    const plannedId = () => page().locator('.fact', { hasText: /^ID/ }).first().textContent();

    it('restores from the Command Palette with the defaults', async () => {
      await cluster.damage?.();
      await planDefaultRestore();
      restoredId = (await plannedId()) ?? assert.fail('The plan names no backup.');
      if (cluster.blocker) {
        await page().getByText(cluster.blocker).first().waitFor();
        await page().getByLabel('Continue anyway').check();
      }
      await page()
        .getByRole('button', { name: /Restore…$/ })
        .click();
      await workbench.answerDialog(/Restore/);
      await page().getByRole('heading', { name: 'Restored', exact: true }).waitFor();
      await cluster.assertRestored?.();
      await workbench.row(VIEW, /^Safety backup/);
      await workbench.hideNotifications();
    });

    it('would restore the good backup again, and not the safety backup', async () => {
      await planDefaultRestore();
      assert.equal(await plannedId(), restoredId);
    });
  });
}
