import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const valueOf = async (consul: RunningConsul) =>
  (await consul.request('GET', '/v1/kv/greeting?raw')).body.toString();

describe('A backup folder that is not writable, on the command line', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let id: string;
  let places = 0;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('unwritable');
  });
  after(() => folder.remove());

  /** A backup in a backup folder on a disk of its own, of two megabytes. */
  beforeEach(async () => {
    at = new CliWorkspace(join(folder.path, String(++places)));
    await mkdir(at.backupFolder, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=2m', 'tmpfs', at.backupFolder]);
    await at.configure({ prod: { system: 'consul', address: consul.address } });
    await consul.request('PUT', '/v1/kv/greeting', { body: 'before' });
    id = (await at.run(['backup', 'prod', '--quiet'])).out.trim();
    await consul.request('PUT', '/v1/kv/greeting', { body: 'after' });
  });
  afterEach(() => {
    execFileSync('umount', [at.backupFolder]);
  });

  const makeReadOnly = () => execFileSync('mount', ['-o', 'remount,ro', at.backupFolder]);
  const fill = async () => {
    await writeFile(join(at.backupFolder, 'filler'), Buffer.alloc(4 << 20)).catch(() => undefined);
  };

  for (const [state, make] of [
    ['read-only', makeReadOnly],
    ['full', fill],
  ] as const) {
    it(`restores without a safety backup only if the user asks for that: ${state}`, async () => {
      await make();
      const plan = await at.run(['restore', id, '--to', 'prod', '--dry-run']);
      assert.equal(plan.code, 3, plan.err);
      assert.match(plan.out, /safety backup can't be made[^]*(read-only|full)/);
      const unsaid = await at.run(['restore', id, '--to', 'prod', '--yes']);
      assert.equal(unsaid.code, 3, unsaid.err);
      assert.match(unsaid.err, /--no-safety-backup/);
      assert.equal(await valueOf(consul), 'after');
      const done = await at.run(['restore', id, '--to', 'prod', '--yes', '--no-safety-backup']);
      assert.equal(done.code, 0, done.err);
      assert.equal(await valueOf(consul), 'before');
    });

    it(`shows the result of a verification, although it cannot be saved: ${state}`, async () => {
      await make();
      const { code, out, err } = await at.run(['verify', id]);
      assert.equal(code, 0, err);
      assert.match(out, /^OK {2}/);
      assert.match(err, /verification .*not saved/);
    });
  }

  it('allows deleting a backup when the disk is completely full', async () => {
    await fill();
    const { code, err } = await at.run(['manage', 'delete', id, '--yes']);
    assert.equal(code, 0, err);
    assert.deepEqual(await readdir(join(at.backupFolder, 'prod')), ['.schedule.json.times']);
  });

  it('records a restore in the manifest once it is writable', async () => {
    const { code, err } = await at.run(['restore', id, '--to', 'prod', '--yes']);
    assert.equal(code, 0, err);
    const { backup } = (await at.json(['show', id])) as {
      backup: { manifest: { restored?: string } };
    };
    assert.ok(Date.now() - Date.parse(backup.manifest.restored ?? '') < 60_000);
  });
});
