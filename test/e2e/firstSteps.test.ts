import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningConsul, startConsul } from '../programs/consul/server';
import { waitFor } from '../programs/wait';
import { startFaultProxy } from '../support/faultProxy';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';
const MASTER_TOKEN = '11111111-2222-3333-4444-555555555555';

describe('A new user with a Consul cluster @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let guarded: RunningConsul;
  let workbench: Workbench;

  const configure = (text: string) =>
    writeFile(join(workbench.workspace, 'cluster-backup.jsonc'), text);
  const prodWith = (fields: object) =>
    JSON.stringify({
      clusters: { prod: { system: 'consul', address: consul.address, ...fields } },
    });
  const finishedStep = (id: string) =>
    workbench.page.locator(`.getting-started-step[data-step-id$="#${id}"] .codicon.complete`);

  before(async () => {
    [consul, guarded, workbench] = await Promise.all([
      startConsul(),
      startConsul({ acl: { masterToken: MASTER_TOKEN } }),
      openWorkbench(),
    ]);
  });

  after(async () => {
    await workbench.close();
    await Promise.all([consul.stop(), guarded.stop()]);
  });

  it('sees a welcome view with the first steps', async () => {
    await workbench.openView('Cluster Backup');
    await workbench.welcome().getByText('No cluster is configured yet').waitFor();
    const text = await workbench.welcome().innerText();
    const buttons = workbench.welcome().locator('.monaco-button');
    assert.deepEqual(await buttons.allInnerTexts(), ['Add Cluster…']);
    assert.match(text, /add a server[^]*recover from a location/);
    assert.match(text, /open the configuration/);
  });

  it('adds the cluster step by step, and is told what was found', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('HashiCorp Consul');
    await workbench.answer('ftp://nonsense', { expect: 'Address of a Consul agent' });
    await workbench.questionMessage(/http/);
    await workbench.answer('unix:///nobody/consul.sock', { expect: 'Address' });
    await workbench.answerDialog('Change Address');
    await workbench.answer(consul.address, { expect: 'Address' });
    await workbench.quickPickItem('No token').waitFor();
    assert.match((await workbench.quickPickItems())[0] ?? '', /No token/);
    await workbench.pick('No token');
    await workbench.addOnly('prod');
    const told = await (await workbench.notification('Added prod')).innerText();
    assert.match(told, new RegExp(`version ${consul.version}`));
    assert.match(told, /leader 127\.0\.0\.1/);
    assert.match(told, /datacenter dc1/);
    const text = await readFile(join(workbench.workspace, 'cluster-backup.jsonc'), 'utf8');
    assert.match(text, /"prod"/);
    const row = await workbench.row(VIEW, { spoken: /^Cluster prod, No backup, healthy/ });
    await waitFor(
      'the new row to be selected',
      async () => (await row.getAttribute('class'))?.includes('selected') || undefined,
      { timeoutMs: 30_000 },
    );
    await workbench.hideNotifications();
  });

  it('starts a backup from the empty row, and the walkthrough waits for its result', async () => {
    await workbench.runCommand('Welcome: Open Walkthrough...');
    await workbench.pick('Get Started with Cluster Backup');
    await workbench.page.locator('.getting-started-step').first().waitFor();
    await (await workbench.row(VIEW, /^No backup yet/)).click();
    await workbench.quickPickItem('Back Up Now').waitFor();
    await workbench.page.keyboard.press('Escape');
    await workbench.quickPickItem('Back Up Now').waitFor({ state: 'hidden' });
    assert.equal(await finishedStep('backUp').count(), 0);
  });

  it('compares two backups by the menu, and deletes them with the Delete key', async () => {
    const done = workbench.page.locator('.notification-toast', { hasText: 'Backed up prod' });
    for (const _ of [1, 2]) {
      await workbench.inlineAction(VIEW, 'prod', 'Back Up Now', done);
      await workbench.notification('Backed up prod');
      await workbench.hideNotifications();
    }
    await finishedStep('backUp').waitFor();
    const time = /^\d+ \w+ \d\d:/;
    const newer = /default for restores/;
    const older = /^\d+ \w+ \d\d:(?!.*default for restores)/;
    await (await workbench.row(VIEW, newer)).click();
    // The page that opens takes the focus.
    await workbench.customEditorFrame().getByRole('heading', { name: 'Verified' }).waitFor();
    await (await workbench.row(VIEW, older)).click({ modifiers: ['Shift'] });
    const menu = await workbench.contextMenuEntries(VIEW, time);
    assert.deepEqual(menu, [
      'Compare Backups (Diff)…',
      'Verify Backup',
      'Delete Backup (Remove Backup)…',
    ]);
    await workbench.pressUntil('Delete', workbench.dialog());
    assert.match(await workbench.dialogText(), /Delete 2 backups\?/);
    await workbench.answerDialog('Delete 2 Backups');
    await workbench.row(VIEW, /^prod.*No backup/);
    assert.ok(!(await workbench.hasRow(VIEW, time)));
  });

  it('drags a file onto the cluster to import it, and is told that it is no backup', async () => {
    const name = 'from a friend.snap';
    await writeFile(join(workbench.workspace, name), 'a file of somebody');
    await workbench.openFile(name);
    await workbench.openView('Cluster Backup');
    // The file is not a snapshot, so it opens as text, in a single tab.
    await workbench.page.locator('.view-lines').getByText('a file of somebody').waitFor();
    const tab = workbench.page.locator('.tab', { hasText: name });
    await waitFor('its one tab', async () => (await tab.count()) === 1 || undefined, {
      timeoutMs: 30_000,
    });
    await tab.dragTo(await workbench.row(VIEW, /^prod/));
    await workbench.pick('Import into Backup Folder');
    await workbench.notification('it is a text file');
    await workbench.hideNotifications();
  });

  it('sees a file name that looks like a command link as plain text', async () => {
    const name = 'a [friend](command:workbench.action.quit).snap';
    await writeFile(join(workbench.workspace, name), 'a file of somebody');
    await workbench.openFile(name);
    await workbench.openView('Cluster Backup');
    const tab = workbench.page.locator('.tab', { hasText: 'a [friend]' });
    await waitFor('its one tab', async () => (await tab.count()) === 1 || undefined, {
      timeoutMs: 30_000,
    });
    await tab.dragTo(await workbench.row(VIEW, /^prod/));
    await workbench.pick('Import into Backup Folder');
    const told = await workbench.notification(`can't be used as a file name in a backup folder`);
    assert.match(await told.innerText(), /\[friend\]\u200b\(command:workbench\.action\.quit\)/);
    assert.equal(await told.locator('.notification-list-item-message a').count(), 0);
    await workbench.hideNotifications();
  });

  it('cancels a long backup, and no partial file remains @once', async () => {
    const proxy = await startFaultProxy(consul.address);
    try {
      proxy.inject(
        { kind: 'stall', after: 200 },
        { when: (_method, path) => path.startsWith('/v1/snapshot') },
      );
      const file = join(workbench.workspace, 'cluster-backup.jsonc');
      const text = await readFile(file, 'utf8');
      await writeFile(file, text.replace(consul.address, proxy.address));
      await waitFor('the new address to be asked', () => proxy.requests[0], { timeoutMs: 60_000 });
      await workbench.inlineAction(
        VIEW,
        'prod',
        'Back Up Now',
        workbench.notificationToast(/Back Up prod/),
      );
      await workbench.answerNotification('Back Up prod', 'Cancel');
      await workbench.row('Activity', /^Cancelled: Back up prod/);
      const left = await readdir(join(workbench.folder, 'home'), { recursive: true });
      assert.deepEqual(
        left.filter((f) => f.includes('.partial')),
        [],
      );
    } finally {
      await proxy.close();
    }
  });

  it('offers another address from an error row, and retries a failed backup', async () => {
    await workbench.hideNotifications();
    await configure(prodWith({ address: 'unix:///nobody/consul.sock' }));
    await (await workbench.row(VIEW, /^Not reachable.*nobody/)).click();
    await workbench.answerNotification('Check that the cluster is running', 'Change Address');
    await workbench.quickPickItem('unix:///nobody/consul.sock').waitFor();
    await workbench.page.keyboard.press('Escape');
    await workbench.inlineAction(
      VIEW,
      /^prod/,
      'Back Up Now',
      workbench.page.getByText(/^Failed: Back up prod/),
    );
    await workbench.row('Activity', /^Failed: Back up prod/);
    const details = await workbench.notificationDetails('nobody');
    await details.getByText('http.unreachable').last().waitFor();
    await details.getByText(/^Check /).waitFor();
    await workbench.screenshotsInThemes('first-failed-backup');
    await configure(prodWith({}));
    await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await details.getByRole('button', { name: 'Try Again' }).click();
    await workbench.notification('Backed up prod');
    await workbench.hideNotifications();
  });

  it('gets one short notification and one row for a backup with a copy', async () => {
    // Without "prod", this would be its new name.
    const prod = { system: 'consul', address: consul.address };
    const clusters = { copied: prod, prod };
    await configure(JSON.stringify({ copies: ['./copies'], clusters }));
    await workbench.inlineAction(
      VIEW,
      { spoken: /^Cluster copied, .*healthy/ },
      'Back Up Now',
      workbench.page.locator('.notification-toast', { hasText: 'Backed up copied' }),
    );
    await workbench.notification('Backed up copied');
    const row = await workbench.row('Activity', /^Back up copied.*done/);
    await row.and(workbench.page.locator('[aria-expanded="false"]')).waitFor();
    assert.equal((await workbench.rows('Activity')).filter((one) => /copied/.test(one)).length, 1);
    assert.match(
      (await workbench.notifications()).join('|'),
      /^Backed up copied \([\d.]+ k?B\)\.$/,
    );
    await workbench.screenshotsInThemes('first-backup-with-copy');
    await workbench.expand('Activity', /^Back up copied/);
    await workbench.row('Activity', /^Copy backups of copied.*done/);
    await workbench.hideNotifications();
    await configure(prodWith({}));
    await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
  });

  it('keeps the cluster and its backups while the configuration has a mistake', async () => {
    for (const [text, problem] of [
      [prodWith({}).slice(0, -1), /line 1/],
      [prodWith({ adress: 1 }), /adress/],
    ] as const) {
      await configure(text);
      await workbench.row(VIEW, problem);
      const rows = await workbench.rows(VIEW);
      assert.match(rows[0] ?? '', problem);
      await workbench.row(VIEW, 'Using the last valid configuration');
      await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
      await workbench.row(VIEW, /^\d+ \w+ \d\d:/);
      await workbench.assertFirstWordsVisible(VIEW);
    }
    await workbench.screenshotsInThemes('first-last-valid');
  });

  it('presses Enter on "Needs a secret", and is asked for it', async () => {
    await configure(prodWith({ token: { secret: 'prod.token' } }));
    await workbench.row(VIEW, /^Needs a secret/);
    assert.ok(!(await workbench.hasRow(VIEW, 'last valid')));
    await (await workbench.row(VIEW, /^Needs a secret/)).click();
    await workbench.question('prod.token').waitFor();
    await workbench.page.keyboard.press('Escape');
    await workbench.pressUntil('Enter', workbench.question('prod.token'));
    await workbench.answer('any token', { expect: 'prod.token' });
    await workbench.row(VIEW, { spoken: /^Cluster prod, .*healthy/ });
    await workbench.hideNotifications();
  });

  it('is asked for a token when ACLs are enabled, and is warned about a read-only token', async () => {
    const put = (path: string, body: object) =>
      guarded.request('PUT', path, { body: JSON.stringify(body) });
    await put('/v1/acl/policy', { Name: 'reader', Rules: 'acl = "read" operator = "read"' });
    const reader = '99999999-2222-3333-4444-555555555555';
    await put('/v1/acl/token', { SecretID: reader, Policies: [{ Name: 'reader' }] });
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('HashiCorp Consul');
    await workbench.answer(guarded.address, { expect: 'Address' });
    await workbench.question('The token is stored').locator('input[type=password]').waitFor();
    await workbench.screenshot('token-field');
    await workbench.answer('', { expect: 'The token is stored' });
    await workbench.quickPickItem('CONSUL_HTTP_TOKEN').waitFor();
    await workbench.page
      .locator('.quick-input-widget:visible')
      .getByRole('button', { name: 'Back' })
      .click();
    await workbench.answer(guarded.address, { expect: 'Address' });
    await workbench.answer(reader, { expect: 'The token is stored' });
    assert.match(await workbench.dialogDetails(), /would refuse a backup.*acl = "write"/);
    await workbench.answerDialog('Change Settings');
    await workbench.answer(MASTER_TOKEN, { expect: 'The token is stored' });
    await workbench.addOnly('guarded', { passphrase: 'correct horse battery' });
    await workbench.notification('Added guarded');
  });

  it('follows the first button of each step to scheduled backups with a copy', async () => {
    const follow = async (text: string, title: string) => {
      const first = (await workbench.notification(text)).locator('.monaco-button').first();
      assert.equal(await first.innerText(), title);
      await first.click();
    };
    await follow('Added guarded', 'Back Up Now');
    await follow('Backed up guarded', 'Schedule Backups…');
    const page = workbench.customEditorFrame();
    await page.getByRole('combobox', { name: 'Back up' }).selectOption('every day');
    const diff = workbench.page.locator('.tab', { hasText: 'Policy of guarded: now' });
    await page.getByRole('button', { name: 'Review the Change…' }).click();
    await diff.waitFor();
    await page.locator('#review-title').waitFor();
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    const saved = page.getByRole('region', { name: 'Saved' });
    await saved.waitFor();
    await diff.waitFor({ state: 'hidden' });
    await workbench.screenshotsInThemes('first-policy-saved');
    await workbench.changeSettings({ 'clusterBackup.schedules.run': true }, () =>
      saved.getByText('This editor runs the schedules').isVisible(),
    );
    await saved.getByRole('button', { name: 'Add Location for Copies…' }).click();
    await workbench.pick('Folder');
    await workbench.answer('./nas', { expect: 'path of the folder' });
    await saved.getByRole('button', { name: 'Add Location' }).waitFor({ state: 'hidden' });
    assert.match(await saved.getByRole('button').innerText(), /in the Background/);
    const copies = join(workbench.workspace, 'nas', 'guarded');
    const hasCopy = async () => (await readdir(copies)).find((name) => name.endsWith('.gpg'));
    await waitFor('the copy', hasCopy, { timeoutMs: 60_000 });
  });
});
