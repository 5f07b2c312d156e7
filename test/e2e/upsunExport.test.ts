import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeBackup } from '../mocks/upsun/factories';
import { recordFailedRestore } from '../mocks/upsun/failedRestore';
import { loadDatabaseImages } from '../programs/databases/images';
import { startEngine, type RunningEngine } from '../programs/docker/engine';
import {
  startUpsunPlatform,
  type UpsunEnvironment,
  type UpsunPlatform,
} from '../programs/upsun/platform';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import {
  SHOP_FILES,
  SHOP_ROWS,
  exportVariables,
  exportingCluster,
  fillUpsunShop,
} from '../support/machines/upsunShop';

const VIEW = 'Clusters';
const DATABASES = ['postgresql', 'mariadb'] as const;

const configuration = (clusters: object) => JSON.stringify({ backupFolder: './backups', clusters });

const dataOf = (environment: UpsunEnvironment) =>
  Promise.all([
    ...DATABASES.map((name) => environment.sql(name, SHOP_ROWS)),
    environment.shell(SHOP_FILES),
    environment.shell('printenv PAYMENT_KEY'),
  ]);

describe('A person whose Upsun project is deleted @repeatable', function () {
  this.timeout(240_000);
  let platform: UpsunPlatform;
  let engine: RunningEngine;
  let workbench: Workbench;
  let exported: string[];
  let successor: UpsunEnvironment;
  const page = () => workbench.customEditorFrame();

  before(async () => {
    platform = await startUpsunPlatform({
      databases: DATABASES,
      otherServices: { search: 'opensearch:2' },
    });
    await fillUpsunShop(platform.main, DATABASES);
    await platform.main.setVariable({
      name: 'env:PAYMENT_KEY',
      value: 'k-4711',
      is_sensitive: true,
    });
    exported = await dataOf(platform.main);
    engine = await startEngine();
    await loadDatabaseImages(engine, 'postgres:17');
    workbench = await openWorkbench({
      files: {
        'cluster-backup.jsonc': configuration({
          shop: {
            ...exportingCluster(platform),
            encryption: undefined,
            docker: { host: engine.host },
          },
        }),
      },
      env: exportVariables(platform),
    });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await engine.stop();
    await platform.stop();
    assert.deepEqual(platform.mock.violations, []);
  });

  it('exports the environment, and is offered encryption', async () => {
    await workbench.row(VIEW, { spoken: /^Cluster shop, .*healthy/ });
    await workbench.contextMenu(
      VIEW,
      /^shop/,
      'Back Up with Options…',
      workbench.quickPickItem('Back Up Now'),
    );
    await workbench.pick('Mode');
    await workbench.pick('Export to the backup folder');
    await workbench.pick('Label');
    await workbench.answer('tuesday', { expect: 'Label' });
    await workbench.pick('Back Up Now');
    assert.match(await workbench.dialogText(), /Encrypt the exports of shop/);
    await workbench.screenshotsInThemes('upsun-export-encryption');
    await workbench.answerDialog('Encrypt…');
    await workbench.pick('Passphrase');
    const { PASSPHRASE } = exportVariables(platform);
    await workbench.answer(PASSPHRASE, { expect: 'Enter a new passphrase' });
    await workbench.answer(PASSPHRASE, { expect: 'again' });
    await workbench.row('Activity', /^Back up shop.*done/);
    await workbench.row(VIEW, {
      spoken: /^Backup tuesday, not fully exported, export of main, .*verified/,
    });
  });

  it('browses the export, and reads a file of a mount', async () => {
    await workbench.hideNotifications();
    await (await workbench.row(VIEW, 'tuesday')).click();
    await page()
      .getByRole('row', { name: /postgresql\/main/ })
      .first()
      .waitFor();
    await page().getByRole('heading', { name: 'Verified, with 2 warnings' }).waitFor();
    await workbench.screenshot('upsun-export-page');
    await page().getByRole('button', { name: 'Browse Backup' }).click();
    await workbench.page.keyboard.type('invoice');
    await page()
      .getByRole('row', { name: /^mount\/app\/private\/invoice\.txt/ })
      .press('Enter');
    await workbench.page.locator('.view-line', { hasText: /Paid\sin\sfull/ }).waitFor();
    await workbench.runCommand('View: Close Editor');
    await page().getByRole('heading', { level: 1, name: 'tuesday' }).waitFor();
  });

  it('gets one dropped table back from the export', async () => {
    await workbench.closeEditors();
    await platform.main.sql('postgresql', 'DROP TABLE customers');
    await workbench.runCommand('Cluster Backup: Restore Table');
    await workbench.pick(/customers.*in postgresql/);
    await page().getByRole('button', { name: 'Restore…' }).click({ timeout: 180_000 });
    await workbench.answerDialog('Restore customers');
    await page().getByRole('row', { name: /Done/ }).waitFor();
    assert.deepEqual(await dataOf(platform.main), exported);
    await workbench.hideNotifications();
  });

  it('sees which service only the platform protects, and is at risk once the policy makes exports', async () => {
    await workbench.runCommand('View: Close All Editors');
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    await page()
      .getByRole('heading', { name: /^Restorable/ })
      .waitFor();
    await page()
      .getByRole('row', { name: /search.*by the platform/ })
      .waitFor();
    await workbench.screenshotsInThemes('upsun-export-extra');
    const shop = { ...exportingCluster(platform), policy: { mode: 'export' } };
    await writeFile(join(workbench.workspace, 'cluster-backup.jsonc'), configuration({ shop }));
    await page()
      .getByRole('row', { name: /search.*not protected|not protected.*search/ })
      .waitFor();
    await page()
      .getByRole('row', { name: /an export has no code/ })
      .waitFor();
    assert.equal(await page().getByRole('button', { name: 'Back Up Now', exact: true }).count(), 0);
    await workbench.expand(VIEW, /^Services and Mounts/);
    await workbench.row(VIEW, { spoken: /^service search, .*not fully exported/ });
    await workbench.row(VIEW, { spoken: /^mount app\/private/ });
  });

  it('sees which backup on the platform has half-restored data', async () => {
    await workbench.runCommand('View: Close All Editors');
    await (await workbench.row(VIEW, /^Services and Mounts/)).click();
    recordFailedRestore(platform.mock.project(), Date.now() - 1000);
    platform.mock.project().backups.push(makeBackup({ environment: 'main', automated: true }));
    await workbench.runCommand('Cluster Backup: Refresh');
    await (await workbench.row(VIEW, /^Half-restored data/)).click();
    await page().getByRole('heading', { name: 'Half-restored data' }).waitFor();
    await workbench.row(VIEW, /^Restore not finished/);
    assert.equal(await workbench.page.getByText('click to back up').count(), 0);
  });

  it('loses the project, and plans the restore into a new one', async () => {
    await workbench.runCommand('View: Close All Editors');
    await platform.deleteProject();
    successor = await platform.addProject('New Shop');
    const clusters = {
      shop: exportingCluster(platform),
      successor: exportingCluster(platform, successor.project),
    };
    await writeFile(join(workbench.workspace, 'cluster-backup.jsonc'), configuration(clusters));
    await workbench.row(VIEW, { spoken: /^Cluster successor, .*healthy/ });
    const chooseOther = workbench.page.getByRole('button', { name: 'Choose Another Cluster…' });
    await workbench.contextMenu(VIEW, 'tuesday', 'Restore…', chooseOther);
    await workbench.row(VIEW, { spoken: /^Environment main, .*as last seen/ });
    await workbench.screenshot('upsun-project-lost');
    await chooseOther.click();
    await page().getByRole('heading', { name: 'Restore plan: successor' }).waitFor();
    await page()
      .getByText(/keep running while their data is replaced/)
      .first()
      .waitFor();
  });

  it('restores, and has the same rows, files and secret variable', async () => {
    await workbench.hideNotifications();
    await page().getByRole('button', { name: 'Restore…' }).click();
    assert.match(await workbench.dialogText(), /successor/);
    await workbench.screenshot('upsun-export-dialog');
    await workbench.answerDialog('Restore successor');
    await page().getByRole('heading', { name: 'Not restored completely' }).waitFor();
    await page()
      .getByRole('region', { name: 'Not restored completely' })
      .getByText(/The export lacks .*service\/search/)
      .waitFor();
    assert.deepEqual(await dataOf(successor), exported);
  });
});
