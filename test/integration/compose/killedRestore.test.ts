import { listAt, textAt } from '../../../src/systems/shared/jsonValues';
import { startEngine } from '../../programs/docker/engine';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import { choosing, type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';
import { volumesOf } from '../../support/killedRestores/volumes';
import { engineRequest } from '../../support/swarm/engineApi';

/** `steady` is a network, because a restore does not read the files of an equal volume again. The others are volumes. */
async function start(): Promise<Subject> {
  const engine = await startEngine({ hostname: 'node1' });
  await engine.importBusybox('shell:1');
  const proxy = await startStepProxy(engine.host);
  const volumes = volumesOf(engine);
  const ask = (method: string, path: string, body?: object) =>
    engineRequest(engine.socket, method, path, body);
  const findNetwork = async () =>
    listAt(await ask('GET', '/networks')).find((one) => textAt(one, 'Name') === 'steady');
  const removeNetwork = () => ask('DELETE', '/networks/steady');
  function createNetwork(value: string) {
    const IPAM = { Config: [{ Subnet: '172.29.0.0/24', Gateway: '172.29.0.1' }] };
    return ask('POST', '/networks/create', { Name: 'steady', IPAM, Labels: { value } });
  }
  // A backup has only the networks that are used.
  await createNetwork('unused');
  await engine.docker('create', '--name=user', '--network=steady', 'shell:1', 'true');
  return {
    entry: { system: 'docker', host: proxy.address, encryption: 'none' },
    proxy,
    read: async (name) =>
      name === 'steady' ? textAt(await findNetwork(), 'Labels', 'value') : volumes.read(name),
    async write(name, value) {
      if (name !== 'steady') return volumes.write(name, value);
      if (await findNetwork()) await removeNetwork();
      return createNetwork(value);
    },
    remove: (name) => (name === 'steady' ? removeNetwork() : volumes.remove(name)),
    stop: () => engine.stop(),
  };
}

describe('A restore of Docker’s volumes and a network', () => {
  killedRestores(start, {
    replaces: 'objects',
    args: choosing((name) => `${name === 'steady' ? 'network' : 'volume'}/node1/${name}`),
    saves: /^GET .*\/archive/,
    writes: /^PUT .*\/archive/,
    missesLaterWrites: true,
    keepsCreated: true,
    leavesCreatedUnfinished: true,
    sample: ['repair --finish', 'repair --go-back'],
  });
});
