import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { openWorkbench, type Workbench } from '../support/editor/workbench';

const PASSPHRASE = 'correct horse battery';

describe('A user who protects a new cluster @repeatable', function () {
  this.timeout(300_000);
  let found: RunningConsul;
  let other: RunningConsul;
  let workbench: Workbench;

  before(async () => {
    [found, other] = await Promise.all([startConsul(), startConsul()]);
    workbench = await openWorkbench({ env: { CONSUL_HTTP_ADDR: found.address } });
    for (const consul of [found, other])
      await consul.request('PUT', '/v1/kv/mode', { body: 'good' });
  });
  after(async () => {
    await workbench.close();
    await Promise.all([found.stop(), other.stop()]);
  });

  async function accept(label: string, screenshot: string): Promise<void> {
    await workbench.quickPickItem(label).and(workbench.page.locator('.focused')).waitFor();
    await workbench.screenshot(screenshot);
    await workbench.pressInPick('\n');
  }

  /** Types without a click, so the box must have the focus. */
  async function type(prompt: string, text: string): Promise<void> {
    await workbench.question(prompt).locator('input:focus').waitFor();
    await workbench.page.keyboard.type(`${text}\n`);
  }

  it('has the first encrypted backup of a found cluster after four steps', async () => {
    await workbench.openView('Cluster Backup');
    await workbench.welcome().getByText('Add Cluster…').waitFor();
    await workbench.screenshotsInThemes('protect-welcome');
    await workbench.welcome().getByText('Add Cluster…').click();
    const steps = [
      () => accept(`Consul at ${found.address}`, 'protect-found'),
      () => accept('Add and Back Up Now', 'protect-summary'),
      () => type('Enter a new passphrase', PASSPHRASE),
      () => type('passphrase again', PASSPHRASE),
    ];
    for (const step of steps) await step();
    assert.equal(steps.length, 4);
    assert.match(await workbench.dialogText(), /Run the schedules in the background/);
    await workbench.answerDialog('Cancel');
    await workbench.notification(/"dc1" contains .*1 key/);
    await workbench.row('Clusters', /^Backups\s*1/);
    await workbench.hideNotifications();
  });

  it('corrects an address, leaves a row with Escape, and adds without a backup', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('HashiCorp Consul');
    await workbench.answer('unix:///nobody/consul.sock', { expect: 'Address' });
    assert.match(await workbench.dialogText(), /Could not connect/);
    await workbench.screenshot('protect-address');
    await workbench.answerDialog('Change Address');
    await workbench.answer(other.address, { expect: 'Address' });
    await workbench.pick('No token');
    await workbench.inSummary('Copy');
    await workbench.quickPickItem('On another disk').waitFor();
    await workbench.page.keyboard.press('Escape');
    assert.match(await workbench.summaryRow('Copy').innerText(), /none/);
    await workbench.addOnly('prod');
    await workbench.notification('Added prod');
    await workbench.hideNotifications();
  });

  it('finishes that setup in the same summary, and reads what the backup contains', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('Finish the Setup of prod');
    await workbench.inSummary('Copy');
    await workbench.pick('On another disk');
    await workbench.answer('./nas', { expect: 'path of the folder' });
    assert.match(await workbench.summaryRow('Copy').innerText(), /nas/);
    await accept('Save and Back Up Now', 'protect-finish');
    assert.match(await workbench.dialogText(), /Run the schedules in the background/);
    await workbench.answerDialog('Cancel');
    await workbench.notification(/"prod" contains .*1 key/);
    await workbench.screenshotsInThemes('protect-done');
  });
});
