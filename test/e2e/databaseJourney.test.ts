import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DatabaseMachine } from '../integration/databases/support/databaseMachine';
import { sqlIn } from '../integration/databases/support/postgres';
import {
  objectsOn,
  startShopDatabase,
  WITHOUT_DOCKERD,
} from '../integration/databases/support/shop';
import { waitFor } from '../programs/wait';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';

describe('A person who has lost a table @repeatable', function () {
  this.timeout(360_000);
  let at: DatabaseMachine;
  let sql: (database: string, text: string) => Promise<string>;
  let workbench: Workbench;

  before(async () => {
    const shop = await startShopDatabase();
    ({ at, sql } = shop);
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    await at.configure({ encryption });
    // A spreadsheet takes this for a formula.
    await shop.sql('shop', "UPDATE customers SET column1 = replace(column1, 'Ada', '@Ada')");
    await at.cli.run(
      ['verify', await at.backUp('--label', 'tuesday'), '--restore'],
      WITHOUT_DOCKERD,
    );
    await shop.sql('shop', 'DROP TABLE customers; DELETE FROM orders WHERE n > 10');
    await at.backUp('--label', 'today');
    const { host } = at.machine.engine;
    const clusters = { shop: { system: 'docker', host, encryption } };
    const { backupFolder, env } = at.cli;
    workbench = await openWorkbench({
      files: { 'cluster-backup.jsonc': JSON.stringify({ backupFolder, clusters }) },
      settings: { 'terminal.integrated.gpuAcceleration': 'off' },
      env,
    });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await at.remove();
  });

  const configuration = () => join(workbench.workspace, 'cluster-backup.jsonc');
  const page = () => workbench.customEditorFrame();
  const terminal = (text: string | RegExp) =>
    workbench.page.locator('.xterm-rows:visible', { hasText: text });
  const isRemoved = () =>
    waitFor('the removal', async () => (await objectsOn(at)).length === 2 || undefined, {
      timeoutMs: 60_000,
      everyMs: 250,
    });

  it('sees on the cluster’s page that the database has been started', async () => {
    const started = () =>
      page()
        .getByText(/shop-db-1: started from a backup made .* 1,002 rows/)
        .first();
    await workbench.runCommand('Cluster Backup: Show Status Overview');
    await page().getByRole('button', { name: 'Details' }).click();
    await started().waitFor();
  });

  it('compares two backups, and is told which tables have lost rows', async () => {
    await workbench.runCommand('View: Close All Editors');
    const today = workbench.quickPickItem('today');
    await workbench.contextMenu(VIEW, 'tuesday', 'Compare Backups (Diff)…', today);
    await workbench.pick('today');
    await workbench.page
      .locator('.view-line', { hasText: /orders:\s1,000\srows/ })
      .first()
      .waitFor();
    await workbench.screenshotsInThemes('database-comparison');
  });

  it('finds the table on the page of the earlier backup, and queries it', async () => {
    await workbench.runCommand('View: Close All Editors');
    await (await workbench.row(VIEW, 'tuesday')).click();
    await page().getByRole('button', { name: 'Restore Table… customers' }).scrollIntoViewIfNeeded();
    await page()
      .getByText(/started from this backup/)
      .waitFor();
    await workbench.screenshotsInThemes('database-backup');
    await page().getByRole('button', { name: 'Query Database in Backup…' }).click();
    await terminal('shop=#').waitFor();
    await workbench.page.keyboard.type('TABLE customers;\n');
    await terminal(/Ada\s*Grace/).waitFor();
    await workbench.screenshot('database-terminal');
    await workbench.page.keyboard.type('\\q\n');
    await terminal('shop=#').waitFor({ state: 'hidden' });
    await isRemoved();
  });

  it('opens the database from the menu, and closes its terminal', async () => {
    assert.equal((await workbench.contextMenuEntries(VIEW, 'today')).length, 8);
    await workbench.contextMenu(
      VIEW,
      'today',
      'Query Database in Backup…',
      workbench.page.getByText('Open shop-db-1').first(),
    );
    await terminal('shop=#').waitFor();
    await workbench.runCommand('Terminal: Kill the Active Terminal Instance');
    await isRemoved();
    assert.deepEqual(await workbench.notifications(), []);
  });

  const count = async (table: string) =>
    parseInt(await sql('shop', `SELECT count(*) FROM ${table}`));
  const confirm = async (table: string, dialog: RegExp, result: RegExp) => {
    await page().getByRole('button', { name: 'Restore…', exact: true }).click();
    assert.match(await workbench.dialogText(), dialog);
    await workbench.screenshot('table-dialog');
    await workbench.answerDialog(`Restore ${table}`);
    const done = page().getByRole('row', { name: /Done/ });
    assert.match(await done.innerText({ timeout: 180_000 }), result);
    await workbench.hideNotifications();
  };

  it('sees the dropped table in the tree, and saves it as CSV', async () => {
    await workbench.expand(VIEW, /^Databases/);
    await workbench.expand(VIEW, /shop.*1 table.*about 10 rows/);
    const customers = /^customers.*last seen.*2 rows/;
    await workbench.row(VIEW, customers);
    await workbench.screenshot('database-tree');
    await workbench.contextMenu(VIEW, customers, 'Save As…', workbench.quickPickItem('CSV'));
    await workbench.pick('CSV');
    const file = join(workbench.workspace, 'customers.csv');
    await workbench.chooseFile(file, 'OK');
    await workbench.notification(/Saved customers\.csv/);
    assert.equal(await readFile(file, 'utf8'), "column1\n'@Ada\nGrace\n");
    await workbench.hideNotifications();
  });

  it('gets the dropped table back in four actions, and keeps the newer orders', async () => {
    await workbench.closeEditors();
    await sql('shop', 'INSERT INTO orders SELECT generate_series(2001, 2007)');
    await workbench.runCommand('Cluster Backup: Restore Table');
    await workbench.quickPickItem('customers').waitFor();
    await workbench.screenshot('table-pick');
    await workbench.pick('customers');
    await page()
      .getByRole('cell', { name: /missing now/ })
      .waitFor({ timeout: 180_000 });
    await workbench.screenshot('table-missing');
    await confirm('customers', /gets 2 rows/, /\s2\srows/);
    assert.deepEqual([await count('customers'), await count('orders')], [2, 17]);
  });

  it('finds a table that was dropped since the last backup, and gets it back in four actions', async () => {
    await workbench.closeEditors();
    await sql('shop', 'CREATE TABLE kept AS TABLE orders; DROP TABLE orders');
    await workbench.expand(VIEW, /^Find missing objects/);
    const orders = /^orderstable/;
    await workbench.row(VIEW, orders, 180_000);
    await workbench.screenshot('table-missing-row');
    await workbench.inlineAction(VIEW, orders, 'Restore…', page().getByText('missing now'));
    await confirm('orders', /gets 10 rows/, /\s10\srows/);
    await workbench.row(VIEW, 'Nothing is missing', 180_000);
    await (await workbench.row(VIEW, /^Find missing objects/)).click();
    await sql('shop', 'TRUNCATE orders; INSERT INTO orders TABLE kept; DROP TABLE kept');
  });

  it('adds the missing rows of a table from an earlier backup, and reverts that', async () => {
    await workbench.closeEditors();
    await workbench.inlineAction(
      VIEW,
      /^orders/,
      'Restore Table…',
      workbench.quickPickItem('tuesday'),
    );
    await workbench.screenshot('table-backups');
    await workbench.pick('1,000 rows in orders');
    await page()
      .getByRole('cell', { name: /990\srows.*7\snewer\srows/ })
      .waitFor({ timeout: 180_000 });
    await workbench.screenshotsInThemes('table-plan');
    const since = String(Date.now() / 1000);
    await page().getByRole('radio', { name: 'Add only the missing rows' }).check();
    await confirm('orders', /990 missing rows/, /\s1,007\srows/);
    await workbench.screenshot('table-result');
    await page().getByRole('button', { name: 'Revert Restore…' }).click();
    await confirm('orders', /orders: .*deletes 990 newer rows\./, /\s17\srows/);
    assert.equal(await count('orders'), 17);
    const period = ['--since', since, '--until', String(Date.now() / 1000)];
    const started = await at.machine.engine.docker('events', ...period, '--filter', 'event=start');
    assert.equal(started.trim(), '', 'Only the first plan needs a temporary server');
  });

  it('loads a table from the page of a backup into another server, as a copy', async () => {
    const { engine } = at.machine;
    const variables = ['USER=boss', 'DB=shop', 'PASSWORD=secret'].map(
      (text) => `--env=POSTGRES_${text}`,
    );
    await engine.docker(
      'run',
      '--detach',
      '--name=staging',
      '--volume=/var/lib/postgresql/data',
      ...variables,
      'postgres:17',
    );
    const staging = sqlIn(at, 'staging');
    await staging('shop', 'CREATE TABLE orders (other text)');
    await workbench.openRow(VIEW, 'tuesday');
    await page().getByRole('button', { name: 'Restore Table… orders' }).click();
    await page().getByLabel('Database server').selectOption('staging', { timeout: 180_000 });
    const makeCopy = page().getByRole('button', { name: 'Make a Copy' });
    await makeCopy.waitFor();
    await workbench.screenshot('table-blocked');
    await makeCopy.click();
    await page()
      .getByRole('button', { name: /^Rename/ })
      .waitFor();
    await workbench.screenshot('table-copy');
    await confirm('orders', /another server, staging/, /\s1,000\srows/);
    assert.match(await staging('shop', 'SELECT count(*) FROM orders_restored'), /^1000/);
    await engine.docker('rm', '--force', '--volumes', 'staging');
  });

  it('plans a database, and goes from the plan of a volume to one table', async () => {
    const way = (name: string) =>
      page().getByRole('radio', { name, checked: true }).waitFor({ timeout: 180_000 });
    await workbench.closeEditors();
    await workbench.runCommand('Cluster Backup: Restore Table');
    await workbench.pick('Look in Another Backup…');
    await workbench.pick('tuesday');
    await workbench.pick(/shop.*the whole database/);
    await way('Replace the database');
    await workbench.screenshot('table-database');
    await workbench.runCommand('Cluster Backup: Restore a Backup (Rollback)…');
    await workbench.pick('tuesday');
    await page().getByRole('button', { name: 'Restore Table… orders' }).click();
    await way('Replace its rows');
  });

  it('reads in the plan and the result which rows come back', async () => {
    await workbench.runCommand('View: Close All Editors');
    await sql('shop', 'CREATE TABLE coupons AS SELECT 1; DELETE FROM orders WHERE n > 10');
    await workbench.runCommand('Cluster Backup: Restore a Backup (Rollback)…');
    await workbench.pick('tuesday');
    await page()
      .getByRole('row', { name: /^orders shop 10 about 1,000 Restore Table/ })
      .waitFor();
    await workbench.screenshotsInThemes('database-plan');
    await page().getByRole('button', { name: 'Replace What Differs' }).click();
    await page().getByText('Deletes tables').waitFor();
    await workbench.screenshotsInThemes('database-losses');
    await page().getByRole('button', { name: 'Restore…' }).click();
    assert.match(await workbench.dialogText(), /Deletes tables: coupons\./);
    await workbench.screenshot('database-dialog');
    await sql('shop', 'DELETE FROM orders WHERE n > 7');
    await workbench.answerDialog('Restore shop');
    await page()
      .getByText(/orders: 7\srows before, 1,000\srestored/)
      .waitFor({ timeout: 180_000 });
    await workbench.screenshotsInThemes('database-result');
    assert.match(await sql('shop', 'SELECT count(*) FROM orders'), /^1000/);
    await workbench.hideNotifications();
  });

  it('sees a running backup on the row of its cluster', async () => {
    const running = workbench.page.getByRole('treeitem', { name: /^Cluster shop.*backing up/ });
    await workbench.runCommand('Cluster Backup: Back Up Now');
    await running.waitFor();
    await workbench.screenshot('database-backing-up');
    await running.waitFor({ state: 'hidden', timeout: 200_000 });
    await workbench.hideNotifications();
  });

  it('protects the databases of a cluster that is at risk', async () => {
    await at.configure({ databases: false, pause: false });
    await at.backUp();
    const clusters = {
      shop: { system: 'docker', host: at.machine.engine.host, databases: false, pause: false },
    };
    const { backupFolder } = at.cli;
    await writeFile(configuration(), JSON.stringify({ backupFolder, clusters }, null, 2));
    await workbench.row(VIEW, { spoken: /^Cluster shop, .*database read live/ });
    await workbench.runCommand('Cluster Backup: Set Up Database Backups…');
    assert.match(await workbench.dialogText(), /Protect the databases of shop\?/);
    await workbench.screenshot('database-turn-on');
    await workbench.answerDialog('Allow Pause');
    await workbench.notification('New backups of shop protect its databases');
    assert.match(await readFile(configuration(), 'utf8'), /"databases": true,\s*"pause": true/);
    await workbench.hideNotifications();
  });

  it('is told which database a new cluster has', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick(/^Docker(?! Swarm)/);
    await workbench.pick('An address');
    await workbench.answer(at.machine.engine.host, { expect: 'Address' });
    await workbench.answerDialog('Add Again');
    assert.match(await workbench.summaryRow('Databases').innerText(), /PostgreSQL in/);
    await workbench.screenshot('database-summary');
    await workbench.addOnly('second');
    await workbench.notification('Added second');
    assert.match(await readFile(configuration(), 'utf8'), /"second"[^]*"rehearse"/);
  });
});
