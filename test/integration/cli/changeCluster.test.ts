import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { parse } from 'jsonc-parser';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { followExample } from '../../support/examples';
import { CliWorkspace } from './support/cliWorkspace';
import { type Answer, onTerminal } from './support/onTerminal';
import { inSummary } from './support/setupAnswers';

const TOKEN = 'f0f0f0f0-0000-4000-8000-000000000001';
const OTHER_TOKEN = 'f0f0f0f0-0000-4000-8000-000000000002';
const MAIL = { mail: 'ops@example.com', server: 'smtp://127.0.0.1:1' };
const SAVE = inSummary('save without a backup');
const NO_AGENT: Answer = [/Start the schedule now.*: /, 'no'];

describe('init NAME, for a cluster with backups', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let other: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let workspace: CliWorkspace;

  before(async () => {
    [consul, other, folder] = await Promise.all([
      startConsul({ acl: { masterToken: TOKEN } }),
      startConsul({ acl: { masterToken: OTHER_TOKEN } }),
      temporaryFolder('change'),
    ]);
  });
  after(() => Promise.all([consul.stop(), other.stop(), folder.remove()]));

  beforeEach(async () => {
    const env = { CLUSTER_BACKUP_SECRET_PROD_TOKEN: TOKEN };
    workspace = new CliWorkspace(await mkdtemp(join(folder.path, 'user')), env);
    const prod = { system: 'consul', address: consul.address, token: { secret: 'prod.token' } };
    const policy = { schedules: [{ interval: '1d', count: 7 }], notices: [MAIL] };
    const shared = { backupFolder: './vault', encryption: 'none', copies: ['./nas'], policy };
    await writeFile(workspace.config, JSON.stringify({ ...shared, clusters: { prod } }, null, 2));
    await succeed('backup prod');
  });

  async function succeed(line: string): Promise<string> {
    const { code, out, err } = await workspace.run(line.split(' '));
    assert.equal(code, 0, err);
    return out;
  }

  async function init(answers: Answer[], expectedCode = 0): Promise<string> {
    const { code, text } = await onTerminal(workspace, 'cluster-backup init prod', answers);
    assert.equal(code, expectedCode, text);
    return text;
  }

  async function readEntries() {
    const text = await readFile(workspace.config, 'utf8');
    return (parse(text) as { clusters: Record<string, Record<string, unknown>> }).clusters;
  }

  const openFolder = (path: string) =>
    openBackupFolder({ folder: path, clock: { now: () => new Date() } });

  const toAddress = (address: string): Answer[] => [
    inSummary('connection'),
    [/what to change.*: /, 'address'],
    [/Address.*: /, address],
  ];

  const toFolder = (path: string): Answer[] => [
    inSummary('backup folder'),
    [/Move the backups to.*: /, path],
  ];

  /** Runs a test with a folder on another file system. */
  async function onDisk(size: string, test: (disk: string) => Promise<void>): Promise<void> {
    const disk = join(workspace.folder, 'disk');
    await mkdir(disk);
    await run('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', disk]);
    await test(disk).finally(() => run('umount', ['-l', disk]));
  }

  it('changes the address, the folder and the name at once, and the backup, its pin and its copy follow', () =>
    onDisk('10m', async (disk) => {
      const ids = await succeed('list --quiet');
      await succeed(`manage pin ${ids.trim()}`);
      const address = consul.address.replace('127.0.0.1', 'localhost');
      await followExample('docs/configuration.md', 'cluster-backup init prod', () =>
        init([
          ...toAddress(address),
          [/Select the login for.*: /, 'keep the login'],
          ...toFolder(disk),
          inSummary('name'),
          [/Name for the cluster.*: /, 'paris'],
          SAVE,
          NO_AGENT,
        ]),
      );

      const token = { secret: 'prod.token' };
      const paris = { system: 'consul', address, token, backupFolder: disk };
      assert.deepEqual(JSON.stringify(await readEntries()), JSON.stringify({ paris }));
      assert.equal(await succeed('list paris --quiet'), ids);
      const [moved] = await openFolder(disk).list('paris');
      assert.equal(moved?.manifest.pin, true);
      assert.ok(!existsSync(join(workspace.backupFolder, 'prod')));
      await succeed('verify paris');
      await succeed('backup paris');
      const copies = await openFolder(join(workspace.folder, 'nas')).list('paris');
      assert.equal(copies.length, 2);
    }));

  it('keeps the backups and the configuration if the new disk is too small', () =>
    onDisk('1m', async (disk) => {
      await writeFile(join(workspace.backupFolder, 'prod', 'notes.bin'), Buffer.alloc(2 << 20));
      const [entries, ids] = [await readEntries(), await succeed('list --quiet')];
      assert.match(await init([...toFolder(disk), SAVE], 1), /space|full/);
      assert.deepEqual(await readEntries(), entries);
      assert.equal(await succeed('list --quiet'), ids);
      assert.deepEqual(await readdir(join(disk, 'prod')), []);
    }));

  it('refuses a folder and a name that have other backups, and a move during a backup', async () => {
    const text = await readFile(workspace.config, 'utf8');
    const entry = { system: 'consul', address: consul.address, token: { secret: 'prod.token' } };
    await workspace.configure({ prod: { ...entry, backupFolder: './used' }, lyon: entry });
    await succeed('backup --all');
    await writeFile(workspace.config, text);
    const lock = await openFolder(workspace.backupFolder).lock('prod', 'backup');
    const shown = await init(
      [
        ...toFolder('./used'),
        ...toFolder('./nas/inside'),
        inSummary('name'),
        [/Name for the cluster.*: /, 'lyon'],
        ...toFolder('./free'),
        SAVE,
      ],
      3,
    ).finally(() => lock.release());
    assert.match(shown, /already has other backups[^]*overlaps[^]*"lyon" already has 1 backup/);
    assert.equal(await readFile(workspace.config, 'utf8'), text);
    await succeed('verify prod');
  });

  it('sends the stored token to no new address unasked, and notices another cluster', async () => {
    const tokens = new Set<unknown>();
    const proxy = createServer((request, response) => {
      const token = request.headers['x-consul-token'];
      tokens.add(token);
      const forward = async () => {
        const reply = await fetch(other.address + (request.url ?? ''), {
          method: request.method ?? 'GET',
          headers: typeof token === 'string' ? { 'x-consul-token': token } : {},
          body: (await readText(request)) || null,
        });
        response.writeHead(reply.status).end(await reply.bytes());
      };
      void forward();
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const withToken = (token: string): Answer[] => [
      [/Select the login for.*: /, 'enter another login'],
      [/ACL token.*: /, token],
    ];
    try {
      const shown = await init([
        ...toAddress(address),
        ...withToken('mistyped'),
        [/how to continue.*: /, 'change settings'],
        [/what to change.*: /, 'address'],
        [/Address.*: /, address],
        ...withToken(OTHER_TOKEN),
        [/Use another cluster as "prod".*: /, 'yes'],
        SAVE,
        NO_AGENT,
      ]);
      assert.match(shown, /The backups are not of the cluster at/);
      assert.deepEqual((await readEntries())['prod']?.['token'], { secret: 'prod.token2' });
      await workspace.run(['status', '--deep'], { CLUSTER_BACKUP_SECRET_PROD_TOKEN2: OTHER_TOKEN });
      assert.deepEqual(tokens, new Set([undefined, 'mistyped', OTHER_TOKEN]));
    } finally {
      proxy.close().closeAllConnections();
    }
  });

  it('removes a location and a recipient that the file sets for all clusters, and keeps the copies', async () => {
    await init([
      inSummary('copy'),
      [/what to change.*: /, 'remove a location'],
      [/Stop copying.*: /, 'yes'],
      inSummary('alerts'),
      [/who else is told.*: /, 'remove a recipient'],
      [/Stop sending the alerts of "prod" to ops@example.com.*: /, 'yes'],
      SAVE,
      NO_AGENT,
    ]);
    const { copies, policy } = (await readEntries())['prod'] ?? {};
    assert.equal(JSON.stringify([copies, policy]), '[[],{"notices":[]}]');
    await succeed('backup prod');
    assert.equal((await openFolder(join(workspace.folder, 'nas')).list('prod')).length, 1);
  });
});
