import { startNomad } from '../../programs/nomad/server';
import { entryFor } from '../../support/hashicorp/entry';
import { testLostObjects } from '../../support/lostObjects';

const SERVICES = ['web', 'api', 'db'];
const BATCHES = Array.from({ length: 12 }, (_, index) => `report-${index}`);

describe('A Nomad that has lost all jobs', () => {
  testLostObjects('objects/jobs', async () => {
    const nomad = await startNomad();
    const Tasks = [{ Name: 'main', Driver: 'exec', Config: { command: 'true' } }];
    const register = (ID: string, Type: string) =>
      nomad.api('POST', '/v1/jobs', { Job: { ID, Type, TaskGroups: [{ Name: 'main', Tasks }] } });
    const purge = (ids: string[]) =>
      Promise.all(ids.map((id) => nomad.api('DELETE', `/v1/job/${id}?purge=true`)));
    return {
      ...entryFor('nomad', nomad),
      stop: () => nomad.stop(),
      async fill() {
        for (const id of SERVICES) await register(id, 'service');
        for (const id of BATCHES) await register(id, 'batch');
      },
      expire: () => purge(BATCHES),
      wipe: () => purge(SERVICES),
    };
  });
});
