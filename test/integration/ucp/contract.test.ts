import { createUcpAdapter } from '../../../src/systems/ucp/adapter';
import { ucp } from '../../../src/systems/ucp/definition';
import type { RunningEngine } from '../../programs/docker/engine';
import { formatById } from '../../../src/systems/formats';
import { adapterContract } from '../../contract/adapter';
import { UcpFixture } from './fixture';
import { sharedSwarm } from '../swarm/support/sharedSwarm';
import { wipeEngine } from '../swarm/support/swarmFixture';

describe('UCP and MKE', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: UcpFixture;

  before(async () => {
    engine = await sharedSwarm('manager1');
    site = await UcpFixture.make(engine);
    await site.install('3.1.16');
  });
  after(async () => {
    await site.remove();
    await wipeEngine(engine);
  });

  const at = (fields: Record<string, unknown>) =>
    createUcpAdapter(site.connected(fields), {}, { state: site.state });

  adapterContract(ucp, () => ({
    adapter: () => at({}),
    unreachable: () => at({ host: 'unix:///nonexistent/docker.sock' }),
    secrets: [],
    check: async (bytes) => {
      const checker = (await formatById('ucp')).checker();
      await checker.push(bytes);
      return checker.finish();
    },
  }));
});
