import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { DeleteObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { generateKey } from 'openpgp';
import { z } from 'zod';
import type { RunningConsul } from '../../../programs/consul/server';
import { sharedConsul } from '../../../programs/consul/shared';
import { temporaryFolder } from '../../../programs/folders';
import { startMinio } from '../../../programs/storage/minio';
import { ensureGpg } from '../../../programs/tools/gpg';
import { CliWorkspace } from '../support/cliWorkspace';

const PASSPHRASE = 'correct horse battery';
const ENCRYPTED = { encryption: { passphrase: { env: 'PASSPHRASE' } } };
const OPEN = ['--passphrase-env', 'PASSPHRASE'];
const POLICY = { schedules: [{ interval: '1d', count: 1 }], manualCount: 1 };

const added = z.object({
  clusters: z.tuple([
    z.object({ vault: z.string(), storedAt: z.string().optional(), off: z.array(z.string()) }),
  ]),
});

describe('init --from', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let root: Awaited<ReturnType<typeof temporaryFolder>>;
  let folder: string;
  let location: string;
  let count = 0;

  before(async () => {
    [consul, root] = await Promise.all([sharedConsul(), temporaryFolder('from')]);
  });
  after(() => root.remove());
  beforeEach(() => {
    folder = join(root.path, String(++count));
    location = join(folder, 'copies');
  });

  async function machine(name: string, env = {}): Promise<CliWorkspace> {
    await mkdir(join(folder, name), { recursive: true });
    return new CliWorkspace(join(folder, name), { PASSPHRASE, ...env });
  }

  async function backedUp(entry: object, env = {}): Promise<CliWorkspace> {
    const old = await machine('old', env);
    const prod = { system: 'consul', address: consul.address, copies: [location], ...entry };
    await old.configure({ prod });
    await old.json(['create', 'prod']);
    return old;
  }

  const init = (...more: string[]) => [
    ...['init', '--from', location, '--set', `address=${consul.address}`, '--yes', ...more],
  ];
  const addTo = async (at: CliWorkspace, ...more: string[]) =>
    added.parse(await at.json(init(...more))).clusters[0];
  const backupsIn = async (at: string) =>
    (await readdir(join(at, 'prod'))).filter((name) => /\.snap(\.gpg)?$/.test(name));

  it('writes nothing without the passphrase, the connection and a confirmation', async () => {
    await backedUp({ ...ENCRYPTED, policy: POLICY });
    const at = await machine('new', { WRONG: 'another passphrase' });
    const from = ['init', '--from', location];
    const refusals: [string[], RegExp][] = [
      [[...from, '--yes'], /core\.needsPassphrase/],
      [init('--passphrase-env', 'WRONG'), /openpgp\.wrongPassphrase/],
      [[...from, ...OPEN, '--yes'], /--set\s+address=VALUE,\s+or\s+--same-connection/],
      [[...from, ...OPEN, '--same-connection'], /cli\.confirmationNeeded/],
      [['init', '--from', folder], /further\s+down/],
    ];
    for (const [args, expected] of refusals) assert.match((await at.run(args)).err, expected);
    assert.equal(existsSync(at.config), false);

    await at.configure({ prod: { system: 'consul', address: '127.0.0.1:1' } });
    const before = await readFile(at.config, 'utf8');
    assert.match((await at.run(init(...OPEN))).err, /config\.nameTaken/);
    assert.equal(await readFile(at.config, 'utf8'), before);
  });

  it("runs no hook, waits for the restore, and keeps the lost machine's copies", async () => {
    const trace = join(folder, 'hook has run');
    const old = await backedUp({
      ...ENCRYPTED,
      policy: { ...POLICY, manualCount: 2, before: [{ command: ['touch', trace] }] },
    });
    await old.json(['create', 'prod']);
    const copies = await backupsIn(location);
    const at = await machine('new');
    assert.deepEqual((await addTo(at, ...OPEN)).off, ['policy.before']);
    const early = await at.run(['agent', '--once']);
    assert.match(early.out + early.err, /is not restored yet/);
    assert.deepEqual(await backupsIn(location), copies);

    await at.json(['restore', 'prod', '--yes']);
    const { code, err } = await at.run(['agent', '--once']);
    assert.equal(code, 0, err);
    for (const command of ['create', 'create']) await at.json([command, 'prod']);
    await at.json(['prune', 'prod', '--yes']);
    await at.json(['copy', 'prod']);
    const now = await backupsIn(location);
    assert.ok(now.length > copies.length && copies.every((name) => now.includes(name)));
    assert.equal(existsSync(trace), false);
  });

  it('follows a change of the passphrase, and opens with gpg', async () => {
    const old = await backedUp({ ...ENCRYPTED, token: { env: 'TOKEN' } }, { TOKEN: 'a token' });
    const env = { PASSPHRASE: 'the new passphrase', PASSPHRASE_FORMER: PASSPHRASE };
    await old.json(['passphrase', 'prod', '--encrypt-again', '--yes'], env);
    const { stdout } = await promisify(execFile)(await ensureGpg(), [
      ...['--homedir', old.folder, '--batch', '--no-autostart', '--pinentry-mode', 'loopback'],
      ...['--passphrase', env.PASSPHRASE, '--decrypt', join(location, 'prod', '.configuration')],
    ]);
    assert.match(stdout, /"env": "TOKEN"/);
    const at = await machine('new', { PASSPHRASE: env.PASSPHRASE });
    assert.ok((await addTo(at, ...OPEN)).storedAt);
    assert.doesNotMatch(await readFile(at.config, 'utf8'), /TOKEN/);
  });

  it('makes the backup if the configuration can be neither stored nor copied, and says so', async () => {
    const old = await backedUp(ENCRYPTED);
    for (const [at, expected] of [
      [location, /configuration of "prod" was not copied/],
      [old.backupFolder, /configuration of "prod" was not stored/],
    ] as const) {
      await rm(join(at, 'prod', '.configuration'));
      await mkdir(join(at, 'prod', '.configuration'));
      const { code, err } = await old.run(['create', 'prod']);
      assert.equal(code, 0, err);
      assert.match(err, expected);
    }
  });

  it('uses an old backup folder without a stored configuration, or keeps it as a location', async () => {
    const old = await backedUp({ copies: [] });
    location = old.backupFolder;
    const [backup = ''] = await backupsIn(location);
    assert.deepEqual(await addTo(await machine('same')), { vault: location, off: [] });

    const at = await machine('other');
    await addTo(at, '--backup-folder', 'fresh');
    const text = await readFile(at.config, 'utf8');
    await writeFile(at.config, text.replace('"system"', '"policy": {"manualCount": 1}, "system"'));
    await at.json(['create', 'prod']);
    const backups = await backupsIn(location);
    assert.deepEqual([backups.length, backups.includes(backup)], [2, true]);
  });

  it("encrypts new backups only for the user's own OpenPGP key", async () => {
    const file = (name: string) => join(folder, name);
    await mkdir(folder);
    for (const name of ['own', 'other']) {
      const { publicKey, privateKey } = await generateKey({ userIDs: [{ name }] });
      await writeFile(file(`${name}.asc`), publicKey);
      await writeFile(file(`${name}.key`), privateKey);
    }
    await backedUp({ encryption: { publicKeys: [file('own.asc'), file('other.asc')] } });
    const at = await machine('new');
    const { off } = await addTo(at, '--private-key', file('own.key'));
    assert.deepEqual(off, ['encryption.publicKeys']);
    await at.json(['restore', 'prod', '--yes']);
    await at.json(['create', 'prod']);
    const { err } = await at.run(['verify', 'prod', '--private-key', file('other.key')]);
    assert.match(err, /core\.needsKey/);
  });

  it('finds a renamed cluster under its new name, with the copies of its pruned backups', async () => {
    const copies = [{ to: location, keep: { manualCount: 5 } }];
    const old = await backedUp({ ...ENCRYPTED, copies, policy: { manualCount: 1 } });
    await old.json(['create', 'prod']);
    await old.json(['prune', 'prod', '--yes']);
    await writeFile(old.config, (await readFile(old.config, 'utf8')).replace('"prod"', '"live"'));
    assert.match((await old.run(['copy', 'live'])).err, /were moved to its new name "live"/);
    const { clusters } = z
      .object({ clusters: z.array(z.object({ cluster: z.string(), backups: z.number() })) })
      .parse(await (await machine('new')).json(init(...OPEN)));
    assert.deepEqual(clusters, [{ cluster: 'live', backups: 2 }]);
  });

  it('finds the configuration that was overwritten and deleted in a locked bucket', async () => {
    const s3 = await startMinio();
    try {
      await s3.mc('mb', '--with-lock', 'minio/locked');
      location = `s3://locked/clusters?endpoint=${s3.endpoint}`;
      const copies = [{ to: location, lock: { mode: 'governance', for: '1d' } }];
      const old = await backedUp({ ...ENCRYPTED, copies }, s3.env);
      assert.doesNotMatch((await old.run(['create', 'prod'])).err, /Warning/);
      const file = { Bucket: 'locked', Key: 'clusters/prod/.configuration' };
      await s3.client.send(new PutObjectCommand({ ...file, Body: 'other' }));
      await s3.client.send(new DeleteObjectCommand(file));
      const at = await machine('new', s3.env);
      assert.match((await at.run(init(...OPEN))).err, /An older version is used/);
      assert.match(await readFile(at.config, 'utf8'), /"governance"/);
    } finally {
      await s3.stop();
    }
  });
});
