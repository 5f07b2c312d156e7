import assert from 'node:assert/strict';
import { chmod, copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { z } from 'zod';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import type { BackupFile } from '../../../../src/core/model/model';
import { exists, temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { keysContent, writeBackupOfDay } from '../../../support/snapshots/inBackupFolder';
import { requireUnixFeature } from '../../../support/platform';
import { CliWorkspace } from '../support/cliWorkspace';
import { clock, writeBackup } from '../../../unit/backupFolder/fixtures';

const backupList = z.array(
  z.object({ ids: z.array(z.string()), files: z.array(z.object({ state: z.string() })) }),
);
const listed = z.object({
  backups: backupList,
  onlyCopies: backupList,
  vanished: z.array(z.object({ id: z.string() })),
  unknown: z.array(z.object({ what: z.string(), where: z.string() })),
});

const snapshotOf = async (created: string) => (await keysContent({ created })).bytes;

describe('The backups of a cluster with copies', function () {
  this.timeout(180_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => (folder = await temporaryFolder('one-list')));
  after(() => folder.remove());

  /** Makes two backups, and copies them. */
  async function place(
    name: string,
    contentOf = (created: string) => Promise.resolve<Buffer>(Buffer.from(created)),
  ) {
    const at = new CliWorkspace(join(folder.path, name));
    const there = join(at.folder, 'there');
    // Nothing listens at this address. The test does not need the cluster.
    await at.configure({ prod: { system: 'consul', address: '127.0.0.1:1', copies: [there] } });
    const backupFolder = openBackupFolder({ folder: at.backupFolder, clock });
    const verification = { at: clock.now().toISOString(), by: 'test', result: 'ok' } as const;
    const make = async (created: string) => {
      const { manifest } = await writeBackup(backupFolder, await contentOf(created));
      return backupFolder.update(manifest.id, (one) => ({ ...one, created, verification }));
    };
    const older = await make('2026-01-01T12:00:00.000Z');
    const newer = await make('2026-01-03T12:00:00.000Z');
    await at.json(['manage', 'copy']);
    const list = async (env = {}) =>
      listed.parse(JSON.parse((await at.run(['list', '--json'], env)).out));
    return { at, there, older, newer, list };
  }

  it('keep the copies of vanished backups until the loss is acknowledged', async () => {
    const { at, there, older, list } = await place('kept');
    const prod = { system: 'consul', address: '127.0.0.1:1' };
    await at.configure({ prod: { ...prod, copies: [there], policy: { manualCount: 1 } } });
    await Promise.all([rm(older.path), rm(`${older.path}.manifest.json`)]);
    await at.json(['manage', 'copy']);
    assert.equal((await list()).onlyCopies.length, 1);
    const { out } = await at.run(['repair', 'prod', '--acknowledge', '--yes']);
    assert.match(out, new RegExp(`${older.manifest.id} .*there`));
    await at.json(['manage', 'copy']);
    assert.deepEqual((await list()).onlyCopies, []);
  });

  it('are restored from the copy of a lost one, but not from that of a deleted one', async () => {
    const chosen = async (
      name: string,
      remove: (at: CliWorkspace, newer: BackupFile) => Promise<unknown>,
    ) => {
      const { at, newer } = await place(name);
      await remove(at, newer);
      return (await at.run(['export', 'prod', '-'])).out.slice(0, 10);
    };
    const lose = async (at: CliWorkspace, { path }: BackupFile) => {
      await Promise.all([rm(path), rm(`${path}.manifest.json`)]);
      await at.json(['repair', 'prod', '--acknowledge', '--yes']);
    };
    assert.equal(await chosen('lost', lose), '2026-01-03');
    assert.equal(
      await chosen('deleted', (at, { manifest }) =>
        at.json(['manage', 'delete', manifest.id, '--yes']),
      ),
      '2026-01-01',
    );
  });

  it('keep their pin at the location, also when the backup folder has lost them', async () => {
    const { at, there, older, newer, list } = await place('pinned');
    const prod = { system: 'consul', address: '127.0.0.1:1' };
    await at.configure({ prod: { ...prod, copies: [there], policy: { manualCount: 1 } } });
    await at.json(['manage', 'pin', older.manifest.id, newer.manifest.id]);
    await at.json(['manage', 'copy']);
    await at.json(['manage', 'unpin', newer.manifest.id]);
    await rm(older.path);
    await at.json(['repair', 'prod', '--acknowledge', '--yes']);
    await at.json(['manage', 'copy']);
    assert.equal((await list()).onlyCopies.length, 1);
    const copy = await readFile(
      join(there, 'prod', `${newer.manifest.file}.manifest.json`),
      'utf8',
    );
    assert.doesNotMatch(copy, /"pin"/);
  });

  it('come back into a lost backup folder as they were, and their copies expire as before', async () => {
    const { at, there, older, newer } = await place('refilled', snapshotOf);
    await at.json(['manage', 'pin', newer.manifest.id]);
    await at.json(['manage', 'copy']);
    await rm(at.backupFolder, { recursive: true });
    assert.match(
      (await at.run(['repair', '--refill'])).err,
      /only unmounted[^]*confirmationNeeded/,
    );
    assert.equal(await exists(at.backupFolder), false);
    await at.json(['repair', '--refill', '--yes']);
    const backupFolder = openBackupFolder({ folder: at.backupFolder, clock });
    const facts = ({ path, manifest: { id, sha256, pin, copies } }: BackupFile) => [
      path,
      id,
      sha256,
      pin,
      copies?.map((one) => one.at),
    ];
    assert.deepEqual((await backupFolder.list('prod')).map(facts), [
      [newer.path, newer.manifest.id, newer.manifest.sha256, true, [there]],
      [older.path, older.manifest.id, older.manifest.sha256, undefined, [there]],
    ]);
    await backupFolder.remove(older.manifest.id);
    assert.match(
      (await at.run(['repair', '--refill'])).out,
      /Left out: 1 deleted or pruned backup/,
    );
    await at.configure({ prod: { system: 'consul', copies: [there], policy: { manualCount: 0 } } });
    assert.match((await at.run(['manage', 'copy'])).out, /1 copy deleted/);
  });

  it('are not believed to be intact because the manifests of their copies say so', async () => {
    const { at } = await place('refilled-junk');
    await rm(at.backupFolder, { recursive: true });
    const { code, err } = await at.run(['repair', '--refill', '--yes']);
    assert.equal(code, 1);
    assert.match(err, /is no intact backup/);
    const files = await openBackupFolder({ folder: at.backupFolder, clock }).list('prod');
    assert.deepEqual(
      files.map(({ manifest }) => manifest.verification?.result),
      ['damaged', 'damaged'],
    );
  });

  it('come back from another location if a copy is damaged, and stay vanished if all are', async () => {
    const { at, there, older, newer, list } = await place('refilled-damaged', snapshotOf);
    const content = await readFile(newer.path);
    const second = join(at.folder, 'second');
    await at.configure({ prod: { system: 'consul', copies: [there, second] } });
    await at.json(['manage', 'copy']);
    for (const [location, { manifest }] of [
      [there, newer],
      [there, older],
      [second, older],
    ] as const) {
      await writeFile(join(location, 'prod', manifest.file), Buffer.alloc(manifest.bytes));
    }
    await Promise.all([rm(newer.path), rm(older.path), rm(`${older.path}.manifest.json`)]);
    const { code, err } = await at.run(['repair', '--refill']);
    assert.equal(code, 1);
    assert.match(err, new RegExp(`${older.manifest.id} is not back`));
    assert.deepEqual(await readFile(newer.path), content);
    assert.deepEqual(
      (await at.backupFolderFiles()).filter((name) => name.includes(older.manifest.file)),
      [],
    );
    assert.deepEqual((await list()).vanished, [{ id: older.manifest.id }]);
  });

  it('replace their damaged file, but only with a copy that has its checksum', async () => {
    const { at, there, older, newer } = await place('replaced', snapshotOf);
    const backupFolder = openBackupFolder({ folder: at.backupFolder, clock });
    const { id } = older.manifest;
    await backupFolder.update(id, (one) => ({ ...one, label: 'kept', pin: true }));
    const content = await readFile(older.path);
    await writeFile(older.path, Buffer.from(content).fill(1, 100, 110));
    await at.run(['verify', id]);
    assert.match((await at.run(['status', '--offline'])).out, /is\s+damaged[^]*prod\s+--refill/);

    await writeFile(newer.path, 'cut');
    await writeFile(join(there, 'prod', newer.manifest.file), Buffer.alloc(newer.manifest.bytes));
    const { code, out, err } = await at.run(['repair', 'prod', '--refill']);
    assert.equal(code, 1);
    assert.match(out, /2 damaged files are replaced[^]*1 backup downloaded/);
    assert.match(err, new RegExp(`${newer.manifest.id} is not back`));
    assert.equal(await readFile(newer.path, 'utf8'), 'cut');
    assert.deepEqual(await readFile(older.path), content);
    const { label, pin, verification } = (await backupFolder.get(id))?.manifest ?? assert.fail();
    assert.deepEqual([label, pin, verification?.result], ['kept', true, 'ok']);
    assert.notEqual(verification?.of, 'stored');
    assert.doesNotMatch((await at.backupFolderFiles()).join(), /partial/);
  });

  it('are copied again into an emptied location after the step that the error names', async () => {
    const { at, there } = await place('emptied');
    await rm(there, { recursive: true });
    const { out, err } = await at.run(['manage', 'copy']);
    const [, file = ''] =
      /create\s+(\S+)\s+as\s+an\s+empty/.exec(out + err) ?? assert.fail(out + err);
    await mkdir(there);
    await writeFile(file, '');
    await at.json(['manage', 'copy']);
    assert.equal(
      (await readdir(join(there, 'prod'))).filter((name) => name.endsWith('.snap')).length,
      2,
    );
  });

  it('include a file that waits for its import, also for the verdict', async () => {
    const { at } = await place('waiting');
    const path = join(at.backupFolder, 'prod', 'by-cron.snap');
    await writeFile(path, (await keysContent({ key: 'value' })).bytes);
    await waitFor(
      '"status" to import the file',
      async () => {
        await at.run(['status', '--offline']);
        return (await exists(`${path}.manifest.json`)) || undefined;
      },
      { timeoutMs: 120_000 },
    );
  });

  it('are read from an encrypted copy if their unencrypted file is damaged', async () => {
    const at = new CliWorkspace(join(folder.path, 'mixed'), {
      PASSPHRASE: 'a passphrase for tests',
    });
    const prod = { system: 'consul', address: '127.0.0.1:1', copies: [join(at.folder, 'there')] };
    await at.configure({ prod });
    const content = await keysContent({ key: 'value' });
    const { id, path } = await writeBackupOfDay([at.backupFolder, 'prod'], 1, content);
    await at.json(['verify', id]);
    await at.json(['manage', 'copy']);
    await writeFile(path, 'cut');
    await at.configure({ prod: { ...prod, encryption: { passphrase: { env: 'PASSPHRASE' } } } });
    await at.run(['manage', 'passphrase', 'prod', '--encrypt-again', '--yes']);
    const { out, err } = await at.run(['cat', id, 'kv/key']);
    assert.equal(out, 'value', err);
    assert.match(err, /Using its copy/);
  });

  it('include a vanished backup, which is found at its location until the loss is acknowledged and after it', async () => {
    const { at, older, newer, list } = await place('vanished');
    const { id } = older.manifest;
    await Promise.all([rm(older.path), rm(`${older.path}.manifest.json`), rm(newer.path)]);
    const before = await list();
    assert.deepEqual(
      before.backups.map(({ files }) => files),
      [[{ state: 'missing' }, { state: 'intact' }]],
    );
    assert.deepEqual(
      [before.onlyCopies.map(({ ids }) => ids), before.vanished],
      [[[id]], [{ id }]],
    );
    const exported = await at.run(['export', 'prod', '-', '--at', '2026-01-02']);
    assert.equal(exported.out, '2026-01-01T12:00:00.000Z', exported.err);

    const unasked = await at.run(['repair', 'prod', '--acknowledge']);
    assert.equal(unasked.code, 2);
    assert.match(unasked.out, new RegExp(`${id} .*there`));
    await at.json(['repair', 'prod', '--acknowledge', '--yes']);
    const after = await list();
    assert.deepEqual([after.vanished, after.onlyCopies.length], [[], 2]);
    assert.deepEqual(
      (await readdir(join(at.backupFolder, 'prod'))).filter((name) =>
        name.endsWith('.manifest.json'),
      ),
      [],
    );
  });

  it('are pinned and deleted with all files in the backup folder, and keep their copies', async () => {
    const { at, there, older, list } = await place('twins');
    const twin = {
      id: '01M7ZEBK9SYYYYYYYYYYYYYYYY',
      file: 'twin.snap',
      previousIds: [older.manifest.id],
    };
    const path = join(at.backupFolder, 'prod', twin.file);
    await copyFile(older.path, path);
    await writeFile(`${path}.manifest.json`, JSON.stringify({ ...older.manifest, ...twin }));
    await at.json(['manage', 'pin', older.manifest.id.slice(-6)]);
    for (const file of [path, older.path])
      assert.match(await readFile(`${file}.manifest.json`, 'utf8'), /"pin": true/);
    const deleted = await at.run(['manage', 'delete', older.manifest.id, '--yes']);
    assert.ok(deleted.out.includes(`Its copies are kept at ${there}.`), deleted.out + deleted.err);
    const { backups, onlyCopies, vanished } = await list();
    assert.deepEqual([backups.length, onlyCopies.length, vanished], [1, 1, []]);
    assert.match(
      (await at.run(['manage', 'delete', older.manifest.id, '--yes'])).err,
      /only as a copy/,
    );
  });

  it('are listed while a mounted location hangs, which is named as not known', async () => {
    requireUnixFeature('shell scripts');
    const { at, there, list } = await place('hanging');
    // The program that reads the location first hangs, as it does on a disconnected share.
    const programs = join(at.folder, 'programs');
    await mkdir(programs);
    await writeFile(join(programs, 'ls'), '#!/bin/sh\nexec sleep 600\n');
    await chmod(join(programs, 'ls'), 0o755);
    const { backups, unknown } = await list({ PATH: `${programs}${delimiter}${process.env.PATH}` });
    assert.deepEqual([backups.length, unknown], [2, [{ what: 'location', where: there }]]);
  });
});
