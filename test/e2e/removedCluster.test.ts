import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { waitFor } from '../programs/wait';
import { openWorkbench, type Workbench } from '../support/editor/workbench';

const PASSPHRASE = 'correct horse battery';
const CONFIG = 'cluster-backup.jsonc';

describe('A user who removes a cluster @repeatable', function () {
  this.timeout(300_000);
  let first: RunningConsul;
  let other: RunningConsul;
  let workbench: Workbench;
  const settings = {
    encryption: { passphrase: { secret: 'berlin.passphrase' } },
    policy: { at: '04:30', schedules: [{ interval: '1d', count: 3 }] },
  };
  const configFile = () => join(workbench.workspace, CONFIG);
  const configText = () => readFile(configFile(), 'utf8');

  before(async () => {
    [first, other] = await Promise.all([startConsul(), startConsul()]);
    await first.request('PUT', '/v1/kv/mode', { body: 'good' });
    const berlin = { system: 'consul', address: first.address, ...settings };
    workbench = await openWorkbench({
      files: { [CONFIG]: JSON.stringify({ clusters: { berlin } }, undefined, 2) },
    });
  });
  after(async () => {
    await workbench.close();
    await Promise.all([first.stop(), other.stop()]);
  });

  async function remove(): Promise<void> {
    await workbench.contextMenu(
      'Clusters',
      /^berlin/,
      'Remove Cluster from List (Keep Backups)…',
      workbench.dialog(),
    );
    assert.match(await workbench.dialogText(), /Its 1 backup and its settings are kept/);
    await workbench.screenshot('removed-dialog');
    await workbench.answerDialog('Remove from List');
    await workbench.notification('Removed berlin');
  }

  async function connect({ address }: RunningConsul): Promise<void> {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('HashiCorp Consul');
    await workbench.answer(address, { expect: 'Address' });
    await workbench.pick('No token');
  }

  async function addWithoutBackup(): Promise<void> {
    await workbench.inSummary('Add without a Backup');
    assert.match(await workbench.dialogText(), /Run the schedules in the background/);
    await workbench.answerDialog('Cancel');
  }

  it('undoes that after the configuration was edited', async () => {
    await workbench.openView('Cluster Backup');
    await workbench.contextMenu(
      'Clusters',
      /^berlin/,
      'Back Up Now',
      workbench.question('passphrase'),
    );
    await workbench.answer(PASSPHRASE, { expect: 'passphrase' });
    await workbench.answer(PASSPHRASE, { expect: 'passphrase again' });
    await workbench.row('Clusters', /^Backups\s*1/);
    await workbench.hideNotifications();
    await remove();
    await writeFile(configFile(), `// Mine.\n${await configText()}`);
    await workbench.answerNotification('Removed berlin', 'Undo');
    const isBack = async () => /Mine[^]*berlin/.test(await configText()) || undefined;
    await waitFor('the entry', isBack, { timeoutMs: 60_000 });
  });

  it('gets its name, settings and backup back, and is asked for no passphrase', async () => {
    await remove();
    await workbench.hideNotifications();
    await connect(first);
    assert.match(await workbench.summaryRow('Added before').innerText(), /berlin has 1 backup/);
    await workbench.screenshotsInThemes('removed-summary');
    await addWithoutBackup();
    await workbench.row('Clusters', /^Backups\s*1/);
    const { clusters } = JSON.parse((await configText()).replace('// Mine.', '')) as {
      clusters: object;
    };
    assert.partialDeepStrictEqual(clusters, { berlin: settings });
    await workbench.hideNotifications();
  });

  it('is not told that another cluster under that name is restorable, and is led to the restore', async () => {
    await remove();
    await workbench.hideNotifications();
    await connect(other);
    await workbench.inSummary('Saved in');
    await workbench.pick('only while this folder is open');
    await workbench.inSummary('Name');
    await workbench.answer('berlin', { expect: 'name for the cluster' });
    assert.match(await workbench.summaryRow('Added before').innerText(), /of another cluster/);
    await workbench.screenshot('removed-other-summary');
    await addWithoutBackup();
    await workbench.row('Clusters', /^berlin.*Backups are of another cluster/);
    await workbench.hideNotifications();
    const page = workbench.customEditorFrame();
    const headline = page.getByText('At risk: the backups are of another cluster.');
    await workbench.contextMenu('Clusters', /^berlin/, 'Show Cluster Page', headline);
    await workbench.screenshotsInThemes('removed-other-page');
    await page.getByText(/If it replaces a lost cluster.*Restore…/).waitFor();
  });
});
