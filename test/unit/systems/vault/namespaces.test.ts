import assert from 'node:assert/strict';
import type * as z from 'zod';
import { HttpStatusError } from '../../../../src/systems/shared/http/client';
import type { VaultClient } from '../../../../src/systems/vault/api/client';
import { KvMount } from '../../../../src/systems/vault/api/kv';
import { vaultErrors } from '../../../../src/systems/vault/errors';
import { readBack } from '../../../../src/systems/vault/rehearsal/readBack';

const { signal } = new AbortController();
const KV = { type: 'kv' };

/** Made up after OpenBao's vault/logical_system_namespaces.go. The namespace `team/closed` is sealed. */
const RESPONSES: Record<string, object> = {
  'sys/mounts': {},
  'sys/auth': {},
  'sys/namespaces?list=true': { keys: ['team/'] },
  'team/sys/mounts': { 'kv/': KV },
  'team/sys/auth': { 'token/': { type: 'ns_token' } },
  'team/sys/namespaces?list=true': { keys: ['closed/'] },
  'team/sys/internal/ui/mounts/kv/db': { ...KV, path: 'kv/' },
  'team/kv/?list=true': { keys: ['db'] },
  'team/kv/db': { password: 'one' },
};

const client = {
  get({ path }: { path: string }, schema: z.ZodType) {
    const data = RESPONSES[path.slice('/v1/'.length)];
    if (data !== undefined) return schema.parseAsync({ data });
    return Promise.reject(
      path.startsWith('/v1/team/closed/')
        ? vaultErrors.sealed({ message: 'The namespace is sealed.' })
        : vaultErrors.refused({
            message: path,
            cause: Object.assign(Object.create(HttpStatusError.prototype) as object, {
              status: 404,
            }),
          }),
    );
  },
} as unknown as VaultClient;

describe('The namespaces of a mock of OpenBao', () => {
  it('are read in a rehearsal, which names the sealed ones', async () => {
    const context = { signal, progress: () => undefined };
    const { restored, notes } = await readBack({ client, auditDevices: [] }, true, context);
    assert.deepEqual(restored, { mount: 1, 'auth method': 1, secret: 1, namespace: 1 });
    assert.match(notes.join(), /sealed or locked.*: team\/closed\/\./);
  });

  it('can start the name of a secret', async () => {
    const mount = await KvMount.find(client, 'team/kv/db', signal);
    assert.equal(mount?.path, 'team/kv/');
    assert.deepEqual((await mount.read('team/kv/db')).data, { password: 'one' });
    assert.equal(await KvMount.find(client, 'other/kv/db', signal), undefined);
  });
});
