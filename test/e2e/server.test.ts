import assert from 'node:assert/strict';
import { userInfo } from 'node:os';
import { writeFile } from 'node:fs/promises';
import { waitFor } from '../programs/wait';
import { ensureDownloads } from '../programs/server/downloadSite';
import { type Laptop, startLaptop } from '../programs/server/laptop';
import { COPIES, type RunningServer, startServer } from '../programs/server/server';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { startShop } from '../support/machines/connectedServer';

const VIEW = 'Clusters';
const PASSPHRASE = 'seven green lamps on a wet roof';
const PAGE = '/srv/shop/public/index.html';

describe('A person with a laptop, and a server that has only Docker @repeatable', function () {
  this.timeout(300_000);
  this.bail(true);
  let laptop: Laptop;
  let server: RunningServer;
  let workbench: Workbench;
  let content: string;
  const page = () => workbench.customEditorFrame();

  async function openEditor(): Promise<void> {
    workbench = await openWorkbench({ env: laptop.env, network: laptop.network });
    await workbench.openView('Cluster Backup');
  }

  async function confirmRestore(on: RunningServer): Promise<void> {
    await page().getByText(`Restore plan: shop on ${on.name}`).first().waitFor();
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog(`Restore shop on ${on.name}`);
    await workbench.page.getByRole('tab', { name: `Restore result: shop on ${on.name}` }).waitFor();
    assert.equal(await on.run(`cat ${PAGE}`), content);
  }

  before(async () => {
    laptop = await startLaptop();
    [server] = await Promise.all([
      startServer(laptop, { docker: true, programs: [] }),
      openEditor(),
      ensureDownloads(),
    ]);
    await startShop(server);
    content = await server.run(`cat ${PAGE}`);
    await writeFile(laptop.knownHosts, '');
  });
  after(async () => {
    await workbench.close();
    await laptop.stop();
  });

  it('gets a nightly, encrypted backup with a copy, in one login', async () => {
    await workbench.welcome().getByText('add a server').click();
    await workbench.pick('web1');
    assert.match(await workbench.dialogText(), /Trust the host key[^]*SHA256:/);
    await workbench.screenshot('server-host-key');
    await workbench.answerDialog('Connect');
    assert.match(
      await workbench.dialogText(),
      /Install Cluster Backup on web1[^]*Node\.js.*restic/,
    );
    await workbench.screenshot('server-install');
    await workbench.answerDialog('Install');
    await workbench.row(VIEW, /^No cluster yet/, 240_000);
    await workbench.pick(/docker\.sock/);
    await workbench.inSummary('Name', 120_000);
    await workbench.answer('shop', { expect: 'name for the cluster' });
    await workbench.inSummary('Copy');
    await workbench.pick('On another disk');
    await workbench.answer(COPIES, { expect: 'path of the folder' });
    await workbench.inSummary('Add and Back Up Now');
    await workbench.answer(PASSPHRASE, { expect: 'stored on the server web1' });
    await workbench.answer(PASSPHRASE, { expect: 'passphrase again' });
    await workbench.notification('web1 now runs the schedules with cron');
    await workbench.row(VIEW, { spoken: /^Cluster shop on web1, Restorable/ });
    assert.match(await server.run(`ls ${COPIES}/shop`), /\.gpg$/m);
    assert.equal(server.link.logins, 1);
  });

  it('closes the editor, and later finds the backup that the schedule has made', async () => {
    await workbench.close();
    // In place of waiting for the night.
    await server.run(`sed -i -e 's/"1d"/"1m"/' .config/cluster-backup/cluster-backup.jsonc`);
    const hasRun = async () => {
      await server.runCrontab();
      return (await server.run(`ls ${COPIES}/shop`)).match(/manifest\.json$/gm)?.[1];
    };
    await waitFor('the second backup', hasRun, { timeoutMs: 180_000, everyMs: 10_000 });
    await server.run(`sed -i -e 's/"1m"/"1d"/' .config/cluster-backup/cluster-backup.jsonc`);
    await openEditor();
    await workbench.row(VIEW, /^Backups\s*2/);
  });

  it('restores a lost file', async () => {
    await server.runAsRoot(`rm ${PAGE}`);
    await (await workbench.row(VIEW, /default for restores/)).click();
    await page().getByRole('button', { name: 'Browse Backup' }).click();
    await workbench.page.keyboard.type('index.html');
    await page()
      .getByRole('row', { name: /index\.html/ })
      .first()
      .hover();
    await page()
      .getByRole('button', { name: /^More for .*index\.html/ })
      .first()
      .click();
    await workbench.pick('Restore Only This…');
    await confirmRestore(server);
    await workbench.row('Activity', new RegExp(`Restore shop on web1\\s*${userInfo().username}`));
  });

  it('loses the server, and sees it as not known', async () => {
    await workbench.runCommand('View: Close All Editors');
    await server.stop();
    await workbench.row(VIEW, { spoken: /^Server web1, not known since/ });
    await workbench.page
      .locator('.statusbar')
      .getByText(/shop on web1: Not known since/)
      .click();
    await page().getByText(`Location: ${COPIES}`).waitFor();
    await workbench.assertFirstWordsVisible(VIEW);
  });

  it('recovers on a new server', async () => {
    const next = await startServer(laptop, { name: 'web2', docker: true });
    await next.engine?.importBusybox('shop/web:1');
    const location = workbench.quickPickItem(COPIES);
    await workbench.contextMenu(VIEW, /^web1/, 'Recover on a New Server…', location);
    await workbench.pick(COPIES);
    await workbench.pick('web2');
    await workbench.answerDialog('Install');
    await workbench.pick('Replace the Lost Machine');
    await workbench.answer(PASSPHRASE, { expect: 'passphrase of shop' });
    await workbench.pick('Connect as Before');
    await workbench.dialogDetails();
    await workbench.answerDialog('Add Cluster');
    await confirmRestore(next);
  });
});
