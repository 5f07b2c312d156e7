import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import type { RunContext } from '../../../../../src/core/ports';
import type { ConsulClient } from '../../../../../src/systems/consul/api/client';
import { sendRestore } from '../../../../../src/systems/consul/restore/restoreSnapshot';
import { HttpStatusError } from '../../../../../src/systems/shared/http/client';

describe('A Consul restore after Vault has lost the root of the CA', () => {
  it('says to restore Vault, or to use new paths', async () => {
    const text = 'stored CA root "a" is not the active root (b)';
    const client = {
      target: { where: 'Consul' },
      sendSnapshot: () => Promise.reject(new HttpStatusError(500, {}, text)),
      serverMessageOf: () => text,
    } as unknown as ConsulClient;
    const context = {
      signal: new AbortController().signal,
      progress: () => undefined,
      clock: { now: () => new Date() },
    } as unknown as RunContext;
    await assert.rejects(sendRestore(client, Readable.from([]), 0, context), {
      code: 'core.checkAfterRestore',
      next: /restore Vault.*new RootPKIPath/,
    });
  });
});
