import { delimiter, dirname } from 'node:path';
import { commands } from '../../src/ids';
import { startConsulMock } from '../mocks/consul/server';
import { startConsulContainer } from '../programs/consul/container';
import { startConsul } from '../programs/consul/server';
import { httpRequest } from '../programs/http';
import type { Log } from '../programs/log';
import { MissingPart } from '../programs/missingPart';
import { findOnPath } from '../programs/processes';
import { addConsulHistory } from '../support/history/consulHistory';
import { DAILY_POLICY } from '../support/history/pastCluster';
import type { Hint, SampleCluster } from './sampleCluster';
import { type Put, changeKeys, seed } from './seed';

type Server = Pick<SampleCluster, 'name' | 'address' | 'env' | 'limit' | 'stop'>;

/** Starts a Consul with sample keys, services and sessions. */
export async function startConsulCluster(log: Log): Promise<SampleCluster> {
  const server = await startAvailableConsul(log);
  const { address } = server;
  const put: Put = async (path, body) => {
    const { status, body: reply } = await httpRequest(`${address}${path}`, { method: 'PUT', body });
    if (status !== 200) throw new Error(`PUT ${path}: ${status} ${reply.toString()}`);
  };
  try {
    await seed(put);
  } catch (error) {
    await server.stop();
    throw error;
  }
  return {
    ...server,
    entry: { system: 'consul', address, policy: DAILY_POLICY },
    // *Add Cluster…* then probes only this address.
    env: { ...server.env, CONSUL_HTTP_ADDR: address },
    hints: firstSteps(server.name),
    addHistory: async (target) => {
      await addConsulHistory({ ...target, address, rehearse: server.limit === undefined });
      await changeKeys(put);
    },
  };
}

/** The last step undoes the mistake that `addConsulHistory` makes. */
function firstSteps(name: string): Hint[] {
  return [
    { text: `Back up: right-click "${name}" in the tree, and select "Back Up Now".` },
    {
      text: `Open the backup: expand "${name}", and click the first backup, to see its metadata, its keys and how long it is kept.`,
    },
    {
      text: `Get a deleted key back: someone deleted provider-url. Show its history, select "${name}", and click "Restore Deleted Object…".`,
      button: {
        title: 'Show History of the Key…',
        command: commands.showHistory,
        argument: { path: 'kv/config/production/payments/provider-url' },
      },
    },
  ];
}

/** Starts the first available of: the Consul program, Consul in a container, a mock. */
async function startAvailableConsul(log: Log): Promise<Server> {
  try {
    const { address, program, stop } = await startConsul({ log });
    // A rehearsal looks for the program on PATH.
    const PATH = [dirname(program), process.env['PATH']].join(delimiter);
    return { name: 'consul', address, env: findOnPath('consul') ? {} : { PATH }, stop };
  } catch (error) {
    if (!(error instanceof MissingPart)) throw error;
    log(error.message);
  }
  try {
    return { name: 'consul', env: {}, ...(await startConsulContainer(log)) };
  } catch (error) {
    if (!(error instanceof MissingPart)) throw error;
    log(error.message);
  }
  const limit =
    'Consul is a mock, and its backups can’t be rehearsed. Install Consul so that it is on PATH.';
  return { name: 'consul-mock', env: {}, limit, ...(await startConsulMock()) };
}
