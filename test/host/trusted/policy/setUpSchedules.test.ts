import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { bucketIdOf } from '../../../../src/core/copies/bucketKeys';
import { commands, settings } from '../../../../src/ids';
import { cronWord } from '../../../../src/text/escape';
import { targetFiles } from '../../../../src/vscode/clusters/clusterWizard';
import { policyPanels } from '../../../../src/vscode/policy/policyPanel';
import { offerProtection } from '../../../../src/vscode/restore/offerProtection';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { sampleBackup } from '../../../support/editor/entries';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import type { Answers } from '../../../support/editor/hostServices';

/** Prints a script that records the arguments and what the script would store. */
const PROGRAM = `#!/bin/sh
printf '%s\\n' "$*" > "\${0%/*}/arguments"
printf '%s\\n' 'printf "%s\\n" "$CLUSTER_BACKUP_SECRET_NIGHTLY" "$AWS_SECRET_ACCESS_KEY" > seen'
`;
/** VS Code would replace this variable in the environment of a terminal. */
const PASSPHRASE = 'horse ${env:HOME} \\n "battery" $1';

describe('Setting up nightly backups @repeatable', () => {
  let services: Services;
  const { PATH = '' } = process.env;
  const inWorkspace = (...names: string[]) => join(workspaceFolder(), ...names);
  const cluster = (fields: object = {}) => ({
    system: 'consul',
    address: `unix://${inWorkspace('consul.sock')}`,
    backupFolder: './vault',
    policy: { schedules: [{ interval: '1d', count: 7 }] },
    ...fields,
  });
  const install = () => writeFile(inWorkspace('bin', 'cluster-backup'), PROGRAM, { mode: 0o755 });
  const setUp = async (answers: Answers) => {
    const ui = (services.ui = scriptedUi(answers));
    await vscode.commands.executeCommand(commands.setUpSchedules);
    return ui;
  };
  const terminal = () => vscode.window.terminals.find(({ name }) => name === 'Run Schedules');

  before(async () => (services = await activatedServices()));
  beforeEach(async () => {
    await mkdir(inWorkspace('bin'));
    process.env['PATH'] = [inWorkspace('bin'), '/usr/bin', '/bin'].join(':');
  });
  afterEach(async () => {
    process.env['PATH'] = PATH;
    terminal()?.dispose();
    await until('the terminal is closed', () => terminal() === undefined);
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
    for (const name of ['bin', 'seen'])
      await rm(inWorkspace(name), { recursive: true, force: true });
  });

  it('offers the user’s configuration first, unless the folder has one', async () => {
    const first = async () => (await targetFiles(services.machines.local))[0]?.label;
    assert.equal(await first(), 'User configuration');
    await configure(services, { clusters: {} });
    assert.equal(await first(), 'workspace');
  });

  it('shows the current backups on the policy page, also from an old notification', async () => {
    await configure(services, { clusters: { nightly: cluster() } });
    const entry = services.store.entries[0] ?? assert.fail();
    const panel = await policyPanels.show(services, { ...entry, backups: [sampleBackup()] });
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
    assert.match(ui.told.join(), /nothing runs its schedules here\. \[Back Up Now\] \[Run Sched/);
  });

  if (process.platform === 'win32') return;

  it('says how to install the command, and starts nothing without approval', async () => {
    const incremental = { image: 'restic:other' };
    const host = `unix://${inWorkspace('docker.sock')}`;
    const nightly = cluster({ system: 'docker', address: undefined, host, incremental });
    await configure(services, {
      clusters: { nightly: { ...nightly, encryption: { passphrase: { secret: 'unapproved' } } } },
    });
    assert.match((await setUp({})).told.join(), /npm install --global/);
    await install();
    const { asked } = await setUp({ inputs: [PASSPHRASE, PASSPHRASE], confirm: false });
    assert.match(asked.at(-1) ?? '', /^Allow this for backups/);
    assert.equal(terminal(), undefined);
  });

  it('gives the secrets to the installed command only in its environment', async () => {
    const bucket = 's3://nightly?endpoint=http://127.0.0.1:1';
    const keys = { accessKeyId: 'ID', secretAccessKey: 'key of the bucket' };
    await services.machines.local.secrets.buckets.store(bucketIdOf(bucket) ?? '', keys);
    const encryption = { passphrase: { secret: 'nightly' } };
    await configure(services, { copies: [bucket], clusters: { nightly: cluster({ encryption }) } });
    await install();
    const declined = await setUp({ inputs: [PASSPHRASE, PASSPHRASE], confirm: false });
    assert.match(declined.dialogs.join(), /only you can read[^]*agent\.env/);
    assert.equal(terminal(), undefined);

    await setUp({ confirm: true });
    const { isTransient, shellArgs } = terminal()?.creationOptions as vscode.TerminalOptions;
    assert.ok(isTransient);
    assert.doesNotMatch(String(shellArgs), /horse|key of/);
    const seen = inWorkspace('seen');
    await until('the script has run', () => existsSync(seen) && statSync(seen).size > 0);
    assert.equal(
      await readFile(inWorkspace('bin', 'arguments'), 'utf8'),
      `agent setup --config ${inWorkspace('cluster-backup.jsonc')}\n`,
    );
    assert.equal(await readFile(seen, 'utf8'), `${PASSPHRASE}\nkey of the bucket\n`);
  });

  it('reports at once that cron lacks the keys of a new bucket, until it has them', async () => {
    const file = inWorkspace('cluster-backup.jsonc');
    const crontab = (start: string) => {
      const line = `*/15 * * * * ${start}cluster-backup agent --config ${cronWord(file)} --once --quiet`;
      const text = `#!/bin/sh\ncat <<'END'\n${line}\nEND\n`;
      return writeFile(inWorkspace('bin', 'crontab'), text, { mode: 0o755 });
    };
    await Promise.all([crontab(''), install()]);
    const ui = (services.ui = scriptedUi({}));
    const bucket = 's3://later?endpoint=http://127.0.0.1:1';
    const keys = { accessKeyId: 'ID', secretAccessKey: 'later key' };
    await services.machines.local.secrets.buckets.store(bucketIdOf(bucket) ?? '', keys);
    await configure(services, { copies: [bucket], clusters: { nightly: cluster() } });
    const isReported = () =>
      services.store.entries
        .flatMap((entry) => services.policyStatus.of(entry).lines)
        .some(({ label }) => label === 'schedules lack secrets');
    await until('it is reported', isReported);
    assert.match(ui.told.join(), /of nightly may fail.*\[Update Secrets…\]/);
    assert.doesNotMatch(ui.told.join(), /later key/);

    await setUp({ confirm: true });
    const { shellArgs } = terminal()?.creationOptions as vscode.TerminalOptions;
    assert.deepEqual(shellArgs?.slice(-2), ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']);
    await crontab('AWS_SHARED_CREDENTIALS_FILE=/keys ');
    terminal()?.dispose();
    await until('it is solved', () => !isReported());
  });

  it('refuses one name for secrets of two addresses', async () => {
    const token = { secret: 'shared-token' };
    const other = cluster({ token, address: `unix://${inWorkspace('other.sock')}` });
    await configure(services, { clusters: { one: cluster({ token }), other } });
    await install();
    const { told } = await setUp({ inputs: ['first token', 'second token'] });
    assert.match(told.join(), /Different secrets have the name "shared-token"/);
    assert.equal(terminal(), undefined);
  });
});
