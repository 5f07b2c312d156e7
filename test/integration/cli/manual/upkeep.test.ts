import assert from 'node:assert/strict';
import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import type { BackupFile } from '../../../../src/core/model/model';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import { ensureDebianPackage } from '../../../programs/debian';
import { temporaryFolder } from '../../../programs/folders';
import { noLog } from '../../../programs/log';
import { type RunningSshServer, startSshServer } from '../../../programs/storage/sshServer';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import type { Answer } from '../support/onTerminal';
import { PageReader } from '../support/pageReader';

const CONFIG = '.config/cluster-backup/cluster-backup.jsonc';
const CONFIRM: Answer = [/to confirm: /, 'prod'];

describe('The commands of the manual that show no output, with two Consuls', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let prod: RunningConsul;
  let staging: RunningConsul;
  let ssh: RunningSshServer;
  let reader: PageReader;
  let other: PageReader;
  let count = 0;
  const backupFolder = () => join(reader.folder, 'disk/backups');
  const put = (key: string, body: string) => prod.request('PUT', `/v1/kv/${key}`, { body });
  const valueOf = async (key: string, consul = prod) =>
    (await consul.request('GET', `/v1/kv/${key}?raw`)).body.toString();
  const backUp = async () => (await reader.type('cluster-backup backup prod -q 2>log')).trim();
  const manifests = async () =>
    (
      JSON.parse(await reader.type('cluster-backup list prod --json 2>log')) as {
        backups: BackupFile[];
      }
    ).backups.map(({ manifest }) => manifest);

  async function configure(someone: PageReader, settings: object): Promise<void> {
    const file = join(someone.home, CONFIG);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, JSON.stringify(settings));
  }

  function configureBoth(fields: object = {}): Promise<void> {
    return configure(reader, {
      backupFolder: backupFolder(),
      policy: { schedules: [{ interval: '1d', count: 7 }] },
      clusters: {
        prod: { system: 'consul', address: prod.address, ...fields },
        staging: { system: 'consul', address: staging.address },
      },
    });
  }

  before(async () => {
    [folder, prod, staging] = await Promise.all([
      temporaryFolder('upkeep'),
      startConsul(),
      startConsul(),
    ]);
    other = await new PageReader(join(folder.path, 'other')).install();
    ssh = await startSshServer({ remoteEnv: { HOME: other.home, PATH: `${other.bin}:/usr/bin` } });
  });
  beforeEach(async () => {
    reader = await new PageReader(join(folder.path, `reader-${++count}`)).install({
      ssh: ssh.client,
      rclone: await ensureDebianPackage('rclone', 'rclone', noLog),
    });
    await mkdir(dirname(backupFolder()));
    await configureBoth();
    await put('app/db', 'saved');
  });
  after(async () => {
    await Promise.all([ssh.stop(), prod.stop(), staging.stop()]);
    await folder.remove();
  });

  it('add a cluster without a question', async () => {
    await rm(join(reader.home, CONFIG));
    const init = printedBlock('docs/cli.md', 'Add a cluster without questions', {
      'https://consul:8501': prod.address,
    });
    await reader.type(`export PROD_TOKEN=unused; { ${init} } </dev/null`);
    const written = await readFile(join(reader.home, CONFIG), 'utf8');
    assert.match(written, /"PROD_TOKEN"[^]*"passphrase"/);
  });

  it('pin a backup, and delete another one', async () => {
    const [pinned, deleted] = [await backUp(), await backUp()];
    await reader.type(
      printedBlock('docs/policy.md', 'Keep a backup permanently', { '7f3k2a': pinned }),
    );
    await reader.type(
      printedBlock('docs/backup-folder.md', 'Delete a backup', { '7f3k2a': deleted }),
      [[/to confirm: /, deleted.slice(-6)]],
    );
    const left = (await manifests()).map((manifest) => [manifest.id, manifest.pin]);
    assert.deepEqual(left, [[pinned, true]]);
  });

  it('confirm a new disk', async () => {
    await backUp();
    await rm(backupFolder(), { recursive: true });
    const refused = await reader.type('! cluster-backup backup prod');
    assert.match(refused, /--new-backup-folder/);
    await reader.type(printedBlock('docs/backup-folder.md', 'Replace the disk'));
    assert.equal((await manifests()).length, 1);
  });

  it('remove a cluster, and keep its backups', async () => {
    await reader.type('cluster-backup backup staging');
    const files = await readdir(join(backupFolder(), 'staging'));
    await reader.type(printedBlock('docs/configuration.md', 'Remove a cluster'), [
      [/to confirm: /, 'staging'],
    ]);
    assert.doesNotMatch(await readFile(join(reader.home, CONFIG), 'utf8'), /staging/);
    assert.deepEqual(await readdir(join(backupFolder(), 'staging')), files);
  });

  it('say what is broken', async () => {
    const [repair = '', deepStatus = ''] = linesOf(
      printedBlock('docs/errors.md', 'When something fails'),
    );
    assert.match(await reader.type(repair, [[/type its number.*: /, '']], 4), /no backup/);
    assert.match(await reader.type(deepStatus, [], 1), /no backup/);
  });

  it('undo the change between two backups, and keep a later one', async () => {
    const good = await backUp();
    await put('app/db', 'mistake');
    const bad = await backUp();
    await put('app/later', 'wanted');
    const undo = printedBlock('docs/history.md', 'Undo a change', {
      '7f3k2a': good,
      '9k2m4c': bad,
    });
    await reader.type(undo, [CONFIRM]);
    assert.deepEqual([await valueOf('app/db'), await valueOf('app/later')], ['saved', 'wanted']);
  });

  it('restore one key, into another cluster, and from a file', async () => {
    await reader.type(`cluster-backup export ${await backUp()} monday.snap`);
    await put('app/db', 'changed');
    const [oneKey = ''] = linesOf(printedBlock('docs/restore.md', 'Restore one object'));
    await reader.type(oneKey, [CONFIRM]);
    assert.equal(await valueOf('app/db'), 'saved');

    await put('app/db', 'changed');
    const both = printedBlock('docs/restore.md', 'Restore into another cluster, or from a file');
    await reader.type(both, [[/to confirm: /, 'staging'], CONFIRM]);
    assert.deepEqual(
      [await valueOf('app/db', staging), await valueOf('app/db')],
      ['saved', 'saved'],
    );
  });

  it('restore through a pipe on another machine', async () => {
    await configure(other, { clusters: { prod: { system: 'consul', address: prod.address } } });
    const pipe = printedBlock('docs/cli.md', 'Which backup', {
      '7f3k2a': await backUp(),
      other: `-p ${ssh.port} 127.0.0.1`,
    });
    await put('app/db', 'changed');
    await reader.type(pipe);
    assert.equal(await valueOf('app/db'), 'saved');
  });

  it('copy through SFTP', async () => {
    await configureBoth({ encryption: 'none' });
    await backUp();
    const nas = join(reader.folder, 'nas');
    await mkdir(nas);
    const copy = printedBlock('docs/copies.md', 'Copy with rclone or SFTP', {
      'nas.example user backup': `127.0.0.1 port ${ssh.port} user ${ssh.user}`,
      '~/.ssh/id_ed25519': ssh.key,
      '/srv/backups': nas,
    });
    await reader.type(copy);
    const [{ file } = assert.fail()] = await manifests();
    assert.ok((await readdir(join(nas, 'prod'))).includes(file));
  });

  it('replace a stored token', async () => {
    await configureBoth({ token: { env: 'TOKEN' } });
    await reader.type('TOKEN=first cluster-backup agent start');
    const replace = printedBlock('docs/agent.md', 'Stored secrets', { VARIABLE: 'TOKEN' });
    await reader.type(replace, [[/Token of .*: /, 'second']]);
    const stored = await readFile(join(reader.home, dirname(CONFIG), 'secrets.json'), 'utf8');
    assert.match(stored, /"TOKEN": ?"second"/);
  });

  it('write the definitions of services, and the alert rules', async () => {
    await reader.type(
      printedBlock('docs/agent.md', 'Set up a service yourself', {
        '/etc/systemd/system/': '',
        IMAGE: 'agent:1',
      }) + printedBlock('docs/agent.md', 'Metrics and health', { '/etc/prometheus/': '' }),
    );
    const read = (name: string) => readFile(join(reader.home, name), 'utf8');
    const keysOf = async (name: string) => Object.keys(parse(await read(name)) as object);
    assert.match(await read('cluster-backup-agent.service'), /^ExecStart=.* agent/m);
    assert.match(await read('Dockerfile'), /^ENTRYPOINT .*cli\.js/m);
    assert.ok((await keysOf('agent.stack.yaml')).includes('services'));
    assert.deepEqual(await keysOf('cluster-backup.yml'), ['groups']);
  });
});
