import { startConsul, type RunningConsul } from '../../programs/consul/server';
import { itIsSafeWithDefaults, PLANTED_SECRET } from '../../support/safeDefaults';

describe('Consul with default settings', () => {
  let consul: RunningConsul;

  const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });

  before(async () => {
    consul = await startConsul();
    await put('shop/database', `postgres://shop:${PLANTED_SECRET}@db.internal/shop`);
    for (let number = 0; number < 30; number++) await put(`shop/prices/${number}`, `${number}.99`);
  });
  after(() => consul.stop());

  itIsSafeWithDefaults(() => ({
    entry: { system: 'consul', address: consul.address },
    addData: async () => {
      await put('shop/mail', JSON.stringify({ host: 'mail.internal', password: PLANTED_SECRET }));
    },
    readData: async () => (await consul.request('GET', '/v1/kv/?recurse')).body.toString(),
    loseData: async () => {
      await consul.request('DELETE', '/v1/kv/?recurse');
    },
  }));
});
