import assert from 'node:assert/strict';
import { readdir, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { globSync } from 'glob';
import type { ClusterConfig } from '../../src/core/config/parse';
import { countAsScheduled } from '../../src/runtime/setup/countAsScheduled';
import { NIGHTLY } from '../../src/runtime/setup/nightlySchedule';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { temporaryFolder } from '../programs/folders';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { daysAgo, inThePast } from '../support/history/pastCluster';
import { coreContext } from '../unit/core/mocks';

const VIEW = 'Clusters';
const EXPLORER = 'Files Explorer';
const EDIT_POLICY = 'Edit Policy (Schedule, Retention, How Long to Keep)…';

describe('A person who relies on what the editor shows @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let workbench: Workbench;
  const page = () => workbench.customEditorFrame();
  const snapshot = async () => (await consul.request('GET', '/v1/snapshot')).body;

  before(async () => {
    [consul, folder] = await Promise.all([startConsul(), temporaryFolder('true')]);
    const backupFolder = join(folder.path, 'backups');
    const entry = { system: 'consul', address: consul.address, encryption: 'none' };
    const older = await snapshot();
    await consul.request('PUT', '/v1/kv/limits', { body: 'burst=50' });
    const copies = [folder.path];
    await inThePast({ name: 'prod', backupFolder, copies }, entry, async (cluster) => {
      for (let number = 1; number <= 6; number++)
        await cluster.backUp(daysAgo(6 - number), { label: `release-${number}` });
    });
    // As a setup leaves it.
    await inThePast({ name: 'lab', backupFolder }, entry, async (cluster) => {
      const { created } = await cluster.backUp(new Date(), { label: 'first' });
      const config = { name: 'lab', backupFolder, policy: NIGHTLY } as ClusterConfig;
      await countAsScheduled({ config, created: Date.parse(created) }, coreContext());
    });
    const clusters = { prod: { ...entry, copies }, lab: { ...entry, policy: NIGHTLY } };
    workbench = await openWorkbench({
      files: {
        'cluster-backup.jsonc': JSON.stringify({ backupFolder, clusters }),
        'new.snap': await snapshot(),
        'old.snap': older,
      },
    });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
    await folder.remove();
  });

  it('sees when nothing was missing, and a new comparison on returning', async () => {
    await workbench.expand(VIEW, /^prod/);
    await workbench.row(VIEW, /^Find missing objectssince the last backup/);
    await workbench.expand(VIEW, /^Find missing objects/);
    await workbench.row(VIEW, /^Nothing is missingfrom the backup of .+ · as of \d\d:\d\d/);
    await workbench.screenshotsInThemes('true-nothing-missing');
    await workbench.openView('Explorer');
    await consul.request('DELETE', '/v1/kv/limits');
    await workbench.openView('Cluster Backup');
    await workbench.row(VIEW, /^Find missing objects1 as of/);
    await workbench.row(VIEW, /^limits/);
  });

  it('pins a backup during a review, and loses only the others and their copies', async () => {
    const limit = page().getByRole('combobox', { name: 'Keep manual backups' });
    await workbench.contextMenu(VIEW, /^prod/, EDIT_POLICY, limit);
    await limit.selectOption('the last 3');
    await page().getByRole('button', { name: 'Save', exact: true }).click();
    await page().getByText('3 copies at').waitFor();
    await workbench.runCommand('Cluster Backup: Pin Backup');
    await workbench.pick('prod');
    await workbench.pick('release-1');
    await page().getByRole('heading', { name: 'Saving deletes 2 backups' }).waitFor();
    assert.equal(await page().getByRole('row', { name: 'release-1' }).count(), 0);
    await workbench.hideNotifications();
    await workbench.screenshotsInThemes('true-review');
    await page().getByRole('button', { name: 'Save…' }).click();
    assert.match(await workbench.dialogText(), /2 backups will be .*2 copies are deleted too/s);
    await workbench.answerDialog('Save and Delete');
    await page().getByRole('heading', { name: 'Saved', exact: true }).waitFor();
    await workbench.row(VIEW, { spoken: /^Backups of prod, 4/ });
    assert.equal(await workbench.hasRow(VIEW, /only a copy/), false);
    const inFolder = await readdir(join(folder.path, 'backups', 'prod'));
    assert.equal(inFolder.filter((name) => name.endsWith('.snap')).length, 4);
    assert.equal(globSync('**/*.snap', { cwd: folder.path, ignore: 'backups/**' }).length, 4);
  });

  it('sees the schedule of a setup in words, and no backup that is due', async () => {
    await workbench.closeEditors();
    const often = page().getByRole('combobox', { name: 'Back up' });
    await workbench.contextMenu(VIEW, /^lab/, EDIT_POLICY, often);
    await page().getByText('Keeps 14 daily backups.').waitFor();
    assert.equal(await often.inputValue(), 'd');
    const next = await page().getByRole('region', { name: 'From now on' }).innerText();
    assert.match(next, /Next scheduled backup\s+\d+ \w+/);
    await workbench.screenshotsInThemes('true-schedule');
  });

  it('compares two files in the order of their contents, and sees both times', async () => {
    await workbench.closeEditors();
    await utimes(join(workbench.workspace, 'new.snap'), daysAgo(9), daysAgo(9));
    await workbench.openView('Explorer');
    for (const name of ['new.snap', 'old.snap'])
      await (await workbench.row(EXPLORER, name)).click({ modifiers: ['Control'] });
    const hasText = /old\.snap \(.*:\d\d\) ↔ new\.snap \(.*:\d\d\): .*added/;
    const tab = workbench.page.locator('.tab.active', { hasText });
    await workbench.contextMenu(EXPLORER, 'old.snap', 'Compare as Backups', tab);
    await workbench.screenshot('true-compared');
  });

  it('is not told what a cluster lacks that can’t be reached', async () => {
    await workbench.closeEditors();
    await workbench.openView('Cluster Backup');
    await workbench.row(VIEW, /^limits/);
    await consul.stop();
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    await workbench.pick('prod');
    await workbench.row(VIEW, /^Not known: the cluster can’t be reached/);
    assert.equal(await workbench.hasRow(VIEW, /as of \d/), false);
    await workbench.screenshot('true-unreachable');
  });
});
