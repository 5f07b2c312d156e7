import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { enums } from 'openpgp';
import { backupFolderOptions } from '../../../../../src/runtime/storage/backupFolderOptions';
import { findIgnoredBackups } from '../../../../../src/runtime/storage/ignoredBackups';
import { createOperations } from '../../../../../src/runtime/operations';
import { openBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { backupSheet } from '../../../../../src/sheets/backup';
import { isUsableFile } from '../../../../../src/core/backups/backup';
import { otherFileError } from '../../../../../src/systems/formats';
import { temporaryFolder } from '../../../../programs/folders';
import { snapOf } from '../../../../support/snapshots/archives';
import { fixture } from '../../../../support/snapshots/fixtures';
import { encode } from '../../../../support/snapshots/msgpack';
import { kv, stateBin } from '../../../../support/snapshots/records';
import { CREATED, manifestOf, swarmArchive, tarWith } from '../../../../support/snapshots/swarm';
import { asVersion1 } from '../../../../support/snapshots/swarmVersion1';
import { coreContext } from '../../../../unit/core/mocks';
import { encryptBytes, encryptWithOpenpgpJs, passphrase } from '../../../../unit/openpgp/fixtures';

const SNAPSHOT = fixture('consul-1.10-mixed.snap');
const NOMAD = Buffer.concat([Buffer.of(0x80, 0), encode({ ID: 'node', Name: 'n' })]);
const cluster = { name: 'prod', system: 'consul' };

async function otherFiles(): Promise<[what: RegExp, bytes: Buffer][]> {
  const tar = await tarWith([{ name: 'app/meta.json', content: '{}' }]);
  return [
    [/Jest/, Buffer.from('// Jest Snapshot v1\n\nexports[`a 1`] = `b`;\n')],
    [/tar archive/, tar],
    [/tar archive/, await tarWith([{ name: 'manifest.json', content: '[{"Layers":[]}]' }])],
    [/gzip file/, gzipSync(tar)],
    [/gzip file/, gzipSync('short')],
    [/gzip file/, gzipSync(randomBytes(200_000))],
    [/zip archive/, Buffer.from('PK\x03\x04\x14\0\0\0')],
    [/text file/, Buffer.from('Dear colleague,\n')],
  ];
}

describe('a file that no format can read', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let operations: ReturnType<typeof createOperations>;
  let backupFolder: string;
  beforeEach(async () => {
    folder = await temporaryFolder('other-files');
    backupFolder = join(folder.path, 'backups');
    await mkdir(join(backupFolder, 'prod'), { recursive: true });
    operations = createOperations({
      activities: join(folder.path, 'activities'),
      state: join(folder.path, 'state'),
      by: 'a test',
      env: {},
    });
  });
  afterEach(() => folder.remove());

  const write = async (name: string, bytes: Uint8Array) => {
    const path = join(folder.path, name);
    await writeFile(path, bytes);
    return path;
  };
  const fileOf = (path: string) =>
    ({ source: { kind: 'file', path }, decryption: { passphrase } }) as const;
  const importing = (path: string) =>
    operations.importFile({ backupFolder, cluster, path }, coreContext());
  const verify = (id: string) =>
    operations.verify(
      { source: { kind: 'backup', backupFolder, id }, decryption: { passphrase } },
      coreContext(),
    );
  const openFolder = () => openBackupFolder(backupFolderOptions(backupFolder, coreContext().log));

  it('is not imported if it has only the services of a swarm', async () => {
    const services = [{ ID: 'a', Spec: { Name: 'web', TaskTemplate: {} } }];
    const path = await write('services.json', Buffer.from(JSON.stringify(services)));
    await assert.rejects(importing(path), { code: 'vault.badRequest', message: /only a part/ });
  });

  it('is named by inspect, verify and an import, and is not called damaged', async () => {
    for (const [message, bytes] of await otherFiles()) {
      const path = await write('a.snap', bytes);
      const { error, sheet, document } = await operations.inspect(fileOf(path), coreContext());
      assert.match(error?.message ?? '', message);
      assert.doesNotMatch(JSON.stringify([error, sheet, document]), /damaged/i);
      const refusal = { message, category: 'refused' };
      await assert.rejects(operations.verify(fileOf(path), coreContext()), refusal);
      await assert.rejects(importing(path), refusal);
    }
    assert.deepEqual(
      (await readdir(join(backupFolder, 'prod'))).filter((name) => !name.startsWith('.')),
      [],
    );
  });

  it('stays in a backup folder without becoming a backup, and does not stop other imports', async () => {
    const files = {
      'a.snap': await snapOf(NOMAD),
      'b.marathon.json': newerExport(),
      'c.snap': SNAPSHOT,
    };
    for (const [name, bytes] of Object.entries(files)) {
      const path = await write(`backups/prod/${name}`, bytes);
      // A file with a time far ahead is not taken for one that is still being written.
      const ahead = new Date(Date.now() + 3_600_000);
      await utimes(path, ahead, ahead);
    }
    const warnings: string[] = [];
    const context = coreContext();
    const log = { ...context.log, warn: (text: string) => void warnings.push(text) };
    await operations.cleanUpBackupFolder(
      { backupFolder, clusters: [cluster] },
      { ...context, log },
    );
    assert.deepEqual(
      (await openFolder().list('prod')).map(({ manifest }) => manifest.file),
      ['c.snap'],
    );
    assert.match(warnings.join(), /a\.snap was not imported.*Nomad snapshot/);
    assert.match(warnings.join(), /b\.marathon\.json was not imported.*version 2/);
  });

  it('gets the same advice from inspect, verify and an import', async () => {
    const tar = await tarWith([{ name: 'a.snap', content: SNAPSHOT }]);
    for (const [next, bytes] of [
      [/tar -xf/, tar],
      [/tar -xzf/, gzipSync(tar)],
      [/Decompress it once/, gzipSync(SNAPSHOT)],
      [/base64 --decode/, Buffer.from(SNAPSHOT.toString('base64'))],
      [/Log in/, Buffer.from('<!DOCTYPE html>\n<title>Sign in</title>')],
    ] as const) {
      const path = await write('a.snap', bytes);
      assert.match((await operations.inspect(fileOf(path), coreContext())).error?.next ?? '', next);
      await assert.rejects(operations.verify(fileOf(path), coreContext()), { next });
      await assert.rejects(importing(path), { next });
    }
  });

  it('is named, but never imported by itself, if only its content is that of a backup', async () => {
    const named = {
      'MONDAY.SNAP': SNAPSHOT,
      'a.snap.crdownload': SNAPSHOT.subarray(0, -10),
      'a.snap.gz': gzipSync(SNAPSHOT),
      'a.snapshot': SNAPSHOT,
      sunday: SNAPSHOT,
    };
    const ahead = new Date(Date.now() + 3_600_000);
    const files = { ...named, 'notes.txt': Buffer.from('Notes'), 'b.snap': SNAPSHOT };
    for (const [name, bytes] of Object.entries(files))
      await utimes(await write(`backups/prod/${name}`, bytes), ahead, ahead);
    const ignored = await findIgnoredBackups({ ...cluster, backupFolder });
    assert.deepEqual(
      ignored.map(({ message }) => /([\w.]+) may be/.exec(message)?.[1]).sort(),
      Object.keys(named),
    );
    const { adopted } = await operations.cleanUpBackupFolder(
      { backupFolder, clusters: [cluster] },
      coreContext(),
    );
    assert.deepEqual(adopted, [join(backupFolder, 'prod', 'b.snap')]);
  });

  it('is imported on request under any name that is not cleaned up', async () => {
    const { manifest } = await importing(await write('a.bak', SNAPSHOT));
    assert.equal(manifest.format, 'consul');
    await assert.rejects(importing(await write('a.snap.partial', SNAPSHOT)), { next: /Rename/ });
  });

  it('stops counting as a backup once it is decrypted', async () => {
    const imported = await importing(
      await write('a.snap.gpg', await encryptBytes(await snapOf(NOMAD))),
    );
    await verify(imported.manifest.id);
    const [backup] = await openFolder().list('prod');
    assert.ok(backup !== undefined && !isUsableFile(backup));
    assert.equal(backupSheet(backup).verdict.title, 'Not a backup');
  });

  it('is damaged if it differs from its manifest', async () => {
    const { path, manifest } = await importing(await write('a.snap', SNAPSHOT));
    for (const bytes of [await snapOf(NOMAD), Buffer.from('text')]) {
      await writeFile(path, bytes);
      const { verification } = await operations.verify(fileOf(path), coreContext());
      assert.equal(verification.code, 'verify.storedSize');
    }
    assert.equal((await verify(manifest.id)).verification.result, 'damaged');
  });

  it('is damaged if it is a Consul snapshot that is cut off or changed near its start', async () => {
    for (let at = 0; at < 700; at++) {
      assert.equal(otherFileError(SNAPSHOT.subarray(0, at)), undefined, `cut at ${at}`);
      const changed = Buffer.from(SNAPSHOT);
      changed.writeUInt8(changed.readUInt8(at) ^ (1 << (at % 8)), at);
      assert.equal(otherFileError(changed), undefined, `changed at ${at}`);
    }
    const path = await write('a.snap', Buffer.concat([Buffer.of(0), SNAPSHOT.subarray(1)]));
    const { verification } = await operations.verify(fileOf(path), coreContext());
    assert.deepEqual([verification.result, verification.code], ['damaged', 'snapshot.badGzip']);
  });

  it('is refused as damaged if its OCB encryption is cut off', async () => {
    const config = {
      aeadProtect: true,
      preferredAEADAlgorithm: enums.aead.ocb,
      s2kIterationCountByte: 0,
    };
    const encrypted = await encryptWithOpenpgpJs(SNAPSHOT, config);
    const path = await write('a.snap.gpg', encrypted.subarray(0, -16));
    const { error } = await operations.verify(fileOf(path), coreContext());
    assert.deepEqual([error?.code, error?.category], ['openpgp.damaged', 'refused']);
  });

  it('asks for a newer version if it is a swarm backup in a newer format', async () => {
    const content = JSON.stringify({ format: 'cluster-backup/swarm', version: 99 });
    const path = await write('a.swarm.tar', await tarWith([{ name: 'manifest.json', content }]));
    await assert.rejects(operations.verify(fileOf(path), coreContext()), {
      code: 'snapshot.unknownFormat',
    });
    const { sheet } = await operations.inspect(fileOf(path), coreContext());
    assert.equal(sheet.verdict?.title, 'Made by a newer version');
  });

  it('is left alone by releases that read only version 1, if it is a compressed backup', async () => {
    const compressed = await swarmArchive({});
    const versions: number[] = [];
    for (const bytes of [compressed, await asVersion1(compressed), SNAPSHOT]) {
      versions.push(
        (await importing(await write(`${versions.length}.snap`, bytes))).manifest.version,
      );
    }
    // They skip a manifest whose version is above 1, and would take the archive itself for damaged.
    assert.deepEqual(versions, [2, 1, 1]);
  });

  it('asks for a newer version if one has added a part to a swarm backup', async () => {
    for (const [by, code] of [
      ['99.0.0', 'snapshot.unknownFormat'],
      ['0.0.9', 'snapshot.unexpectedMember'],
    ]) {
      const content = JSON.stringify({ ...manifestOf({}), by });
      const members = [
        { name: 'manifest.json', content },
        { name: 'plugins/a.json', content: '{}' },
      ];
      const path = await write('a.swarm.tar', await tarWith(members));
      assert.equal((await operations.inspect(fileOf(path), coreContext())).error?.code, code);
    }
  });

  it('is intact again after verify, if an earlier version took a new record for damage', async () => {
    const state = Buffer.concat([stateBin([kv('a', 'b')]), Buffer.of(60, 0xc1)]);
    const { id } = (await importing(await write('a.snap', await snapOf(state)))).manifest;
    const verification = {
      at: CREATED,
      by: '0.1.0',
      result: 'damaged',
      code: 'snapshot.badRecord',
    } as const;
    await openFolder().update(id, (manifest) => ({ ...manifest, verification }));
    await verify(id);
    const [backup] = await openFolder().list('prod');
    assert.ok(backup !== undefined && isUsableFile(backup));
    assert.match(JSON.stringify(backupSheet(backup).notices), /can't show .* Record 2/);
  });
});

function newerExport(): Buffer {
  return Buffer.from(JSON.stringify({ format: 'cluster-backup/marathon', version: 2 }));
}
