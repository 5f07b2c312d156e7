import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'jsonc-parser';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import type { HostedBackup } from '../../../src/core/model/model';
import { type RunningSwarm, startSwarm } from '../../programs/docker/swarm';
import type { RunningEngine } from '../../programs/docker/engine';
import { runInNode } from '../../programs/docker/labNode';
import { createEncryptor } from '../../../src/openpgp/encryptor';
import { startUcpApi, type UcpApiServer } from '../../mocks/ucp/apiServer';
import { installUcp } from '../../mocks/ucp/image';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { context, expectError, leftoverIds } from '../swarm/support/adapterFixture';
import { HostedFixture } from './hostedFixture';
import { expectHosted } from '../../support/expectResult';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { blocksOf } from '../cli/support/pageReader';

const CHILD = join(__dirname, '../../support/crash/hostedChild.js');
const OURS = 'the phrase of our own';
const THEIRS = 'the phrase of the product';
const VERSION = '3.2.5';

describe('UCP: a backup that is stored on another manager', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let asked: RunningEngine;
  let other: RunningEngine;
  let site: HostedFixture;
  let server: UcpApiServer;
  let folder: string;

  before(async () => {
    site = await HostedFixture.make();
    folder = join(site.folder, 'backups');
    swarm = await startSwarm(2);
    [asked, other] = swarm.managers as unknown as [RunningEngine, RunningEngine];
    // Mounts a folder that only that manager has. Otherwise both see this machine's files.
    await runInNode(
      other.node,
      'sh',
      '-ec',
      'mkdir -p "$1"; mount -t tmpfs -o mode=777 backups "$1"',
      'sh',
      folder,
    );
    await installUcp(other, VERSION);
    server = await startUcpApi({ folder: join(site.folder, 'server'), engine: other });
  });
  after(async () => {
    await server.close();
    await swarm.stop();
    await site.remove();
  });
  afterEach(async () => {
    assert.deepEqual(server.schemaViolations, []);
    for (const engine of swarm.engines) assert.equal(await leftoverIds(engine), '');
  });

  const cluster = (more: Record<string, unknown> = {}): Promise<ResolvedCluster> =>
    site.cluster(
      {
        host: asked.host,
        engines: [{ host: other.host }],
        apiAddress: server.address,
        apiUser: server.admin.user,
        apiPassword: { secret: 'password' },
        apiCaFile: server.caFile,
        apiFolder: folder,
        ...more,
      },
      { password: server.admin.password, ours: OURS, theirs: THEIRS },
    );
  const make = async (of: ResolvedCluster): Promise<HostedBackup> => {
    const made = await expectHosted(
      site.operations.backup({ cluster: of, mode: 'api' }, context()),
    );
    assert.equal(made.fetch, true, String(made.fetch));
    assert.equal(made.where, `${other.hostname}:${folder}`);
    return made;
  };
  const onManager = (script: string, ...args: string[]) =>
    runInNode(other.node, 'sh', '-ec', script, 'sh', folder, ...args);

  it('is downloaded through that manager’s engine, encrypted by us, and verified', async () => {
    const made = await make(await cluster());
    assert.equal(made.encrypted, false);
    const of = await cluster({ encryption: { passphrase: { secret: 'ours' } } });
    const [listed] = (await site.operations.listHosted({ cluster: of }, context())).backups;
    assert.equal(listed?.fetch, true);
    const fetching = { cluster: of, id: made.id, label: 'fetched' };
    const { manifest, path } = await site.operations.fetchHosted(fetching, context());
    assert.equal(manifest.encryption.kind, 'passphrase');
    assert.equal(manifest.mode, 'api');
    assert.equal(manifest.label, 'fetched');
    assert.equal(Date.parse(manifest.created), Date.parse(made.created ?? ''));
    assert.equal(manifest.system.version, VERSION);
    assert.equal(manifest.format, 'ucp');
    assert.equal(manifest.source?.['node'], other.hostname);
    assert.equal(manifest.source['hostedId'], made.id);
    assert.ok((manifest.notes ?? []).some((note) => note.includes(made.name)));
    const source = { kind: 'backup', backupFolder: site.backupFolder, id: manifest.id } as const;
    const decryption = { passphrase: OURS };
    const { verification } = await site.operations.verify({ source, decryption }, context());
    assert.equal(verification.result, 'ok');
    // The decrypted content equals the file on the manager.
    const plain = await createEncryptor().decrypt(createReadStream(path), decryption);
    const hash = createHash('sha256');
    for await (const chunk of plain as AsyncIterable<Buffer>) hash.update(chunk);
    const there = await onManager('sha256sum "$1/$2"', made.name);
    assert.equal(hash.digest('hex'), there.split(' ')[0]);
    assert.equal(manifest.sha256.content, there.split(' ')[0]);
  });

  it('is stored as the product encrypted it, and needs its own passphrase to be verified', async () => {
    const mistyped = await cluster({ encryption: { passphrase: { secret: 'theirs' } } });
    await expectError(make(mistyped), 'config.otherPassphrase');
    const of = { ...mistyped, backupFolder: join(site.folder, 'other-vault') };
    const made = await make(of);
    assert.equal(made.encrypted, true);
    const { manifest, path } = await site.operations.fetchHosted(
      { cluster: of, id: made.id },
      context(),
    );
    assert.equal(manifest.encryption.kind, 'passphrase');
    const there = await onManager('sha256sum "$1/$2"', made.name);
    assert.equal(manifest.sha256.stored, there.split(' ')[0]);
    assert.match(path, /\.ucp\.tar\.gpg$/);
    // A cluster with another passphrase, or none, needs the passphrase as an argument.
    const plain = await cluster();
    const fetch = (of2: ResolvedCluster, passphrase?: string) =>
      site.operations.fetchHosted(
        {
          cluster: of2,
          id: made.id,
          ...(passphrase === undefined ? {} : { decryption: { passphrase } }),
        },
        context(),
      );
    await expectError(fetch(plain), 'core.needsPassphrase');
    await expectError(fetch(plain, 'not that one'), 'openpgp.wrongPassphrase');
    assert.equal((await fetch(plain, THEIRS)).manifest.encryption.kind, 'passphrase');
  });

  it('is made, listed and downloaded while the main engine of the cluster is down', async () => {
    const of = await cluster({ host: `unix://${site.folder}/no-engine.sock` });
    const made = await make(of);
    const { backups } = await site.operations.listHosted({ cluster: of }, context());
    assert.equal(backups.find(({ id }) => id === made.id)?.fetch, true);
    const fetching = { cluster: of, id: made.id };
    const { manifest } = await site.operations.fetchHosted(fetching, context());
    assert.equal(manifest.source?.['node'], other.hostname);
  });

  it('is not downloaded if its file is missing, truncated or not a backup', async () => {
    const of = await cluster();
    const made = await make(of);
    const fetch = () => site.operations.fetchHosted({ cluster: of, id: made.id }, context());
    await onManager('truncate -s 20000 "$1/$2"', made.name);
    await expectError(fetch(), 'snapshot.truncated');
    await onManager('rm "$1/$2"; mkdir "$1/$2"', made.name);
    await expectError(fetch(), 'snapshot.unexpectedMember');
    await onManager('rmdir "$1/$2"; ln -s /etc/passwd "$1/$2"', made.name);
    await expectError(fetch(), 'snapshot.unexpectedMember');
    await onManager('rm "$1/$2"', made.name);
    await expectError(fetch(), 'ucp.hostedGone');
    const [gone, older] = (await site.operations.listHosted({ cluster: of }, context())).backups;
    assert.deepEqual([gone?.state, older?.state], ['failed', 'ready']);
    assert.match(gone?.error ?? '', /no longer exists/);
    await expectError(
      site.operations.fetchHosted({ cluster: of, id: 'no-such' }, context()),
      'ucp.hostedUnknown',
    );
  });

  it('cannot be downloaded if that manager’s engine is not configured, as the list shows', async () => {
    const made = await make(await cluster());
    const alone = await cluster({ engines: undefined });
    const { backups, warnings } = await site.operations.listHosted({ cluster: alone }, context());
    const [listed] = backups;
    assert.match(warnings.join(), /not known whether .* still exists.*not in the configuration/);
    assert.match(
      String(listed?.fetch),
      new RegExp(`engine of ${other.hostname} .*not in the configuration`),
    );
    const error = await expectError(
      site.operations.fetchHosted({ cluster: alone, id: made.id }, context()),
      'ucp.notFetchable',
    );
    assert.match(error.message, new RegExp(other.hostname));
  });

  it('leaves nothing in the backup folder or on the engine if the download is cancelled', async () => {
    const of = await cluster();
    const made = await make(of);
    await onManager('head -c 200000000 /dev/zero >> "$1/$2"', made.name);
    const abort = new AbortController();
    const run = {
      ...context(abort.signal),
      progress: ({ done = 0 }: { done?: number }) => {
        if (done > 100_000) abort.abort();
      },
    };
    const { backups: before } = await site.operations.listHosted({ cluster: of }, context());
    await expectError(
      site.operations.fetchHosted({ cluster: of, id: made.id }, run),
      'core.cancelled',
    );
    assert.equal(before.length, server.backups.length);
    const { removed } = await site.operations.cleanUpBackupFolder(
      { backupFolder: site.backupFolder, clusters: [] },
      context(),
    );
    assert.deepEqual(removed, []);
  });

  it('leaves only a container, which the next start removes, if the download is killed', async () => {
    const of = await cluster();
    const made = await make(of);
    await onManager('head -c 50000000 /dev/zero >> "$1/$2"', made.name);
    const backups = () => backupFolderFiles(site.backupFolder);
    const before = await backups();
    const job = JSON.stringify({ options: site.options, cluster: of, id: made.id });
    const child = spawn(process.execPath, [CHILD, job], { stdio: 'ignore' });
    const [, signal] = (await once(child, 'close')) as [unknown, string | null];
    assert.equal(signal, 'SIGKILL');
    assert.notEqual(await leftoverIds(other), '');
    // The run counts as interrupted at once, because its process is gone.
    const said = await site.operations.resume({ cluster: of }, context());
    assert.ok(
      said.some((line) => line.includes(other.hostname)),
      said.join(),
    );
    assert.equal(await leftoverIds(other), '');
    assert.deepEqual(await site.operations.resume({ cluster: of }, context()), []);
    await site.operations.cleanUpBackupFolder(
      { backupFolder: site.backupFolder, clusters: [] },
      context(),
    );
    assert.deepEqual(await backups(), before);
  });

  it('is made, listed and downloaded with the commands of the manual', async () => {
    const at = new CliWorkspace(join(site.folder, 'cli'), { UCP_PASSWORD: server.admin.password });
    const [fields] = (
      await blocksOf(
        'docs/ucp.md',
        { 'https://ucp.example.com': server.address, '/var/backups/ucp': folder },
        "Back up through UCP's API",
      )
    )('jsonc');
    const connection = { host: other.host, apiUser: server.admin.user, apiCaFile: server.caFile };
    await at.configure({
      prod: { system: 'ucp', ...(parse(`{${fields}}`) as object), ...connection },
    });
    const [backUp = '', list = '', download = ''] = linesOf(
      printedBlock('docs/ucp.md', "Back up through UCP's API"),
    );
    await runPrinted(at, [backUp]);
    const [id = ''] = (await runPrinted(at, [`${list} --quiet`])).split('\n');
    await runPrinted(at, [download], { ID: id });
    assert.match(await runPrinted(at, ['cluster-backup verify prod']), /^OK /m);
  });
});

/** Lists the backup folder's files, except locks. */
async function backupFolderFiles(backupFolder: string): Promise<string[]> {
  const files = await readdir(backupFolder, { recursive: true, withFileTypes: true });
  return files
    .filter(
      (file) => file.isFile() && !/lock/.test(file.name) && !/\/\.[^/]*$/.test(file.parentPath),
    )
    .map(({ name }) => name)
    .sort();
}
