import assert from 'node:assert/strict';
import type { DatabaseMachine } from '../integration/databases/support/databaseMachine';
import { startShopDatabase } from '../integration/databases/support/shop';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const PATIENT = { timeout: 180_000 };

describe('A person who has deleted an account with its invoices', function () {
  this.timeout(360_000);
  let at: DatabaseMachine;
  let sql: (database: string, text: string) => Promise<string>;
  let workbench: Workbench;
  const page = () => workbench.customEditorFrame();

  before(async () => {
    ({ at, sql } = await startShopDatabase());
    await sql(
      'shop',
      `CREATE TABLE accounts (id int PRIMARY KEY, fax text); INSERT INTO accounts VALUES (1), (2);
      CREATE TABLE invoices (id int PRIMARY KEY, account int REFERENCES accounts ON DELETE CASCADE);
      INSERT INTO invoices VALUES (1, 1), (2, 1), (3, 2)`,
    );
    await at.backUp();
    await sql(
      'shop',
      'ALTER TABLE accounts DROP fax, ADD level int DEFAULT 1; DELETE FROM accounts WHERE id = 1',
    );
    const clusters = { shop: { system: 'docker', host: at.machine.engine.host } };
    const { backupFolder, env } = at.cli;
    workbench = await openWorkbench({
      files: { 'cluster-backup.jsonc': JSON.stringify({ backupFolder, clusters }) },
      env,
    });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await at.remove();
  });

  it('gets both back with one choice, although the table was migrated', async () => {
    await workbench.runCommand('Cluster Backup: Restore Table');
    await workbench.pick('accounts');
    const together = page().getByRole('button', { name: 'Restore These Rows Too' });
    await together.waitFor(PATIENT);
    await page().getByText('fax was dropped').waitFor();
    await workbench.screenshotsInThemes('cascade-offer');
    await together.click();
    await page()
      .getByText(/2\srows that went with the deleted rows/)
      .waitFor(PATIENT);
    assert.equal(await page().getByRole('radio', { name: 'Replace its rows' }).count(), 1);
    await workbench.screenshot('cascade-plan');
    await page().getByRole('button', { name: 'Restore…', exact: true }).click();
    await workbench.answerDialog('Restore');
    await page().getByRole('row', { name: /Done/ }).first().waitFor(PATIENT);
    assert.match(await sql('shop', 'SELECT count(*) FROM invoices'), /^3/);
  });
});
