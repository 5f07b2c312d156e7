import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createConsulAdapter } from '../../../../../src/systems/consul/adapter';
import { consulCluster, testContext } from '../../../../unit/systems/shared/context';

describe('A Consul that accepts requests but never responds', () => {
  it('gets one request, and is reported as timed out instead of leaderless', async () => {
    let asked = 0;
    const server = createServer(() => (asked += 1));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const adapter = createConsulAdapter(consulCluster({ address, timeouts: { headers: 1 } }), {});
    try {
      await assert.rejects(adapter.status(testContext()), { code: 'http.timeout' });
      assert.equal(asked, 1);
    } finally {
      await adapter.close();
      server.close();
      server.closeAllConnections();
    }
  });
});
