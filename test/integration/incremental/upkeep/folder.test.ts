import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { copyFile, mkdir, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { moveCluster } from '../../../../src/backupFolder/moveCluster';
import { readSource } from '../../../../src/runtime/reading/readSource';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import type { RunContext } from '../../../../src/core/ports';
import { waitFor } from '../../../programs/wait';
import { IncrementalSite, NEVER, type MadeIncremental } from '../support/incrementalSite';
import {
  assertSafeRollback,
  decryption,
  flipByte,
  IS_FULL_RUN,
  twoBackups,
  type TwoBackups,
} from '../support/upkeep';
import { snapshotsAround } from '../support/snapshots';
import { removeDeadLocks } from '../../../../src/restic/locks';
import { markProcess } from '../../../../src/restic/processMarks';
import { isSuspect } from '../../../../src/restic/upkeep/repair';
import { useQuickResticKeys } from '../../../programs/storage/restic';

describe('the upkeep of a repository in the backup folder', function () {
  this.timeout(300_000);
  useQuickResticKeys();
  let site: IncrementalSite;
  let two: TwoBackups;
  const stored = (name: string) => join(two.place.folder, name);
  const fileOf = ({ manifest }: MadeIncremental) => join(site.backups, manifest.file);
  const freeSpace = (context = two.context) =>
    two.operations.freeSpace({ ...two.target, decryption }, context);
  const inDays = (days: number) => ({
    ...two.context,
    clock: { now: () => new Date(Date.now() + days * 86_400_000) },
  });

  async function copyTo(name: string) {
    const to = join(site.fixture.folder, name);
    await mkdir(to);
    await two.operations.copyBackups(
      { ...two.target, targets: [{ to }], encryption: 'none' },
      two.context,
    );
  }

  before(async () => {
    site = await IncrementalSite.make();
    two = await twoBackups(site);
  });
  beforeEach(() => two.reset());
  after(() => site.remove());

  it('reads shared data once for all backups, in portions, and again when it is due', async () => {
    let files = 0;
    const progress: RunContext['progress'] = ({ phase }) => {
      if (phase === 'Verifying the data') files++;
    };
    const check = ({ manifest: { id } }: MadeIncremental, portion: number, days = 0) =>
      two.operations.scheduledCheck(
        { ...two.target, id, decryption, portion, schedule: { every: '30d' } },
        { ...inDays(days), progress },
      );
    const all = (await two.list('')).filter((name) => !name.endsWith('.json')).length;
    assert.equal(await check(two.first, 1), undefined);
    assert.equal(files, 1);
    const { dataRead } = (await check(two.first, 1e9)) ?? {};
    assert.ok(dataRead);
    assert.equal((await check(two.second, 1e9))?.dataRead, dataRead);
    assert.equal(files, all);
    assert.equal((await check(two.second, 1e9, 25))?.result, 'ok');
    assert.equal(files, 2 * all);
  });

  const harms = {
    flipped: flipByte,
    cut: (path: string) => truncate(path, 100),
    missing: (path: string) => rm(path),
  };
  for (const kind of ['pack', 'trees', 'index', 'snapshot'] as const) {
    for (const [how, harm] of Object.entries(harms)) {
      if (!IS_FULL_RUN && `${how} ${kind}` !== 'cut pack') continue;
      it(`marks the backups that need a ${how} file (${kind}), and repairs it`, async () => {
        await harm(stored(two.ofSecond[kind]));
        await two.verify(two.first);
        const blocksAll = kind === 'index' && how !== 'missing';
        assert.deepEqual(await two.results(), [blocksAll ? 'damaged' : 'ok', 'damaged']);
        const third = await site.backUp({ mode: 'live' });
        assert.deepEqual(third.data.repositories, two.first.data.repositories);
        const [first, second, newest] = await two.results();
        assert.deepEqual([first, newest], ['ok', 'ok']);
        // The folders of a snapshot contain times, so a new backup may not store the same again.
        if (kind !== 'trees') assert.equal(second, kind === 'snapshot' ? 'damaged' : 'ok');
        assert.ok(
          await site.read(second === 'ok' ? two.second : third, 'volume/node1/data', 'new'),
        );
      });
    }
  }

  it('records the damage that a reader meets, goes on to a copy, and keeps the record', async () => {
    await copyTo('copies');
    await flipByte(stored(two.ofFirst.pack));
    const {
      ref: source,
      data: {
        contents: [content],
      },
    } = two.second;
    const reading = readSource(source, two.context, async ({ openData }) => {
      assert.ok(openData && content);
      return buffer((await openData(await site.readingOptions())).dump(content, NEVER));
    });
    assert.ok((await reading).length > 300_000);
    assert.deepEqual(await two.results(), ['damaged', 'damaged']);
    await rm(join(site.fixture.folder, 'copies'), { recursive: true });
    const { sheet } = await two.operations.inspect({ source, decryption }, two.context);
    assert.equal(sheet.verdict?.code, 'restic.damaged');
    await two.operations.scheduledCheck(
      { ...two.target, id: source.id, decryption: {} },
      two.context,
    );
    assert.deepEqual(await two.results(), ['damaged', 'damaged']);
  });

  it('stores the data of a lost pack again, without a verification', async () => {
    await rm(stored(two.ofSecond.pack));
    assert.ok(await site.read(await site.backUp(), 'volume/node1/data', 'new'));
  });

  it('is at risk while a pack is lost, until a verification names the damaged backups', async () => {
    const away = join(site.fixture.folder, 'away');
    await rename(stored(two.ofSecond.pack), away);
    assert.deepEqual(await two.reasons(), ['data missing']);
    assert.deepEqual(await two.rowTones(), ['warning', 'warning']);
    await rename(away, stored(two.ofSecond.pack));
    assert.deepEqual(await two.reasons(), []);
    assert.deepEqual(await two.rowTones(), ['good', 'good']);
    await rm(stored(two.ofSecond.pack));
    await two.verify(two.second);
    assert.deepEqual(await two.results(), ['ok', 'damaged']);
    assert.ok(!(await two.reasons()).includes('data missing'));
    assert.deepEqual(await two.rowTones(), ['good', 'bad']);
  });

  it('is not at risk during a prune, or after a verification that needs no lost pack', async () => {
    await two.remove(two.second, {});
    await (await two.open()).run(['prune'], { purpose: 'prune', signal: NEVER });
    assert.deepEqual(await two.reasons(), []);
    // Now it looks like a user's own prune.
    await rm(stored('unused.json'));
    assert.deepEqual(await two.reasons(), ['data missing']);
    await two.verify(two.first);
    assert.deepEqual(await two.reasons(), []);
  });

  it('deletes no file whose safety backup reuses damaged data', async () => {
    await flipByte(stored(two.ofSecond.pack));
    await assertSafeRollback(site, two);
  });

  it('records the damage that stops restic from freeing space', async () => {
    await rm(stored(two.ofSecond.pack));
    await two.remove(two.first, { decryption });
    assert.equal(await two.verdict(), 'notRestorable');
  });

  it('tells the next backup about damage that a copy run meets', async () => {
    await flipByte(stored(two.ofFirst.pack));
    assert.equal(await isSuspect(two.place, NEVER), false);
    await copyTo('refused');
    assert.equal(await isSuspect(two.place, NEVER), true);
  });

  it('finds no damage if a prune deletes files during the verification', async () => {
    await two.folder.remove(two.second.manifest.id);
    const { snapshot, index, pack, trees } = two.ofSecond;
    const progress: RunContext['progress'] = ({ phase }) => {
      if (phase !== 'Verifying the data') return;
      for (const name of [snapshot, index, pack, trees]) rmSync(stored(name), { force: true });
    };
    const source = { kind: 'file', path: fileOf(two.first) } as const;
    const { verification } = await two.operations.verify(
      { source, decryption },
      { ...two.context, progress },
    );
    assert.ok(verification.result === 'ok' && verification.dataRead);
  });

  it('verifies only checksums without restic', async () => {
    const path = process.env['PATH'];
    process.env['PATH'] = site.fixture.folder;
    const { verification } = await two
      .verify(two.first)
      .finally(() => (process.env['PATH'] = path));
    assert.deepEqual([verification.result, verification.of], ['ok', 'stored']);
  });

  for (const part of ['', 'data', 'index', 'snapshots', 'keys']) {
    it(`is not restorable while the repository lacks ${part || 'everything'}`, async () => {
      const away = join(site.fixture.folder, 'away');
      await rename(stored(part), away);
      assert.equal(await two.verdict(), 'notRestorable');
      await rename(away, stored(part));
      assert.equal(await two.verdict(), 'restorable');
    });
  }

  it('replaces a repository that is beyond repair, and deletes it with its last backup', async () => {
    await flipByte(stored('config'));
    const third = await site.backUp({ mode: 'live' });
    assert.notDeepEqual(third.data.repositories, two.first.data.repositories);
    assert.deepEqual(await two.results(), ['damaged', 'damaged', 'ok']);
    await two.remove(two.first, {});
    assert.ok(existsSync(stored('')));
    await two.remove(two.second, {});
    assert.ok(!existsSync(stored('')));
    assert.equal(await two.verdict(), 'restorable');
  });

  it('frees the space once it has the passphrase, despite a damaged lock', async () => {
    await two.remove(two.second, {});
    assert.deepEqual(await two.list('snapshots'), [two.ofFirst.snapshot]);
    assert.match(
      JSON.stringify(site.fixture.log),
      /freed by a later backup or prune. That needs the passphrase/,
    );
    await writeFile(stored(`locks/${'a'.repeat(64)}`), 'x'.repeat(200));
    await two.operations.prune({ ...two.target, decryption, policy: {} }, two.context);
    assert.ok(!existsSync(stored(two.ofSecond.pack)));
    assert.equal((await two.verify(two.first)).error, undefined);
  });

  it('forgets the snapshots with its tag, and keeps those of a user and their repository', async () => {
    const [tag] = (await snapshotsAround(site, two.first))[0]?.tags ?? [];
    assert.match(tag ?? '', /^cluster-backup:/);
    const users = [await two.addSnapshot(), await two.addSnapshot(`${tag},keep`)].sort();
    // As `refill` brings it from a copy.
    await two.addSnapshot('cluster-backup:deleted');
    await two.remove(two.first, { decryption });
    await two.remove(two.second, { decryption });
    assert.deepEqual((await two.list('snapshots')).sort(), users);
    assert.equal(JSON.stringify(site.fixture.log).split('not from this backup folder').length, 2);
  });

  /** Starts a restic that has a lock until its input ends. */
  async function startRestic() {
    const { place, password } = await two.open();
    const env = { ...process.env, RESTIC_REPOSITORY: place.folder, RESTIC_PASSWORD: password };
    const child = spawn('restic', ['backup', '--stdin', '--no-cache'], { env });
    const isLock = (name: string) => /[0-9a-f]{64}$/.test(name);
    await waitFor('its lock', async () => (await two.list('locks')).find(isLock), {
      timeoutMs: 60_000,
      everyMs: 50,
    });
    const mark = () => markProcess(place, { host: hostname(), pid: child.pid ?? 0, where: 'here' });
    return { mark, kill: () => child.kill('SIGKILL') && once(child, 'close') };
  }

  it('keeps the lock of a living restic, also of its own, and deletes it after a kill', async () => {
    const restic = await startRestic();
    try {
      await restic.mark();
      await site.backUp({ mode: 'live' });
      await two.remove(two.second, { decryption });
      assert.equal((await two.list('locks')).length, 1);
      assert.ok(existsSync(stored(two.ofSecond.trees)));
      assert.match(JSON.stringify(site.fixture.log), /already locked by PID.*when that restic/);
    } finally {
      await restic.kill();
    }
    await freeSpace();
    assert.deepEqual(await two.list('locks'), []);
  });

  it('keeps a repository with the lock of another restic, until that is not renewed', async () => {
    await (await startRestic()).kill();
    await two.remove(two.first, { decryption });
    await two.remove(two.second, { decryption });
    assert.equal((await two.list('locks')).length, 1);
    const { now } = Date;
    Date.now = () => now() + 31 * 60_000;
    const subject = { place: two.place, open: two.open };
    assert.equal(await removeDeadLocks(subject, NEVER).finally(() => (Date.now = now)), false);
    await freeSpace();
    assert.ok(!existsSync(stored('')));
  });

  it('keeps the data of a backup in the trash for a week', async () => {
    await two.remove(two.second, { decryption, discard: (path) => rm(path) });
    await freeSpace(inDays(6));
    assert.equal((await two.list('snapshots')).length, 2);
    await two.operations.freeSpace(two.target, inDays(8));
    assert.equal((await two.list('snapshots')).length, 1);
  });

  it('forgets nothing during a backup, or while a manifest is unreadable or a backup has vanished', async () => {
    await two.folder.remove(two.first.manifest.id);
    const lock = await two.folder.lock('prod', 'backup');
    await freeSpace().finally(() => lock.release());
    const manifest = `${fileOf(two.second)}.manifest.json`;
    for (const text of ['{', '{"version":99}']) {
      await writeFile(manifest, text);
      await freeSpace();
    }
    await Promise.all([rm(manifest), rm(fileOf(two.second))]);
    await freeSpace();
    assert.equal((await two.list('snapshots')).length, 2);
  });

  it('makes a lost manifest again, and forgets nothing until then', async () => {
    await rm(`${fileOf(two.second)}.manifest.json`);
    await two.folder.records.knownIds.acknowledge('prod', [two.second.manifest.id]);
    await freeSpace();
    const params = { ...two.target, clusters: [{ name: 'prod', system: 'swarm' }] };
    const imported = async () =>
      (await two.operations.cleanUpBackupFolder(params, two.context)).adopted[0];
    await waitFor('the import', imported, { timeoutMs: 60_000, everyMs: 200 });
    await freeSpace();
    const id = (await two.folder.list('prod'))[0]?.manifest.id ?? '';
    const { error } = await two.verify({ ...two.second, ref: { ...two.second.ref, id } });
    const { version, incremental } = (await two.folder.get(id))?.manifest ?? {};
    assert.deepEqual([error, version, incremental], [undefined, 3, two.second.data]);
  });

  it('refuses to import the file without its repository', async () => {
    const alone = join(site.fixture.folder, two.first.manifest.file);
    await copyFile(fileOf(two.first), alone);
    const params = { ...two.target, cluster: { name: 'other', system: 'swarm' }, decryption };
    for (const path of [alone, fileOf(two.first)]) {
      const importing = two.operations.importFile({ ...params, path }, two.context);
      await assert.rejects(importing, { code: 'restic.noRepository', next: /export/ });
    }
  });

  it('takes the repository along to another backup folder and another name', async () => {
    const backupFolder = join(site.fixture.folder, 'moved');
    const moved = openBackupFolder({ folder: backupFolder, clock: two.context.clock });
    const move = { cluster: 'prod', from: two.folder, to: moved };
    await moveCluster(move, [], () => Promise.resolve(), two.context);
    assert.ok(!existsSync(stored('')));
    const next = await site.backUp({ mode: 'live' }, {}, backupFolder);
    assert.equal(next.data.repositories[0]?.name, two.second.data.repositories[0]?.name);
    assert.equal((await moved.list('prod')).length, 3);
    await rename(join(backupFolder, 'prod'), join(backupFolder, 'production'));
    const { verification } = await two.verify({
      ...two.second,
      ref: { ...two.second.ref, backupFolder },
    });
    assert.ok(verification.dataRead);
  });
});
