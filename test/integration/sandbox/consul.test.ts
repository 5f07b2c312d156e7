import assert from 'node:assert/strict';
import { startConsul } from '../../programs/consul/server';
import { httpRequest } from '../../programs/http';
import { startConsulMock } from '../../mocks/consul/server';
import { sampleKeys, seed } from '../../sandbox/seed';

describe('The mock for Consul', function () {
  this.timeout(180_000);

  it('makes snapshots that a real Consul restores, and restores those of a real Consul', async () => {
    const consul = await startConsul();
    const mockServer = await startConsulMock();
    const put = async (address: string, path: string, body: string | Buffer): Promise<void> => {
      const reply = await httpRequest(`${address}${path}`, { method: 'PUT', body });
      assert.equal(reply.status, 200, `${path}: ${reply.body.toString()}`);
    };
    const get = async (address: string, path: string): Promise<Buffer> =>
      (await httpRequest(`${address}${path}`)).body;
    const keysOf = async (address: string): Promise<unknown> =>
      JSON.parse((await get(address, '/v1/kv/?keys')).toString());
    try {
      const expected = [...sampleKeys().keys()].sort();
      await seed((path, body) => put(mockServer.address, path, body));
      assert.deepEqual(await keysOf(mockServer.address), expected);

      await put(consul.address, '/v1/snapshot', await get(mockServer.address, '/v1/snapshot'));
      assert.deepEqual(await keysOf(consul.address), expected);
      const web = await get(consul.address, '/v1/catalog/service/web');
      assert.equal((JSON.parse(web.toString()) as unknown[]).length, 2);

      const real = await get(consul.address, '/v1/snapshot');
      await put(mockServer.address, '/v1/kv/added-later', 'x');
      await put(mockServer.address, '/v1/snapshot', real);
      assert.deepEqual(await keysOf(mockServer.address), expected);

      const damaged = Buffer.from(real.subarray(0, real.length - 20));
      const refused = await httpRequest(`${mockServer.address}/v1/snapshot`, {
        method: 'PUT',
        body: damaged,
      });
      assert.equal(refused.status, 500);
    } finally {
      await mockServer.stop();
      await consul.stop();
    }
  });
});
