import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createOperations } from '../../../../src/runtime/operations';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { leaveDefects, takeDefects } from '../../../../src/backupFolder/copies/unnotifiedDefects';
import { clock, writeBackup } from '../../backupFolder/fixtures';
import { coreContext } from '../../core/mocks';

describe('the defects that a run by hand leaves for the agent', () => {
  let folder: string;
  beforeEach(async () => (folder = await mkdtemp(join(tmpdir(), 'defects-'))));
  afterEach(() => rm(folder, { recursive: true, force: true }));

  it('add up, and are taken once', async () => {
    const repaired = { id: 'a', cause: 'missing', repaired: true } as const;
    const gone = { id: 'c', cause: 'missing', repaired: false, noSource: true } as const;
    await leaveDefects(folder, 'prod', { to: '/nas', defects: [repaired] });
    await leaveDefects(folder, 'prod', { to: '/nas', defects: [gone] });
    assert.deepEqual(await takeDefects(folder, 'test', '/nas'), []);
    assert.deepEqual(await takeDefects(folder, 'prod', '/nas'), [repaired, gone]);
    assert.deepEqual(await takeDefects(folder, 'prod', '/nas'), []);
  });

  it('come from verifying and copying, unless these are scheduled', async () => {
    const backupFolder = join(folder, 'backups');
    const to = join(folder, 'nas');
    const { manifest } = await writeBackup(openBackupFolder({ folder: backupFolder, clock }));
    const state = join(folder, 'state');
    const operations = createOperations({ activities: state, state, by: 'a test', env: {} });
    const cluster = { backupFolder, cluster: 'prod' };
    const copy = (scheduled: boolean) =>
      operations.copyBackups(
        { ...cluster, targets: [{ to }], policy: {}, encryption: 'none', scheduled },
        coreContext(),
      );
    const lose = () => rm(join(to, 'prod'), { recursive: true });
    const take = () => takeDefects(backupFolder, 'prod', to);
    const missing = { id: manifest.id, cause: 'missing' };
    await mkdir(to);
    await copy(false);
    await lose();
    await operations.verifyCopies({ ...cluster, to }, coreContext());
    assert.deepEqual(await take(), [{ ...missing, repaired: false }]);
    await copy(false);
    assert.deepEqual(await take(), [{ ...missing, repaired: true }]);
    await lose();
    await copy(true);
    assert.deepEqual(await take(), []);
  });
});
