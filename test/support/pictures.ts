import assert from 'node:assert/strict';
import { open, readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { HostedBackup } from '../../src/core/model/model';
import { startConsul } from '../programs/consul/server';
import { startEngine } from '../programs/docker/engine';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { noLog } from '../programs/log';
import {
  DEFAULT_SAMPLES,
  runCli,
  type Sandbox,
  startClusters,
  startSampleAgent,
  startersOf,
} from '../sandbox/clusters';
import { seed } from '../sandbox/seed';
import { startDcosMockCluster, startUpsunMockCluster } from '../sandbox/mockClusters';
import { installUcp } from '../mocks/ucp/image';
import { addConsulHistory } from './history/consulHistory';
import { DAILY_POLICY } from './history/pastCluster';
import { closeBrowser } from './pages/browser';
import { startShop } from './swarm/shopWindow';
import { type Workbench, openWorkbench } from './editor/workbench';

// Takes the pictures of the documentation from the packaged extension: `node out/test/support/pictures.js [consul …]`.

const VIEW = 'Clusters';
const CONFIG = 'cluster-backup.jsonc';

/** @param height cuts off the bottom of the window */
type TakeScreenshot = (window: Workbench, name: string, height?: number) => Promise<void>;

/** The samples of `npm start -- --with swarm,ucp,dcos,upsun`. */
async function overview(shoot: TakeScreenshot): Promise<void> {
  const work = await temporaryFolder('pictures');
  const stops = [work.remove];
  const starters = startersOf([...DEFAULT_SAMPLES, 'swarm', 'ucp', 'dcos', 'upsun']);
  const sandbox = await startClusters(work.path, noLog, (stop) => stops.unshift(stop), starters);
  const { folder, env, missing } = sandbox;
  for (const line of missing) console.error(line);
  // This sample is at risk until it is backed up.
  await runCli(sandbox, 'backup', 'swarm').catch(console.error);
  await deleteFailedBackups(sandbox).catch(console.error);
  const agent = startSampleAgent(sandbox);
  stops.unshift(() => agent.stop());
  const configuration = await readFile(join(folder, CONFIG), 'utf8');
  const files = { [CONFIG]: configuration.replaceAll('"./', `"${folder}/`) };
  const window = await openWorkbench({ files, env });
  const page = window.customEditorFrame();
  try {
    await window.openView('Cluster Backup');
    await window.page.locator('.pane-header', { hasText: 'Activity' }).click();
    await window.expand(VIEW, /^consul/);
    await window.runCommand('Cluster Backup: Show Status Overview');
    await page.getByRole('heading', { name: /^\d+ of \d+/ }).waitFor();
    await page.locator('.amounts[d^="M"]').nth(1).waitFor();
    assert.equal(await page.getByText('Damaged, missing or failed').count(), 0);
    await shoot(window, 'overview');

    await window.runCommand('Cluster Backup: Show History of an Object…');
    await window.pick('consul');
    await window.quickPickItem('kv/').waitFor();
    await window.page.keyboard.type('production/web/limits\n');
    const openDiff = page.getByRole('button', { name: /^Open Diff/ }).first();
    await openDiff.waitFor();
    await shoot(window, 'history');

    await openDiff.click();
    await window.page.locator('.editor.modified .line-insert').first().waitFor();
    await window.page.getByRole('button', { name: 'Restore This…' }).waitFor();
    await shoot(window, 'diff', 384);
  } finally {
    await window.close();
    for (const stop of stops) await stop();
  }
}

/** The mocks begin with a failed or unusable backup each, whose red mark would need explaining beside a green verdict. */
async function deleteFailedBackups(sandbox: Sandbox): Promise<void> {
  // A listing of all clusters waits only a few seconds for each platform.
  for (const cluster of ['dcos-mock', 'upsun-mock']) {
    const listing = await runCli(sandbox, 'list', cluster, '--platform', '--json');
    for (const { id, restore } of (JSON.parse(listing) as { hosted: HostedBackup[] }).hosted)
      if (typeof restore === 'string')
        await runCli(sandbox, 'manage', 'delete', id, '--cluster', cluster, '--yes');
  }
}

async function consul(shoot: TakeScreenshot): Promise<void> {
  const [running, place] = await Promise.all([startConsul(), temporaryFolder('pictures')]);
  const backupFolder = place.path;
  const { address } = running;
  await seed(async (path, body) => {
    await running.request('PUT', path, { body });
  });
  await addConsulHistory({ name: 'production', address, backupFolder, days: 10 });
  const schedules = [
    { interval: '1d', count: 7 },
    { interval: '1w', count: 4 },
    { interval: '1M', count: 12 },
  ];
  const clusters = {
    production: { system: 'consul', address, policy: { ...DAILY_POLICY, schedules } },
  };
  const window = await openWorkbench({
    files: { [CONFIG]: JSON.stringify({ backupFolder, clusters }) },
  });
  const page = window.customEditorFrame();
  try {
    await window.openView('Cluster Backup');
    await window.contextMenu(
      VIEW,
      /^production/,
      'Back Up with Options…',
      window.quickPickItem('Back Up Now'),
    );
    await window.pick('Label');
    await window.answer('release-4.3', { expect: 'Label' });
    await window.pick('Back Up Now');
    await window.notification('Backed up production');
    await window.hideNotifications();
    await (await window.row(VIEW, /^\d+ \w{3} /)).click();
    await page.getByText(/^Until about/).waitFor();
    await page.getByRole('row', { name: /^kv\// }).first().waitFor();
    await shoot(window, 'inspect');

    await window.runCommand('View: Close All Editors');
    for (const stage of ['canary', 'preview']) {
      await running.request('PUT', `/v1/kv/config/${stage}/web/replicas`, { body: '1' });
    }
    const plan = page.getByRole('heading', { name: 'Restore plan: production' });
    await window.contextMenu(VIEW, 'release-4.3', 'Restore…', plan);
    await page.getByText('What changes').first().waitFor();
    await shoot(window, 'restore-plan');

    await window.runCommand('View: Close All Editors');
    const forecast = page.getByRole('heading', { name: 'Forecast' });
    await window.contextMenu(
      VIEW,
      /^production/,
      'Edit Policy (Schedule, Retention, How Long to Keep)…',
      forecast,
    );
    await forecast.evaluate((element) => element.scrollIntoView());
    await shoot(window, 'policy');

    await window.runCommand('View: Close All Editors');
    const folder = join(backupFolder, 'production');
    const damaged =
      (await readdir(folder)).find((name) => /release-4\.3.*\.snap$/.test(name)) ?? '';
    const file = await open(join(folder, damaged), 'r+');
    await file.write('damage', 2_000);
    await file.close();
    await window.contextMenu(
      VIEW,
      'release-4.3',
      'Verify Backup',
      window.notificationToast(/is damaged/),
    );
    await window.row(VIEW, /^Damaged: release-4.3/);
    await window.row('Activity', /^Failed: Verify production/);
    await shoot(window, 'policy-state');
  } finally {
    await window.close();
    await Promise.all([running.stop(), place.remove()]);
  }
}

async function swarm(shoot: TakeScreenshot): Promise<void> {
  const { engine, stop } = await startShop();
  // A secret without its value would put the cluster at risk.
  await engine.docker('service', 'update', '--secret-rm', 'shop_key', 'shop_web');
  await engine.docker('secret', 'rm', 'shop_key');
  const clusters = { prod: { system: 'swarm', host: engine.host } };
  const window = await openWorkbench({ files: { [CONFIG]: JSON.stringify({ clusters }) } });
  const page = window.customEditorFrame();
  try {
    await window.openView('Cluster Backup');
    await window.contextMenu(
      VIEW,
      /^prod/,
      'Back Up with Options…',
      window.quickPickItem('Back Up Now'),
    );
    await window.pick('Label');
    await window.answer('before-change', { expect: 'Label' });
    await window.pick('Back Up Now');
    await window.notification('Backed up prod');
    await window.hideNotifications();
    for (const row of [/^Nodes/, /^Stacks and Services/, /^shop/, /^Volumes/]) {
      await window.expand(VIEW, row);
    }
    await (await window.row(VIEW, 'before-change')).click();
    await page.getByRole('heading', { name: 'Verified' }).waitFor();
    await shoot(window, 'swarm');

    await engine.docker('service', 'rm', 'shop_queue');
    await engine.docker('service', 'update', '--detach', '--env-add', 'COLOUR=blue', 'shop_web');
    const plan = page.getByRole('heading', { name: 'What changes' });
    await window.contextMenu(VIEW, 'before-change', 'Restore…', plan);
    await page.getByRole('button', { name: 'Replace What Differs' }).click();
    await page.getByRole('row', { name: /shop_web.*Update/s }).waitFor();
    await shoot(window, 'swarm-restore-plan');
  } finally {
    await window.close();
    await stop();
  }
}

async function ucp(shoot: TakeScreenshot): Promise<void> {
  const engine = await startEngine({ hostname: 'node1' });
  await installUcp(engine, '3.8.1', { sans: ['ucp.example.com'] });
  const clusters = { prod: { system: 'ucp', host: engine.host } };
  const encryption = { passphrase: { env: 'PASSPHRASE' } };
  const window = await openWorkbench({
    files: { [CONFIG]: JSON.stringify({ encryption, clusters }) },
    env: { PASSPHRASE: 'correct horse battery' },
    network: engine.node.pid,
  });
  const page = window.customEditorFrame();
  try {
    await window.openView('Cluster Backup');
    await window.contextMenu(
      VIEW,
      /^prod/,
      'Back Up with Options…',
      window.quickPickItem('Back Up Now'),
    );
    await window.pick('Label');
    await window.answer('pre-upgrade', { expect: 'Label' });
    await window.pick('Back Up Now');
    await window.notification('Backed up prod');
    await window.hideNotifications();
    await window.expand(VIEW, /^Managers/);
    await (await window.row(VIEW, 'pre-upgrade')).click();
    await page.getByRole('heading', { name: 'Verified' }).waitFor();
    await shoot(window, 'ucp');

    const restore = page.getByRole('button', { name: 'Uninstall and Restore…' });
    await window.contextMenu(VIEW, 'pre-upgrade', 'Restore…', restore);
    await shoot(window, 'ucp-restore-plan');
  } finally {
    await window.close();
    await engine.stop();
  }
}

async function platforms(shoot: TakeScreenshot): Promise<void> {
  const [upsun, dcos] = await Promise.all([startUpsunMockCluster(250), startDcosMockCluster()]);
  const clusters = { shop: upsun.entry, prod: dcos.entry };
  const window = await openWorkbench({
    files: { [CONFIG]: JSON.stringify({ clusters }) },
    env: { ...upsun.env, ...dcos.env },
  });
  const page = window.customEditorFrame();
  try {
    await window.openView('Cluster Backup');
    await window.expand(VIEW, /^shop/);
    await window.row(VIEW, /default for restores/);
    const add = page.getByRole('button', { name: 'Add Schedule' });
    const limits = page.getByRole('tab', { name: /^Production/ });
    await window.contextMenu(
      VIEW,
      /^shop/,
      'Edit Policy (Schedule, Retention, How Long to Keep)…',
      limits,
    );
    await limits.click();
    await add.click();
    const added = page.getByRole('group', { name: 'Schedule 2' });
    await added.getByLabel('Unit').selectOption('M');
    await added.getByLabel('keep the newest').fill('12');
    await page.getByLabel('In total: keep at most').fill('30');
    await page.getByText('With the change', { exact: true }).waitFor();
    await shoot(window, 'upsun');

    await window.runCommand('View: Close All Editors');
    await (await window.row(VIEW, /^shop/)).locator('.monaco-tl-twistie').click();
    await window.expand(VIEW, /^prod/);
    const plan = page.getByRole('heading', { name: 'Restore plan: prod' });
    await window.contextMenu(VIEW, /default for restores/, 'Restore…', plan);
    await page.getByText('Marathon restarts').first().waitFor();
    await shoot(window, 'dcos-restore-plan');
  } finally {
    await window.close();
    await Promise.all([upsun.stop(), dcos.stop()]);
  }
}

export const tours: Readonly<Record<string, (shoot: TakeScreenshot) => Promise<void>>> = {
  overview,
  consul,
  swarm,
  ucp,
  platforms,
};

async function main(names: readonly string[]): Promise<void> {
  // Windows then have the editor's default appearance.
  process.env['CLUSTER_BACKUP_TEST_SCREENSHOTS'] = 'all';
  for (const name of names.length === 0 ? Object.keys(tours) : names) {
    await tours[name]?.(async (window, picture, height = 860) => {
      const { page } = window;
      const path = page.locator('.breadcrumbs-control');
      const isHidden = async () => (await path.count()) === 0;
      await window.changeSettings({ 'breadcrumbs.enabled': false }, isHidden);
      await window.setTheme('dark');
      await page.setViewportSize({ width: 1360, height: 860 });
      await page.mouse.move(1000, 5);
      // A change of the settings refreshes the views.
      await page.locator('.activitybar .progress-badge').waitFor({ state: 'hidden' });
      await page.locator('.monaco-hover:visible').first().waitFor({ state: 'hidden' });
      await page.screenshot({
        path: join(repositoryRoot, 'media', 'readme', `${picture}.png`),
        clip: { x: 0, y: 0, width: 1360, height },
      });
    });
  }
  await closeBrowser();
}

if (require.main === module) void main(process.argv.slice(2));
