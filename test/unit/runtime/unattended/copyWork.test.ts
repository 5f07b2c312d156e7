import assert from 'node:assert/strict';
import { createAgentWork } from '../../../../src/runtime/unattended/agentWork';
import type { AgentWorkOptions } from '../../../../src/runtime/unattended/agentWork';
import { memoryLog } from './fixtures';

describe('the agent, copying backups', () => {
  const error = (code: string) => ({ code, category: 'refused', message: code, next: '' });
  const copying = (codes: string[]) => {
    const reports = codes.map((code) => ({ to: '/mnt', ...(code && { error: error(code) }) }));
    const config = { name: 'prod', backupFolder: '/vault', policy: { copies: [{ to: '/mnt' }] } };
    const work = createAgentWork({
      configuration: { find: () => config },
      operations: { copyBackups: () => Promise.resolve(reports) },
      clock: { now: () => new Date() },
      log: memoryLog(),
    } as unknown as AgentWorkOptions);
    const cluster = { key: 'prod', name: 'prod' } as Parameters<typeof work.copy>[0];
    return work.copy(cluster, '/mnt', new AbortController().signal, () => undefined);
  };

  it('treats a location that is locked as not done yet, not as a failure', async () => {
    assert.equal(await copying(['']), true);
    assert.equal(await copying(['vault.locked']), false);
    await assert.rejects(copying(['copies.full']), { code: 'copies.full' });
  });
});
