import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LAST_SCHEDULED_FILE } from '../../src/backupFolder/names';
import type { ScheduleRecord } from '../../src/core/model/scheduleRecord';
import { startConsul, type RunningConsul } from '../programs/consul/server';
import { temporaryFolder } from '../programs/folders';
import { run } from '../programs/processes';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

describe('A person whose backups and copies share a small disk @repeatable', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let workbench: Workbench;
  let disk: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    consul = await startConsul();
    disk = await temporaryFolder('disk');
    await run('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk.path]);
    const configuration = JSON.stringify({
      backupFolder: join(disk.path, 'backups'),
      copies: [join(disk.path, 'copies')],
      policy: { schedules: [{ interval: '1d', count: 7 }] },
      clusters: { prod: { system: 'consul', address: consul.address, encryption: 'none' } },
    });
    workbench = await openWorkbench({ files: { 'cluster-backup.jsonc': configuration } });
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await consul.stop();
    await run('umount', ['-l', disk.path]);
    await disk.remove();
  });

  it('sees that on the cluster’s page, and that nobody is told', async () => {
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    const page = workbench.customEditorFrame();
    await page.getByText('Nobody is told').waitFor();
    await page.getByRole('button', { name: 'Back Up Now prod' }).click();
    await page.getByText('on the same disk as the backup folder').waitFor();
    await workbench.closeEditors();
  });

  it('is warned of another location on that disk', async () => {
    await workbench.runCommand('Cluster Backup: Add Location for Copies (Folder, S3, rclone)…');
    await workbench.pick('Folder');
    await workbench.answer(join(disk.path, 'more'), { expect: 'Enter the path of the folder' });
    await workbench.notification('on the same disk');
    await workbench.notification('will be copied to');
  });

  it('sees a full disk until it has space again', async () => {
    const filler = join(disk.path, '.filler');
    await assert.rejects(writeFile(filler, Buffer.alloc(2 ** 20)), /ENOSPC/);
    await workbench.hideNotifications();
    const row = workbench.page.getByRole('treeitem').filter({ hasText: /^Disk full/ });
    // The disk is asked once a minute.
    await row.click({ timeout: 90_000 });
    const page = workbench.customEditorFrame();
    await page.getByText('no space for the next backup').waitFor();
    await workbench.screenshotsInThemes('disk-full');
    await rm(filler);
    await page.getByRole('button', { name: 'Refresh' }).click();
    await row.waitFor({ state: 'detached' });
  });

  it('sees that the agent has failed its test, with the cause and the next step', async () => {
    const at = new Date().toISOString();
    const problem = {
      what: 'secrets',
      message: 'The environment variable CONSUL_HTTP_TOKEN is not set.',
      next: 'Give the current secrets to the schedules.',
    };
    const record: ScheduleRecord = {
      at,
      since: at,
      version: '1.0.0',
      node: process.version,
      user: 'backup',
      groups: [],
      settings: '',
      result: 'failed',
      problems: [problem],
      passed: [],
      told: [],
    };
    const file = join(disk.path, 'backups', 'prod', `${LAST_SCHEDULED_FILE}.test`);
    await writeFile(file, JSON.stringify(record));
    await workbench.closeEditors();
    await workbench.runCommand('Cluster Backup: Refresh');
    const rows = workbench.page.getByRole('treeitem');
    await rows.filter({ hasText: /^prod.*Schedule test failed/ }).waitFor();
    await workbench.screenshotsInThemes('schedule-test-row');
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    const page = workbench.customEditorFrame();
    await page.getByText(problem.message).first().waitFor();
    await page.getByText(problem.next).first().waitFor();
    await workbench.screenshotsInThemes('schedule-test-failed');
  });
});
