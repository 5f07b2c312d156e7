/** What a user does with a new cluster, with no option that the manual's first example lacks. */
import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { startMockS3, type MockS3 } from '../mocks/s3';
import { temporaryFolder } from '../programs/folders';
import { ADMIN_KEYS, keysEnvironment } from '../programs/storage/s3Server';
import { filesWithSecret, namesWithSecret } from './plantedSecret';

/** The cluster has to contain this. */
export const PLANTED_SECRET = 'planted-Kq7vRz2mWx9d';

export interface ClusterWithDefaults {
  /** The shortest entry of the configuration. */
  entry: Record<string, unknown>;
  /** Writes what only the first encrypted backup will have. */
  addData(): Promise<void>;
  /** Reads all data with the vendor's tools. */
  readData(): Promise<unknown>;
  loseData(): Promise<void>;
}

/** Adds the tests, which build on each other, to the calling suite. */
export function itIsSafeWithDefaults(startedCluster: () => ClusterWithDefaults): void {
  const encryption = { passphrase: { env: 'BACKUP_PASSPHRASE' } };
  const outputs: [command: string, text: string][] = [];
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let bucket: MockS3;
  let at: CliWorkspace;
  let cluster: ClusterWithDefaults;
  let settings: object = {};
  let fullBackup: string;
  let data: unknown;

  function addSettings(added: object): Promise<void> {
    settings = { ...settings, ...added };
    return at.configure({ prod: { ...cluster.entry, ...settings } });
  }

  async function run(command: string, expectedCode: number): Promise<string> {
    const { code, out, err } = await at.run(command.split(' '));
    outputs.push([command, out + err]);
    assert.equal(code, expectedCode, `${command}: ${out}${err}`);
    return out;
  }

  const backupIds = async () => (await run('list prod --quiet', 0)).trim().split('\n');
  const copyCount = () => [...bucket.files.keys()].filter((key) => key.endsWith('.gpg')).length;

  before(async () => {
    cluster = startedCluster();
    folder = await temporaryFolder('defaults');
    bucket = await startMockS3();
    const env = { ...keysEnvironment(ADMIN_KEYS), BACKUP_PASSPHRASE: 'a long passphrase' };
    at = new CliWorkspace(folder.path, env);
    await addSettings({});
  });
  after(async () => {
    await bucket.close();
    await folder.remove();
  });

  it('keeps an unencrypted backup private, and shows it without the secret', async () => {
    await run('backup prod', 0);
    await run('status prod', 0);
    await run('cat prod --all', 0);
    assert.deepEqual(namesWithSecret(PLANTED_SECRET, outputs), []);
    const [file, ...others] = await filesWithSecret(PLANTED_SECRET, at.folder);
    assert.deepEqual(others, []);
    const { mode } = await stat(join(at.folder, file ?? assert.fail('no file has the secret')));
    assert.equal(mode & 0o077, 0);
  });

  it('copies nothing to a bucket until the encryption is decided', async () => {
    await addSettings({ copies: [`s3://backups/all?endpoint=${bucket.address}`] });
    await run('backup prod', 4);
    await run('status prod', 4);
    assert.deepEqual([...bucket.files.keys()], []);
  });

  it('encrypts each copy, also those of the earlier backups', async () => {
    await cluster.addData();
    data = await cluster.readData();
    await addSettings({ encryption });
    fullBackup = (await run('backup prod --quiet', 0)).trim();
    await run('manage copy prod', 0);
    await run('status prod', 0);
    assert.ok(copyCount() >= 3, [...bucket.files.keys()].join());
    assert.deepEqual(namesWithSecret(PLANTED_SECRET, bucket.files), []);
  });

  it('keeps the last backup with the data after a loss, and is at risk', async () => {
    await cluster.loseData();
    await addSettings({ policy: { keepManual: 1 } });
    for (let night = 0; night < 2; night++) await at.run(['backup', 'prod']);
    await run('prune prod --yes', 0);
    await run('status prod', 4);
    const kept = await backupIds();
    assert.ok(kept.includes(fullBackup) && kept.length === 2, kept.join());
    const copied = (key: string) => key.includes(fullBackup.slice(-6).toLowerCase());
    assert.ok([...bucket.files.keys()].some(copied));
  });

  it('restores the data exactly, and is restorable after the next backup', async () => {
    await run(`restore ${fullBackup} --to prod --yes`, 0);
    assert.deepEqual(await cluster.readData(), data);
    await run('backup prod', 0);
    await run('status prod', 0);
  });

  it('has left the secret in no file, copy or output', async () => {
    assert.deepEqual(await filesWithSecret(PLANTED_SECRET, at.folder), []);
    assert.deepEqual(namesWithSecret(PLANTED_SECRET, bucket.files), []);
    assert.deepEqual(namesWithSecret(PLANTED_SECRET, outputs), []);
  });
}
