import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../programs/docker/engine';
import { installUcp } from '../mocks/ucp/image';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';

describe('A person with Docker UCP @repeatable', function () {
  this.timeout(240_000);
  let engine: RunningEngine;
  let workbench: Workbench;

  before(async () => {
    engine = await startEngine({ hostname: 'node1' });
    await installUcp(engine, '3.8.1', { sans: ['ucp.example.com'] });
    const timeouts = { healthy: 120, uninstall: 120 };
    const clusters = { prod: { system: 'ucp', host: engine.host, timeouts } };
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    workbench = await openWorkbench({
      files: {
        'cluster-backup.jsonc': JSON.stringify({ backupFolder: './vault', encryption, clusters }),
      },
      env: { PASSPHRASE: 'correct horse battery' },
      // Only in this network are the controllers reachable at their swarm addresses.
      network: engine.node.pid,
    });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    try {
      await workbench.close();
    } finally {
      // An engine that keeps running would keep this process alive.
      await engine.stop();
    }
  });

  const page = () => workbench.customEditorFrame();

  it('sees version, health and managers', async () => {
    const prod = await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await workbench.expand(VIEW, /^Managers/);
    await workbench.row(VIEW, /^node1.*3\.8\.1.*leader.*makes the backup/);
    await workbench.assertFirstWordsVisible(VIEW);
    assert.match(await workbench.tooltip(prod, 'Docker UCP / MKE'), /version 3\.8\.1/);
  });

  it('backs up on a manager without a confirmation, and is offered a swarm backup', async () => {
    await workbench.contextMenu(
      VIEW,
      /^node1/,
      'Back Up from Here…',
      workbench.quickPickItem('Back Up Now'),
    );
    await workbench.pick('Label');
    await workbench.answer('before-upgrade', { expect: 'Label' });
    await workbench.pick('Back Up Now');
    const told = await workbench.notification('Backed up prod');
    const text = await told.innerText();
    assert.match(text, /Back Up the Swarm Too/);
    const files = await readdir(join(workbench.workspace, 'vault'), { recursive: true });
    assert.equal(files.filter((f) => f.endsWith('.ucp.tar.gpg')).length, 1);
    await workbench.hideNotifications();
  });

  it('opens the backup, and sees the vendor’s rule, volumes and certificates', async () => {
    await workbench.expand(VIEW, /^Backups1/);
    await (await workbench.row(VIEW, 'before-upgrade')).click();
    await page().getByRole('heading', { name: 'Verified' }).waitFor();
    await page().getByText('MKE 3.8.1').first().waitFor();
    const rule = page().getByRole('table', { name: 'The vendor’s rule for valid backups' });
    assert.equal(await rule.getByRole('cell', { name: 'Holds' }).count(), 2);
    const volumes = page().getByRole('table', { name: 'Volumes' });
    await volumes.getByRole('row', { name: /ucp-controller-server-certs/ }).waitFor();
    const certificates = page().getByRole('table', { name: 'Certificates' });
    await certificates.getByText('ucp.example.com').first().waitFor({ state: 'attached' });
  });

  it('plans a restore over an installed MKE, and sees its steps and one button', async () => {
    const button = page().getByRole('button', { name: 'Uninstall and Restore…' });
    await workbench.contextMenu(VIEW, 'before-upgrade', 'Restore…', button);
    assert.ok(await button.isEnabled());
    assert.match(
      await page().getByRole('region', { name: 'Steps' }).innerText(),
      /safety backup.*Uninstall MKE 3\.8\.1.*deletes users.*Restore.*Check/s,
    );
    await workbench.screenshotsInThemes('ucp-plan');
    await page().getByRole('button', { name: 'Close' }).click();
  });

  it('is asked for the unlock key of a swarm with autolock', async () => {
    await engine.docker('swarm', 'update', '--autolock=true');
    const key = (await engine.docker('swarm', 'unlock-key', '-q')).trim();
    const heading = page().getByRole('heading', { name: 'Restore plan: prod' });
    await workbench.contextMenu(VIEW, 'before-upgrade', 'Restore…', heading);
    await page().getByRole('heading', { name: 'Autolock is on: enter the unlock key' }).waitFor();
    await page().getByRole('button', { name: 'Enter…' }).click();
    await workbench.answer(key, { expect: 'memory' });
    await page()
      .getByRole('heading', { name: /eplaces everything in .*: changes since .* are lost/ })
      .waitFor();
    await page()
      .getByText(/Unlock key.*: given/)
      .waitFor();
    assert.ok(!(await page().locator('body').innerText()).includes(key));
  });

  it('confirms, and follows the restore until the cluster is healthy again', async () => {
    await page().getByRole('button', { name: 'Uninstall and Restore…' }).click();
    const question = await workbench.dialogText();
    assert.match(question, /MKE 3\.8\.1 is uninstalled before the restore\./);
    await workbench.answerDialog('Uninstall and Restore prod');
    const told = await workbench.notification('Restored "prod"', 150_000);
    assert.match(await told.innerText(), /Revert Restore/);
    await page().getByRole('main').getByText('Healthy managers: ok').waitFor();
    await page().getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    const result = await page().getByRole('main').innerText();
    assert.match(result, /What came back.*MKE 3\.8\.1 on node1.*Users and teams.*no login/s);
    assert.doesNotMatch(result, /ucp-backup\//);
    await workbench.screenshotsInThemes('ucp-result');
    await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await workbench.row('Activity', /Restore prod.*done/);
  });
});
