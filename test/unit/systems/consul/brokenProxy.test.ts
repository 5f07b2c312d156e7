import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createConsulAdapter } from '../../../../src/systems/consul/adapter';
import { consulCluster, testContext } from '../shared/context';

describe('A Consul whose requests all fail', () => {
  it('is reported with the status of its response', async () => {
    const server = createServer((_, response) => response.writeHead(500).end('junk'));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const adapter = createConsulAdapter(consulCluster({ address }), {});
    try {
      const { reason = '' } = await adapter.status(testContext());
      assert.match(reason, /^The request for the leader failed: .*500/);
    } finally {
      await adapter.close();
      server.close();
      server.closeAllConnections();
    }
  });
});
