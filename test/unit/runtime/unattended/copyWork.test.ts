import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { createOperations } from '../../../../src/runtime/operations';
import { temporaryFolder } from '../../../programs/folders';
import { clock, writeBackup } from '../../backupFolder/fixtures';
import {
  type AgentWorkOptions,
  createAgentWork,
} from '../../../../src/runtime/unattended/agentWork';
import { memoryLog } from './fixtures';

describe('the agent, copying backups', () => {
  const error = (code: string) => ({ code, category: 'refused', message: code, next: '' });
  const copying = (codes: string[]) => {
    const reports = codes.map((code) => ({ to: '/mnt', ...(code && { error: error(code) }) }));
    const config = {
      name: 'prod',
      backupFolder: '/vault',
      encryption: 'none',
      policy: { copies: [{ to: '/mnt' }] },
    };
    const work = createAgentWork({
      configuration: { find: () => config },
      operations: { copyBackups: () => Promise.resolve(reports) },
      clock: { now: () => new Date() },
      log: memoryLog(),
    } as unknown as AgentWorkOptions);
    const cluster = { key: 'prod', name: 'prod' } as Parameters<typeof work.copy>[0];
    return work.copy(cluster, '/mnt', new AbortController().signal, () => undefined);
  };

  it('deletes no copy while the entry of the cluster cannot be read', async () => {
    const folder = await temporaryFolder('copy-work');
    try {
      const backupFolder = join(folder.path, 'backups');
      const to = join(folder.path, 'nas');
      const state = join(folder.path, 'state');
      await mkdir(to);
      const cluster = { key: 'prod', name: 'prod', policy: { manualCount: 1, copies: [{ to }] } };
      const work = createAgentWork({
        configuration: { find: () => ({ ...cluster, backupFolder, encryption: 'none' }) },
        operations: createOperations({ activities: state, state, by: 'a test', env: {} }),
        clock,
        log: memoryLog(),
      } as unknown as AgentWorkOptions);
      const copiesAfterBackup = async (more: object) => {
        const backups = openBackupFolder({ folder: backupFolder, clock });
        const { id, created } = (await writeBackup(backups)).manifest;
        const verification = { at: created, by: '0.1.0', result: 'ok' } as const;
        await backups.update(id, (manifest) => ({ ...manifest, verification }));
        await work.copy({ ...cluster, ...more }, to, new AbortController().signal, () => undefined);
        return (await readdir(join(to, 'prod'))).filter((name) => name.endsWith('.snap')).length;
      };
      assert.equal(await copiesAfterBackup({}), 1);
      assert.equal(await copiesAfterBackup({ problem: error('config.invalid') }), 2);
      assert.equal(await copiesAfterBackup({}), 1);
    } finally {
      await folder.remove();
    }
  });

  it('treats a location that is locked as not done yet, not as a failure', async () => {
    assert.equal(await copying(['']), true);
    assert.equal(await copying(['vault.locked']), false);
    await assert.rejects(copying(['copies.full']), { code: 'copies.full' });
  });
});
