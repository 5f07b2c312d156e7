import assert from 'node:assert/strict';
import { vault as definition } from '../../../src/systems/vault/definition';
import { type AdapterSubject, adapterContract } from '../../contract/adapter';
import { type RunningVault, startVault } from '../../programs/vault/server';
import { contractSubject } from '../../support/hashicorp/contract';
import { fillVault } from '../../support/hashicorp/fill';
import type { TrialSubject } from '../../support/results/trialSite';
import { changeAfterPlanTrial } from '../../support/results/trials';

describe('Vault: the adapter contract', () => {
  let vault: RunningVault | undefined;
  let subject: AdapterSubject;
  before(async () => {
    vault = await startVault();
    // Enough data that the backup can be cancelled before it finishes.
    await fillVault(vault, 2);
    subject = await contractSubject(definition, vault);
  });
  after(() => vault?.stop());

  adapterContract(definition, () => subject, { hasCounts: false, codePrefix: 'hashicorpVault' });

  const server = () => vault ?? assert.fail();
  const policies: TrialSubject = {
    definition,
    address: () => server().address,
    fields: (address) => ({ address, token: { env: 'TOKEN' } }),
    secrets: () => ({ TOKEN: server().token }),
    pathOf: (name) => `sys/policy/${name}`,
    write: (name, value) => server().api('PUT', `/v1/sys/policy/${name}`, { policy: `#${value}` }),
    read: async (name) =>
      (await server().api<{ rules: string }>('GET', `/v1/sys/policy/${name}`)).rules.slice(1),
  };
  changeAfterPlanTrial(policies, { isWhole: true });
});
