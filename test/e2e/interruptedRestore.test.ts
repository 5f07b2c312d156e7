import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LAST_SCHEDULED_FILE } from '../../src/backupFolder/names';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { repositoryRoot } from '../programs/folders';
import { plainEnvironment, startProcess } from '../programs/processes';
import { waitFor } from '../programs/wait';
import { openWorkbench, type Workbench } from '../support/editor/workbench';
import { type FaultProxy, startFaultProxy } from '../support/faultProxy';
import { windowEnvironment } from '../support/machines/isolation';

const CLI = join(repositoryRoot, 'dist', 'cli.js');
const RESTORE_KEYS = ['restore', 'prod', '--only', 'kv/app/', '--conflict', 'replace', '--yes'];

describe('A person whose restore is interrupted', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let workbench: Workbench;
  const page = () => workbench.customEditorFrame();
  const heading = (name: string | RegExp) =>
    page().getByRole('heading', { name, exact: true }).waitFor();
  const button = (name: string) => page().getByRole('button', { name, exact: true });
  const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });

  async function read(key: string): Promise<string | undefined> {
    const { status, body } = await consul.request('GET', `/v1/kv/${key}?raw`);
    return status === 404 ? undefined : String(body);
  }

  async function startCli(args: string[]) {
    const env = { ...plainEnvironment(), ...(await windowEnvironment(workbench.folder)) };
    return startProcess(process.execPath, [CLI, '--config', 'cluster-backup.jsonc', ...args], {
      env,
      cwd: workbench.workspace,
    });
  }

  /** A plan sends PUT requests too, so only the record tells which one is a write. */
  function isWrite(method: string): boolean {
    const file = join(workbench.workspace, 'backups', 'prod', `${LAST_SCHEDULED_FILE}.restores`);
    if (method !== 'PUT' || !existsSync(file)) return false;
    const records = JSON.parse(readFileSync(file, 'utf8')) as { state: string }[];
    return records.at(-1)?.state === 'writing';
  }

  /** Leaves a request without an answer, and resolves when it has arrived. `lost` also keeps it from Consul. */
  async function stall(kind: 'lost' | 'silent', matches = isWrite): Promise<void> {
    let hasArrived = false;
    proxy.inject({ kind }, { when: (method) => (hasArrived = matches(method)), times: 1 });
    await waitFor('the request', () => hasArrived || undefined, { timeoutMs: 60_000 });
  }

  async function confirmRestore(): Promise<void> {
    await button('Restore…').click();
    await workbench.answerDialog(/^Restore/);
  }

  /** Opens the page of a restore that the command line runs, and kills that. */
  async function watchAndKillCli(kind: 'lost' | 'silent'): Promise<void> {
    await put('app/mode', 'bad');
    await consul.request('DELETE', '/v1/kv/app/');
    await workbench.hideNotifications();
    const [, cli] = await Promise.all([stall(kind), startCli(RESTORE_KEYS)]);
    await workbench.openRow('Activity', /^Restore prod(?!.*done)/);
    await heading('Being restored');
    await workbench.screenshot('interrupted-running');
    await cli.stop('SIGKILL');
    await heading('The restore was interrupted');
    await button('Go Back…').waitFor();
  }

  before(async () => {
    consul = await startConsul();
    proxy = await startFaultProxy(consul.address);
    await put('app/', '');
    await put('app/mode', 'good');
    const prod = { system: 'consul', address: proxy.address, encryption: 'none' };
    const configuration = JSON.stringify({ backupFolder: './backups', clusters: { prod } });
    workbench = await openWorkbench({ files: { 'cluster-backup.jsonc': configuration } });
    await workbench.openView('Cluster Backup');
    await workbench.runCommand('Cluster Backup: Back Up Now');
    await workbench.notification('Backed up prod');
  });

  after(async () => {
    await workbench.close();
    await proxy.close();
    await consul.stop();
  });

  it('reloads the window during a restore, and sees both ways out', async () => {
    await put('app/mode', 'bad');
    await workbench.runCommand('Cluster Backup: Restore a Backup (Rollback)…');
    await workbench.pick('default for restores');
    await Promise.all([stall('lost'), confirmRestore()]);
    await heading('Being restored');
    await workbench.reload();
    await heading('The restore was interrupted');
    await button('Go Back…').waitFor();
    assert.doesNotMatch(await page().getByRole('main').innerText(), /Nothing has been changed/);
  });

  it('finishes the restore', async () => {
    await put('app/mode', 'between the tries');
    await button('Finish Restore…').click();
    await page().getByText('Finishes a restore').waitFor();
    await confirmRestore();
    await heading('Restored');
    await button('Revert Restore…').waitFor();
    assert.equal(await read('app/mode'), 'good');
  });

  it('opens the result from Activity', async () => {
    await workbench.hideNotifications();
    await workbench.openRow('Activity', /^Restore prod.*done/);
    await heading('Restored');
  });

  it('reverts to the state before the first try', async () => {
    await button('Revert Restore…').click();
    await page().getByText('Reverts a restore').waitFor();
    await confirmRestore();
    await heading('Restored');
    assert.equal(await read('app/mode'), 'bad');
  });

  it('sees a restore of another process run, and be killed', async () => {
    await watchAndKillCli('silent');
    assert.deepEqual([await read('app/'), await read('app/mode')], ['', 'good']);
  });

  it('goes back from exactly the keys that were written', async () => {
    await put('app/later', 'kept');
    await button('Go Back…').click();
    await confirmRestore();
    await heading('Restored');
    const keys = await Promise.all(['app/', 'app/mode', 'app/later'].map(read));
    assert.deepEqual(keys, [undefined, 'bad', 'kept']);
    await workbench.hideNotifications();
    await workbench.openRow('Activity', /^(Interrupted: )?Restore prod(?!.*done)/);
    await page().getByRole('main').getByText('It is no longer unfinished.').waitFor();
  });

  it('cancels too late, and is told that all was written', async () => {
    await watchAndKillCli('lost');
    await button('Finish Restore…').click();
    await page().getByText('Finishes a restore').waitFor();
    // One transaction writes both keys, and another reads them.
    let transactions = 0;
    const isCheck = (method: string) => isWrite(method) && ++transactions > 1;
    await Promise.all([stall('lost', isCheck), confirmRestore()]);
    await workbench.answerNotification(/Restore prod/, 'Cancel');
    await heading('Restored, without a complete check');
    await page().getByRole('main').getByText('everything was written').waitFor();
    assert.equal(await button('Plan Again').count(), 0);
  });
});
