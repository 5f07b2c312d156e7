import assert from 'node:assert/strict';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { DcosMock } from '../mocks/dcos/contract';
import { startDcosWithBackups } from '../support/editor/dcosWindow';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';

describe('A person with DC/OS Enterprise @repeatable', function () {
  this.timeout(240_000);
  let dcos: DcosMock;
  let workbench: Workbench;

  before(async () => {
    dcos = await startDcosWithBackups();
    workbench = await openWorkbench();
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await dcos.close();
  });

  it('adds the cluster with a CA file, a user and a password, and sees what was found', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('DC/OS Enterprise');
    await workbench.answer('master.example.com', { expect: 'Address of a master' });
    await workbench.questionMessage(/must start with https/);
    await workbench.answer(dcos.address, { expect: 'Address' });
    await workbench.pick('The cluster’s own CA');
    await workbench.chooseFile(dcos.caFile);
    await workbench.pick('User and password');
    await workbench.answer(dcos.admin.user, { expect: 'Name of the user' });
    await workbench.answer(dcos.admin.password, { expect: 'stored as a secret' });
    await workbench.addOnly('prod', { passphrase: 'correct horse battery' });
    const told = await (await workbench.notification('Added prod')).innerText();
    assert.match(told, /version 2\.1\.0.*healthy/);
    const text = await readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');
    assert.match(text, /"user": "bootstrapuser"/);
    assert.ok(!text.includes(dcos.admin.password));
    await workbench.hideNotifications();
  });

  it('sees what backups cover, and the state of each backup and its components', async () => {
    const prod = await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await workbench.row(VIEW, { spoken: /^Backups of prod.*Only Marathon’s state/ });
    await workbench.row(VIEW, /^before-upgrade/);
    const page = workbench.customEditorFrame();
    await (await workbench.row(VIEW, /^Failed: nightly/)).click();
    await page
      .getByRole('region', { name: 'Components' })
      .getByText('no space left on device')
      .waitFor();
    await (await workbench.row(VIEW, /^weekly/)).click();
    await page.getByText('Restore 1 from this backup: done').waitFor();
    await workbench.assertFirstWordsVisible(VIEW);
    assert.match(await workbench.tooltip(prod, 'DC/OS Enterprise'), /version 2\.1\.0/);
  });

  it('makes a backup, with a validated label and a warning that Marathon restarts', async () => {
    const list = workbench.quickPickItem('Back Up Now');
    await workbench.contextMenu(VIEW, /^Backups/, 'Back Up with Options…', list);
    await workbench.pick('Label');
    await workbench.answer('ab', { expect: 'Label' });
    await workbench.questionMessage(/3 to 25 characters/);
    await workbench.answer('a.b', { expect: 'Back Up prod' });
    await workbench.questionMessage(/first two characters/);
    await workbench.answer('before-change', { expect: 'Back Up prod' });
    await workbench.pick('Back Up Now');
    assert.match(await workbench.dialogText(), /Marathon restarts/);
    const question = await workbench.dialogDetails();
    assert.match(question, /Marathon restarts\. The restart itself stops no task/);
    assert.match(question, /stays there/);
    dcos.hold('backup');
    await workbench.answerDialog('Back Up');
    await workbench.notification('DC/OS is backing up');
    dcos.hold(undefined);
    await workbench.notification('Backed up prod on the platform');
    await workbench.row(VIEW, /^before-change/);
    assert.equal(dcos.backups.at(-1)?.status, 'STATUS_READY');
    await workbench.hideNotifications();
  });

  it('exports the Marathon groups to the backup folder, and opens the export as text', async () => {
    const [app] = dcos.groups.groups?.find(({ id }) => id === '/monitoring')?.apps ?? [];
    Object.assign(app ?? assert.fail(), { env: { DB_PASSWORD: 'hunter2' } });
    const list = workbench.quickPickItem('Back Up Now');
    await workbench.contextMenu(VIEW, /^Backups/, 'Back Up with Options…', list);
    await workbench.pick('Mode');
    await workbench.pick('Export');
    await workbench.pick('Label');
    await workbench.answer('friday', { expect: 'Export prod' });
    await workbench.pick('Export Now');
    await workbench.notification('Exported prod');
    const files = await readdir(join(workbench.folder, 'home'), { recursive: true });
    assert.equal(files.filter((file) => /\.marathon\.json\.gpg$/.test(file)).length, 1);
    await workbench.hideNotifications();
    await (await workbench.row(VIEW, /^Export friday/)).click();
    await workbench.page.getByText('/monitoring/prometheus').first().waitFor();
    await workbench.page.locator('.tab', { hasText: /^Export of prod .*not a backup/ }).waitFor();
  });

  it('sees the password in the export only after asking for it', async () => {
    const editor = workbench.page.locator('.editor-instance .view-lines:visible');
    const told = await workbench.notification('Secrets in this document are masked');
    await editor.getByText('********').first().waitFor();
    await workbench.screenshot('export-masked');
    await told.getByRole('button', { name: 'Show Secrets' }).click();
    await editor.getByText('hunter2').first().waitFor();
  });

  it('compares an app that changed with the export, in the diff editor', async () => {
    const shop = dcos.groups.groups?.find(({ id }) => id === '/shop');
    const web = shop?.apps?.find(({ id }) => id === '/shop/web');
    assert.ok(web);
    Object.assign(web, {
      instances: 5,
      container: { type: 'DOCKER', docker: { image: 'shop/web:1.5.0', network: 'BRIDGE' } },
    });
    await workbench.expand(VIEW, /^Marathon/);
    await workbench.expand(VIEW, /^\//);
    await workbench.expand(VIEW, /^\/?shop/);
    await workbench.contextMenu(
      VIEW,
      /^web/,
      'Compare with Backup…',
      workbench.page.locator('.monaco-diff-editor'),
    );
    const diff = workbench.page.locator('.monaco-diff-editor');
    await diff.getByText('shop/web:1.5.0').first().waitFor();
    await diff.getByText('shop/web:1.4.2').first().waitFor();
  });

  it('plans a restore, and sees what restarts, what is killed and the safety backup @once', async () => {
    const page = workbench.customEditorFrame();
    const heading = page.getByRole('heading', { name: 'Restore plan: prod' });
    await workbench.contextMenu(VIEW, /^before-change/, 'Restore…', heading);
    await page.getByText('Marathon restarts').first().waitFor();
    await page.getByText('Tasks that were started after the backup are killed').first().waitFor();
    assert.ok(await page.getByRole('checkbox', { name: /Make a safety backup/ }).isChecked());
  });

  it('confirms, and follows the restore to its end', async () => {
    const page = workbench.customEditorFrame();
    await page.getByRole('button', { name: 'Restore…' }).click();
    const question = await workbench.dialogText();
    assert.match(question, /A safety backup is made first/);
    assert.match(question, /Tasks .*started after the backup .*killed/);
    dcos.hold('restore');
    await workbench.answerDialog('Restore prod');
    await workbench.notification('DC/OS is restoring');
    dcos.hold(undefined);
    const told = await workbench.notification('Restored "prod" from before-change', 90_000);
    assert.match(await told.innerText(), /Revert Restore/);
    await page.getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    await workbench.row(VIEW, /^Safety backup/);
    const web = dcos.groups.groups?.flatMap(({ apps = [] }) => apps);
    assert.equal(web?.find(({ id }) => id === '/shop/web')?.instances, 3);
    await workbench.hideNotifications();
  });
});
