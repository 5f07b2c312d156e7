import assert from 'node:assert/strict';
import { mkdir, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { applyEdits, modify } from 'jsonc-parser';
import { type RunningEngine, startEngine } from '../programs/docker/engine';
import { startShop } from '../support/swarm/shopWindow';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';

describe('A person with a Docker swarm @repeatable', function () {
  this.timeout(240_000);
  let shop: Awaited<ReturnType<typeof startShop>>;
  let empty: RunningEngine;
  let workbench: Workbench;

  before(async () => {
    [shop, empty] = await Promise.all([startShop(), startEngine({ hostname: 'node1' })]);
    await empty.importBusybox('shell:1');
    workbench = await openWorkbench();
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await Promise.all([shop.stop(), empty.stop()]);
  });

  const page = () => workbench.customEditorFrame();
  const configuration = () => join(workbench.workspace, 'cluster-backup.jsonc');

  /** Creates a container that mounts new folders of the machine. */
  async function mount(container: string, ...names: string[]): Promise<void> {
    const paths = names.map((name) => join(workbench.folder, 'mnt', name));
    for (const path of paths) {
      await mkdir(path, { recursive: true });
      await writeFile(join(path, 'one'), Buffer.alloc(3e6));
    }
    const mounts = paths.flatMap((path, at) => ['-v', `${path}:/mnt/${at}`]);
    await shop.engine.docker('create', '--name', container, ...mounts, 'shell:1', 'true');
  }

  it('adds the cluster by its unix socket, decides on its folders, and is told what was found', async () => {
    await mount('player', 'films');
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('Docker Swarm');
    await workbench.pick('An address');
    await workbench.answer(shop.engine.host, { expect: 'Address' });
    await workbench.inSummary('Folders');
    await workbench.pickMany([/films/]);
    await workbench.addOnly('prod');
    const told = await (await workbench.notification('Added prod')).innerText();
    assert.match(told, new RegExp(`version ${shop.engine.version()}`));
    assert.match(await readFile(configuration(), 'utf8'), /"prod"[^]*"exclude":[^]*films/);
    await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await workbench.hideNotifications();
  });

  it('looks at nodes, stacks, services and volumes in the tree', async () => {
    await workbench.expand(VIEW, /^Nodes/);
    await workbench.row(VIEW, /node1.*leader/);
    await workbench.expand(VIEW, /^Stacks and Services/);
    await workbench.expand(VIEW, /^shop/);
    const web = await workbench.row(VIEW, /^shop_web/);
    assert.match((await web.getAttribute('aria-label')) ?? '', /service shop_web, 2 of 2/);
    await workbench.expand(VIEW, /^Volumes/);
    await workbench.row(VIEW, /shop_data.*node1/);
    await workbench.assertFirstWordsVisible(VIEW);
  });

  it('backs up the stack by right-click', async () => {
    await workbench.contextMenu(
      VIEW,
      /^shop(?!_)/,
      'Back Up This Object…',
      workbench.quickPickItem('Back Up Now'),
    );
    await workbench.pick('Label');
    await workbench.answer('before-change', { expect: 'Label' });
    await workbench.pick('Back Up Now');
    const told = await (await workbench.notification('Backed up stack shop')).innerText();
    assert.match(told, /with \d notes?\./);
    const details = await workbench.notificationDetails('Backed up stack shop');
    await details
      .getByText(/value of 1 secret/)
      .first()
      .waitFor();
    await workbench.page
      .locator('.tab.active')
      .getByRole('button', { name: /^Close/ })
      .click();
    await workbench.row('Activity', /Back up prod.*done/);
    await workbench.hideNotifications();
    const files = await readdir(join(workbench.folder, 'home'), { recursive: true });
    assert.equal(files.filter((f) => f.endsWith('.swarm.tar')).length, 1);
  });

  it('opens the backup, and sees what it contains and what it lacks', async () => {
    await (await workbench.row(VIEW, 'before-change')).click();
    await page().getByRole('heading', { name: 'Verified' }).waitFor();
    await page().getByText('value of 1 secret').first().waitFor();
    await page()
      .getByRole('row', { name: /shop_web/ })
      .first()
      .waitFor();
    await page().getByRole('button', { name: 'Open stack shop as Compose' }).click();
    await workbench.page.getByRole('tab', { name: /^shop \(backup of .*yaml/ }).waitFor();
    await workbench.runCommand('View: Close Editor');
    await page().getByRole('button', { name: 'Find the files of shop_data' }).click();
    const grid = page().getByRole('treegrid');
    await grid.getByRole('row', { name: /^readme\.txt.*mode 0640.*owner 1000:1000/ }).waitFor();
  });

  it('changes a service and compares the backup with it', async () => {
    const { docker } = shop.engine;
    await docker('service', 'update', '--detach', '--env-add', 'COLOUR=blue', 'shop_web');
    const diff = workbench.page.locator('.monaco-diff-editor');
    await workbench.contextMenu(VIEW, /^shop_web/, 'Compare with Backup…', diff);
    await workbench.page
      .locator('.tab', { hasText: /shop_web: backup of .* ↔ prod now/ })
      .waitFor();
    await workbench.page
      .locator('.monaco-diff-editor .modified .view-lines')
      .getByText('COLOUR=blue')
      .waitFor();
  });

  it('sees only the changed service in the plan, and opens its diff', async () => {
    await workbench.runCommand('View: Close All Editors');
    const web = page().getByRole('button', { name: 'shop_web', exact: true });
    await workbench.contextMenu(VIEW, 'before-change', 'Restore…', web);
    await page()
      .getByRole('button', { name: /objects stay as they are/ })
      .waitFor();
    assert.equal(await page().getByRole('row', { name: /Keep/ }).count(), 0);
    await workbench.screenshotsInThemes('swarm-plan');
    await web.click();
    const now = workbench.page.locator('.monaco-diff-editor .original .view-lines');
    await workbench.page.getByRole('tab', { name: /shop_web: prod now ↔ before-change/ }).waitFor();
    await now.getByText('COLOUR=blue').waitFor();
    await workbench.runCommand('View: Close All Editors');
  });

  it('plans a clone of the stack under a name that is typed', async () => {
    const rename = page().getByRole('button', { name: 'Rename shop…' });
    await workbench.contextMenu(VIEW, 'before-change', 'Restore…', rename);
    await rename.click();
    for (const [keys, name] of [
      ['stag', 'stag_web'],
      ['ing', 'staging_web'],
    ] as const) {
      await workbench.page.keyboard.type(keys);
      await page().getByRole('checkbox', { name }).first().waitFor();
    }
    await page().getByText('The stack shop is restored as staging').waitFor({ state: 'attached' });
    await workbench.screenshotsInThemes('swarm-clone');
    await workbench.runCommand('View: Close All Editors');
  });

  it('plans a restore onto an engine that is in no swarm', async () => {
    const text = await readFile(configuration(), 'utf8');
    const next = { system: 'swarm', host: empty.host };
    const edits = modify(text, ['clusters', 'next'], next, {});
    await writeFile(configuration(), applyEdits(text, edits));
    await workbench.row(VIEW, /^next/);
    await (await workbench.row(VIEW, 'before-change')).click();
    await page().getByRole('button', { name: 'Restore…' }).first().click();
    await page().getByRole('heading', { name: 'Restore plan: prod' }).waitFor();
    await page().getByRole('button', { name: 'Choose Another Cluster…' }).click();
    await page().getByRole('heading', { name: 'Restore plan: next' }).waitFor();
    await page().getByRole('heading', { name: 'This restore is not possible' }).waitFor();
    assert.ok(await page().getByRole('button', { name: 'Restore…' }).isDisabled());
    await page().getByLabel('Address at which other nodes').fill(empty.address);
    await page().getByRole('button', { name: 'Create a swarm on this engine' }).click();
    await page()
      .getByRole('heading', { name: /Ready to restore, except for 2 objects/ })
      .waitFor();
    assert.ok(await page().getByRole('button', { name: 'Restore…' }).isEnabled());
  });

  it('selects objects with the keyboard, enters a hidden secret, and sees the plan change', async () => {
    const queue = page().getByRole('checkbox', { name: /shop_queue/ });
    await queue.focus();
    await workbench.page.keyboard.press('Space');
    await page()
      .getByRole('row', { name: /shop_queue.*Not chosen/s })
      .waitFor();
    assert.equal(await queue.isChecked(), false);
    // The focus is kept although the plan was recomputed.
    assert.ok(await queue.evaluate((element) => element === document.activeElement));
    await workbench.page.keyboard.press('Space');
    const status = page().getByRole('status');
    await status.getByText(/\d+ create/).waitFor();

    await page().getByRole('button', { name: 'Enter…' }).first().click();
    await workbench.answer('hush', { expect: 'memory' });
    await page()
      .getByRole('heading', { name: /Ready to restore, with/ })
      .waitFor();
    await page()
      .getByText(/: given/)
      .first()
      .waitFor();
    assert.ok(!(await page().locator('body').innerText()).includes('hush'));
  });

  it('restores what the plan shows after a confirmation', async () => {
    await page().getByRole('button', { name: 'Restore…' }).click();
    const question = await workbench.dialogText();
    assert.match(
      question,
      /Restore into cluster "next"\?.*From before-change: create \d+ objects/s,
    );
    await workbench.answerDialog('Cancel');
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore next');
    await workbench.notification('Restored "next"', 180_000);
    await page().getByRole('heading', { name: 'Restored', exact: true }).waitFor();
    const services = await empty.docker('service', 'ls', '--format', '{{.Name}}');
    assert.deepEqual(services.trim().split('\n').sort(), ['shop_queue', 'shop_web']);
  });

  it('plans to revert the restore, which deletes the services and names what stays', async () => {
    await page().getByRole('button', { name: 'Revert Restore…' }).click();
    await page()
      .getByRole('row', { name: /service\/shop_web.*Delete/s })
      .waitFor();
    await page()
      .getByRole('heading', { level: 3, name: /that the restore created stay/ })
      .waitFor();
  });

  it('is warned of a new folder, includes it with the keyboard, and then lacks only a secret', async () => {
    await workbench.runCommand('View: Close All Editors');
    await workbench.hideNotifications();
    await mount('gallery', 'photos');
    await workbench.contextMenu(
      VIEW,
      /^prod/,
      'Back Up with Options…',
      workbench.quickPickItem('Back Up Now'),
    );
    await workbench.pick('Back Up Now');
    assert.match(await workbench.dialogText(), /lack 1 folder that you have not decided on/);
    await workbench.dialog().getByRole('button', { name: 'Choose Folders…' }).waitFor();
    await workbench.answerDialog(/^Back Up$/);
    await workbench.row(VIEW, /^prod.*1 folder not backed up/);
    await workbench.answerNotification('lacks 1 folder', 'Choose Folders…');
    const photos = workbench.quickPickItem(/photos/);
    assert.match(await photos.innerText(), /3\.0\d MB · undecided.*used by gallery on node1/);
    await workbench.page.keyboard.press('Enter');
    await workbench.row(VIEW, /^prod.*1 folder not backed up yet/);
    await workbench.answerNotification('include 1 folder, and exclude 1 folder', 'Back Up Now');
    await workbench.row(VIEW, /^prodSecret without its value/);
  });

  /** Returns each service of the stack, with its variables. */
  async function deployed(): Promise<string[]> {
    const { docker } = shop.engine;
    const ids = (await docker('stack', 'services', '--quiet', 'shop')).trim().split('\n');
    const format = '{{.Spec.Name}} {{.Spec.TaskTemplate.ContainerSpec.Env}}';
    return (await docker('service', 'inspect', '--format', format, ...ids))
      .trim()
      .split('\n')
      .sort();
  }

  it('rolls a bad deploy back from the row of its stack', async () => {
    await workbench.hideNotifications();
    await shop.engine.docker(
      ...['service', 'create', '--detach', '--init', '--name', 'shop_promo'],
      ...['--label', 'com.docker.stack.namespace=shop', 'shell:1', 'sleep', '100000'],
    );
    const backup = workbench.quickPickItem('before-change');
    await workbench.contextMenu(
      VIEW,
      /^shop(?!_)/,
      'Roll Back to a Backup (Replace Services and Data)…',
      backup,
    );
    assert.match((await workbench.quickPickItems()).at(-1) ?? '', /before-change/);
    await workbench.screenshotsInThemes('roll-back-backups');
    await workbench.pick('before-change');
    await page()
      .getByRole('heading', { name: /Replaces 1 object and deletes 1 service/ })
      .waitFor();
    await page()
      .getByRole('row', { name: /shop_promo.*Delete/s })
      .waitFor();
    await workbench.screenshotsInThemes('roll-back-plan');
    await page().getByRole('button', { name: 'Restore…' }).click();
    assert.match(await workbench.dialogText(), /Deletes service\/shop_promo.*brings back/s);
    await workbench.screenshotsInThemes('roll-back-dialog');
    await workbench.answerDialog('Restore prod');
    await page()
      .getByRole('heading', { name: 'Restored', exact: true })
      .waitFor({ timeout: 180_000 });
    await page()
      .getByRole('row', { name: /shop_promo.*Deleted/s })
      .waitFor();
    await workbench.notification('from before-change, and deleted 1 object');
    assert.deepEqual(await deployed(), ['shop_queue []', 'shop_web []']);
  });

  it('reverts the rollback, which brings the deleted service back', async () => {
    await workbench.hideNotifications();
    await page().getByRole('button', { name: 'Revert Restore…' }).click();
    await page()
      .getByRole('row', { name: /shop_promo.*Create/s })
      .waitFor();
    await workbench.screenshotsInThemes('roll-back-revert');
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await page()
      .getByRole('heading', { name: 'Restored', exact: true })
      .waitFor({ timeout: 180_000 });
    assert.deepEqual(await deployed(), [
      'shop_promo []',
      'shop_queue []',
      'shop_web [COLOUR=blue]',
    ]);
  });

  it('finds the rollback in the Command Palette', async () => {
    await workbench.closeEditors();
    await workbench.hideNotifications();
    await workbench.runCommand('Cluster Backup: Roll Back a Stack or Compose Project…');
    await workbench.pick('prod');
    await workbench.quickPickItem('before-change').waitFor();
    assert.doesNotMatch((await workbench.quickPickItems()).join(), /Safety/i);
    await workbench.pressInPick('Escape');
  });

  it('plans the rollback from the page of a backup', async () => {
    await workbench.openRow(VIEW, 'before-change');
    const button = page().getByRole('button', { name: 'Roll Back shop…' });
    await button.focus();
    await workbench.screenshotsInThemes('roll-back-button');
    await button.press('Enter');
    await page()
      .getByRole('heading', { name: /deletes 1 service/ })
      .waitFor();
  });
});
