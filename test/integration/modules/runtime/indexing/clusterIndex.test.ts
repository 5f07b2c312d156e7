import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { generateKey } from 'openpgp';
import { openClusterIndex } from '../../../../../src/runtime/indexing/clusterIndex';
import { createOperations, type Operations } from '../../../../../src/runtime/operations';
import { backupFolderOptions } from '../../../../../src/runtime/storage/backupFolderOptions';
import type { BackupFile } from '../../../../../src/core/model/model';
import { readBackupSecret } from '../../../../../src/core/index/backupSecret';
import { StoredIndex } from '../../../../../src/core/index/storedIndex';
import {
  readIndexHeader,
  decryptIndex,
  unwrapKey,
} from '../../../../../src/core/index/encryptedIndex';
import { backUp } from '../../../../../src/core/operations/backup/backup';
import type {
  Adapter,
  ContentsEntry,
  DecryptionSecrets,
  EncryptionRequest,
} from '../../../../../src/core/ports';
import { systemById } from '../../../../../src/systems/registry';
import { openBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { MANIFEST_SUFFIX } from '../../../../../src/backupFolder/names';
import { temporaryFolder } from '../../../../programs/folders';
import { snapOf } from '../../../../support/snapshots/archives';
import { kv, stateBin } from '../../../../support/snapshots/records';
import { smallCluster, swarmArchive } from '../../../../support/snapshots/swarm';
import { coreContext } from '../../../../unit/core/mocks';
import { encryptor } from '../../../../unit/openpgp/fixtures';

const PLAIN = { kind: 'none' } as const;
const passphraseOf = (passphrase: string) => ({ kind: 'passphrase', passphrase }) as const;
const OLD = 'the previous passphrase';
const NEW = 'the current passphrase';

describe('the index of a cluster', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let operations: Operations;
  let backupFolder = '';
  let state = '';
  let indexFile = '';
  let logged: string[] = [];
  let minutes = 0;
  const record = (line: string) => void logged.push(line);
  const log = { debug: () => undefined, info: record, warn: record, error: record };
  const clock = { now: () => new Date(Date.UTC(2026, 0, 1, 0, minutes)) };
  const context = { ...coreContext(), log, clock };
  const folderDeps = () => ({
    backupFolder: openBackupFolder(backupFolderOptions(backupFolder, log)),
    encryptor,
  });

  beforeEach(async () => {
    folder = await temporaryFolder('index');
    [backupFolder, state] = [join(folder.path, 'vault'), join(folder.path, 'state')];
    indexFile = join(backupFolder, 'prod', '.notes');
    const activities = join(folder.path, 'activities');
    operations = createOperations({ activities, state, by: 'a test', env: {} });
    logged = [];
  });
  afterEach(() => folder.remove());

  /** Backs up a mock cluster that sends these bytes. */
  async function backUpBytes(
    system: string,
    bytes: Buffer,
    encryption: EncryptionRequest = PLAIN,
    decryption: DecryptionSecrets = {},
  ): Promise<BackupFile> {
    minutes++;
    const definition = systemById(system);
    assert.ok(definition?.format);
    const format = await definition.format.load(() => import('../../../../../src/systems/formats'));
    const source = { stream: Readable.from([bytes]), notes: [] };
    const adapter = { backup: () => Promise.resolve(source) } as unknown as Adapter;
    const deps = { ...folderDeps(), name: 'prod', definition, adapter, encryption, decryption };
    const { backup } = await backUp({ ...deps, format }, { knownPassphrase: true }, context);
    assert.ok(backup);
    return backup;
  }

  const filler = randomBytes(100_000);
  const backUpValue = async (
    value: string,
    encryption?: EncryptionRequest,
    secrets?: DecryptionSecrets,
  ) =>
    backUpBytes(
      'consul',
      await snapOf(stateBin([kv('app/colour', value), kv('filler', filler)])),
      encryption,
      secrets,
    );

  const history = async (decryption: DecryptionSecrets = {}) => {
    const request = {
      backupFolder,
      cluster: 'prod',
      path: 'kv/app/colour',
      texts: false,
      decryption,
    };
    const { versions, unread } = await operations.contentsHistory(request, context);
    return [...versions.map(({ size }) => size), ...unread.map(({ error }) => error.code)];
  };

  /** The IDs in the saved index, as far as these secrets open it. */
  const indexed = async (decryption: DecryptionSecrets = {}) =>
    (await StoredIndex.open({ ...folderDeps(), name: 'prod', decryption }, log)).table.backups.map(
      ({ id }) => id,
    );
  const idsOf = (...backups: BackupFile[]) => backups.map(({ manifest }) => manifest.id);
  const sideOf = ({ manifest: { id } }: BackupFile) =>
    ({ source: { kind: 'backup', backupFolder, id }, decryption: {} }) as const;

  /** Changes the end of a backup's file, so that reading it fails. */
  async function spoil({ path, manifest }: BackupFile): Promise<void> {
    const file = await open(path, 'r+');
    await file.write(Buffer.alloc(600, 1), 0, 600, manifest.bytes - 2000);
    await file.close();
  }

  it('is written during the backup, and answers without reading it again', async () => {
    const backups = [await backUpValue('a'), await backUpValue('a'), await backUpValue('bb')];
    const [first, middle, last] = backups as [BackupFile, BackupFile, BackupFile];
    for (const backup of backups) await spoil(backup);

    assert.deepEqual(await history(), [1, 2]);
    const sides = { before: sideOf(first), after: sideOf(last) };
    const { differences } = await operations.contentsDiff(sides, context);
    assert.deepEqual(differences, [{ change: 'changed', path: 'kv/app/colour', kind: 'key' }]);
    const entries = await operations.contentsFolder({ ...sideOf(last), path: 'kv/app' }, context);
    assert.deepEqual(entries, [{ path: 'kv/app/colour', kind: 'key', size: 2 }]);
    const request = {
      backupFolder,
      cluster: 'prod',
      decryption: {},
      read: [],
      pairs: [
        { before: middle.manifest.id, after: last.manifest.id },
        { before: first.manifest.id, after: middle.manifest.id },
      ],
    };
    const changes = await operations.contentsChanges(request, context);
    assert.deepEqual(
      changes.map((one) => one?.changed),
      [1, 0],
    );

    // Once a backup is known to be damaged, the index no longer counts for it.
    await operations.verify(sideOf(last), context);
    await assert.rejects(operations.contentsDiff(sides, context), { code: /^(snapshot|verify)\./ });
  });

  it('is written for a swarm, and lists its files as the backup does', async () => {
    const backup = await backUpBytes('swarm', await swarmArchive(await smallCluster()));
    assert.deepEqual(await indexed(), idsOf(backup));
    const session = await operations.contentsOpen(sideOf(backup), context);
    // The index adds each name of a hard-linked file to the size of its folder.
    const comparable = (entries: ContentsEntry[]) =>
      entries.map((entry) => (entry.kind === 'folder' ? [entry.path, entry.objectCount] : entry));
    for (const paths = ['']; paths.length > 0;) {
      const path = paths.pop() ?? '';
      const { entries } = await operations.contentsList({ session, path, limit: 99 }, context);
      const fromIndex = await operations.contentsFolder({ ...sideOf(backup), path }, context);
      assert.ok(entries.length > 0);
      assert.deepEqual(comparable(fromIndex), comparable(entries));
      paths.push(...entries.flatMap((entry) => (entry.kind === 'folder' ? entry.path : [])));
    }
    await operations.contentsClose({ session }, context);
  });

  it('is made again if it is missing, cut off or changed anywhere', async () => {
    const ids = idsOf(await backUpValue('a'), await backUpValue('bb'));
    const intact = await readFile(indexFile);
    const changedAt = (share: number) =>
      intact.map((byte, at) => byte ^ Number(at === Math.floor(share * intact.length)));
    const damaged = [0, 0.05, 0.2, 0.5, 0.7, 0.999].map(changedAt);
    for (const bytes of [undefined, Buffer.alloc(0), intact.subarray(0, -9), ...damaged]) {
      await (bytes === undefined ? rm(indexFile) : writeFile(indexFile, bytes));
      assert.deepEqual(await indexed(), []);
      assert.deepEqual(await history(), [1, 2]);
      assert.deepEqual(await indexed(), ids);
    }
  });

  it('is not used for a backup whose file has been replaced', async () => {
    const first = await backUpValue('a');
    const second = await backUpValue('bb');
    const manifest = await readFile(first.path + MANIFEST_SUFFIX, 'utf8');
    await writeFile(
      first.path + MANIFEST_SUFFIX,
      manifest.replaceAll(first.manifest.sha256.stored, 'a'.repeat(64)),
    );
    assert.deepEqual(await indexed(), idsOf(second));
  });

  it('gets a missing backup while that is verified', async () => {
    const backup = await backUpValue('a');
    await rm(indexFile);
    await operations.verify(sideOf(backup), context);
    assert.deepEqual(await indexed(), idsOf(backup));
  });

  it("fails neither a backup nor a question if it can't be written", async () => {
    await mkdir(indexFile, { recursive: true });
    await backUpValue('a');
    assert.match(logged.join('\n'), /index of "prod" was not saved/);
    assert.deepEqual(await history(), [1]);
    assert.deepEqual(
      (await readdir(join(backupFolder, 'prod'))).filter((name) => name.endsWith('.tmp')),
      [],
    );
  });

  it('forgets a deleted backup, outlasts the newest, and is deleted with the last', async () => {
    const first = await backUpValue('a');
    const second = await backUpValue('bb');
    const remove = (backup: BackupFile) =>
      operations.remove({ backupFolder, plans: [{ backup, items: [] }] }, context);
    await remove(second);
    assert.deepEqual(readIndexHeader(await readFile(indexFile))?.noted, idsOf(first));
    assert.deepEqual(await indexed(), idsOf(first));
    await remove(first);
    assert.equal(existsSync(indexFile), false);
  });

  it('shows no path and no hash of a value to someone without the backup', async () => {
    await backUpValue('hunter2');
    const file = await readFile(indexFile);
    const digest = hash('sha256', 'hunter2', 'buffer').subarray(0, 8);
    assert.ok(!file.includes('colour') && !file.includes(digest));
    const index = await openClusterIndex(
      { backupFolder, cluster: 'prod', decryption: {} },
      context,
    );
    assert.ok(index.table.rows.includes('colour') && !index.table.rows.includes(digest));
  });

  it('opens with one passphrase for all backups, and a wrong one does not replace it', async () => {
    const backups = [];
    for (const value of ['a', 'bb', 'ccc'])
      backups.push(await backUpValue(value, passphraseOf(NEW)));
    const saved = await readFile(indexFile);
    await assert.rejects(history({ passphrase: OLD }), { code: 'openpgp.wrongPassphrase' });
    await assert.rejects(history(), { code: 'core.needsPassphrase' });
    assert.deepEqual(await readFile(indexFile), saved);

    let derivations = 0;
    const counting: typeof encryptor = {
      ...encryptor,
      sessionKey: (...given) => (derivations++, encryptor.sessionKey(...given)),
    };
    const deps = { ...folderDeps(), encryptor: counting, name: 'prod' };
    const { table } = await StoredIndex.open({ ...deps, decryption: { passphrase: NEW } }, log);
    assert.deepEqual([table.backups.map(({ id }) => id), derivations], [idsOf(...backups), 1]);
  });

  it('cannot be opened with a plain backup after encryption was turned on', async () => {
    const plain = await backUpValue('a');
    const { bytes } = await readBackupSecret(plain, folderDeps(), {});
    const earlierKey = unwrapKey(
      readIndexHeader(await readFile(indexFile))?.keys[0]?.key ?? '',
      bytes,
    );
    assert.ok(earlierKey);
    const encrypted = await backUpValue('bb', passphraseOf(NEW));

    const file = await readFile(indexFile);
    assert.equal(decryptIndex(file, earlierKey), undefined);
    assert.deepEqual(
      readIndexHeader(file)?.keys.map(({ id }) => id),
      idsOf(encrypted),
    );
    assert.deepEqual(await indexed({ passphrase: NEW }), idsOf(plain, encrypted));
  });

  it('keeps nothing of backups that its own secret does not open, and says so', async () => {
    for (const value of ['a', 'bb', 'ccc']) await backUpValue(value, passphraseOf(OLD));
    const both = { passphrase: NEW, previousPassphrases: [OLD] };
    const current = await backUpValue('dddd', passphraseOf(NEW), both);
    assert.deepEqual(await history(both), [1, 2, 3, 4]);
    assert.match(logged.join('\n'), /3 backups of "prod" are encrypted differently/);
    assert.deepEqual(readIndexHeader(await readFile(indexFile))?.noted, idsOf(current));
    await rm(indexFile);
    await history(both);
    assert.deepEqual(readIndexHeader(await readFile(indexFile))?.noted, idsOf(current));

    const plain = await backUpValue('eeeee');
    assert.deepEqual(await history(both), [1, 2, 3, 4, 5]);
    assert.deepEqual(readIndexHeader(await readFile(indexFile))?.noted, idsOf(plain));
  });

  it('exists only with the private key, if only that opens the backups', async () => {
    const { publicKey, privateKey } = await generateKey({ userIDs: [{ name: 'Operator' }] });
    const encryption = { kind: 'openpgp' as const, publicKeys: [publicKey] };
    const first = await backUpValue('a', encryption);
    assert.equal(existsSync(indexFile), false);
    assert.match(logged.splice(0).join('\n'), /no index without that key/);
    await assert.rejects(history(), { code: 'core.needsKey' });
    assert.match(logged.join('\n'), /no index without that key/);

    const withKey = { privateKeys: [privateKey] };
    assert.deepEqual(await history(withKey), [1]);
    const second = await backUpValue('bb', encryption, withKey);
    assert.deepEqual([await indexed(withKey), await indexed()], [idsOf(first, second), []]);
  });
});
