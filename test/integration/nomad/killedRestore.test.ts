import { dirname } from 'node:path';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { startNomad } from '../../programs/nomad/server';
import { entryFor } from '../../support/hashicorp/entry';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import { choosing, type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';

async function start(): Promise<Subject> {
  const nomad = await startNomad();
  const proxy = await startStepProxy(nomad.address);
  const { entry, env } = entryFor('nomad', nomad);
  return {
    entry: { ...entry, address: proxy.address },
    env: { ...env, PATH: `${dirname(nomad.program)}:${process.env['PATH']}` },
    proxy,
    async read(name) {
      const { status, body } = await nomad.request('GET', `/v1/var/${name}`);
      return status === 404 ? undefined : textAt(JSON.parse(body.toString()), 'Items', 'value');
    },
    write: (name, value) => nomad.api('PUT', `/v1/var/${name}`, { Items: { value } }),
    remove: (name) => nomad.api('DELETE', `/v1/var/${name}`),
    stop: nomad.stop,
  };
}

describe('A restore of Nomad’s variables', () => {
  killedRestores(start, {
    replaces: 'objects',
    args: choosing((name) => `variable/default/${name}`),
    saves: /^GET \/v1\/operator\/snapshot/,
    writes: /^(PUT|POST) \/v1\/var\//,
    replacesByDefault: true,
    acknowledgement: '{}',
    sample: ['repair --finish', 'repair --go-back'],
  });
});
