import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { ulid } from 'ulid';
import { createPassphraseOperations } from '../../../src/app/operations/passphraseOperations';
import { loadEncryptor } from '../../../src/app/createClusterParts';
import type { ResolvedCluster } from '../../../src/app/config/resolvedCluster';
import { toErrorInfo } from '../../../src/core/errors';
import type { Backup } from '../../../src/core/model';
import type { RunContext } from '../../../src/core/ports';
import { createEncryptor } from '../../../src/openpgp/encryptor';
import { openFolderVault } from '../../../src/vault/folderVault';

const context: RunContext = {
  signal: new AbortController().signal,
  clock: { now: () => new Date() },
  progress: () => undefined,
  log: { debug() {}, info() {}, warn() {}, error() {} },
};
const CONTENT = Buffer.alloc(300_000, 'what is in it ');
/** A low hash count, so that many passphrases can be tried. */
const quick = createEncryptor({ s2kCount: 0 });
const operations = createPassphraseOperations();

describe('the passphrases of a cluster', function () {
  this.timeout(60_000);
  let folder: string;
  const vault = () => openFolderVault({ folder, clock: context.clock });
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-passphrases-'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  async function store(passphrase: string, created: string): Promise<Backup> {
    const time = new Date(created);
    const id = ulid(time.getTime());
    const ending = '.snap.gpg';
    const writer = await vault().create({
      id,
      cluster: 'prod',
      created: time,
      ending,
      label: 'mine',
    });
    const plain = Readable.from([CONTENT]);
    const { stream } = await quick.encrypt(plain, { kind: 'passphrase', passphrase });
    for await (const chunk of stream) await writer.write(chunk as Uint8Array);
    return writer.commit({
      version: 1,
      id,
      cluster: 'prod',
      system: { kind: 'consul' },
      format: 'consul',
      label: 'mine',
      origin: { kind: 'schedule', schedule: '1d' },
      created: time.toISOString(),
      finished: time.toISOString(),
      sha256: { content: createHash('sha256').update(CONTENT).digest('hex') },
      encryption: { kind: 'passphrase' },
      pin: true,
    });
  }

  const cluster = (passphrase: string, ...formerPassphrases: string[]): ResolvedCluster => ({
    connected: { name: 'prod', system: 'consul', connection: {}, secrets: {} },
    vault: folder,
    encryption: { kind: 'passphrase', passphrase },
    decryption: { passphrase, previousPassphrases: formerPassphrases },
  });
  const tried = async (decryption: ResolvedCluster['decryption'], newest = false) =>
    (
      await operations.tryPassphrases(
        { vault: folder, cluster: 'prod', decryption, newest },
        context,
      )
    ).map(({ opens }) => opens);
  const opened = async (path: string, passphrase: string, ...formerPassphrases: string[]) => {
    const secrets = { passphrase, previousPassphrases: formerPassphrases };
    const bytes = Readable.from([await readFile(path)]);
    return buffer(await (await loadEncryptor()).decrypt(bytes, secrets));
  };

  it('are told apart by the first bytes of its backups', async () => {
    await store('the first one', '2026-01-01T00:00:00Z');
    await store('the second one', '2026-02-01T00:00:00Z');
    assert.deepEqual(
      await tried({ passphrase: 'the second one', previousPassphrases: ['the first one'] }),
      ['present', 'former'],
    );
    assert.deepEqual(await tried({ passphrase: 'the second one' }), ['present', 'neither']);
    assert.deepEqual(await tried({ passphrase: 'the first one' }, true), ['neither']);
  });

  it('open a backup also when they are former ones, or hold what Windows left', async () => {
    const { path } = await store('the first one', '2026-01-01T00:00:00Z');
    assert.deepEqual(await opened(path, 'another', 'wrong', 'the first one'), CONTENT);
    assert.deepEqual(await opened(path, '\ufeffthe first one\r'), CONTENT);
    await assert.rejects(
      opened(path, 'another', 'wrong'),
      (error) => toErrorInfo(error).code === 'openpgp.wrongPassphrase',
    );
  });

  it('can be changed for old backups, which keep all that is known of them', async () => {
    const old = await store('the first one', '2026-01-01T00:00:00Z');
    const strange = await store('a stranger', '2026-01-02T00:00:00Z');
    const now = await store('the second one', '2026-02-01T00:00:00Z');
    const result = await operations.encryptAgain(
      { cluster: cluster('the second one', 'the first one') },
      context,
    );
    assert.deepEqual(result.done, [old.manifest.file]);
    assert.deepEqual(
      result.left.map(({ file, error }) => [file, error.code]),
      [[strange.manifest.file, 'openpgp.wrongPassphrase']],
    );
    const [newest, kept, again] = await vault().list('prod');
    assert.equal(newest?.manifest.id, now.manifest.id);
    assert.equal(kept?.manifest.id, strange.manifest.id);
    assert.ok(again);
    assert.deepEqual(await opened(again.path, 'the second one'), CONTENT);
    const { id, file, bytes, sha256, ...rest } = again.manifest;
    const { id: oldId, file: oldFile, bytes: _, sha256: oldSums, ...oldRest } = old.manifest;
    assert.deepEqual(rest, oldRest);
    assert.notEqual(id, oldId);
    assert.notEqual(file, oldFile);
    assert.equal(bytes, (await readFile(again.path)).length);
    assert.equal(sha256.content, oldSums.content);
  });

  it('finish a change that was cut off before the old file went', async () => {
    await store('the first one', '2026-01-01T00:00:00Z');
    const twin = await store('the second one', '2026-01-01T00:00:00Z');
    await operations.encryptAgain({ cluster: cluster('the second one', 'the first one') }, context);
    assert.deepEqual(
      (await vault().list('prod')).map(({ manifest }) => manifest.id),
      [twin.manifest.id],
    );
  });

  it('leave a damaged backup as it is', async () => {
    const { path, manifest } = await store('the first one', '2026-01-01T00:00:00Z');
    await truncate(path, 200_000);
    const { done, left } = await operations.encryptAgain(
      { cluster: cluster('the second one', 'the first one') },
      context,
    );
    assert.deepEqual([done.length, left.length], [0, 1]);
    const backups = await vault().list('prod');
    assert.deepEqual(
      backups.map((backup) => backup.manifest.id),
      [manifest.id],
    );
  });
});
