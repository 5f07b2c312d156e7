import assert from 'node:assert/strict';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { backupsOfCluster } from '../../../src/runtime/cluster/clusterBackups';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { loadEncryptor } from '../../../src/runtime/cluster/createClusterDependencies';
import type { BackupRef, SourceRef } from '../../../src/runtime/storage/sourceRef';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { readSource } from '../../../src/runtime/reading/readSource';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { isStored, isUsableFile } from '../../../src/core/backups/backup';
import { copyStateText } from '../../../src/sheets/copyState';
import { manifestSchema } from '../../../src/core/model/manifest';
import type { BackupFile } from '../../../src/core/model/model';
import { reencryptBackup } from '../../../src/core/operations/encrypt/reencrypt';
import type { RunContext } from '../../../src/core/ports';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { expectError } from '../../support/expectError';
import { expectFilePlan, expectStored } from '../../support/expectResult';
import { writeBackupOfDay } from '../../support/snapshots/inBackupFolder';
import { smallCluster, swarmArchive } from '../../support/snapshots/swarm';
import { clusterAt, createTestFolders, silentLog, type TestFolders } from './support';

/** The operations that are given a backup to read. The table of readers must have all of them. */
type ReadingOperation = {
  [Name in keyof Operations]: Parameters<Operations[Name]>[0] extends { source: SourceRef }
    ? Name
    : never;
}[keyof Operations];

const PASSPHRASE = 'correct horse battery';

describe('A backup with a damaged file', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let place: TestFolders;
  let operations: Operations;
  let cluster: ResolvedCluster;
  let backup: BackupFile;
  let source: BackupRef;
  let locations: [string, string];
  let warnings: string[];
  const decryption = { passphrase: PASSPHRASE };
  const context: RunContext = {
    signal: new AbortController().signal,
    clock: { now: () => new Date() },
    progress: () => undefined,
    log: { ...silentLog, warn: (text) => void warnings.push(text) },
  };

  before(async () => {
    consul = await sharedConsul();
    await consul.request('PUT', '/v1/kv/app/a', { body: 'needle' });
  });
  beforeEach(async () => {
    warnings = [];
    place = await createTestFolders();
    const { folder, backupFolder, activities } = place;
    const env = { PATH: dirname(consul.program) };
    operations = createOperations({ activities, state: join(folder, 'state'), by: 'test', env });
    cluster = await clusterAt(place, consul.address);
    locations = [join(folder, 'first'), join(folder, 'second')];
    backup = await backUp();
    source = { kind: 'backup', backupFolder, id: backup.manifest.id, cluster: 'prod', locations };
    for (const to of locations) await copyTo(to);
    // Otherwise the index would answer without reading the backup.
    await rm(join(backupFolder, 'prod', '.notes'));
  });
  afterEach(() => place.remove());

  const backUp = () =>
    expectStored(operations.backup({ cluster, origin: { kind: 'manual' } }, context));
  const inCluster = () => ({ backupFolder: place.backupFolder, cluster: 'prod' });
  const copyTo = async (to: string) =>
    (
      await operations.copyBackups(
        { ...inCluster(), targets: [{ to }], encryption: 'none' },
        context,
      )
    )?.[0];
  const copyAt = (location: string) => join(location, 'prod', basename(backup.path));
  const manifestOf = async (path: string) =>
    manifestSchema.parse(JSON.parse(await readFile(`${path}.manifest.json`, 'utf8')));
  const resultOf = async (path: string) => (await manifestOf(path)).verification?.result;
  const results = () => Promise.all([backup.path, ...locations.map(copyAt)].map(resultOf));
  const plan = () =>
    expectFilePlan(operations.planRestore({ source, cluster, safetyBackup: false }, context));
  const exported = async () => {
    const to = join(place.folder, 'exported');
    await operations.exportBackup({ ...source, to }, context);
    return readFile(to);
  };
  const reencrypt = async () => {
    const backupFolder = openBackupFolder(backupFolderOptions(place.backupFolder, silentLog));
    const encryption = { kind: 'passphrase', passphrase: PASSPHRASE } as const;
    const deps = { backupFolder, encryptor: await loadEncryptor(), decryption, encryption };
    return reencryptBackup(backup, { ...deps, ending: '.snap.gpg' }, context);
  };

  /** Flipping the same bit again repairs the file. */
  async function flipBit(path: string, at = 200): Promise<void> {
    const bytes = await readFile(path);
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    await writeFile(path, bytes);
  }

  /** Each returns whether it has got the backup's contents. A Consul snapshot has no texts and no databases. */
  const readers: Record<
    Exclude<ReadingOperation, 'backupText' | 'openDatabase' | 'saveTable'>,
    () => Promise<boolean>
  > &
    Record<string, () => Promise<boolean>> = {
    verify: async () => {
      const { error } = await operations.verify({ source, decryption }, context);
      return error?.next.includes(`its copy at ${locations[1]} is intact`) === true;
    },
    planRestore: async () => (await plan()).possible,
    restore: async () => {
      const { checks } = await operations.restore({ source, cluster, plan: await plan() }, context);
      return checks.length > 0 && (await manifestOf(backup.path)).restored !== undefined;
    },
    planUndo: async () => {
      const later = { ...source, id: (await backUp()).manifest.id };
      const request = { cluster, from: { source }, to: { source: later }, safetyBackup: false };
      return (await operations.planUndo(request, context)).from.name === backup.manifest.file;
    },
    rehearse: async () =>
      (await operations.rehearse({ source, decryption }, context)).result === 'ok',
    exportBackup: async () => (await exported()).equals(await readFile(copyAt(locations[1]))),
    inspect: async () => !(await operations.inspect({ source, decryption }, context)).error,
    backupTables: async () =>
      (await operations.backupTables({ source, decryption }, context)).tables === undefined,
    contentsOpen: async () => {
      const session = await operations.contentsOpen({ source, decryption }, context);
      const { entries } = await operations.contentsList(
        { session, path: 'kv/app/', limit: 9 },
        context,
      );
      await operations.contentsClose({ session }, context);
      return entries.length === 1;
    },
    contentsFolder: async () =>
      (await operations.contentsFolder({ source, decryption, path: 'kv/app/' }, context)).length ===
      1,
    contentsLeftOutBy: async () =>
      (await operations.contentsLeftOutBy({ source, decryption, path: 'kv/app/a' }, context)) ===
      undefined,
    contentsDiff: async () => {
      const sides = { before: { source, decryption }, after: { cluster } };
      const { differences } = await operations.contentsDiff(sides, context);
      return differences.every(({ path }) => !path.startsWith('kv/'));
    },
    contentsHistory: async () => {
      const request = { ...inCluster(), decryption, path: 'kv/app/a', texts: true };
      const { versions, unread } = await operations.contentsHistory(request, context);
      return versions.length === 1 && unread.length === 0;
    },
    searchAllBackups: async () => {
      const paths: string[] = [];
      await operations.searchAllBackups(
        {
          text: 'needle',
          secrets: false,
          clusters: [{ ...inCluster(), system: 'consul', decryption }],
          onFound: (_, { matches }) =>
            Promise.resolve(void paths.push(...matches.map(({ path }) => path))),
          onNotSearched: () => Promise.resolve(),
        },
        context,
      );
      return paths.includes('kv/app/a');
    },
  };

  for (const [name, read] of Object.entries(readers)) {
    it(`is read from its intact second copy by ${name}, which records the damage`, async () => {
      await flipBit(backup.path);
      await flipBit(copyAt(locations[0]));
      assert.ok(await read());
      assert.deepEqual(await results(), ['damaged', 'damaged', 'ok']);
      const { copies = [] } = await manifestOf(backup.path);
      assert.deepEqual(
        copies.map(({ damaged }) => damaged?.id),
        [source.id, undefined],
      );
      assert.ok(warnings.some((text) => text.includes(locations[0])));
    });
  }

  it('is marked by the page that opens it by its path', async () => {
    await flipBit(backup.path);
    const file = { kind: 'file', path: backup.path } as const;
    const { error } = await operations.inspect({ source: file, decryption }, context);
    assert.ok(error);
    assert.deepEqual(await results(), ['damaged', 'ok', 'ok']);
  });

  it('has a copy that was opened by its path marked in both manifests', async () => {
    const path = copyAt(locations[0]);
    await flipBit(path);
    await operations.verify({ source: { kind: 'file', path }, decryption }, context);
    assert.deepEqual(await results(), ['ok', 'damaged', 'ok']);
    assert.equal((await manifestOf(backup.path)).copies?.[0]?.damaged?.id, source.id);
  });

  it('is marked when the text of a definition is read', async () => {
    const bytes = await swarmArchive(await smallCluster());
    const backupFolder = join(place.folder, 'swarms');
    const { id, path } = await writeBackupOfDay([backupFolder, 'shop'], 1, {
      format: 'swarm',
      bytes,
    });
    await flipBit(path, 512);
    const ref = { kind: 'backup', backupFolder, id } as const;
    await expectError(
      operations.backupText({ source: ref, decryption, as: 'json' }, context),
      'snapshot.badManifest',
    );
    assert.equal(await resultOf(path), 'damaged');
  });

  it('is marked by re-encrypting', async () => {
    await flipBit(backup.path);
    await expectError(reencrypt(), 'verify.storedHash');
    assert.equal(await resultOf(backup.path), 'damaged');
  });

  it('is marked by copying, which goes on with the other backups', async () => {
    const newer = await backUp();
    await flipBit(newer.path);
    const report = await copyTo(join(place.folder, 'third'));
    assert.deepEqual([report?.error?.code, report?.copied], ['verify.storedHash', [source.id]]);
    assert.equal(await resultOf(newer.path), 'damaged');
  });

  it('stops a restore that was planned before, and is restored from a copy the next time', async () => {
    const planned = await plan();
    await flipBit(backup.path);
    await assert.rejects(operations.restore({ source, cluster, plan: planned }, context), {
      code: 'core.planChanged',
      next: /If you run this again, the backup is read from its copy at .*first\.$/,
    });
    assert.deepEqual(await results(), ['damaged', 'ok', 'ok']);
    assert.ok(await readers.restore());
  });

  it('is restored from the copy that the plan read, also if the damage was not recorded', async () => {
    const manifest = await readFile(`${backup.path}.manifest.json`);
    await flipBit(backup.path);
    const planned = await plan();
    await writeFile(`${backup.path}.manifest.json`, manifest);
    await operations.restore({ source, cluster, plan: planned }, context);
    assert.equal(planned.readFrom, copyAt(locations[0]));
  });

  it("never gets a copy's result, and is used again after it was repaired and verified", async () => {
    await flipBit(backup.path);
    const check = () =>
      operations.scheduledCheck({ ...inCluster(), id: source.id, decryption }, context);
    assert.deepEqual([(await check())?.result, (await check())?.result], ['damaged', 'damaged']);
    await flipBit(backup.path);
    await flipBit(copyAt(locations[0]));
    await operations.verify({ source, decryption }, context);
    assert.deepEqual(await results(), ['ok', 'ok', 'ok']);
    await rm(backup.path);
    await operations.verify({ source, decryption }, context);
    assert.deepEqual(await results(), ['ok', 'damaged', 'ok']);
  });

  it('has its damaged copy made again, also if only the backup folder records that', async () => {
    const copy = copyAt(locations[0]);
    const manifest = await readFile(`${copy}.manifest.json`);
    await flipBit(copy);
    await rename(backup.path, `${backup.path}.away`);
    await exported();
    await rename(`${backup.path}.away`, backup.path);
    await writeFile(`${copy}.manifest.json`, manifest);
    const usable = async () => {
      const policy = { copies: locations.map((to) => ({ to })) };
      const config = { name: 'prod', system: 'consul', backupFolder: place.backupFolder, policy };
      const [listed] = (await backupsOfCluster(config, 'always', context)).backups.filter(isStored);
      return [listed?.files.filter(isUsableFile).length, listed?.copies];
    };
    assert.deepEqual(await usable(), [2, [locations[1]]]);
    const [record] = (await manifestOf(backup.path)).copies ?? [];
    assert.match(record ? copyStateText(record, String) : '', /^DAMAGED, found /);
    assert.deepEqual((await copyTo(locations[0]))?.copied, [source.id]);
    assert.deepEqual(await usable(), [3, locations]);
    assert.deepEqual(await readFile(copy), await readFile(backup.path));
  });

  it('is no wrong passphrase, and is read from a copy with an older ID and encryption', async () => {
    const { path, manifest } = await reencrypt();
    const inspect = (id: string, passphrase: string) =>
      operations.inspect({ source: { ...source, id }, decryption: { passphrase } }, context);
    assert.equal((await inspect(source.id, PASSPHRASE)).path, path);
    await expectError(inspect(manifest.id, 'another one'), 'openpgp.wrongPassphrase');
    assert.equal(await resultOf(path), 'ok');
    // The salt of the passphrase.
    await flipBit(path, 8);
    assert.equal((await inspect(manifest.id, PASSPHRASE)).path, copyAt(locations[0]));
    assert.equal((await manifestOf(path)).verification?.code, 'verify.storedHash');
    assert.match(warnings.join('\n'), /Using its copy at .*first, which is not encrypted\./);
  });

  it("is not marked if its file only can't be read", async () => {
    const paths: (string | undefined)[] = [];
    await readSource(source, context, async (stored) => {
      paths.push(stored.backup?.path);
      await rm(backup.path, { force: true });
      (await stored.open()).destroy();
    });
    assert.deepEqual(paths, [backup.path, copyAt(locations[0])]);
    assert.deepEqual(await results(), ['ok', 'ok', 'ok']);
  });

  it('is read from a configured location after the backup folder was lost', async () => {
    await rm(place.backupFolder, { recursive: true });
    await mkdir(place.backupFolder);
    await flipBit(copyAt(locations[0]));
    assert.deepEqual(await exported(), await readFile(copyAt(locations[1])));
  });
});
