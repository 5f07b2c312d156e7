import { dirname } from 'node:path';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { startVault } from '../../programs/vault/server';
import { entryFor } from '../../support/hashicorp/entry';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import { choosing, type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';

async function start(): Promise<Subject> {
  const vault = await startVault();
  await vault.api('POST', '/v1/sys/mounts/shop', { type: 'kv-v2' });
  await vault.until('the mount', () => vault.api('GET', '/v1/shop/config'));
  const proxy = await startStepProxy(vault.address);
  const { entry, env } = entryFor('vault', vault);
  const PATH = `${dirname(vault.program)}:${process.env['PATH']}`;
  return {
    entry: { ...entry, address: proxy.address },
    env: { ...env, PATH, KEYS: vault.keys.join('\n') },
    proxy,
    async read(name) {
      const { status, body } = await vault.request('GET', `/v1/shop/data/${name}`);
      if (status === 404) return undefined;
      return textAt(JSON.parse(body.toString()), 'data', 'data', 'value');
    },
    write: (name, value) => vault.api('PUT', `/v1/shop/data/${name}`, { data: { value } }),
    remove: (name) => vault.api('DELETE', `/v1/shop/metadata/${name}`),
    stop: vault.stop,
  };
}

describe('A restore of Vault’s secrets', () => {
  killedRestores(start, {
    replaces: 'objects',
    args: choosing((name) => `secret/shop/${name}`),
    wayOutArgs: ['--keys-env', 'KEYS'],
    saves: /^GET \/v1\/sys\/storage\/raft\/snapshot/,
    writes: /^(PUT|POST) \/v1\/shop\/data\//,
    acknowledgement: '{"data":{"version":99}}',
    keepsCreated: true,
    sample: ['repair --finish', 'repair --go-back'],
  });
});
