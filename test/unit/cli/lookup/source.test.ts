import assert from 'node:assert/strict';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backupsOf } from '../../../../src/core/backups/backup';
import { selectBackup } from '../../../../src/cli/lookup/folderBackups';
import type { BackupFile } from '../../../../src/core/model/model';
import {
  backup,
  type CliScenario,
  cluster,
  ID,
  manifest,
  OTHER_ID,
  paramsOfCall,
  report,
  run,
} from '../mocks';
import { requireUnixFeature } from '../../../support/platform';

const verified = {
  verify: () =>
    Promise.resolve({
      verification: { at: '2026-11-21T12:00:00.000Z', by: '0.1.0', result: 'ok' as const },
      report,
      encryption: { kind: 'none' as const, keyIds: [] },
      storedSha256: 'a'.repeat(64),
      storedBytes: 36_434,
    }),
  cleanUpBackupFolder: () => Promise.resolve({ adopted: [], removed: [] }),
};

const PREVIOUS_ID = '01M7ZEAAAAPPPPPPPPPPPPPPPP';

describe('BACKUP on the command line', () => {
  const backups = [
    backup({ previousIds: [PREVIOUS_ID] }),
    backup({ id: OTHER_ID, file: 'other.snap', created: '2026-11-19T12:00:00.000Z' }),
  ];
  const lists = [{ cluster: cluster(), backups: backupsOf(backups), vanished: [], unknown: [] }];
  const ids = (text: string) => {
    const found = selectBackup({ terminal: { cwd: '/vault/prod' } }, lists, text);
    return found === undefined ? [] : [found.stored.id];
  };

  it('may be an ID or a file name that the backup had before it was re-encrypted', async () => {
    for (const text of [PREVIOUS_ID, 'pppppp', 'prod-20261120T120000Z-a-label-pppppp.snap']) {
      const { out, err } = await run(['show', text], { backups });
      assert.match(out, new RegExp(`${ID}[^]*Other ID +${PREVIOUS_ID}`), err);
    }
  });

  it('is an ID, a file name, a path, or at least 6 characters from either end of an ID', () => {
    assert.deepEqual(ids(ID), [ID]);
    assert.deepEqual(ids(ID.toLowerCase()), [ID]);
    assert.deepEqual(ids('prod-20261120T120000Z-eaya38.snap'), [ID]);
    assert.deepEqual(ids('/vault/prod/prod-20261120T120000Z-eaya38.snap'), [ID]);
    assert.deepEqual(ids('./other.snap'), [OTHER_ID]);
    assert.deepEqual(ids('eaya38'), [ID]);
    assert.deepEqual(ids('…EAYA38'), [ID]);
    assert.deepEqual(ids('01M7ZEBK3'), [ID]);
    assert.deepEqual(ids('aya38'), []);
    assert.deepEqual(ids('7ZEBK3TD'), []);
    assert.deepEqual(ids(''), []);
  });

  it('names every candidate if it is ambiguous', async () => {
    const outcome = await run(['show', '01M7ZEBK'], { backups });
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /\[cli\.ambiguousBackup\]/);
    for (const id of [ID, OTHER_ID]) assert.ok(outcome.err.includes(id));
  });

  it('is reported as unknown if no backup matches', async () => {
    const outcome = await run(['show', 'nothing'], {});
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /\[core\.unknownBackup\]/);
  });
});

describe('FILE|BACKUP on the command line', () => {
  let folder: string;
  let kept: BackupFile;
  beforeEach(async () => {
    folder = await realpath(await mkdtemp(join(tmpdir(), 'cluster-backup-cli-')));
    const m = manifest();
    kept = { manifest: m, path: join(folder, 'vault', 'prod', m.file), state: 'present' };
    await mkdir(join(folder, 'vault', 'prod'), { recursive: true });
    await writeFile(kept.path, 'bytes');
  });
  afterEach(() => rm(folder, { recursive: true }));

  const sourceOf = async (text: string, world: CliScenario = {}) => {
    const outcome = await run(['verify', text], {
      config: { clusters: [cluster({ backupFolder: join(folder, 'vault') })] },
      backups: [kept],
      operations: verified,
      cwd: folder,
      ...world,
    });
    const question = paramsOfCall(outcome, 'verify') as { source: unknown } | undefined;
    return { source: question?.source, err: outcome.err };
  };
  const means = async (text: string, expected: unknown, world: CliScenario = {}) =>
    assert.deepEqual((await sourceOf(text, world)).source, expected);
  const isRefused = async (text: string, code: string, world: CliScenario = {}) => {
    const { source, err } = await sourceOf(text, world);
    assert.equal(source, undefined);
    assert.ok(err.includes(`[${code}]`), err);
  };
  const asBackup = () => ({ kind: 'backup', backupFolder: join(folder, 'vault'), id: ID });

  it('is a file if such a file exists, and a backup otherwise', async () => {
    await writeFile(join(folder, 'x.snap'), 'x');
    const file = { kind: 'file', path: join(folder, 'x.snap') };
    await means('./x.snap', file);
    await means(join(folder, 'x.snap'), file);
    await means('x.snap', file);
    await means('eaya38', asBackup());
    await means(kept.manifest.file, asBackup());
  });

  it('is the backup if the path leads to one, also through a link', async () => {
    await means(kept.path, asBackup());
    requireUnixFeature('symbolic links');
    await symlink(kept.path, join(folder, kept.manifest.file));
    await means(`./${kept.manifest.file}`, asBackup());
    await means(kept.manifest.file, asBackup());
  });

  it('is refused if a file in the current folder has the name of a backup', async () => {
    for (const name of [kept.manifest.file, 'eaya38', ID]) {
      await writeFile(join(folder, name), 'planted');
      await isRefused(name, 'cli.ambiguousSource');
      await means(`./${name}`, { kind: 'file', path: join(folder, name) });
    }
  });

  it('may be a file without any configuration', async () => {
    await writeFile(join(folder, 'x.snap'), 'x');
    const file = { kind: 'file', path: join(folder, 'x.snap') };
    await means('x.snap', file, { noConfig: true });
    await means('./x.snap', file, { noConfig: true });
    await isRefused('y.snap', 'cli.noConfiguration', { noConfig: true });
  });

  it('is refused if it is a folder or does not exist', async () => {
    await isRefused('./vault', 'config.unreadable');
    await isRefused('nothing.snap', 'config.unreadable');
  });
});
