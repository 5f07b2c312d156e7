import assert from 'node:assert/strict';
import { mkdir, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { generateKey } from 'openpgp';
import { type Backup, backupOfFile } from '../../../../../src/core/backups/backup';
import type { ClusterStatus } from '../../../../../src/core/model/model';
import type { DecryptionSecrets, EncryptionRequest } from '../../../../../src/core/ports';
import { createEncryptor } from '../../../../../src/openpgp/encryptor';
import { readObservations, recordStatus } from '../../../../../src/runtime/cluster/observations';
import { findUnopened } from '../../../../../src/runtime/cluster/unopenedBackup';
import { temporaryFolder } from '../../../../programs/folders';
import { hoursAgo, made, NOW } from '../../../../unit/core/backups/files';
import { silentLog } from '../../../operations/support';

describe('What is observed for a verdict', function () {
  this.timeout(60_000);
  let root: Awaited<ReturnType<typeof temporaryFolder>>;
  let folder: string;
  beforeEach(async () => {
    root = await temporaryFolder('observations');
    folder = join(root.path, 'prod');
    await mkdir(folder);
  });
  afterEach(() => root.remove());

  describe('the last health check', () => {
    const backup = backupOfFile(made(5, { source: { clusterId: 'a', keys: 'old' } }));
    const cluster = () => ({ name: 'prod', backupFolder: root.path });
    async function after(hours: number, answer: Partial<ClusterStatus>) {
      const status: ClusterStatus = { health: 'healthy', servers: [], warnings: [], ...answer };
      await recordStatus(cluster(), status, new Date(hoursAgo(hours)), silentLog);
      return readObservations(cluster(), [backup], NOW);
    }

    it('counts only if it is newer than the backup, and a repeated answer replaces no file', async () => {
      const answer = { origin: { clusterId: 'a', keys: 'new' }, existing: ['volume/a'] };
      assert.deepEqual(await after(6, answer), { keys: { id: backup.id, ofBackup: 'old' } });
      const { ino } = await stat(join(folder, '.schedule.json.status'));
      const { keys, existing } = await after(4, answer);
      assert.deepEqual([keys?.ofCluster, existing], ['new', ['volume/a']]);
      assert.equal((await stat(join(folder, '.schedule.json.status'))).ino, ino);
    });

    it('does not compare the keys of another cluster', async () => {
      const { keys } = await after(1, { origin: { clusterId: 'b', keys: 'new' } });
      assert.equal(keys?.ofCluster, undefined);
    });

    it('finds another cluster, unless a restore has put it in the place of the first', async () => {
      const replacedWith = async (...backups: Backup[]) =>
        (await readObservations(cluster(), backups, NOW)).replacedSince;
      const safetyOf = (clusterId: string) =>
        backupOfFile(made(3, { source: { clusterId }, origin: { kind: 'safety' } }));
      const restored = { ...backup, restored: new Date(hoursAgo(2)).getTime() };
      assert.equal((await after(1, { origin: { clusterId: 'a' } })).replacedSince, undefined);
      assert.equal((await after(1, { origin: { servers: 'x' } })).replacedSince, undefined);
      assert.equal((await after(1, { origin: { clusterId: 'b' } })).replacedSince, backup.id);
      assert.equal(await replacedWith(restored), undefined);
      assert.equal(await replacedWith(safetyOf('b'), backup), undefined);
      assert.equal(await replacedWith(safetyOf('a'), restored), backup.id);
    });

    it('follows servers that are replaced one by one, but not all at once', async () => {
      const first = backupOfFile(made(5, { source: { servers: 'a,b,c' } }));
      const isReplacedBy = async (servers: string) => {
        await after(1, { origin: { servers } });
        return (await readObservations(cluster(), [first], NOW)).replacedSince !== undefined;
      };
      for (const servers of ['b,c,d', 'c,d,e', 'd,e,f', 'e,f,g'])
        assert.equal(await isReplacedBy(servers), false, servers);
      assert.equal(await isReplacedBy('x,y,z'), true);
    });

    it('replaces a damaged record, and creates no folder', async () => {
      await writeFile(join(folder, '.schedule.json.status'), '{"at":');
      assert.deepEqual((await after(1, { existing: [] })).existing, []);
      await rm(folder, { recursive: true });
      assert.equal((await after(1, { existing: [] })).existing, undefined);
      assert.deepEqual(await readdir(root.path), []);
    });
  });

  describe('the test of secrets', () => {
    const passphrase = 'a long enough passphrase';
    async function encrypted(request: Exclude<EncryptionRequest, { kind: 'none' }>) {
      const file = made(1, { encryption: { kind: request.kind } });
      const path = join(folder, file.manifest.file);
      const plain = Readable.from([Buffer.from('content')]);
      await writeFile(path, (await createEncryptor().encrypt(plain, request)).stream);
      const backup = backupOfFile({ ...file, path });
      const test = async (secrets: DecryptionSecrets) =>
        (await findUnopened(backup, secrets, join(root.path, 'state')))?.by;
      return { path, test };
    }

    it('finds a wrong passphrase, accepts a previous one, and knows nothing without any', async () => {
      const { test } = await encrypted({ kind: 'passphrase', passphrase });
      assert.equal(await test({ passphrase }), undefined);
      assert.equal(await test({ passphrase: 'other' }), 'passphrase');
      assert.equal(
        await test({ passphrase: 'other', previousPassphrases: [passphrase] }),
        undefined,
      );
      assert.equal(await test({}), undefined);
    });

    it('does not open a backup again after a success, and stores no passphrase', async () => {
      const { path, test } = await encrypted({ kind: 'passphrase', passphrase });
      await test({ passphrase });
      // This displaces the result in memory, so that only the state folder has it.
      await test({ passphrase: 'other' });
      const other = await encrypted({ kind: 'passphrase', passphrase: 'other' });
      await writeFile(path, await readFile(other.path));
      assert.equal(await test({ passphrase }), undefined);
      const [name = ''] = await readdir(join(root.path, 'state', 'opened'));
      assert.match(await readFile(join(root.path, 'state', 'opened', name), 'utf8'), /^\w{64}$/);
    });

    it('finds a wrong private key, but not one whose passphrase is asked for later', async () => {
      const userIDs = [{ name: 'test' }];
      const right = await generateKey({ userIDs, passphrase });
      const wrong = await generateKey({ userIDs });
      const { test } = await encrypted({ kind: 'openpgp', publicKeys: [right.publicKey] });
      const privateKeys = [right.privateKey];
      assert.equal(await test({ privateKeys, keyPassphrase: passphrase }), undefined);
      assert.equal(await test({ privateKeys }), undefined);
      assert.equal(await test({ privateKeys, keyPassphrase: 'other' }), 'privateKey');
      assert.equal(await test({ privateKeys: [wrong.privateKey] }), 'privateKey');
    });
  });
});
