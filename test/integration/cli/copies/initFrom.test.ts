import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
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
import { type Answer, onTerminal } from '../support/onTerminal';
import { ACCEPT, NO_SCHEDULE } from '../support/setupAnswers';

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
    await old.json(['backup', 'prod']);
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
    await old.json(['backup', 'prod']);
    const copies = await backupsIn(location);
    const at = await machine('new');
    assert.deepEqual((await addTo(at, ...OPEN)).off, ['policy.before']);
    const early = await at.run(['agent', '--once']);
    assert.match(early.out + early.err, /is not restored yet[^]*backup\s+prod"\s+once/);
    assert.deepEqual(await backupsIn(location), copies);

    await at.json(['restore', 'prod', '--yes']);
    const { code, err } = await at.run(['agent', '--once']);
    assert.equal(code, 0, err);
    for (let made = 0; made < 2; made++) await at.json(['backup', 'prod']);
    await at.json(['prune', 'prod', '--yes']);
    await at.json(['manage', 'copy', 'prod']);
    const now = await backupsIn(location);
    assert.ok(now.length > copies.length && copies.every((name) => now.includes(name)));
    assert.equal(existsSync(trace), false);
  });

  /** The time of a folder also shows a file that was deleted again. */
  async function timesAtLocation(): Promise<string[]> {
    const names = ['.', ...(await readdir(location, { recursive: true }))].sort();
    return Promise.all(
      names.map(async (name) => `${name} ${(await stat(join(location, name))).mtimeMs}`),
    );
  }

  it('writes nothing to the location in a test, until readOnly is removed', async () => {
    await backedUp({ ...ENCRYPTED, policy: POLICY });
    const before = await timesAtLocation();
    const { code, text } = await onTerminal(
      await machine('new'),
      `cluster-backup init --from ${location} ${OPEN.join(' ')}`,
      [
        [/only a test.*\[no\]/, 'yes'],
        [/Connect as the lost.*\[no\]/, 'y'],
        [/Backup folder \(it was/, ''],
        [/Add "prod" to/, ''],
        [/Show the plan.*: /, ''],
        [/to confirm: /, 'prod'],
      ],
    );
    assert.equal(code, 0, text);
    assert.doesNotMatch(text, /agent start/);
    const at = await machine('new');
    const once = await at.run(['agent', '--once']);
    assert.equal(once.code, 0, once.err);
    assert.match(await said(at, 'manage', 'copy', 'prod'), /not copied to .*"readOnly"/);
    await at.json(['verify', 'prod', '--copies']);
    const env = { PASSPHRASE: 'the new passphrase', PASSPHRASE_FORMER: PASSPHRASE };
    await at.json(['manage', 'passphrase', 'prod', '--encrypt-again', '--yes'], env);
    assert.deepEqual(await timesAtLocation(), before);

    await writeFile(at.config, (await readFile(at.config, 'utf8')).replace('"readOnly": true', ''));
    await at.json(['manage', 'copy', 'prod']);
    assert.ok((await backupsIn(location)).length > 1);
  });

  it('only reads an old backup folder in a test, also if a backup is damaged', async () => {
    location = (await backedUp({ copies: [] })).backupFolder;
    const file = join(location, 'prod', (await backupsIn(location)).join());
    await writeFile(file, (await readFile(file)).reverse());
    const before = await timesAtLocation();
    const at = await machine('new');
    assert.match(
      await said(at, ...init('--test', '--backup-folder', location)),
      /can't be its backup folder/,
    );
    assert.notEqual((await addTo(at, '--test')).vault, location);
    assert.equal((await at.run(['restore', 'prod', '--yes'])).code, 3);
    await create(at);
    assert.deepEqual(await timesAtLocation(), before);
  });

  it('uses the only location further down', async () => {
    const above = join(folder, 'share');
    await mkdir(above, { recursive: true });
    const own = (location = join(above, 'copies'));
    await backedUp(ENCRYPTED);
    location = above;
    const at = await machine('new');
    assert.ok((await said(at, ...init(...OPEN))).includes(`further down, at ${own}`));
    assert.ok((await readFile(at.config, 'utf8')).includes(JSON.stringify(own)));
  });

  it('follows a change of the passphrase, and opens with gpg', async () => {
    const old = await backedUp({ ...ENCRYPTED, token: { env: 'TOKEN' } }, { TOKEN: 'a token' });
    const env = { PASSPHRASE: 'the new passphrase', PASSPHRASE_FORMER: PASSPHRASE };
    await old.json(['manage', 'passphrase', 'prod', '--encrypt-again', '--yes'], env);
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
      const { code, err } = await old.run(['backup', 'prod']);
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
    await at.json(['backup', 'prod']);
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
    await at.json(['backup', 'prod']);
    const { err } = await at.run(['verify', 'prod', '--private-key', file('other.key')]);
    assert.match(err, /core\.needsKey/);
  });

  it('finds a renamed cluster under its new name, with the copies of its pruned backups', async () => {
    const copies = [{ to: location, keep: { manualCount: 5 } }];
    const old = await backedUp({ ...ENCRYPTED, copies, policy: { manualCount: 1 } });
    await old.json(['backup', 'prod']);
    await old.json(['prune', 'prod', '--yes']);
    await rename(old, 'prod', 'live');
    assert.match(
      (await old.run(['manage', 'copy', 'live'])).err,
      /were moved to its new name "live"/,
    );
    const { clusters } = z
      .object({ clusters: z.array(z.object({ cluster: z.string(), backups: z.number() })) })
      .parse(await (await machine('new')).json(init(...OPEN)));
    assert.deepEqual(clusters, [{ cluster: 'live', backups: 2 }]);
  });

  const rename = async (at: CliWorkspace, from: string, to: string) =>
    writeFile(at.config, (await readFile(at.config, 'utf8')).replace(`"${from}"`, `"${to}"`));
  /** Returns the messages of a command, without the line breaks. */
  const said = async (at: CliWorkspace, ...args: string[]) => {
    const { out, err } = await at.run(args);
    return (err + out).replace(/\s+/g, ' ');
  };
  const create = async (at: CliWorkspace, name = 'prod') =>
    /Backed up "\w+": (\w+)/.exec(await said(at, 'backup', name))?.[1] ?? assert.fail('no backup');

  it('lets the user choose after a second machine has copied to the same location', async () => {
    const old = await backedUp({ ...ENCRYPTED, policy: { manualCount: 7 } });
    const test = await machine('test');
    await addTo(test, ...OPEN);
    await writeFile(test.config, (await readFile(test.config, 'utf8')).replace(': 7', ': 3'));
    const real = await create(old);
    const stale = await create(test);
    for (const at of [old, test])
      assert.match(
        await said(at, 'manage', 'copy', 'prod'),
        /Another backup folder also copies "prod"/,
      );

    const at = await machine('new');
    const both = new RegExp(`2 backup folders .* backup ${real} .* recovered .* backup ${stale}`);
    assert.match(await said(at, ...init(...OPEN)), both);
    assert.match(await readFile(at.config, 'utf8'), /"manualCount": 7/);
    const refused = await said(at, 'restore', 'prod', '--yes');
    assert.match(refused, both);
    assert.match(refused, /core\.unknownBackup/);
    assert.match(await said(at, 'restore', real, '--dry-run'), both);
  });

  for (const isRefilled of [false, true]) {
    it(`follows a rename after a recovery${isRefilled ? ' and a refill' : ''}`, async () => {
      let newest = await create(await backedUp({ ...ENCRYPTED, policy: { manualCount: 7 } }));
      const second = await machine('second');
      await addTo(second, ...OPEN);
      if (isRefilled) await second.json(['repair', '--refill', '--yes']);
      else newest = await create(second);
      await rename(second, 'prod', 'live');
      assert.doesNotMatch(await said(second, 'manage', 'copy', 'live'), /Another backup folder/);
      const stay = await backupsIn(location);
      assert.equal(stay.length, isRefilled ? 0 : 2);
      const listed = await said(second, 'list', 'live');
      for (const file of stay) assert.match(listed, new RegExp(file.slice(-15, -9), 'i'));

      const at = await machine('new');
      assert.match(await said(at, ...init('prod', ...OPEN)), /"prod" was renamed to "live"/);
      assert.match(await readFile(at.config, 'utf8'), /"live"[^]*"manualCount": 7/);
      assert.match(
        await said(at, 'restore', 'live', '--dry-run'),
        new RegExp(`Using backup ${newest}`),
      );
    });
  }

  it('restores the copies that are still under the previous name', async () => {
    const id = await create(await backedUp(ENCRYPTED));
    const second = await machine('second');
    await addTo(second, ...OPEN);
    await second.json(['list', 'prod']);
    await rename(second, 'prod', 'live');
    await second.run(['manage', 'copy', 'live']);
    const at = await machine('new');
    assert.ok((await addTo(at, 'live', ...OPEN)).storedAt);
    assert.doesNotMatch(await said(at, 'status', 'live'), /no intact/);
    const restored = await said(at, 'restore', 'live', '--yes');
    assert.match(restored, new RegExp(`Using backup ${id}.*Restored "live"`));
    assert.equal(restored.match(/Using (the copies|its copy)/g)?.length, 1);
    assert.match(await said(second, 'restore', id, '--dry-run'), /Restore plan: live/);
  });

  it('is at risk while a setting is off, also after a second recovery', async () => {
    await backedUp({ ...ENCRYPTED, copies: [location, join(folder, 'more')] });
    const second = await machine('second');
    await addTo(second, ...OPEN);
    await create(second);
    assert.match(await said(second, 'status', 'prod'), /At risk.*off since the recovery: copies\./);
    assert.deepEqual((await addTo(await machine('new'), ...OPEN)).off, ['copies']);
    const text = await readFile(second.config, 'utf8');
    await writeFile(second.config, text.replace(/^ *\/\/ .*\n/gm, ''));
    assert.equal((await second.run(['status', 'prod'])).code, 0);
  });

  it('refuses a mistyped passphrase for the first backup, and offers the last backup that opens', async () => {
    const id = await create(await backedUp(ENCRYPTED));
    const second = await machine('second');
    await addTo(second, ...OPEN);
    await second.json(['restore', 'prod', '--yes']);
    const mistyped = { PASSPHRASE: 'correct horse batterz' };
    assert.match((await second.run(['backup', 'prod'], mistyped)).err, /config\.otherPassphrase/);
    await second.json(['backup', 'prod', '--new-passphrase'], mistyped);

    const at = await machine('new');
    const older = new RegExp(`1 newer backup needs another passphrase.* backup ${id}`);
    assert.match(await said(at, ...init(...OPEN)), older);
    assert.equal(existsSync(at.config), false);
    const { code, text } = await onTerminal(at, `cluster-backup init --from ${location}`, [
      [/only a test.*: /, ''],
      [/Passphrase of/, PASSPHRASE],
      [/Continue with the older backup/, 'y'],
      [new RegExp(`${id} .*to restore[^]*Connect as the lost`), 'y'],
      [/Backup folder \(it was/, ''],
      [/Add "prod" to/, 'y'],
      [/Show the plan.*: /, 'y'],
      [/to confirm: /, 'prod'],
      ...NO_SCHEDULE,
      ACCEPT,
    ]);
    assert.equal(code, 0, text);
    assert.match(text, /Backed up "prod"[^]*was copied to/);
  });

  it('continues with the restore that was declined', async () => {
    await backedUp(ENCRYPTED);
    const at = await machine('new');
    await addTo(at, ...OPEN);
    const line = `cluster-backup init --from ${location} ${OPEN.join(' ')}`;
    const showPlan: Answer = [/Show the plan.*: /, ''];
    const declined = await onTerminal(at, line, [showPlan, [/to confirm: /, '']]);
    assert.match(declined.text, /stays added. To continue, run this command again/);
    const early = await onTerminal(at, 'cluster-backup init prod', []);
    assert.match(early.text, /is not restored yet/);
    const { code, text } = await onTerminal(at, line, [
      showPlan,
      [/to confirm: /, 'prod'],
      ...NO_SCHEDULE,
      ACCEPT,
    ]);
    assert.equal(code, 0, text);
    assert.match(text, /Restored "prod"[^]*Backed up "prod"/);
  });

  it('asks once for the passphrase of several clusters', async () => {
    const names = ['one', 'three', 'two', 'zero'];
    const old = await machine('old');
    const entry = { system: 'consul', address: consul.address, copies: [location], ...ENCRYPTED };
    await old.configure(Object.fromEntries(names.map((name) => [name, entry])));
    for (const name of names) await create(old, name);
    const answers = names.flatMap((_, at): Answer[] => [
      [/Look at/, 'y'],
      ...(at === 0 ? [[/Passphrase of/, PASSPHRASE] satisfies Answer] : []),
      [/Connect as the lost/, 'y'],
      [/Backup folder \(it was/, ''],
      [/Add "\w+" to/, 'y'],
    ]);
    answers.unshift([/only a test.*: /, '']);
    answers.push(...names.map((): Answer => [/Show the plan.*: /, 'no']));
    const line = `cluster-backup init --from ${location}`;
    const { code, text } = await onTerminal(await machine('new'), line, answers);
    assert.equal(code, 0, text);
    assert.doesNotMatch(text, /MaxListeners/);
  });

  it('names the previous passphrase for a backup from before a change', async () => {
    const id = await create(await backedUp(ENCRYPTED));
    const at = await machine('new');
    await addTo(at, ...OPEN);
    const env = { PASSPHRASE: 'the new passphrase' };
    const args = ['restore', id, '--dry-run'];
    assert.match(await said(await machine('new', env), ...args), /previous one.*_FORMER/);
    const withPrevious = await machine('new', { ...env, PASSPHRASE_FORMER: PASSPHRASE });
    assert.match(await said(withPrevious, ...args), /Restore plan/);
  });

  it('finds the configuration that was overwritten and deleted in a locked bucket', async () => {
    const s3 = await startMinio();
    try {
      await s3.mc('mb', '--with-lock', 'minio/locked');
      location = `s3://locked/clusters?endpoint=${s3.endpoint}`;
      const copies = [{ to: location, lock: { mode: 'governance', for: '1d' } }];
      const old = await backedUp({ ...ENCRYPTED, copies }, s3.env);
      assert.doesNotMatch((await old.run(['backup', 'prod'])).err, /Warning/);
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
