import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createOperations } from '../../../src/runtime/operations';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { snapOf } from '../../support/snapshots/archives';
import { kv, stateBin } from '../../support/snapshots/records';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { clusterAt, createTestFolders, operationsIn, silentLog, type TestFolders } from './support';
import { context } from '../consul/support';
import { everyNthStep } from '../../support/crash/points';
import { expectStored } from '../../support/expectResult';

const CHILD = join(__dirname, '../../support/crash/operationChild.js');
const MOST_STEPS = 40;

/** @returns true if the operation finished before reaching the step */
function runUntil(
  place: TestFolders,
  address: string,
  what: string,
  step: number,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [CHILD, place.folder, address, what, String(step)], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let out = '';
    let problem = '';
    child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (problem += chunk.toString()));
    child.on('close', (_code, signal) => {
      if (signal === 'SIGKILL') resolve(false);
      else if (out === 'done') resolve(true);
      else reject(new Error(problem));
    });
  });
}

describe('an operation killed at any step', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let place: TestFolders;

  before(async () => {
    consul = await startConsul();
    await consul.request('PUT', '/v1/kv/a', { body: 'kept' });
  });
  after(() => consul.stop());
  beforeEach(async () => (place = await createTestFolders()));
  afterEach(() => place.remove());

  /** Returns the state after the cleanup at the next start. */
  async function afterwards() {
    const backupFolder = openBackupFolder(backupFolderOptions(place.backupFolder, silentLog));
    await backupFolder.cleanUp();
    const backups = await backupFolder.list('prod');
    const files = await readdir(join(place.backupFolder, 'prod')).catch((): string[] => []);
    const { activities, folder } = place;
    const operations = createOperations({
      activities,
      state: `${folder}/state`,
      by: 'test',
      env: {},
    });
    for (const backup of backups) {
      const source = {
        kind: 'backup',
        backupFolder: place.backupFolder,
        id: backup.manifest.id,
      } as const;
      const { verification } = await operations.verify({ source, decryption: {} }, context());
      assert.equal(verification.result, 'ok', 'what is listed is whole');
    }
    const strays = files.filter(
      (f) => /\.snap$/.test(f) && !backups.some((b) => b.manifest.file === f),
    );
    return {
      backupFolder,
      backups,
      findUnmanagedFiles: strays,
      partial: files.filter((f) => f.endsWith('.partial')),
    };
  }

  it('leaves either no backup or an intact one', async () => {
    const seen = new Set<number>();
    let before = 0;
    const { first: from, stride } = everyNthStep(4);
    for (let step = from; ; step += stride) {
      assert.ok(step - stride + 1 < MOST_STEPS, 'the steps come to an end');
      const done = await runUntil(place, consul.address, 'backup', step);
      const { backups, partial, findUnmanagedFiles } = await afterwards();
      assert.deepEqual(partial, [], `step ${step} leaves a partial file`);
      assert.deepEqual(findUnmanagedFiles, [], `step ${step} leaves a file without a manifest`);
      const more = backups.length - before;
      assert.ok(more === 0 || more === 1, `step ${step}`);
      seen.add(more);
      before = backups.length;
      if (done) break;
    }
    assert.deepEqual([...seen].sort(), [0, 1]);
  });

  it('leaves a backup either deleted or intact', async () => {
    const client = operationsIn(place);
    const cluster = await clusterAt(place, consul.address);
    const make = () => client.call('backup', { cluster, origin: { kind: 'manual' } });
    await make();
    for (let step = 1; ; step++) {
      assert.ok(step < MOST_STEPS, 'the steps come to an end');
      const done = await runUntil(place, consul.address, 'delete', step);
      const { backups, findUnmanagedFiles } = await afterwards();
      assert.ok(backups.length <= 1);
      assert.deepEqual(findUnmanagedFiles, [], `step ${step}`);
      if (done) {
        assert.equal(backups.length, 0);
        break;
      }
      if (backups.length === 0) await make();
    }
    await client.dispose();
  });

  it('leaves an imported file either absent or complete', async () => {
    const large = await snapOf(stateBin([kv('large', randomBytes(1 << 20))]));
    await writeFile(join(place.folder, 'large.snap'), large);
    const seen = new Set<string>();
    for (let step = 1; ; step++) {
      assert.ok(step < MOST_STEPS, 'the steps come to an end');
      const done = await runUntil(place, '', 'take', step);
      const backupFolder = openBackupFolder(backupFolderOptions(place.backupFolder, silentLog));
      await backupFolder.cleanUp();
      const files = await readdir(join(place.backupFolder, 'prod'));
      seen.add(files.filter((file) => file.startsWith('large')).join());
      if (!files.includes('large.snap')) continue;
      assert.deepEqual(await readFile(join(place.backupFolder, 'prod', 'large.snap')), large);
      if (done) break;
      // Not a backup yet. The next scan of the backup folder would import it.
      await rm(join(place.backupFolder, 'prod', 'large.snap'));
    }
    assert.deepEqual([...seen], ['', 'large.snap', 'large.snap,large.snap.manifest.json']);
  });

  it('leaves the cluster either unchanged or restored, and the safety backup intact', async () => {
    const client = operationsIn(place);
    const cluster = await clusterAt(place, consul.address);
    const first = await expectStored(
      client.call('backup', { cluster, origin: { kind: 'manual' } }),
    );
    await client.dispose();
    let restored = 0;
    const { first: from, stride } = everyNthStep(4);
    for (let step = from; ; step += stride) {
      assert.ok(step - stride + 1 < MOST_STEPS, 'the steps come to an end');
      await consul.request('PUT', '/v1/kv/late', { body: 'x' });
      const done = await runUntil(place, consul.address, 'restore', step);
      await consul.waitForLeader();
      assert.equal((await consul.request('GET', '/v1/kv/a')).status, 200, `step ${step}`);
      if ((await consul.request('GET', '/v1/kv/late')).status === 404) restored++;
      const { backupFolder, backups, partial } = await afterwards();
      assert.deepEqual(partial, []);
      // Keeps only the first backup, because the newest one is restored.
      for (const { manifest } of backups) {
        if (manifest.id !== first.manifest.id) {
          assert.equal(manifest.origin.kind, 'safety');
          await backupFolder.remove(manifest.id);
        }
      }
      if (done) break;
    }
    assert.ok(restored >= 1);
  });
});
