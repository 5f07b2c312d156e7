import { listAt, objectAt, textAt } from '../../../src/systems/shared/jsonValues';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import { choosing, type Name, type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';
import { engineRequest } from '../../support/swarm/engineApi';
import { sharedSwarm } from './support/sharedSwarm';
import { wipeEngine } from './support/swarmFixture';

/** Each object is a service without tasks. */
async function start(): Promise<Subject> {
  const engine = await sharedSwarm('node1');
  const proxy = await startStepProxy(engine.host);
  const ask = (method: string, path: string, body?: object) =>
    engineRequest(engine.socket, method, path, body);
  const find = async (name: Name) =>
    listAt(await ask('GET', '/services')).find((one) => textAt(one, 'Spec', 'Name') === name);
  return {
    entry: { system: 'swarm', host: proxy.address, encryption: 'none' },
    proxy,
    read: async (name) => textAt(await find(name), 'Spec', 'Labels', 'value'),
    async write(Name, value) {
      const version = objectAt(await find(Name), 'Version')?.['Index'];
      const path = version ? `${Name}/update?version=${Number(version)}` : 'create';
      await ask('POST', `/services/${path}`, {
        Name,
        Labels: { value },
        Mode: { Replicated: { Replicas: 0 } },
        TaskTemplate: { ContainerSpec: { Image: 'shell:1' } },
      });
    },
    remove: (name) => ask('DELETE', `/services/${name}`),
    stop: () => wipeEngine(engine),
  };
}

describe('A restore of a swarm’s services', () => {
  killedRestores(start, {
    replaces: 'objects',
    args: choosing((name) => `service/${name}`),
    writes: /^POST .*\/services\//,
    acknowledgement: '{}',
    missesLaterWrites: true,
  });
});
