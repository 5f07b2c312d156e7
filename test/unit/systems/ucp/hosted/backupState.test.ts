import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  type ApiBackup,
  apiBackupsSchema,
  createdSchema,
  ucpErrorText,
} from '../../../../../src/systems/ucp/api/apiSchemas';
import {
  toHostedBackup,
  fileLocationOf,
  ucpBackupStateOf,
} from '../../../../../src/systems/ucp/hosted/backupState';
import { uniqueFileName } from '../../../../../src/systems/ucp/hosted/createBackup';
import { extractSingleFile } from '../../../../../src/archives/tar/singleFile';
import { tarWith } from '../../../../support/snapshots/swarm';

const WIRE = {
  id: '1',
  encrypted: true,
  fileName: 'a.tar',
  logFileName: '',
  backupPath: '/backups',
  backupState: 'IN_PROGRESS',
  nodeLocation: 'manager1',
  shortError: '',
  created_at: '2026-11-21T12:00:00.123456789Z',
  completed_at: '0001-01-01T00:00:00Z',
};
const read = (wire: unknown): ApiBackup => {
  const [backup] = apiBackupsSchema.parse([wire]);
  assert.ok(backup !== undefined);
  return backup;
};

describe('a backup as the UCP API reports it', () => {
  it('is parsed with any spelling of its field names, and year 1 means no time', () => {
    const backup = read(WIRE);
    assert.equal(backup.created, '2026-11-21T12:00:00.123Z');
    assert.equal(backup.completed, undefined);
    const other = read({ ID: '1', file_name: 'a.tar', BackupState: 'SUCCESS', createdAt: 'soon' });
    assert.equal(other.fileName, 'a.tar');
    assert.equal(ucpBackupStateOf(other), 'ready');
    assert.equal(other.created, undefined);
    assert.deepEqual(apiBackupsSchema.parse(null), []);
    assert.ok(!apiBackupsSchema.safeParse([{ fileName: 'a' }]).success);
    assert.equal(createdSchema.parse({ backupId: 'x' }), 'x');
    assert.equal(createdSchema.parse({ backup_id: 'x' }), 'x');
    assert.equal(createdSchema.parse({ ok: true }), undefined);
    assert.equal(
      ucpErrorText('{"errors":[{"message":"a","detail":"b"},{"message":"c"}]}'),
      'a: b; c',
    );
    assert.equal(ucpErrorText('no JSON'), undefined);
  });

  it('is converted to the format that all platforms share', () => {
    const told = toHostedBackup(read(WIRE), 'It is not finished.');
    assert.equal(told.state, 'inProgress');
    assert.equal(told.where, 'manager1:/backups');
    assert.equal(told.finished, undefined);
    assert.equal(toHostedBackup(read({ ...WIRE, backupState: 'NEW' }), '').state, 'unknown');
  });

  it('has a file location only if its path is safe', () => {
    const place = (more: object) => fileLocationOf(read({ ...WIRE, ...more }));
    assert.deepEqual(place({}), { folder: '/backups', name: 'a.tar' });
    assert.deepEqual(place({ backupPath: '/backups/' }), { folder: '/backups', name: 'a.tar' });
    assert.deepEqual(place({ backupPath: '/b/a.tar' }), { folder: '/b', name: 'a.tar' });
    for (const more of [
      { backupPath: '' },
      { backupPath: 'backups' },
      { fileName: '' },
      { fileName: '../a.tar' },
      { fileName: '..' },
      { fileName: '/etc/shadow' },
      { fileName: 'a\0b' },
      { backupPath: '/backups/../etc' },
    ]) {
      assert.equal(place(more), undefined, JSON.stringify(more));
    }
  });

  it('gets a file name that is not used yet', () => {
    const now = new Date('2026-11-21T12:00:00.500Z');
    const name = (taken: string[], label?: string) => uniqueFileName('prod', now, label, taken);
    assert.equal(name([]), 'prod-20261121T120000Z.tar');
    assert.equal(name([], 'abc'), 'prod-20261121T120000Z-abc.tar');
    const taken = ['PROD-20261121T120000Z.tar', 'prod-20261121T120000Z-2.tar'];
    assert.equal(name(taken), 'prod-20261121T120000Z-3.tar');
  });
});

describe('the single file in a tar', () => {
  const pieces = (bytes: Buffer, size: number) =>
    Readable.from(
      (function* () {
        for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
      })(),
    );

  it('is extracted unchanged with its size and first bytes, however the tar is split', async () => {
    const content = 'what is in it\n'.repeat(1000);
    const tar = await tarWith([{ name: 'a.tar', content }]);
    for (const size of [1, 511, 512, 513, 70_000]) {
      const file = await extractSingleFile(pieces(tar, size), 'The tar');
      assert.equal(file.size, content.length);
      assert.ok(file.head.length > 0 && content.startsWith(file.head.toString()));
      assert.equal((await buffer(file.stream)).toString(), content);
    }
    const empty = await extractSingleFile(
      pieces(await tarWith([{ name: 'a.tar', content: '' }]), 512),
      'The tar',
    );
    assert.equal(empty.size, 0);
    assert.equal((await buffer(empty.stream)).length, 0);
  });

  it('is refused if the tar has no file, several, another entry type, or is truncated', async () => {
    const code = async (bytes: Buffer): Promise<unknown> => {
      try {
        await buffer((await extractSingleFile(pieces(bytes, 1000), 'The tar')).stream);
        return undefined;
      } catch (error) {
        return (error as { code?: unknown }).code;
      }
    };
    const one = { name: 'a', content: 'x'.repeat(5000) };
    const whole = await tarWith([one]);
    assert.equal(await code(whole), undefined);
    assert.equal(await code(await tarWith([one, one])), 'snapshot.unexpectedMember');
    const folder = await tarWith([{ name: 'a/', type: 'directory' }]);
    assert.equal(await code(folder), 'snapshot.unexpectedMember');
    assert.equal(await code(await tarWith([])), 'snapshot.unexpectedMember');
    assert.equal(await code(whole.subarray(0, 3000)), 'snapshot.truncated');
    assert.equal(await code(Buffer.from('no tar at all'.repeat(100))), 'snapshot.badTar');
  });

  it('destroys the tar stream when its own stream is destroyed', async () => {
    const tar = await tarWith([{ name: 'a', content: 'x'.repeat(5_000_000) }]);
    const source = pieces(tar, 10_000);
    const { stream } = await extractSingleFile(source, 'The tar');
    stream.destroy();
    await new Promise((resolve) => source.once('close', resolve));
    assert.ok(source.destroyed);
  });
});
