import assert from 'node:assert/strict';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { Verification } from '../../../src/core/model/model';
import type { ArchiveFindings } from '../../../src/systems/docker/browse/sheet';
import type { RunContext } from '../../../src/core/ports';
import { CREATED, smallCluster, swarmArchive } from '../../support/snapshots/swarm';
import { membersOf } from '../../support/snapshots/swarmDamage';
import { asVersion1 } from '../../support/snapshots/swarmVersion1';
import { createTestFolders, silentLog, type TestFolders } from '../operations/support';

describe('swarm backups in the operations', function () {
  this.timeout(300_000);
  let place: TestFolders;
  let operations: Operations;
  let archive: Buffer;
  const context: RunContext = {
    signal: new AbortController().signal,
    progress: () => undefined,
    log: silentLog,
    clock: { now: () => new Date() },
  };
  before(async () => {
    place = await createTestFolders();
    operations = createOperations({
      activities: place.activities,
      state: join(place.folder, 'state'),
      by: 'test',
      env: {},
    });
    archive = await swarmArchive(await smallCluster());
  });
  after(async () => {
    await place.remove();
  });
  const open = async (bytes: Buffer) => {
    const path = join(place.folder, 'x.swarm.tar');
    await writeFile(path, bytes);
    const request = { source: { kind: 'file', path }, decryption: {} } as const;
    const { document, error } = await operations.inspect(request, context);
    return { ...(document as ArchiveFindings & { verification: Verification }), error };
  };

  it('are opened with their manifest, stacks and definitions', async () => {
    const opened = await open(archive);
    assert.equal(opened.error, undefined);
    assert.equal(opened.verification.result, 'ok');
    assert.equal(opened.manifest?.cluster, 'production');
    assert.equal(opened.summary?.contents.length, 2);
    assert.deepEqual(opened.stacks, ['shop']);
    assert.deepEqual(opened.definitions.at(-1), {
      id: 'service/shop_web',
      kind: 'service',
      name: 'shop_web',
      stack: 'shop',
      service: {
        image: 'nginx:1',
        mode: 'replicated',
        replicas: 2,
        mounts: ['volume data → /data'],
        ports: ['8080 → 80/tcp'],
        networks: ['net1'],
        secrets: ['key'],
        configs: ['site'],
      },
    });
    const config = opened.definitions.find(({ kind }) => kind === 'config');
    assert.equal(config?.detail, '5 bytes');
    assert.ok(!JSON.stringify(opened).includes('aGVsbG8='), 'data of a config');
  });

  it('return the text of a definition without reading the volumes', async () => {
    const cut = membersOf(archive).find(({ name }) => name.startsWith('volumes/'));
    await open(archive.subarray(0, (cut?.at ?? 0) + 512));
    const source = { kind: 'file', path: join(place.folder, 'x.swarm.tar') } as const;
    const text = async (id: string, as: 'json' | 'compose' | 'portable') => {
      const request = { source, decryption: {}, id, as };
      const { text: found, created } = await operations.backupText(request, context);
      assert.equal(created, CREATED);
      return found;
    };
    const member = membersOf(archive).find(({ name }) => name === 'definitions/swarm.json');
    assert.equal(await text('swarm', 'json'), member?.content.toString());
    assert.match((await text('shop', 'compose')) ?? '', /^services:/);
    assert.match((await text('service/shop_web', 'portable')) ?? '', /"Image": "nginx:1/);
    for (const as of ['json', 'compose', 'portable'] as const) {
      assert.equal(await text('service/none', as), undefined);
    }
  });

  it('show the readable part if they are damaged', async () => {
    // A compressed piece is read only as a whole, and this volume has just one.
    const uncompressed = await asVersion1(archive);
    const cut = membersOf(uncompressed).find(({ name }) => name.startsWith('volumes/node1/data'));
    const opened = await open(uncompressed.subarray(0, (cut?.at ?? 0) + 512 + 2000));
    assert.equal(opened.error?.code, 'snapshot.truncated');
    assert.equal(opened.verification.result, 'damaged');
    assert.equal(opened.definitions.length, 7);
    assert.deepEqual(
      opened.contents.map(({ id, whole, files }) => [id, whole, files]),
      [['volume/node1/data', false, 1]],
    );
    const source = { kind: 'file', path: join(place.folder, 'x.swarm.tar') } as const;
    const request = { source, decryption: {}, damaged: true };
    const session = await operations.contentsOpen(request, context);
    const query = { session, path: 'volume/node1/data/', limit: 9 };
    const { entries } = await operations.contentsList(query, context);
    assert.deepEqual(
      entries.map(({ path }) => path),
      ['volume/node1/data/a.txt'],
    );
    await operations.contentsClose({ session }, context);
    const nothing = await open(Buffer.from('nothing of ours'.repeat(100)));
    assert.equal(nothing.error?.code, 'snapshot.otherProduct');
    assert.equal(nothing.manifest, undefined);
  });

  it('are imported and verified in their own format, unlike a Consul snapshot beside them', async () => {
    const folder = join(place.backupFolder, 'prod');
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'dropped.swarm.tar'), archive);
    const snap = join(folder, 'dropped.snap');
    await copyFile(
      join(
        __dirname,
        '../../../../test/unit/systems/consul/snapshot/fixtures/consul-1.10-mixed.snap',
      ),
      snap,
    );
    // Waits, because a file that just changed may still be being copied.
    await sleep(2_500);
    const clusters = [{ name: 'prod', system: 'swarm' }];
    const { adopted } = await operations.cleanUpBackupFolder(
      { backupFolder: place.backupFolder, clusters },
      context,
    );
    assert.equal(adopted.length, 1);
    const backups = await openBackupFolder(
      backupFolderOptions(place.backupFolder, silentLog),
    ).list();
    assert.deepEqual(
      backups.map(({ manifest: m }) => [m.file, m.format, m.verification?.result]).sort(),
      [['dropped.swarm.tar', 'swarm', 'ok']],
    );
    const id = backups.find(({ manifest }) => manifest.format === 'swarm')?.manifest.id ?? '';
    const source = { kind: 'backup' as const, backupFolder: place.backupFolder, id };
    const { verification, report } = await operations.verify({ source, decryption: {} }, context);
    assert.equal(verification.result, 'ok');
    assert.equal(report.counts['Volume'], 2);
  });
});
