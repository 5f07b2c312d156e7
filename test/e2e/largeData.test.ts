import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inVolume } from '../integration/swarm/support/adapterFixture';
import { startEngine, type RunningEngine } from '../programs/docker/engine';
import { ensureRestic } from '../programs/storage/restic';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const TURN_ON = 'Make Incremental Backups…';

describe('A person whose data has grown to over 1 GB @repeatable', function () {
  this.timeout(600_000);
  this.bail(true);
  let engine: RunningEngine;
  let workbench: Workbench;

  before(async () => {
    await ensureRestic();
    engine = await startEngine({ hostname: 'node1' });
    await engine.importBusybox('shell:1');
    await inVolume(engine, 'media', 'truncate -s 3000000000 film');
    await engine.docker('create', '--name=app', '-vmedia:/media', 'shell:1', 'true');
    const encryption = { passphrase: { env: 'KEY' } };
    const clusters = { shop: { system: 'docker', host: engine.host, encryption } };
    workbench = await openWorkbench({
      env: { KEY: 'a passphrase for tests' },
      files: { 'cluster-backup.jsonc': JSON.stringify({ clusters }, null, 2) },
    });
    await workbench.openView('Cluster Backup');
  });
  after(() => Promise.all([engine.stop(), workbench.close()]));

  it('sees how long the backup will take', async () => {
    await workbench.row('Clusters', { spoken: /^Cluster shop, .*healthy/ });
    await workbench.runCommand('Cluster Backup: Back Up Now');
    await workbench.notification(/ of 3\.00 GB, \d+ \w+ left/);
    await workbench.screenshot('large-progress');
    await workbench.notification(/Backed up "?shop/, 300_000);
    await workbench.hideNotifications();
  });

  it("turns on incremental backups with the button of the cluster's page", async () => {
    const page = workbench.customEditorFrame();
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    await page.getByText(/reads the whole backup, which has 3\.00 GB/).waitFor();
    await workbench.screenshotsInThemes('large-note');
    await page.getByRole('button', { name: TURN_ON }).click();
    assert.match(await workbench.dialogText(), /pulls restic’s image/);
    await workbench.screenshot('large-question');
    await workbench.answerDialog('Make Incremental Backups');
    await workbench.notification('store only what has changed');
    const configuration = await readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');
    assert.match(configuration, /"incremental": true/);
    await page.getByRole('button', { name: TURN_ON }).waitFor({ state: 'hidden' });
  });
});
