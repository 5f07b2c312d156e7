import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createService, inVolume } from '../integration/swarm/support/adapterFixture';
import type { RunningEngine } from '../programs/docker/engine';
import { importRelayImage } from '../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../programs/docker/swarm';
import { waitFor } from '../programs/wait';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const PASSPHRASE = 'a passphrase for tests';
/** For steps that start a relay on a busy machine. */
const SLOW_MS = 300_000;

describe('A person who reaches only the manager of a swarm @repeatable', function () {
  this.timeout(600_000);
  this.bail(true);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let lost: RunningEngine;
  let spare: RunningEngine;
  let workbench: Workbench;

  before(async () => {
    swarm = await startSwarm(3, { workers: 2 });
    [manager = assert.fail(), lost = assert.fail(), spare = assert.fail()] = swarm.engines;
    await importRelayImage(swarm.engines);
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    await inVolume(lost, 'orders', 'echo paid > first');
    for (const engine of [manager, lost]) await inVolume(engine, 'uploads', 'echo saved > file');
    await createService(manager, 'shop', [
      ...['--constraint', `node.hostname==${lost.hostname}`, '--no-resolve-image'],
      ...['--mount', 'source=orders,target=/orders', '--stop-grace-period', '0s'],
    ]);
    const clusters = { earlier: { system: 'swarm', host: manager.host } };
    const text = `// Mine.\n${JSON.stringify({ clusters }, null, 2)}`;
    workbench = await openWorkbench({ files: { 'cluster-backup.jsonc': text } });
    await workbench.openView('Cluster Backup');
  });
  after(() => Promise.all([swarm.stop(), workbench.close()]));

  const page = () => workbench.customEditorFrame();
  const button = (name: string) => page().getByRole('button', { name }).first();
  const configuration = () => readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');

  it('allows the relay for an existing cluster with the button of its verdict', async () => {
    await workbench.row(VIEW, { spoken: /^Cluster earlier, .*healthy/ });
    await workbench.runCommand('Cluster Backup: Back Up Now');
    await workbench.row(VIEW, /^earlier.*node not reached/i);
    const warning = await workbench.notification('not reached');
    await warning.getByRole('button', { name: 'Include Data of All Nodes…' }).waitFor();
    await workbench.hideNotifications();
    await workbench.runCommand('Cluster Backup: Show Cluster Page');
    await button('Include Data of All Nodes…').waitFor();
    await workbench.screenshotsInThemes('nodes-verdict');
    await button('Include Data of All Nodes…').click();
    await workbench.answerDialog('Allow Relay');
    await workbench.notification('include the data of all nodes');
    assert.match(await configuration(), /^\/\/ Mine\.[^]*"relay": true/);
    await button('Include Data of All Nodes…').waitFor({ state: 'hidden' });
    await workbench.hideNotifications();
    await workbench.runCommand('View: Close All Editors');
  });

  it('adds the cluster with its workers, which the summary names', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('Docker Swarm');
    await workbench.pick('An address');
    await workbench.answer(manager.host, { expect: 'Address' });
    await workbench.answerDialog('Add Again');
    const row = workbench.summaryRow('Other nodes');
    await row.waitFor({ timeout: SLOW_MS });
    const shown = await row.innerText();
    for (const { hostname } of [lost, spare]) assert.ok(shown.includes(hostname), shown);
    assert.match(shown, /root access/);
    await workbench.screenshotsInThemes('nodes-summary');
    await workbench.addOnly('prod', { passphrase: PASSPHRASE });
    await workbench.notification('Added prod', SLOW_MS);
    assert.match(await configuration(), /"prod"[^]*"relay": true/);
    assert.doesNotMatch(await configuration(), /"secretValues"/);
  });

  it('backs up the volume of a worker', async () => {
    await workbench.answerNotification('Added prod', 'Back Up Now');
    const told = await workbench.notification(/Backed up "?prod/, SLOW_MS);
    await told.getByRole('button', { name: /^Open/ }).click();
    await button('Find the files of orders').waitFor();
    await workbench.row(VIEW, /^prodRestorable/);
    await workbench.screenshotsInThemes('nodes-backup');
  });

  async function planWithReplacement(): Promise<void> {
    await button('Restore…').click();
    const proposal = page().getByLabel(`Replacement for node ${lost.hostname}`);
    await proposal.waitFor({ timeout: SLOW_MS });
    await workbench.screenshotsInThemes('nodes-plan');
    await proposal.selectOption({ label: `${spare.hostname} (proposed)` });
  }

  /** Returns the title of the result. */
  async function confirmRestore(): Promise<string> {
    await button('Restore…').click();
    await workbench.answerDialog('Restore prod');
    const result = page()
      .getByRole('heading', { name: /^(Restored|The restore)/ })
      .first();
    await result.waitFor({ timeout: SLOW_MS });
    await workbench.screenshotsInThemes('nodes-result');
    return (await result.innerText()).trim();
  }

  it('loses that worker, and accepts the proposed replacement', async () => {
    await lost.kill();
    const readState = () =>
      manager.docker('node', 'inspect', '-f', '{{.Status.State}}', lost.hostname);
    const isDown = async () => /down/.test(await readState()) || undefined;
    await waitFor('the worker to be down', isDown, { timeoutMs: SLOW_MS });
    await planWithReplacement();
    await page()
      .getByRole('heading', { name: /^(Ready to restore|Replaces \d)/ })
      .waitFor({ timeout: SLOW_MS });
    assert.equal(await button('Replace What Differs').count(), 0);
  });

  it('restores, and reads the data in the service on the other worker', async () => {
    assert.equal(await confirmRestore(), 'Restored');
    const task = await spare.docker('ps', '-q', '--filter', 'volume=orders');
    assert.equal(await spare.docker('exec', task.trim(), 'cat', '/orders/first'), 'paid\n');
  });

  /** As if the service had moved before any restore. Restored data is never proposed for replacing. */
  async function restartOnEmptyVolume(): Promise<void> {
    const users = (...options: string[]) =>
      spare.docker('ps', '-q', '--filter', 'volume=orders', ...options);
    await manager.docker('service', 'scale', '--detach', 'shop=0');
    const deleteVolume = async () => {
      for (const id of (await users('--all')).match(/\w+/g) ?? []) await spare.docker('rm', id);
      return spare.docker('volume', 'rm', 'orders');
    };
    await waitFor('the volume to be deleted', () => deleteVolume().catch(() => undefined), {
      timeoutMs: SLOW_MS,
    });
    await manager.docker('service', 'scale', '--detach', 'shop=1');
    await waitFor('the new task', async () => (await users()).trim() || undefined, {
      timeoutMs: SLOW_MS,
    });
  }

  it('replaces what differs on that worker, and keeps the newer data of the manager', async () => {
    await inVolume(manager, 'uploads', 'echo newer > file');
    await restartOnEmptyVolume();
    await inVolume(spare, 'orders', 'echo open > first');
    await workbench.hideNotifications();
    await workbench.runCommand('View: Close Editor');
    await button('Find the files of orders').waitFor();
    await planWithReplacement();
    const replace = button(`Replace What Differs on ${spare.hostname}`);
    await replace.waitFor({ timeout: SLOW_MS });
    await workbench.screenshotsInThemes('nodes-replace');
    await workbench.narrowScreenshot('nodes-replace');
    await replace.click();
    await button('Replace What Differs').waitFor({ state: 'hidden', timeout: SLOW_MS });

    assert.equal(await confirmRestore(), `Restored, except for volume/${manager.hostname}/uploads`);
    assert.equal(await inVolume(spare, 'orders', 'cat first'), 'paid\n');
    assert.equal(await inVolume(manager, 'uploads', 'cat file'), 'newer\n');
  });
});
