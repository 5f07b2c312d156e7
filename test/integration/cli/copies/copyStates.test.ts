import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { temporaryFolder } from '../../../programs/folders';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { listLocation } from '../../../../src/runtime/storage/listLocation';
import { clock, writeBackup } from '../../../unit/backupFolder/fixtures';
import { keysContent, writeBackupOfDay } from '../../../support/snapshots/inBackupFolder';
import { CliWorkspace } from '../support/cliWorkspace';

const location = z.object({
  copied: z.array(z.string()),
  stored: z.number(),
  unreadable: z.array(z.object({ id: z.string() })).optional(),
});
const copied = z.object({
  results: z.array(z.object({ copies: z.array(location) })).length(1),
});
const listed = z.object({
  backups: z.array(z.unknown()),
  unreadable: z.array(z.object({ path: z.string(), error: z.object({ code: z.string() }) })),
});

describe('The state of copies on the command line', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => (folder = await temporaryFolder('copy-states')));
  after(() => folder.remove());

  it('has a status that looks for the copy, and reports a lost file once, until it is repaired', async () => {
    const home = join(folder.path, 'status');
    const there = join(home, 'there');
    await mkdir(home);
    const at = new CliWorkspace(home);
    await at.configure({ prod: { system: 'consul', address: 'unix:///nobody', copies: [there] } });
    const content = await keysContent({ key: 'value' });
    const { id } = await writeBackupOfDay([at.backupFolder, 'prod'], 1, content);
    assert.equal((await at.run(['verify', id])).code, 0);
    const [file = ''] = (await readdir(join(at.backupFolder, 'prod'))).filter((name) =>
      name.endsWith('.snap'),
    );
    const copy = async () => assert.equal((await at.run(['manage', 'copy'])).code, 0);
    const status = async (...args: string[]) => (await at.run(['status', ...args])).out;
    await copy();
    assert.match(await status(), /^prod +Restorable .* no +1 /m);

    const copyFile = join(there, 'prod', file);
    await Promise.all([rm(copyFile), rm(`${copyFile}.manifest.json`)]);
    assert.match(await status(), /^prod +At risk .* 0 of 1 [^]*is no longer at .*\n.*manage copy/m);
    assert.match(await status('--deep'), /^WARN {2}prod, verdict: .*is no longer at /m);
    const inFolder = await openBackupFolder({ folder: at.backupFolder, clock }).list('prod');
    const request = { cluster: 'prod', inFolder, isNeeded: true, only: id };
    const gone = async () =>
      (await listLocation(there, request, new AbortController().signal)).gone;
    assert.deepEqual(await gone(), [id]);
    assert.match(await status('--offline'), / 1, not asked /);
    await copy();
    assert.deepEqual(await gone(), []);
    assert.match(await status(), /^prod +Restorable .* no +1 /m);

    await rm(join(at.backupFolder, 'prod', file));
    const lost = await status();
    assert.match(lost, /is missing\. Backup \w+ can be restored from its copy/);
    assert.equal(lost.match(/--refill/g)?.length, 1, lost);

    const repair = async (step: string) => {
      const { code, out } = await at.run(['repair', step, '--yes']);
      assert.equal(code, 0, out);
      return out;
    };
    await repair('--refill');
    assert.deepEqual(await readFile(join(at.backupFolder, 'prod', file)), await readFile(copyFile));
    assert.match(await status(), /^prod +Restorable /m);

    await rm(join(at.backupFolder, 'prod', file));
    assert.match(await repair('--acknowledge'), /Acknowledged 1 vanished backup/);
    assert.doesNotMatch(await status(), /is missing|vanished/);
    assert.ok((await readdir(join(there, 'prod'))).includes(file));
  });

  it('distinguishes unreadable copies from missing ones, and finds those of a renamed cluster', async () => {
    const at = new CliWorkspace(folder.path);
    const there = join(folder.path, 'there');
    // Nothing listens at this address. The test does not need the cluster.
    const prod = { system: 'consul', address: '127.0.0.1:1', copies: [there] };
    await at.configure({ prod });
    const backupFolder = openBackupFolder({ folder: at.backupFolder, clock });
    const { manifest, path } = await writeBackup(backupFolder, Buffer.from('of prod'));
    const { id } = manifest;
    const copy = async () => copied.parse(await at.json(['manage', 'copy'])).results[0]?.copies[0];
    assert.deepEqual(await copy(), { copied: [id], stored: 1 });

    const own = join(there, 'prod', `${manifest.file}.manifest.json`);
    const whole = await readFile(own);
    await writeFile(own, '{"version": 99}');
    assert.deepEqual(await copy(), { copied: [], stored: 1, unreadable: [{ id }] });
    const { code, out: document } = await at.run(['list', '--copies', there, '--json']);
    assert.equal(code, 4);
    const { backups, unreadable } = listed.parse(JSON.parse(document));
    assert.deepEqual([backups.length, unreadable[0]?.error.code], [0, 'vault.newerManifest']);
    assert.match((await at.run(['show', id])).out, /^Copy .*NOT READABLE since/m);
    assert.match(
      (await at.run(['status', '--deep'])).out,
      /^WARN {2}prod, copies: .* can't be read/m,
    );

    const file = await readFile(path);
    await rm(path);
    const out = join(folder.path, 'out.snap');
    assert.equal((await at.run(['export', id, out])).code, 0);
    assert.ok(file.equals(await readFile(out)));
    await Promise.all([writeFile(path, file), writeFile(own, whole)]);

    await rename(join(at.backupFolder, 'prod'), join(at.backupFolder, 'production'));
    await at.configure({ production: prod });
    assert.deepEqual(await copy(), { copied: [], stored: 1 });
    assert.ok((await readdir(join(there, 'production'))).includes(manifest.file));
  });
});
