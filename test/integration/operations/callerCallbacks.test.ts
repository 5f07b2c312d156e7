import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { basename } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { agentErrors } from '../../../src/core/agent/clusterProblem';
import { coreErrors } from '../../../src/core/errors';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { OperationsClient } from '../../../src/servers/workers/operationsClient';
import { expectStored } from '../../support/expectResult';
import { assertFails } from '../../unit/core/mocks';
import { clusterAt, createTestFolders, operationsIn, type TestFolders } from './support';

describe('an operation with callbacks', function () {
  this.timeout(200_000);
  let consul: RunningConsul;
  let place: TestFolders;
  let client: OperationsClient;
  let other: OperationsClient;

  before(async () => (consul = await sharedConsul()));
  beforeEach(async () => {
    place = await createTestFolders();
    [client, other] = [operationsIn(place), operationsIn(place)];
  });
  afterEach(async () => {
    await client.dispose();
    await other.dispose();
    await place.remove();
  });

  const clock = { now: () => new Date() };
  const backupFolder = () => openBackupFolder({ folder: place.backupFolder, clock });
  const run = async (since: Date, before: (signal: AbortSignal) => Promise<void>) => ({
    cluster: await clusterAt(place, consul.address),
    schedule: '1d',
    since: since.toISOString(),
    before,
  });

  it('calls the before callback under the lock, and only in the window that makes the backup', async () => {
    const since = new Date();
    const calls: string[] = [];
    const before = (name: string) => async () => {
      calls.push(name);
      await assertFails(backupFolder().lock('prod', 'test'), 'vault.locked');
      assert.deepEqual(await backupFolder().list('prod'), []);
    };
    const windows = [client, other].map(async (one, index) =>
      one.call('scheduledBackup', await run(since, before(String(index))), { own: true }),
    );
    const ends = await Promise.allSettled(windows);
    const made = ends.map((end) => end.status === 'fulfilled' && end.value !== undefined);
    assert.deepEqual(calls, [String(made.indexOf(true))]);
    assert.equal(await client.call('scheduledBackup', await run(since, before('late'))), undefined);
    assert.equal(calls.length, 1);
    assert.equal((await backupFolder().list('prod')).length, 1);
  });

  it('makes no backup if the before callback fails, and reports that error', async () => {
    const message = 'The hook "stop" ended with exit code 7.';
    const before = () => Promise.reject(agentErrors.hookFailed({ message }));
    await assertFails(
      client.call('scheduledBackup', await run(new Date(), before)),
      'agent.hookFailed',
      /exit code 7/,
    );
    assert.deepEqual(await backupFolder().list('prod'), []);
    await (await backupFolder().lock('prod', 'test')).release();
  });

  it('waits for the before callback to end when it is cancelled', async () => {
    const stop = new AbortController();
    let hasEnded = false;
    const before = async (signal: AbortSignal) => {
      stop.abort();
      await delay(60_000, undefined, { signal }).catch(() => undefined);
      await delay(300);
      hasEnded = true;
      throw coreErrors.cancelled({ message: 'Cancelled.' });
    };
    const options = { own: true, signal: stop.signal };
    const cancelled = client.call('scheduledBackup', await run(new Date(), before), options);
    await assertFails(cancelled, 'core.cancelled');
    assert.ok(hasEnded, 'what comes after it must not meet it');
    assert.deepEqual(await backupFolder().list('prod'), []);
  });

  it('moves the files of a deleted backup to the trash through a callback', async () => {
    const cluster = await clusterAt(place, consul.address);
    const backup = await expectStored(
      client.call('backup', { cluster, origin: { kind: 'manual' } }, { own: true }),
    );
    const remove = (discard: (path: string) => Promise<void>) =>
      client.call('remove', {
        plans: [{ backup, items: [] }],
        backupFolder: place.backupFolder,
        discard,
      });
    await assertFails(
      remove(() => Promise.reject(new Error('The trash is full.'))),
      'vault.notRemoved',
    );
    assert.equal((await backupFolder().list('prod')).length, 1);
    const trash: string[] = [];
    await remove(async (path) => {
      trash.push(basename(path));
      await rm(path);
    });
    const { file } = backup.manifest;
    assert.deepEqual(trash, [file, `${file}.manifest.json`]);
    assert.deepEqual(await backupFolder().list('prod'), []);
  });
});
