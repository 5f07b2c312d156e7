import assert from 'node:assert/strict';
import { nomad as definition } from '../../../src/systems/nomad/definition';
import { type AdapterSubject, adapterContract } from '../../contract/adapter';
import { type RunningNomad, startNomad } from '../../programs/nomad/server';
import { contractSubject } from '../../support/hashicorp/contract';
import { fillNomad } from '../../support/hashicorp/fill';
import type { TrialSubject } from '../../support/results/trialSite';
import { changeAfterPlanTrial, lostResponseTrial } from '../../support/results/trials';

describe('Nomad: the adapter contract', () => {
  let nomad: RunningNomad | undefined;
  let subject: AdapterSubject;
  before(async () => {
    nomad = await startNomad();
    // Enough data that the backup can be cancelled before it finishes.
    await fillNomad(nomad, 2);
    subject = await contractSubject(definition, nomad);
  });
  after(() => nomad?.stop());

  adapterContract(definition, () => subject);

  const server = () => nomad ?? assert.fail();
  const policies: TrialSubject = {
    definition,
    address: () => server().address,
    fields: (address) => ({ address, token: { env: 'TOKEN' } }),
    secrets: () => ({ TOKEN: server().token }),
    pathOf: (name) => `policy/${name}`,
    write: (Name, Description) =>
      server().api('PUT', `/v1/acl/policy/${Name}`, {
        Name,
        Description,
        Rules: 'node { policy = "read" }',
      }),
    read: async (name) =>
      (await server().api<{ Description: string }>('GET', `/v1/acl/policy/${name}`)).Description,
  };
  changeAfterPlanTrial(policies);
  lostResponseTrial(policies);
  changeAfterPlanTrial(policies, { isWhole: true });
});
