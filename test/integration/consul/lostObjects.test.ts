import { startConsul } from '../../programs/consul/server';
import { testLostObjects } from '../../support/lostObjects';
import { requestOk } from './support';

describe('A small Consul that has lost all keys', () => {
  testLostObjects('objects/keys', async () => {
    const consul = await startConsul({});
    const put = (path: string, body: unknown = {}) => requestOk(consul, 'PUT', `/v1/${path}`, body);
    const { ID: session } = (await put('session/create', { Behavior: 'delete' })) as { ID: string };
    return {
      entry: { system: 'consul', address: consul.address },
      stop: () => consul.stop(),
      async fill() {
        for (let key = 0; key < 3; key++) await put(`kv/app/${key}`);
        for (let key = 0; key < 20; key++) await put(`kv/locks/${key}?acquire=${session}`);
      },
      expire: () => put(`session/destroy/${session}`),
      wipe: () => requestOk(consul, 'DELETE', '/v1/kv/?recurse'),
    };
  });
});
