import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { leaveDefects, takeDefects } from '../../../../src/backupFolder/copies/unnotifiedDefects';

describe('the defects that a run by hand leaves for the agent', () => {
  let folder: string;
  beforeEach(async () => (folder = await mkdtemp(join(tmpdir(), 'defects-'))));
  afterEach(() => rm(folder, { recursive: true, force: true }));

  it('are those that no later run finds, and are taken once', async () => {
    const repaired = { id: 'a', cause: 'missing', repaired: true } as const;
    const lasting = { id: 'b', cause: 'deleted', repaired: false } as const;
    const gone = { id: 'c', cause: 'missing', repaired: false, noSource: true } as const;
    await leaveDefects(folder, 'prod', { to: '/nas', defects: [repaired, lasting] });
    await leaveDefects(folder, 'prod', { to: '/nas', defects: [gone] });
    assert.deepEqual(await takeDefects(folder, 'test', '/nas'), []);
    assert.deepEqual(await takeDefects(folder, 'prod', '/nas'), [repaired, gone]);
    assert.deepEqual(await takeDefects(folder, 'prod', '/nas'), []);
  });
});
