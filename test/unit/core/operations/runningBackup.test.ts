import assert from 'node:assert/strict';
import { lockAfterBackup } from '../../../../src/core/operations/runningBackup';
import { backupFolderErrors } from '../../../../src/host/fs/errors';

describe('Waiting for a running backup', () => {
  const taken = { signal: new AbortController().signal, release: () => Promise.resolve() };
  const context = { signal: taken.signal, progress: () => undefined, onWait: () => undefined };

  /** Each attempt meets the next of these purposes, and then a free lock. */
  const lockAfter = (...purposes: (string | undefined)[]) =>
    lockAfterBackup(() => {
      if (purposes.length === 0) return Promise.resolve(taken);
      const purpose = purposes.shift();
      const cause = purpose && { purpose, host: 'web1', pid: 1, since: '2026-01-01T00:00:00Z' };
      return Promise.reject(backupFolderErrors.locked({ message: 'In use.', cause }));
    }, context);

  it('outlasts the moment in which a released lock has no holder, and the prune', async () => {
    assert.equal(await lockAfter('backup', undefined, 'prune'), taken);
  });

  it('ends if a restore gets the lock first', async () => {
    await assert.rejects(lockAfter('backup', 'restore'), { code: 'vault.locked' });
  });
});
