import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import * as vscode from 'vscode';
import { BackupDocument } from '../../../../src/vscode/contents/backupDocument';
import { editConfig } from '../../../../src/core/config/edit';
import { commands } from '../../../../src/ids';
import {
  THIS_MACHINE,
  backupsInFolder,
  backupSourceOf,
} from '../../../../src/runtime/cluster/clusterEntry';
import { removeServer } from '../../../../src/servers/serverList';
import { verdictDisplay } from '../../../../src/sheets/clusterState';
import { configFileOf, configUri } from '../../../../src/vscode/configText';
import { showObjectActions } from '../../../../src/vscode/contents/browseContents';
import { undoableChanges } from '../../../../src/vscode/documents/comparisonTabs';
import { pageUri } from '../../../../src/vscode/documents/pageUri';
import { showPolicyForm } from '../../../../src/vscode/status/clusterPanel';
import { showUndoPlan } from '../../../../src/vscode/restore/undoChanges';
import { silenceFixes } from '../../../../src/vscode/ui/fixes';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  type Answers,
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
} from '../../../support/editor/hostServices';
import type { Services } from '../../../../src/vscode/services';
import { COPIES, type RunningServer, startServer } from '../../../programs/server/server';
import { type Laptop, startLaptop } from '../../../programs/server/laptop';
import { randomBytes } from 'node:crypto';
import { searchBackups } from '../../../../src/vscode/history/searchBackups';
import { showHistory } from '../../../../src/vscode/history/showHistory';
import { openBackupContents } from '../../../../src/vscode/documents/openContents';
import { compareBackup } from '../../../../src/vscode/contents/compareBackups';
import { runPlan } from '../../../support/editor/planRequests';

const PASSPHRASE = 'seven green lamps on a wet roof';
const VALUE = randomBytes(400_000);
const WEB1 = { server: 'web1' };

/** Each test continues where the previous one ended. This machine has a cluster of the same name. */
describe('The commands, with Consul on a server', function () {
  this.timeout(240_000);
  const { PATH } = process.env;
  let services: Services;
  let laptop: Laptop;
  let server: RunningServer;
  const entry = () => services.store.entriesOn(WEB1)[0] ?? assert.fail('no cluster');
  const newest = () => ({ entry: entry(), backup: entry().backups[0] ?? assert.fail('no backup') });
  const saved = () => join(laptop.home, 'saved');
  const key = (method: 'GET' | 'DELETE') => server.consul?.request(method, '/v1/kv/app/logo');
  const verdict = () => verdictDisplay(services.policyStatus.of(entry()), new Date()).label;

  function answer(answers: Answers) {
    const ui = {
      ...scriptedUi(answers),
      saveFile: () => Promise.resolve(vscode.Uri.file(saved())),
    };
    services.ui = ui;
    return ui;
  }

  /** Returns all that the user has read. */
  async function run(command: string, argument?: object, answers: Answers = {}): Promise<string> {
    const ui = answer(answers);
    await vscode.commands.executeCommand(command, argument);
    return [...ui.asked, ...ui.dialogs, ...ui.details].join('\n');
  }

  before(async () => {
    services = await activatedServices();
    laptop = await startLaptop();
    server = await startServer(laptop, { consul: true });
    await server.consul?.request('PUT', '/v1/kv/app/logo', { body: VALUE });
    process.env['PATH'] = laptop.env['PATH'];
    await configure(services, {
      backupFolder: './vault',
      clusters: { prod: { system: 'consul', address: `unix://${laptop.home}/none.sock` } },
    });
  });
  after(async () => {
    await removeServer(services.machines.local.folders, server);
    await unconfigure(services);
    process.env['PATH'] = PATH;
    services.ui = editorUi;
    await laptop.stop();
  });

  it('add a server whose key has a passphrase, and back up there', async () => {
    await promisify(execFile)('ssh-keygen', [
      '-p',
      '-a',
      '1',
      '-N',
      'of the key',
      '-f',
      laptop.key,
    ]);
    const seen = await run(commands.addServer, undefined, {
      typed: ['web1'],
      picks: [
        'web1',
        /^HashiCorp Consul/,
        'No token',
        'Schedule',
        'None',
        'Name',
        'Copy',
        'Folder',
        'Add and Back Up Now',
      ],
      inputs: ['of the key', 'http://127.0.0.1:8500', 'prod', COPIES, PASSPHRASE, PASSPHRASE],
      confirm: true,
    });
    assert.match(seen, /Backed up prod on web1/);
    await until('the copy', () => newest().backup.copies?.length);
    assert.deepEqual(services.store.entriesOn(THIS_MACHINE)[0]?.backups, []);
    assert.ok(
      !JSON.stringify(await services.store.resolve(entry(), 'stored')).includes(PASSPHRASE),
    );
    assert.match(services.store.activitiesOf(entry())[0]?.by ?? '', /^\w+@.+ \(editor\)$/);
  });

  it('label, verify and export a backup, and download an object', async () => {
    await run(commands.labelBackup, newest(), { inputs: ['first'] });
    assert.match(await run(commands.verifyBackup, newest()), /first.*intact/);
    assert.match(await run(commands.exportBackup, newest()), /Exported/);
    assert.deepEqual(
      await readFile(saved()),
      await readFile(server.pathOf(newest().backup.files[0].path)),
    );
    answer({ picks: ['Download…'] });
    const contents =
      (await openBackupContents(services, entry(), newest().backup)) ?? assert.fail();
    await showObjectActions(services, contents, { path: 'kv/app/logo', isFolder: false });
    contents.close();
    assert.deepEqual(await readFile(saved()), VALUE);
  });

  it('find a deleted key by search, history and comparison, and undo its deletion', async () => {
    await key('DELETE');
    answer({ typed: ['logo'], picks: ['Paths Only'] });
    assert.equal((await searchBackups(services))?.rows()[0]?.sheet.title, 'prod on web1');
    const history = await showHistory(services, { entry: entry(), path: 'kv/app/logo' });
    assert.equal(history?.shown.current.state, 'removed');
    await compareBackup(services, newest());
    await until('the comparison', () => undoableChanges(services)?.entry.server === 'web1');
    const ui = answer({ confirm: true });
    await runPlan(await showUndoPlan(services, undoableChanges(services) ?? assert.fail()));
    assert.equal((await key('GET'))?.status, 200);
    assert.match(
      [...ui.asked, ...ui.told].join('\n'),
      /cluster "prod" on web1\?[^]*Undid 1 change in "prod" on web1/,
    );
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await until(
      'the copy of the safety backup',
      () => newest().backup.copies?.length && !services.activities.isBusy,
    );
  });

  it('edit the configuration, but not over the change of someone else', async () => {
    const uri = configUri(configFileOf(entry()));
    const read = async () => Buffer.from(await vscode.workspace.fs.readFile(uri)).toString();
    const write = async (text: string) =>
      vscode.workspace.fs.writeFile(
        uri,
        Buffer.from(editConfig(text, ['policy'], { manualCount: 1 })),
      );
    const outdated = await read();
    await server.run(`echo '// of a colleague' >> ${entry().config.file}`);
    await assert.rejects(write(outdated), /Someone else has changed/);
    await write(await read());
    await until('the policy', () => entry().config.policy?.manualCount === 1);
    assert.match(await read(), /of a colleague/);
    const panel = await showPolicyForm(services, entry());
    assert.deepEqual([panel.shown.inherited?.manualCount, panel.shown.runs?.server], [1, 'web1']);
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
  });

  it('change the passphrase, refill a lost file, and save the recovery sheet', async () => {
    const inputs = ['another long passphrase', 'another long passphrase'];
    assert.match(
      await run(
        commands.changePassphrase,
        { entry: entry() },
        { inputs, decisions: ['Re-encrypt Backups'] },
      ),
      /stored on the server web1[^]*Re-encrypted/,
    );
    await server.run(`rm ${newest().backup.files[0].path}`);
    assert.match(
      await run(commands.refillFolder, { entry: entry() }, { confirm: true }),
      /Downloaded 1 backup/,
    );
    await run(commands.saveRecoverySheet, { entry: entry() });
    assert.match(await readFile(saved(), 'utf8'), /Consul on web1[^]*\/mnt\/copies/);
    assert.equal(server.link.logins, 1);
  });

  it('copy a backup on the server if the window can’t take that over', async () => {
    const cluster = await services.store.resolve(entry(), 'stored');
    const handOverCopying = () => Promise.reject(new Error('The window is closed.'));
    const { backup } = await services.machines
      .of(WEB1)
      .call('backup', { cluster, handOverCopying });
    assert.ok(
      (await server.run(`ls ${COPIES}/prod`)).includes(backup?.manifest.file ?? assert.fail()),
    );
  });

  it('prune what the policy no longer keeps', async () => {
    await services.store.refreshBackups(WEB1);
    const { length } = backupsInFolder(entry());
    const seen = await run(
      commands.pruneCluster,
      { entry: entry() },
      { ticks: [undefined], decisions: ['Delete 2 Backups'] },
    );
    assert.match(seen, /Delete 2 backups of cluster "prod" on web1/);
    assert.equal(backupsInFolder(entry()).length, length - 2);
  });

  it('copy a safety backup on the server if the window can’t take that over', async () => {
    const machine = services.machines.of(WEB1);
    const target = {
      cluster: await services.store.resolve(entry(), 'stored'),
      source: backupSourceOf(entry(), newest().backup.id),
    };
    const plan = await machine.call('planRestore', { ...target, safetyBackup: true });
    const handOverCopying = () => Promise.reject(new Error('The window is closed.'));
    const { safetyBackup } = await machine.call('restore', { ...target, plan, handOverCopying });
    assert.ok(
      (await server.run(`cat ${COPIES}/prod/*.json`)).includes(safetyBackup ?? assert.fail()),
    );
  });

  it('warn of a configuration that is broken or deleted, until it is back', async () => {
    const { file } = entry().config;
    const shown = () =>
      services.policyStatus.of(
        services.store.entries.find((one) => one.server === 'web1') ?? assert.fail(),
      );
    await server.run(`cp ${file} good; echo '{ oops' > ${file}`);
    await until('the mistake', () => shown().lines.some(({ code }) => code === 'mistake'));
    await server.run(`rm ${file}`);
    await until('the loss', () => shown().silence?.error?.code === 'editor.clusterMissing');
    await server.run(`mv good ${file}`);
    await until('the verdict', () => verdictDisplay(shown(), new Date()).tone === 'good');
  });

  it('keep another build when the server is added, and offer to replace it in an update', async () => {
    await server.run(
      `cd .local/share/cluster-backup/program; b=$(ls builds); ln -s $b builds/$b.0; sed -i '/^build=/s/$/.0/' cluster-backup`,
    );
    const login = () => ({ inputs: ['of the key'], confirm: false });
    assert.match(
      await run(commands.updateServer, WEB1, login()),
      /Version \S+ replaces another build/,
    );
    await run(commands.removeServer, WEB1, { confirm: true });
    assert.match(
      await run(commands.addServer, undefined, { ...login(), typed: ['web1'], picks: ['web1'] }),
      /Added web1 with 1 cluster/,
    );
  });

  it('show a lost connection as not known, connect again, and remove only the server’s row', async () => {
    server.link.reset();
    await until('the loss', () => verdict().startsWith('Not known since'));
    assert.deepEqual(
      silenceFixes(entry()).map(({ title }) => title),
      ['Connect'],
    );
    const page = new BackupDocument(
      pageUri(entry(), 'newest', { id: newest().backup.id, isHosted: false }),
      services,
      'clusterBackup.snapshot',
    );
    await page.start();
    assert.equal(page.stateMessage.state.kind, 'failed');
    await run(commands.connectServer, WEB1, { inputs: ['of the key'] });
    await until('the page', () => page.stateMessage.state.kind === 'shown');
    page.dispose();
    assert.match(verdict(), /^Restorable/);
    const { path } = newest().backup.files[0];
    await run(commands.removeServer, WEB1, { confirm: true });
    assert.deepEqual(services.store.entriesOn(WEB1), []);
    await server.run(`test -s ${path}`);
  });
});
