import assert from 'node:assert/strict';
import { chmod, cp, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { backupsOfCluster } from '../../../../src/runtime/cluster/clusterBackups';
import { createOperations } from '../../../../src/runtime/operations';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import type { DecryptionSecrets } from '../../../../src/core/ports';
import { openRepository } from '../../../../src/restic/read/openRepository';
import { withFiles } from '../../../../src/restic/files';
import { placeOf } from '../../../../src/restic/places';
import { backupTreeRow } from '../../../../src/sheets/rows/backupRow';
import { PASSPHRASE } from '../../swarm/support/swarmFixture';
import { NEVER, type IncrementalSite, type MadeIncremental } from './incrementalSite';

export const decryption = { passphrase: PASSPHRASE };
export const IS_FULL_RUN = process.env['CLUSTER_BACKUP_TEST_CRASHES'] === 'all';

export async function flipByte(path: string): Promise<void> {
  const bytes = await readFile(path);
  bytes.writeUInt8(bytes.readUInt8(40) ^ 1, 40);
  await chmod(path, 0o600);
  await writeFile(path, bytes);
}

/** Makes two backups of the volume `data`. Both have the file `shared`, and only the second has `new`. */
export async function twoBackups(site: IncrementalSite) {
  await site.inVolume('data', 'rm -f new; head -c 200000 /dev/urandom > shared');
  const first = await site.backUp({ mode: 'live' });
  const [ref] = first.data.repositories;
  assert.ok(ref);
  const place = placeOf(site.backups, ref);
  const list = async (folder: string) =>
    (await withFiles(place.address, (files) => files.list(folder, NEVER)))
      .sort((a, b) => b.bytes - a.bytes)
      .map(({ name }) => name)
      .filter((name) => !/^(own|runs)\//.test(name));
  const ofFirst = await list('');
  await site.inVolume('data', 'head -c 100000 /dev/urandom > new');
  const second = await site.backUp({ mode: 'live' });
  const ofSecond = (await list('')).filter((name) => !ofFirst.includes(name));
  const named = (names: string[]) => {
    const find = (start: string, at = 0) =>
      names.filter((name) => name.startsWith(start))[at] ?? '';
    return {
      pack: find('data'),
      trees: find('data', 1),
      index: find('index'),
      snapshot: find('snap'),
      key: find('keys'),
    };
  };
  const { folder: work, state } = site.fixture;
  const root = dirname(site.backups);
  const saved = join(work, 'saved');
  await cp(root, saved, { recursive: true });
  const context = site.fixture.context({});
  const folder = openBackupFolder({ folder: root, clock: context.clock });
  const operations = createOperations({
    activities: join(work, 'log'),
    by: 'test',
    env: {},
    state,
  });
  const open = async () => openRepository(ref.name, await site.readingOptions(), NEVER);
  const cluster = { name: 'prod', system: 'swarm', backupFolder: root, key: '' };
  const listBackups = () => backupsOfCluster(cluster, 'ifNeeded', context);
  const judge = async () => verdictOf(await listBackups(), cluster, new Date());
  return {
    first,
    second,
    place,
    list,
    context,
    folder,
    operations,
    ofFirst: named(ofFirst),
    ofSecond: named(ofSecond),
    target: { backupFolder: root, cluster: 'prod' },
    async reset() {
      await rm(root, { recursive: true });
      await cp(saved, root, { recursive: true });
    },
    open,
    /** Adds a snapshot that no manifest names, and returns its file. */
    async addSnapshot(tag?: string) {
      const before = await list('snapshots');
      const args = ['backup', '--stdin', ...(tag === undefined ? [] : [`--tag=${tag}`])];
      const input = Readable.from([Buffer.from('more')]);
      await (await open()).run(args, { purpose: 'add to', input, signal: NEVER });
      return (await list('snapshots')).find((name) => !before.includes(name)) ?? '';
    },
    verify: ({ ref: source }: MadeIncremental) =>
      operations.verify({ source, decryption }, context),
    /** Oldest first. */
    results: async () =>
      (await folder.list('prod')).map(({ manifest }) => manifest.verification?.result).reverse(),
    /** The tones of the backups' rows in the editor, oldest first. */
    rowTones: async () =>
      (await listBackups()).backups
        .map((backup) => backupTreeRow(backup, new Date(), {}).tone)
        .reverse(),
    verdict: async () => (await judge()).state,
    reasons: async () => (await judge()).reasons.map(({ label }) => label),
    async remove(
      { manifest }: MadeIncremental,
      more: { decryption?: DecryptionSecrets; discard?: (path: string) => Promise<void> },
    ) {
      const backup = await folder.get(manifest.id);
      assert.ok(backup);
      await operations.remove(
        { plans: [{ backup, items: [] }], backupFolder: root, ...more },
        context,
      );
    },
  };
}
export type TwoBackups = Awaited<ReturnType<typeof twoBackups>>;

/** Rolls back to the first backup while the stored data of `new` is damaged, and then goes back. */
export async function assertSafeRollback(site: IncrementalSite, two: TwoBackups): Promise<void> {
  const readFiles = () => site.inVolume('data', 'md5sum *');
  const restore = (id: string, safetyBackup: boolean) =>
    site.fixture.restore({ ...two.first.ref, id }, site.cluster, {
      safetyBackup,
      choices: { conflict: 'replace' },
    });
  const before = await readFiles();
  await assert.rejects(restore(two.first.ref.id, true), {
    message: /^The safety backup failed, so nothing was changed/,
    next: /^Try again/,
  });
  assert.equal(await readFiles(), before);

  await restore(two.first.ref.id, true);
  assert.doesNotMatch(await readFiles(), /new/);
  const [safety] = await two.folder.list('prod');
  assert.equal(safety?.manifest.origin.kind, 'safety');
  await restore(safety.manifest.id, false);
  assert.equal(await readFiles(), before);
}
