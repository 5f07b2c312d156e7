import { randomBytes } from 'node:crypto';
import { consul as definition } from '../../../src/systems/consul/definition';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { freePorts } from '../../programs/ports';
import { formatById } from '../../../src/systems/formats';
import { adapterContract } from '../../contract/adapter';
import { MASTER_TOKEN, adapterFor, requestOk } from './support';

describe('Consul: the adapter contract', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let nowhere: number | undefined;
  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    [nowhere] = await freePorts(1);
    // Enough data that the backup can be cancelled before it finishes.
    for (let i = 0; i < 8; i++)
      await requestOk(consul, 'PUT', `/v1/kv/large/${i}`, randomBytes(500_000));
  });
  after(() => consul.stop());

  adapterContract(definition, () => ({
    adapter: () => adapterFor({ address: consul.address }, MASTER_TOKEN),
    unreachable: () => adapterFor({ address: `127.0.0.1:${nowhere ?? 1}` }, MASTER_TOKEN),
    secrets: [MASTER_TOKEN],
    check: async (bytes) => {
      const checker = (await formatById('consul')).checker();
      await checker.push(bytes);
      return checker.finish();
    },
  }));
});
