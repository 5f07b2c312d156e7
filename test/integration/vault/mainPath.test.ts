import { startVault, vaultVersions } from '../../programs/vault/server';
import { roundTrip } from '../../support/hashicorp/roundTrip';

const SECRET = '/v1/shop/data/database';

for (const version of ['oldest', 'newest'] as const) {
  describe(`Vault ${vaultVersions[version]} with three servers and TLS @repeatable`, () => {
    roundTrip({
      system: 'vault',
      start: async () => {
        const listener = { tls_require_and_verify_client_cert: true };
        const vault = await startVault({
          version,
          servers: 3,
          tls: true,
          shares: 3,
          threshold: 2,
          listener,
        });
        await vault.api('POST', '/v1/sys/mounts/shop', { type: 'kv-v2' });
        return vault;
      },
      snapshotCommand: ['operator', 'raft', 'snapshot'],
      write: (vault, value) => vault.api('PUT', SECRET, { data: { value } }),
      read: async (vault, server) => {
        const { data } = await vault.api<{ data: { data: { value: string } } }>(
          'GET',
          SECRET,
          undefined,
          { server },
        );
        return data.data.value;
      },
    });
  });
}
