import assert from 'node:assert/strict';
import { copyFile, cp, rename, truncate, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import type { RunContext } from '../../../src/core/ports';
import { repositoryRoot } from '../../programs/folders';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { createTestFolders, silentLog, type TestFolders } from './support';

const STORED = join(repositoryRoot, 'test/support/stored/version1/vault');
/** How long a file must be unchanged before it is imported. */
const SETTLE_MS = 2_100;

describe('A snapshot in the backup folder that another program overwrites each night', function () {
  this.timeout(60_000);
  let place: TestFolders;
  let operations: Operations;
  let latest: string;
  let other: string;
  const context: RunContext = {
    signal: new AbortController().signal,
    clock: { now: () => new Date() },
    log: silentLog,
    progress: () => undefined,
  };

  beforeEach(async () => {
    place = await createTestFolders();
    await cp(STORED, place.backupFolder, { recursive: true, preserveTimestamps: true });
    latest = join(place.backupFolder, 'prod/latest.snap');
    const { activities, folder } = place;
    operations = createOperations({ activities, state: `${folder}/state`, by: 'test', env: {} });
    const [nightly] = (await listed()).filter(({ manifest }) => manifest.label === 'nightly');
    other = nightly?.path ?? '';
  });
  afterEach(() => place.remove());

  const listed = () =>
    openBackupFolder(backupFolderOptions(place.backupFolder, silentLog)).list('prod');
  const dropped = async () => {
    const found = (await listed()).find(({ path }) => path === latest);
    assert.ok(found);
    return found.manifest;
  };
  const tidy = () =>
    operations.cleanUpBackupFolder(
      { backupFolder: place.backupFolder, clusters: [{ name: 'prod', system: 'consul' }] },
      context,
    );

  it('stays the same backup, with its pin and label, if the files are rotated', async () => {
    const backupFolder = openBackupFolder(backupFolderOptions(place.backupFolder, silentLog));
    const before = await dropped();
    await backupFolder.update(before.id, (manifest) => ({ ...manifest, pin: true, label: 'good' }));
    const count = (await listed()).length;
    const older = join(place.backupFolder, 'prod/older.snap');
    await rename(latest, older);
    await rename(other, latest);
    await delay(SETTLE_MS);
    assert.deepEqual((await tidy()).adopted, []);
    const files = await listed();
    assert.deepEqual(
      [files.length, files.every(({ state }) => state === 'present')],
      [count, true],
    );
    const { pin, label, previousIds, created } =
      files.find(({ path }) => path === older)?.manifest ?? {};
    assert.deepEqual(
      [pin, label, previousIds, created],
      [true, 'good', [before.id], before.created],
    );
    const nightly = await dropped();
    assert.deepEqual(
      [nightly.label, nightly.origin.kind, nightly.notes],
      ['nightly', 'manual', undefined],
    );
    assert.deepEqual(await backupFolder.records.knownIds.vanished('prod', files), []);
  });

  it('becomes a new backup, with a note about the backup it replaced', async () => {
    const before = await dropped();
    await openBackupFolder(backupFolderOptions(place.backupFolder, silentLog)).update(
      before.id,
      (manifest) => ({
        ...manifest,
        pin: true,
      }),
    );
    await copyFile(other, latest);
    assert.equal((await dropped()).verification, undefined, 'nothing is known of it yet');
    await delay(SETTLE_MS);
    assert.deepEqual((await tidy()).adopted, [latest]);
    const now = await dropped();
    assert.notEqual(now.id, before.id);
    assert.equal(now.verification?.result, 'ok');
    assert.equal(now.pin, undefined);
    assert.match(now.notes?.[0] ?? '', new RegExp(`overwritten.*${before.id}.*pinned`));
    assert.deepEqual((await tidy()).adopted, []);
  });

  it('is not reported as damaged if it is verified before it is imported again', async () => {
    const { id } = await dropped();
    await copyFile(other, latest);
    await delay(SETTLE_MS);
    const source = { kind: 'backup', backupFolder: place.backupFolder, id } as const;
    const { verification } = await operations.verify({ source, decryption: {} }, context);
    assert.equal(verification.result, 'ok');
    assert.equal((await dropped()).verification?.result, 'ok');
  });

  it('keeps its backup ID if it was only touched or truncated', async () => {
    const before = await dropped();
    await utimes(latest, new Date(), new Date());
    await delay(SETTLE_MS);
    assert.deepEqual((await tidy()).adopted, []);
    const touched = await dropped();
    assert.deepEqual([touched.id, touched.verification?.result], [before.id, 'ok']);
    await truncate(latest, 700);
    await delay(SETTLE_MS);
    await tidy();
    const cut = await dropped();
    assert.deepEqual([cut.id, cut.bytes, cut.verification?.result], [before.id, 700, 'damaged']);
    assert.match(cut.verification?.code ?? '', /^snapshot\./);
  });
});
