import assert from 'node:assert/strict';
import { nomadVersions, startNomad } from '../../programs/nomad/server';
import { roundTrip } from '../../support/hashicorp/roundTrip';

for (const version of ['beforeVariables', 'newest'] as const) {
  describe(`Nomad ${nomadVersions[version]} with three servers, TLS and ACLs @repeatable`, () => {
    roundTrip({
      system: 'nomad',
      start: () => startNomad({ version, servers: 3, tls: true }),
      snapshotCommand: ['operator', 'snapshot'],
      write: async (nomad, value) => {
        const Tasks = [{ Name: 'web', Driver: 'exec', Config: { command: 'true' } }];
        const Job = {
          ID: 'shop',
          Datacenters: ['dc1'],
          Meta: { value },
          TaskGroups: [{ Name: 'web', Tasks }],
        };
        if (version === 'newest') await nomad.api('PUT', '/v1/var/shop', { Items: { value } });
        return nomad.api('POST', '/v1/jobs', { Job });
      },
      read: async (nomad, server) => {
        const get = async (path: string, field: string) =>
          (
            await nomad.api<Record<string, { value: string }>>('GET', `${path}?stale`, undefined, {
              server,
            })
          )[field]?.value;
        const value = await get('/v1/job/shop', 'Meta');
        if (version === 'newest') assert.equal(await get('/v1/var/shop', 'Items'), value);
        return value ?? '';
      },
    });
  });
}
