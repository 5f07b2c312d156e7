import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { bucketIdOf } from '../../../../src/core/copies/bucketKeys';
import { commands, settings } from '../../../../src/ids';
import { findInstalledAgent } from '../../../../src/host/environment/installedAgent';
import { storedSecretsFile } from '../../../../src/host/environment/userFolders';
import { cronWord } from '../../../../src/text/escape';
import { targetFiles } from '../../../../src/vscode/clusters/editorCaller';
import { showPolicyForm } from '../../../../src/vscode/status/clusterPanel';
import { offerProtection } from '../../../../src/vscode/restore/offerProtection';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { sampleBackup } from '../../../support/editor/entries';
import {
  activatedServices,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { installLaunchctl } from '../../../support/machines/launchctl';

const PASSPHRASE = 'horse ${env:HOME} \\n "battery" $1';

describe('Setting up nightly backups @repeatable', () => {
  let services: Services;
  const { PATH = '', HOME = '' } = process.env;
  const inWorkspace = (...names: string[]) => join(workspaceFolder(), ...names);
  const cluster = (fields: object = {}) => ({
    system: 'consul',
    address: `unix://${inWorkspace('consul.sock')}`,
    backupFolder: './vault',
    policy: { schedules: [{ interval: '1d', count: 7 }] },
    ...fields,
  });
  const setUp = async (answers: Answers) => {
    const ui = (services.ui = scriptedUi(answers));
    await vscode.commands.executeCommand(commands.setUpSchedules);
    return ui;
  };
  const runHasEnded = () =>
    until('the run has ended', () => spawnSync('pgrep', ['-f', inWorkspace('home')]).status !== 0);
  const userConfigFile = () => services.machines.local.folders.configFile;
  const installed = () =>
    findInstalledAgent(inWorkspace('cluster-backup.jsonc'), {
      userConfigFile: userConfigFile(),
      env: process.env,
    });

  before(async () => (services = await activatedServices()));
  beforeEach(async () => {
    await mkdir(inWorkspace('bin'));
    await installLaunchctl(inWorkspace('bin'));
    process.env['HOME'] = inWorkspace('home');
    process.env['PATH'] = [inWorkspace('bin'), '/usr/bin', '/bin'].join(':');
  });
  afterEach(async () => {
    Object.assign(process.env, { PATH, HOME });
    await rm(storedSecretsFile(userConfigFile()), { force: true });
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
    for (const name of ['bin', 'home'])
      await rm(inWorkspace(name), { recursive: true, force: true });
  });

  it('offers the user’s configuration first, unless the folder has one', async () => {
    const first = async () => (await targetFiles(services.machines.local))[0]?.label;
    assert.equal(await first(), 'User configuration');
    await configure(services, { clusters: {} });
    assert.equal(await first(), 'workspace');
  });

  it('shows the current backups in the policy’s form, also from an old notification', async () => {
    await configure(services, { clusters: { nightly: cluster() } });
    const entry = services.store.entries[0] ?? assert.fail();
    const panel = await showPolicyForm(services, { ...entry, backups: [sampleBackup()] });
    assert.deepEqual(panel.shown.backups, []);
  });

  it('knows that only this editor runs the schedules', async () => {
    await configure(services, { clusters: { 'only-here': cluster() } });
    const needsEditor = () =>
      services.store.entries.some((one) => services.policyStatus.of(one).needsEditor);
    const turn = (on?: true) =>
      vscode.workspace.getConfiguration().update(settings.runSchedules, on, true);
    assert.ok(!needsEditor());
    services.ui = scriptedUi({});
    await turn(true);
    await until('it is known', needsEditor).finally(() => turn());
    await until('they have ended', () => !services.schedules.isRunning);
  });

  it('leads to a backup and to the schedules after a recovery', async () => {
    await configure(services, { clusters: { recovered: cluster() } });
    const ui = (services.ui = scriptedUi({}));
    await offerProtection(services, services.store.entries[0] ?? assert.fail());
    assert.match(ui.told.join(), /nothing runs its schedules here\. \[Finish Setup…\]/);
  });

  if (process.platform === 'win32') return;

  it('starts nothing without approval', async () => {
    const incremental = { image: 'restic:other' };
    const host = `unix://${inWorkspace('docker.sock')}`;
    const nightly = cluster({ system: 'docker', address: undefined, host, incremental });
    await configure(services, {
      clusters: { nightly: { ...nightly, encryption: { passphrase: { secret: 'unapproved' } } } },
    });
    const { asked } = await setUp({ inputs: [PASSPHRASE, PASSPHRASE], confirm: false });
    assert.match(asked.at(-1) ?? '', /^Allow this for backups/);
    assert.equal(await installed(), undefined);
  });

  it('gives the stored secrets to the agent, and says that it can’t reach the cluster', async () => {
    const bucket = 's3://nightly?endpoint=http://127.0.0.1:1';
    const keys = { accessKeyId: 'ID', secretAccessKey: 'key of the bucket' };
    await services.machines.local.secrets.buckets.store(bucketIdOf(bucket) ?? '', keys);
    const encryption = { passphrase: { secret: 'nightly' } };
    await configure(services, { copies: [bucket], clusters: { nightly: cluster({ encryption }) } });
    const declined = await setUp({ inputs: [PASSPHRASE, PASSPHRASE], confirm: false });
    assert.match(declined.dialogs.join(), /only you can read[^]*secrets\.json/);
    assert.equal(await installed(), undefined);

    assert.match((await setUp({ confirm: true })).told.join(), /have failed their test/);
    const { secrets, definition } = (await installed()) ?? assert.fail();
    assert.doesNotMatch(definition, /horse|key of/);
    assert.equal(secrets.get('CLUSTER_BACKUP_SECRET_NIGHTLY'), PASSPHRASE);
    assert.equal(secrets.get('AWS_SECRET_ACCESS_KEY'), keys.secretAccessKey);
    await runHasEnded();

    await services.machines.local.secrets.buckets.store(bucketIdOf(bucket) ?? '', {
      ...keys,
      secretAccessKey: 'new',
    });
    await setUp({ confirm: true });
    assert.equal((await installed())?.secrets.get('AWS_SECRET_ACCESS_KEY'), 'new');
    await runHasEnded();
  });

  it('reports at once that cron lacks the keys of a new bucket, until it has them', async () => {
    const file = inWorkspace('cluster-backup.jsonc');
    const line = `*/15 * * * * cluster-backup agent --config ${cronWord(file)} --once --quiet\n`;
    await writeFile(inWorkspace('bin', 'table'), line);
    const ui = (services.ui = scriptedUi({}));
    const bucket = 's3://later?endpoint=http://127.0.0.1:1';
    const keys = { accessKeyId: 'ID', secretAccessKey: 'later key' };
    await services.machines.local.secrets.buckets.store(bucketIdOf(bucket) ?? '', keys);
    await configure(services, {
      encryption: 'none',
      copies: [bucket],
      clusters: { nightly: cluster() },
    });
    const isReported = () =>
      services.store.entries
        .flatMap((entry) => services.policyStatus.of(entry).lines)
        .some(({ label }) => label === 'schedules lack secrets');
    await until('it is reported', () => isReported() && ui.told.join().includes('may fail'));
    assert.match(ui.told.join(), /of nightly may fail.*\[Update Secrets…\]/);
    assert.doesNotMatch(ui.told.join(), /later key/);

    await setUp({ confirm: true });
    await runHasEnded();
    await until('it is solved', () => !isReported());
  });

  it('says which variable is missing', async () => {
    await configure(services, {
      clusters: { nightly: cluster({ encryption: { passphrase: { env: 'UNSET' } } }) },
    });
    const told = (await setUp({ confirm: true })).told.join();
    assert.match(told, /UNSET is not set/);
    assert.doesNotMatch(told, /"error"/);
  });

  it('refuses one name for secrets of two addresses', async () => {
    const token = { secret: 'shared-token' };
    const other = cluster({ token, address: `unix://${inWorkspace('other.sock')}` });
    await configure(services, { clusters: { one: cluster({ token }), other } });
    const { told } = await setUp({ inputs: ['first token', 'second token'] });
    assert.match(told.join(), /Different secrets have the name "shared-token"/);
    assert.equal(await installed(), undefined);
  });
});
