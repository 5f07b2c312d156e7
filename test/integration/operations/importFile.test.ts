import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { copyFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { toErrorInfo } from '../../../src/core/errors';
import type { ProgressUpdate, RunContext } from '../../../src/core/ports';
import { repositoryRoot } from '../../programs/folders';
import { snapOf } from '../../support/snapshots/archives';
import { kv, stateBin } from '../../support/snapshots/records';
import { createTestFolders, silentLog, type TestFolders } from './support';

const STORED = join(repositoryRoot, 'test/support/stored/version1/vault/prod/latest.snap');

describe('A file that is imported into a backup folder', () => {
  let place: TestFolders;
  let operations: Operations;
  let path: string;

  beforeEach(async () => {
    place = await createTestFolders();
    path = join(place.folder, 'from a friend.snap');
    const { activities, folder } = place;
    operations = createOperations({ activities, state: `${folder}/state`, by: 'test', env: {} });
  });
  afterEach(() => place.remove());

  const take = (progress: RunContext['progress'], { signal } = new AbortController()) =>
    operations.importFile(
      { backupFolder: place.backupFolder, cluster: { name: 'prod', system: 'consul' }, path },
      { signal, progress, log: silentLog, clock: { now: () => new Date() } },
    );
  const codeOf = (taking: Promise<unknown>) =>
    taking.then(
      () => 'no error',
      (error: unknown) => toErrorInfo(error).code,
    );
  const files = () => readdir(join(place.backupFolder, 'prod'));

  it('becomes a backup of that cluster at once, and never replaces another backup', async () => {
    await copyFile(STORED, path);
    const updates: ProgressUpdate[] = [];
    const { manifest } = await take((update) => updates.push(update));
    assert.deepEqual([manifest.origin.kind, manifest.verification?.result], ['adopted', 'ok']);
    const { bytes } = manifest;
    assert.deepEqual(updates[0], { phase: 'Copying', done: bytes, total: bytes, unit: 'bytes' });
    const there = await files();
    assert.equal(await codeOf(take(() => undefined)), 'vault.exists');
    assert.deepEqual(await files(), there);
  });

  it('leaves nothing behind if the import is cancelled while copying or verifying', async () => {
    const large = await snapOf(stateBin([kv('large', randomBytes(1 << 20))]));
    // A damaged file is read once more, for its checksum.
    await writeFile(path, large.subarray(0, -40));
    for (const phase of ['Copying', 'Importing']) {
      const abort = new AbortController();
      const cancelled = take((update) => update.phase === phase && abort.abort(), abort);
      assert.equal(await codeOf(cancelled), 'core.cancelled', phase);
      assert.deepEqual(await files(), [], phase);
    }
  });
});
