import { startVault } from '../../programs/vault/server';
import { entryFor } from '../../support/hashicorp/entry';
import { testLostObjects } from '../../support/lostObjects';

describe('A Vault that has lost all secrets', () => {
  testLostObjects('objects/secrets', async () => {
    const vault = await startVault({});
    return {
      ...entryFor('vault', vault),
      stop: () => vault.stop(),
      async fill() {
        await vault.api('POST', '/v1/sys/mounts/shop', { type: 'kv' });
        for (let key = 0; key < 12; key++) await vault.api('PUT', `/v1/shop/${key}`, { key });
        await vault.api('POST', '/v1/sys/mounts/pki', { type: 'pki' });
        const root = { common_name: 'example.com', key_type: 'ec', ttl: '1h' };
        await vault.api('POST', '/v1/pki/root/generate/internal', root);
        await vault.api('POST', '/v1/pki/roles/web', { allow_any_name: true, key_type: 'ec' });
        for (let issued = 0; issued < 60; issued++)
          await vault.api('POST', '/v1/pki/issue/web', { common_name: 'web', ttl: '1s' });
      },
      expire: () =>
        vault.until('the certificates to be deleted', async () => {
          await vault.api('POST', '/v1/pki/tidy', { tidy_cert_store: true, safety_buffer: '1s' });
          const { data } = await vault.api<{ data: { keys: string[] } }>(
            'GET',
            '/v1/pki/certs?list=true',
          );
          return data.keys.length === 1 || undefined;
        }),
      async wipe() {
        await vault.api('DELETE', '/v1/sys/mounts/shop');
        await vault.api('DELETE', '/v1/sys/mounts/pki');
      },
    };
  });
});
