import assert from 'node:assert/strict';
import { once } from 'node:events';
import { lstat, mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { waitFor } from '../../programs/wait';
import { runChild, startChild } from '../../support/crash/child';
import {
  clock,
  temporaryBackupFolder,
  withCode,
  writeBackup,
} from '../../unit/backupFolder/fixtures';

describe('the lock of a backup folder with several processes', function () {
  this.timeout(180_000);
  let backupFolder: Awaited<ReturnType<typeof temporaryBackupFolder>>['backupFolder'];
  let folder: string;
  let remove: () => Promise<void>;
  beforeEach(async () => ({ backupFolder, folder, remove } = await temporaryBackupFolder()));
  afterEach(() => remove());

  async function lockedChild() {
    const child = startChild(folder, 'lock', 0, 60_000);
    assert.ok(child.stdout);
    await once(child.stdout, 'data');
    return child;
  }

  it('has one holder at a time, and names the holder and its start time to others', async () => {
    const child = await lockedChild();
    try {
      await assert.rejects(backupFolder.lock('prod', 'backup'), (error: Error) => {
        withCode('vault.locked')(error);
        const holder = `"prod" are in use: a backup is running on the machine ${hostname()}, since `;
        assert.ok(error.message.includes(holder), error.message);
        assert.match(error.message, /since \d{4}-\d\d-\d\d [\d:]+Z\.$/);
        return true;
      });
      const other = await backupFolder.lock('test', 'backup');
      await other.release();
    } finally {
      child.kill('SIGKILL');
    }
  });

  it('is taken over at once if its holder was killed', async () => {
    const child = await lockedChild();
    child.kill('SIGKILL');
    await once(child, 'close');
    // By its heartbeat alone, the owner would count as alive for an hour.
    const patient = openBackupFolder({ folder, clock, staleMs: 3_600_000 });
    const lock = await patient.lock('prod', 'backup');
    assert.equal(lock.signal.aborted, false);
    await lock.release();
  });

  it('is taken over from another machine only after its heartbeat stops', async () => {
    await (await backupFolder.lock('prod', 'backup')).release();
    // The lock of a machine that lost power.
    const holder = {
      host: 'elsewhere',
      pid: 1,
      space: 'x',
      token: 'x',
      purpose: 'backup',
      since: 'x',
    };
    await writeFile(join(folder, 'prod', '.lock.json'), JSON.stringify(holder));
    const heart = join(folder, 'prod', '.lock');
    await mkdir(heart);
    const patient = openBackupFolder({ folder, clock, staleMs: 600_000 });
    await assert.rejects(patient.lock('prod', 'backup'), /on the machine elsewhere/);
    const last = new Date(Date.now() - 601_000);
    await utimes(heart, last, last);
    const lock = await patient.lock('prod', 'backup');
    await lock.release();
  });

  it('signals its holder when it is lost', async () => {
    const hasty = openBackupFolder({ folder, clock, staleMs: 3_000 });
    const lock = await hasty.lock('prod', 'backup');
    const lost = once(lock.signal, 'abort');
    await rm(join(folder, 'prod', '.lock'), { recursive: true });
    await lost;
    withCode('vault.lockLost')(lock.signal.reason);
    await lock.release();
  });

  it('updates its heartbeat while it is held', async () => {
    const hasty = openBackupFolder({ folder, clock, staleMs: 3_000 });
    const lock = await hasty.lock('prod', 'backup');
    const beat = async () => (await lstat(join(folder, 'prod', '.lock'))).mtimeMs;
    const first = await beat();
    await waitFor('a beat', async () => ((await beat()) > first ? true : undefined), {
      timeoutMs: 30_000,
    });
    await assert.rejects(backupFolder.lock('prod', 'backup'), withCode('vault.locked'));
    await lock.release();
    await lock.release();
    const next = await backupFolder.lock('prod', 'backup');
    await next.release();
  });

  it('is never held twice, even if several processes find it stale', async () => {
    await (await backupFolder.lock('prod', 'backup')).release();
    await mkdir(join(folder, 'prod', '.lock'));
    await utimes(join(folder, 'prod', '.lock'), new Date(0), new Date(0));
    const results = await Promise.all([1, 2, 3].map(() => runChild(folder, 'contend', 0, 8)));
    for (const { code, errors } of results) assert.equal(code, 0, errors);
  });

  it('prevents concurrent changes to a manifest from being lost', async () => {
    const { manifest } = await writeBackup(backupFolder);
    const names = ['a', 'b', 'c'];
    const runs = names.map((name) => runChild(folder, 'append', 0, `${manifest.id} ${name} 8`));
    for (const { code, errors } of await Promise.all(runs)) assert.equal(code, 0, errors);
    const notes = (await backupFolder.get(manifest.id))?.manifest.notes ?? [];
    assert.deepEqual(
      [...notes].sort(),
      names.flatMap((n) => Array.from({ length: 8 }, (_, i) => `${n} ${i}`)),
    );
  });
});
