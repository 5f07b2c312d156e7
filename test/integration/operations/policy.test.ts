import assert from 'node:assert/strict';
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as openpgp from 'openpgp';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { prune } from '../../../src/core/operations/prune/prune';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { openActivityFolder } from '../../../src/host/state/activityFolder';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { OperationsClient } from '../../../src/servers/workers/operationsClient';
import { runChild } from '../../support/crash/child';
import { coreContext, assertFails } from '../../unit/core/mocks';
import { temporaryBackupFolder, writeBackup } from '../../unit/backupFolder/fixtures';
import { clusterAt, createTestFolders, operationsIn, silentLog, type TestFolders } from './support';
import { expectStored } from '../../support/expectResult';

describe('a prune killed at any step', function () {
  this.timeout(300_000);

  it('leaves each backup intact or deleted, and the next prune finishes the job', async () => {
    const policy = { manualCount: 2 };
    for (let step = 1; ; step++) {
      assert.ok(step < 40, 'the steps come to an end');
      const { backupFolder, folder, remove } = await temporaryBackupFolder();
      try {
        const ids: string[] = [];
        for (let age = 5; age > 0; age--) {
          const created = new Date(Date.now() - age * 3_600_000);
          const { id } = (await writeBackup(backupFolder, Buffer.from(`${age}`), { created }))
            .manifest;
          await backupFolder.update(id, (manifest) => ({
            ...manifest,
            verification: { at: created.toISOString(), by: '0', result: 'ok' },
          }));
          ids.push(id);
        }
        const child = await runChild(folder, 'prune', step, 2);
        const isDone = child.signal === null;
        assert.equal(isDone ? child.code : child.signal, isDone ? 0 : 'SIGKILL', child.errors);
        await backupFolder.cleanUp();
        const left = (await backupFolder.list('prod')).map(({ manifest }) => manifest.id).reverse();
        // The oldest backups were deleted first, and none that should be kept.
        assert.deepEqual(left, ids.slice(ids.length - left.length), `step ${step}`);
        assert.ok(left.length >= 2, `step ${step}`);
        const { removed } = await prune({ backupFolder, cluster: 'prod', policy }, coreContext());
        assert.equal(removed.length, left.length - 2);
        const files = (await readdir(join(folder, 'prod'))).filter((name) => !name.startsWith('.'));
        assert.equal(files.length, 4, `step ${step}: ${files.join(' ')}`);
        if (!isDone) continue;
        assert.equal(left.length, 2);
        assert.ok(step > 12, 'each of three had its steps');
        return;
      } finally {
        await remove();
      }
    }
  });
});

describe('a policy on a real Consul', function () {
  this.timeout(200_000);
  let consul: RunningConsul;
  let place: TestFolders;
  let client: OperationsClient;

  before(async () => (consul = await sharedConsul()));
  beforeEach(async () => {
    place = await createTestFolders();
    client = operationsIn(place);
  });
  afterEach(async () => {
    await client.dispose();
    await place.remove();
  });

  const backupFolder = () => openBackupFolder(backupFolderOptions(place.backupFolder, silentLog));
  const activities = () =>
    openActivityFolder({ folder: place.activities, clock: { now: () => new Date() } }).list();
  const run = async (since: Date) => ({
    cluster: await clusterAt(place, consul.address),
    schedule: '1d',
    since: since.toISOString(),
  });

  it('makes one backup per scheduled time, however many processes request it', async () => {
    const since = new Date();
    const other = operationsIn(place);
    const asks = await Promise.allSettled(
      [client, other, client].map(async (one) => one.call('scheduledBackup', await run(since))),
    );
    // A concurrent call fails with `vault.locked`. A later call finds the backup that the first one made.
    for (const ask of asks) {
      if (ask.status === 'rejected') {
        await assertFails(Promise.reject(ask.reason as Error), 'vault.locked');
      }
    }
    assert.equal(await client.call('scheduledBackup', await run(since)), undefined);
    const backups = await backupFolder().list('prod');
    assert.equal(backups.length, 1);
    assert.deepEqual(backups[0]?.manifest.origin, { kind: 'schedule', schedule: '1d' });
    const kinds = (await activities()).map(({ kind, state, scheduled, subject }) => [
      kind,
      state,
      scheduled,
      subject,
    ]);
    const begun = ['backup', 'done', true, 'every day'];
    assert.deepEqual(kinds, [begun], 'only what was begun is an activity');
    const next = await client.call('scheduledBackup', await run(new Date()));
    assert.ok(next !== undefined, 'the next moment has its own');
    await other.dispose();
  });

  it('records a prune as one activity, and none if nothing is deleted', async () => {
    const cluster = await clusterAt(place, consul.address);
    for (let n = 0; n < 3; n++) {
      await client.call('backup', { cluster, origin: { kind: 'manual' } });
    }
    const where = { backupFolder: place.backupFolder, cluster: 'prod', policy: { manualCount: 1 } };
    const plan = await client.call('planPrune', where);
    assert.equal(plan.items.filter(({ keep }) => !keep).length, 2);
    assert.equal((await client.call('prune', { ...where, plan })).removed.length, 2);
    assert.deepEqual((await client.call('prune', where)).removed, []);
    const prunes = (await activities()).filter(({ kind }) => kind === 'prune');
    assert.deepEqual(
      prunes.map(({ state, subject }) => [state, subject]),
      [['done', '2 backups']],
    );
    const known = await client.call('policyBackups', {
      backupFolder: place.backupFolder,
      cluster: 'prod',
    });
    assert.deepEqual(
      known.map(({ check, scheduled }) => [check, scheduled]),
      [['ok', false]],
    );
  });

  it('records in the activity log that a guard stopped a prune', async () => {
    const cluster = await clusterAt(place, consul.address);
    for (let n = 0; n < 3; n++) {
      await client.call('backup', { cluster, origin: { kind: 'manual' } });
    }
    const [newest] = await backupFolder().list('prod');
    await backupFolder().update(newest?.manifest.id ?? '', ({ verification: _, ...rest }) => rest);
    const where = { backupFolder: place.backupFolder, cluster: 'prod', policy: { maxBackups: 1 } };
    const { removed, stopped } = await client.call('prune', where);
    assert.deepEqual([removed, stopped?.code], [[], 'newestUnverified']);
    const [told] = await activities();
    assert.deepEqual(
      [told?.kind, told?.state, told?.error?.code],
      ['prune', 'failed', 'core.pruneStopped'],
    );
    // The same blocker is not logged again, unless something is deleted.
    const prunes = async () => (await activities()).filter(({ kind }) => kind === 'prune').length;
    await client.call('prune', { ...where, known: 'newestUnverified' });
    assert.equal(await prunes(), 1);
    await client.call('prune', { ...where, known: 'newestSmaller' });
    assert.equal(await prunes(), 2, 'another guard is news');
  });

  it('records no prune activity while another process has the lock of the cluster', async () => {
    const cluster = await clusterAt(place, consul.address);
    for (let n = 0; n < 2; n++) {
      await client.call('backup', { cluster, origin: { kind: 'manual' } });
    }
    const working = await backupFolder().lock('prod', 'backup');
    const where = { backupFolder: place.backupFolder, cluster: 'prod', policy: { manualCount: 1 } };
    await assertFails(client.call('prune', where), 'vault.locked');
    await working.release();
    assert.ok((await activities()).every(({ kind }) => kind === 'backup'));
    assert.equal((await client.call('prune', where)).removed.length, 1);
  });

  it('verifies on schedule at a limited rate, and records damage as a failed activity', async () => {
    const cluster = await clusterAt(place, consul.address);
    const { manifest, path } = await expectStored(
      client.call('backup', { cluster, origin: { kind: 'manual' } }),
    );
    const check = {
      backupFolder: place.backupFolder,
      cluster: 'prod',
      id: manifest.id,
      decryption: {},
      rate: 10_000_000,
    };
    assert.equal((await client.call('scheduledCheck', check))?.result, 'ok');
    await truncate(path, manifest.bytes - 10);
    assert.equal((await client.call('scheduledCheck', check))?.result, 'damaged');
    const [damaged, whole] = await activities();
    assert.deepEqual([damaged?.state, whole?.state], ['failed', 'done']);
    assert.match(damaged?.error?.code ?? '', /^(snapshot|verify)\./);
    assert.equal(damaged?.backupId, manifest.id);
    assert.equal((await backupFolder().get(manifest.id))?.manifest.verification?.result, 'damaged');
  });

  it('verifies the stored bytes if the private key is not available', async () => {
    const { publicKey } = await openpgp.generateKey({ userIDs: [{ name: 'Away' }] });
    const keyFile = join(place.folder, 'away.asc');
    await writeFile(keyFile, publicKey);
    const cluster = await clusterAt(place, consul.address, {
      encryption: { publicKeys: [keyFile] },
    });
    const { manifest, path } = await expectStored(
      client.call('backup', { cluster, origin: { kind: 'manual' } }),
    );
    assert.equal(manifest.encryption.kind, 'openpgp');
    const { decryption } = cluster;
    const check = {
      backupFolder: place.backupFolder,
      cluster: 'prod',
      id: manifest.id,
      decryption,
    };
    const found = await client.call('scheduledCheck', check);
    assert.deepEqual([found?.result, found?.of], ['ok', 'stored']);
    const bytes = await readFile(path);
    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
    await writeFile(path, bytes);
    const after = await client.call('scheduledCheck', check);
    assert.deepEqual([after?.result, after?.code], ['damaged', 'verify.storedHash']);
  });
});
