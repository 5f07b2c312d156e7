import { startConsul } from '../../programs/consul/server';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import type { Name, Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';
import { requestOk } from './support';

/** `first` is the folder's own key, which must not select the keys in the folder. */
const KEYS: Partial<Record<Name, string>> = { first: 'app/', other: 'other' };
const pathOf = (name: Name) => `/v1/kv/${KEYS[name] ?? `app/${name}`}`;

const WRITTEN = { Key: 'app/second', Value: null, Flags: 0, ModifyIndex: 1 };

async function start(): Promise<Subject> {
  const consul = await startConsul();
  await consul.waitForOwnNode();
  const proxy = await startStepProxy(consul.address);
  return {
    entry: { system: 'consul', address: proxy.address, encryption: 'none' },
    proxy,
    async read(name) {
      const response = await fetch(`${consul.address}${pathOf(name)}?raw&consistent`);
      const value = await response.text();
      return response.status === 404 ? undefined : (JSON.parse(value) as string);
    },
    write: (name, value) => requestOk(consul, 'PUT', pathOf(name), value),
    remove: (name) => requestOk(consul, 'DELETE', pathOf(name)),
    stop: consul.stop,
  };
}

describe('A restore of Consul’s keys', () => {
  killedRestores(start, {
    replaces: 'objects',
    args: ['--only', 'kv/app/'],
    saves: /^GET \/v1\/snapshot/,
    writes: /^PUT \/v1\/txn/,
    replacesByDefault: true,
    acknowledgement: JSON.stringify({ Results: [{ KV: WRITTEN }], Errors: null }),
  });
});

describe('A restore of a whole Consul snapshot', () => {
  killedRestores(start, {
    replaces: 'everything',
    saves: /^GET \/v1\/snapshot/,
    writes: /^PUT \/v1\/snapshot/,
    sample: ['repair --finish', 'repair --go-back'],
  });
});
