import assert from 'node:assert/strict';
import { mkdir, readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { locationsOf } from '../../../../src/core/copies/copyAddress';
import { commands } from '../../../../src/ids';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { type MockS3, startMockS3 } from '../../../mocks/s3';
import { removeFolder } from '../../../programs/folders';
import { freePort } from '../../../programs/ports';
import {
  activatedServices,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  workspaceFolder,
} from '../../../support/editor/hostServices';

describe('Add Location for Copies… @repeatable', function () {
  this.timeout(120_000);
  let services: Services;
  let s3: MockS3;
  const environment = { ...process.env };
  const at = (name: string) => join(workspaceFolder(), 'locations', name);
  const entry = () => services.store.entries[0] ?? assert.fail();
  const run = async (answers: Answers, command: string = commands.addLocation) => {
    const ui = (services.ui = scriptedUi(answers));
    await vscode.commands.executeCommand(command);
    return ui;
  };
  const configureProd = async (fields: object = {}) => {
    const address = `http://127.0.0.1:${await freePort()}`;
    const prod = { system: 'consul', address, backupFolder: './vault', ...fields };
    await configure(services, { clusters: { prod } });
  };

  before(async () => {
    services = await activatedServices();
    s3 = await startMockS3();
    await mkdir(at(''));
    await writeFile(at('aws'), '[team]\naws_access_key_id = ONE\naws_secret_access_key = secret\n');
    await writeFile(at('rclone.conf'), '[nas]\ntype = local\n');
    Object.assign(process.env, {
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_SHARED_CREDENTIALS_FILE: at('aws'),
      RCLONE_CONFIG: at('rclone.conf'),
    });
    // The next process gets these variables.
    await services.machines.local.dispose();
  });
  beforeEach(() => configureProd());
  after(async () => {
    services.ui = editorUi;
    await unconfigure(services);
    for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, environment);
    await services.machines.local.dispose();
    await s3.close();
    await removeFolder(at(''));
  });

  it('is offered by the commands that need a location, like the next step of other commands', async () => {
    for (const [command, told] of [
      [commands.copyBackups, /no .*location.* \[Add Location for Copies…\]/i],
      [commands.refillFolder, /\[Add Location for Copies…\]/],
      [commands.changePassphrase, /\[Encrypt Backups…\]/],
      [commands.testNotification, /\[Add Recipient…\]/],
      [commands.pruneCluster, /\[Edit Policy…\]/],
      [commands.labelBackup, /no backup of prod.* \[Back Up Now\]/],
      [commands.deleteBackup, /\[Back Up Now\]/],
    ] as const) {
      assert.match((await run({}, command)).told.join(), told, command);
    }
  });

  it('is offered by Copy Backups Now, which names a read-only location', async () => {
    const prod = {
      system: 'consul',
      address: `http://127.0.0.1:${await freePort()}`,
      backupFolder: './vault',
    };
    await configure(services, { copies: [{ to: at('old'), readOnly: true }], clusters: { prod } });
    const { told, details } = await run({}, commands.copyBackups);
    assert.match(told.join(), /not copied to 1 read-only location\. \[Add Location for Copies…\]/);
    assert.match(details.join(), /old/);
  });

  it('saves no folder that fails the test', async () => {
    const answers = { picks: ['prod', 'Folder'], inputs: [at('aws/copies')] };
    const ui = await run({ ...answers, decisions: [undefined] });
    assert.match(ui.dialogs.join(), /The test of the location failed/);
    assert.deepEqual(locationsOf(entry().config), []);
  });

  it('saves a bucket with its profile after a correction, and says that encryption is not decided', async () => {
    const settings = [s3.address, 'us-east-1', '', 'team'];
    const ui = await run({
      picks: ['prod', 'S3 Bucket'],
      inputs: ['nothing', ...settings, 'backups/consul', ...settings],
      decisions: ['Change Settings'],
    });
    assert.deepEqual(locationsOf(entry().config), [
      `s3://backups/consul?endpoint=${s3.address}&region=us-east-1&profile=team`,
    ]);
    assert.match(ui.told.join(), /Decide whether to encrypt.* \[Encrypt Backups…\] \[Open Conf/);
  });

  it('takes the keys of a bucket, and keeps them out of the configuration', async () => {
    await configureProd({ encryption: 'none' });
    const ui = await run({
      picks: ['prod', 'S3 Bucket'],
      inputs: ['backups/typed', s3.address, 'us-east-1', 'TYPED', 'typed-secret'],
    });
    const at = `s3://backups/typed?endpoint=${s3.address}&region=us-east-1`;
    assert.deepEqual(locationsOf(entry().config), [at]);
    assert.match(ui.told.join(), /\[Back Up Now\] \[Schedule Backups…\]/);
    assert.doesNotMatch(await readFile(entry().config.file, 'utf8'), /TYPED|typed-secret/);
    // There are no default credentials, so a new process gets in only with the stored keys.
    await services.machines.local.dispose();
    const { backupFolder } = entry().config;
    await services.machines.local.call('testLocation', { backupFolder, cluster: 'prod', at });
    const again = await run(
      { picks: ['prod'], inputs: ['NEW', 'new-secret'] },
      commands.enterBucketKeys,
    );
    assert.match(again.told.join(), /Stored the keys of s3:\/\/backups\/typed/);
    assert.deepEqual(Object.values((await services.machines.local.secrets.buckets.all()) ?? {}), [
      { accessKeyId: 'NEW', secretAccessKey: 'new-secret' },
    ]);
  });

  it('saves a remote, and leaves no file there', async () => {
    await run({ picks: ['prod', 'rclone Remote'], inputs: [at('nas')] });
    assert.deepEqual(locationsOf(entry().config), [`rclone:nas:${at('nas')}`]);
    assert.deepEqual(await readdir(at('nas')), []);
  });
});
