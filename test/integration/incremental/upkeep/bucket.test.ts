import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { withStore } from '../../../../src/restic/files';
import { newTag } from '../../../../src/restic/upkeep/ownSnapshots';
import { startMinio } from '../../../programs/storage/minio';
import { forwardInto } from '../support/bucket';
import { IncrementalSite, NEVER } from '../support/incrementalSite';
import {
  assertSafeRollback,
  decryption,
  IS_FULL_RUN,
  twoBackups,
  type TwoBackups,
} from '../support/upkeep';

describe('the upkeep of a repository in a bucket', function () {
  this.timeout(300_000);
  const cleanUps: (() => unknown)[] = [];
  let site: IncrementalSite;
  let two: TwoBackups;

  function setVariable(name: string, value: string | undefined): () => void {
    const before = process.env[name];
    if (value === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = value;
    return () => void setVariable(name, before);
  }

  /** Leaves the folder as `refill` and earlier versions do. */
  async function removeMarks(): Promise<void> {
    for (const name of ['own', 'runs']) await rm(join(two.place.folder, name), { recursive: true });
  }

  before(async () => {
    site = await IncrementalSite.make();
    cleanUps.push(() => site.remove());
    const minio = await startMinio();
    cleanUps.push(() => minio.stop(), await forwardInto(site.engine, minio.endpoint));
    const env = { ...minio.env, CLUSTER_BACKUP_HOME: site.fixture.state };
    for (const [name, value] of Object.entries(env)) cleanUps.push(setVariable(name, value));
    site.configure({ incremental: { repository: `s3://backups/x?endpoint=${minio.endpoint}` } });
    two = await twoBackups(site);
  });
  after(async () => {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  });

  it('is at risk, but not damaged, if the bucket refuses the keys', async () => {
    const restore = setVariable('AWS_SECRET_ACCESS_KEY', 'wrong');
    const verdict = await two.verdict();
    await assert.rejects(two.verify(two.first).finally(restore), { code: 'copies.denied' });
    assert.deepEqual(await two.results(), ['ok', 'ok']);
    assert.equal(verdict, 'atRisk');
  });

  it('forgets what its killed backup has left, which a duplicate of the folder keeps', async () => {
    const left = await two.addSnapshot(await newTag(two.place));
    const duplicate = { ...two.target, backupFolder: join(site.fixture.folder, 'duplicate') };
    await cp(two.target.backupFolder, duplicate.backupFolder, { recursive: true });
    await two.operations.freeSpace({ ...duplicate, decryption }, two.context);
    assert.ok((await two.list('snapshots')).includes(left));
    assert.match(JSON.stringify(site.fixture.log), /not from this backup folder/);
    await two.operations.freeSpace({ ...two.target, decryption }, two.context);
    assert.equal((await two.list('snapshots')).length, 2);
  });

  it('keeps snapshots that a refilled backup folder does not name', async () => {
    await two.folder.remove(two.second.manifest.id);
    await removeMarks();
    await two.operations.freeSpace({ ...two.target, decryption }, two.context);
    await two.reset();
    assert.equal((await two.list('snapshots')).length, 2);
  });

  it('finds damage and lost snapshots, and deletes what no backup needs', async () => {
    const { address } = two.place;
    await withStore(address, (store) => store.write(two.ofSecond.pack, 'cut', NEVER));
    assert.deepEqual(await two.reasons(), ['data missing']);
    assert.deepEqual(await two.rowTones(), ['warning', 'warning']);
    assert.equal((await two.verify(two.second)).error?.code, 'restic.damaged');
    assert.deepEqual(await two.results(), ['ok', 'damaged']);
    if (IS_FULL_RUN) {
      const third = await site.backUp({ mode: 'live' });
      assert.deepEqual(await two.results(), ['ok', 'ok', 'ok']);
      await two.remove(third, {});
    }
    await removeMarks();
    await two.remove(two.second, { decryption });
    assert.deepEqual(await two.list('snapshots'), [two.ofFirst.snapshot]);
    if (IS_FULL_RUN) assert.equal((await two.list('data')).length, 2);

    assert.equal(await two.verdict(), 'restorable');
    await withStore(address, (store) => store.remove(two.ofFirst.snapshot, NEVER));
    assert.equal(await two.verdict(), 'notRestorable');
    await two.remove(two.first, {});
    assert.deepEqual(await two.list(''), []);
  });

  it('deletes no file whose safety backup reuses damaged data', async () => {
    two = await twoBackups(site);
    await withStore(two.place.address, async (store) => {
      const { length } = await buffer(await store.read(two.ofSecond.pack, NEVER));
      await store.write(two.ofSecond.pack, 'x'.repeat(length), NEVER);
    });
    await assertSafeRollback(site, two);
  });
});
