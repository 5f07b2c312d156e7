import assert from 'node:assert/strict';
import { installUcp } from '../../mocks/ucp/image';
import { startUpsunMock } from '../../mocks/upsun/server';
import { startConsul } from '../../programs/consul/server';
import { startEngine } from '../../programs/docker/engine';
import { startShop } from '../swarm/shopWindow';
import { startDcosWithBackups } from './dcosWindow';
import type { Added } from './questions';
import type { Workbench, WorkbenchOptions } from './workbench';

/** What differs between the cluster types, in a journey that has the same steps for all. */
export interface JourneyCluster {
  window?: WorkbenchOptions;
  /** Answers the questions of Add Cluster, up to the summary. */
  connect(workbench: Workbench): Promise<void>;
  added?: Added;
  /** The row to back up. Default: the cluster's. */
  row?: RegExp;
  /** A backup asks first, because it disturbs the cluster. */
  warns?: true;
  /** The title of a blocker that its restore has to accept. */
  blocker?: RegExp;
  /** The cluster's row after a backup, if it is at risk. */
  backedUpRow?: RegExp;
  /** What the page of a new backup says without a policy. */
  kept: RegExp;
  damage?(): unknown;
  assertRestored?(): unknown;
  stop(): Promise<void>;
}

const PASSPHRASE = 'correct horse battery';
const UNTIL_DELETED = /Until you .*delete it/;

async function consulCluster(): Promise<JourneyCluster> {
  const consul = await startConsul();
  await consul.request('PUT', '/v1/kv/mode', { body: 'good' });
  return {
    async connect(workbench) {
      await workbench.pick('HashiCorp Consul');
      await workbench.answer(consul.address, { expect: 'Address' });
      await workbench.pick('No token');
    },
    kept: UNTIL_DELETED,
    damage: () => consul.request('PUT', '/v1/kv/mode', { body: 'bad' }),
    async assertRestored() {
      assert.equal(String((await consul.request('GET', '/v1/kv/mode?raw')).body), 'good');
    },
    stop: () => consul.stop(),
  };
}

async function swarmCluster(): Promise<JourneyCluster> {
  const shop = await startShop();
  const { docker, host } = shop.engine;
  return {
    async connect(workbench) {
      await workbench.pick('Docker Swarm');
      await workbench.pick('An address');
      await workbench.answer(host, { expect: 'Address' });
    },
    kept: UNTIL_DELETED,
    backedUpRow: /^prodSecret without its value/,
    damage: () => docker('service', 'rm', 'shop_queue'),
    async assertRestored() {
      assert.match(await docker('service', 'ls'), /shop_queue.* 1\/1/);
    },
    stop: () => shop.stop(),
  };
}

async function ucpMock(): Promise<JourneyCluster> {
  const engine = await startEngine({ hostname: 'node1' });
  await installUcp(engine, '3.8.1');
  return {
    // Only in this network are the controllers reachable at their swarm addresses.
    window: { network: engine.node.pid },
    async connect(workbench) {
      await workbench.pick('Docker UCP');
      await workbench.pick('An address');
      await workbench.answer(engine.host, { expect: 'Address' });
      await workbench.pick('Only backups to the backup folder');
    },
    added: { passphrase: PASSPHRASE },
    kept: UNTIL_DELETED,
    stop: () => engine.stop(),
  };
}

async function dcosMock(): Promise<JourneyCluster> {
  const dcos = await startDcosWithBackups();
  const web = () =>
    dcos.groups.groups?.flatMap(({ apps = [] }) => apps).find(({ id }) => id === '/shop/web');
  return {
    async connect(workbench) {
      await workbench.pick('DC/OS Enterprise');
      await workbench.answer(dcos.address, { expect: 'Address' });
      await workbench.pick('The cluster’s own CA');
      await workbench.chooseFile(dcos.caFile);
      await workbench.pick('User and password');
      await workbench.answer(dcos.admin.user, { expect: 'Name of the user' });
      await workbench.answer(dcos.admin.password, { expect: 'stored as a secret' });
    },
    warns: true,
    kept: UNTIL_DELETED,
    damage: () => Object.assign(web() ?? {}, { instances: 0 }),
    assertRestored: () => assert.equal(web()?.instances, 3),
    stop: () => dcos.close(),
  };
}

async function upsunMock(): Promise<JourneyCluster> {
  const upsun = await startUpsunMock();
  upsun.project().settings.data_retention = {
    production: {
      max_backups: 20,
      default_config: { manual_count: 2, schedule: [{ interval: '1d', count: 7 }] },
    },
  };
  return {
    async connect(workbench) {
      await workbench.pick('Upsun / Platform.sh');
      await workbench.pick('Another address');
      await workbench.answer(upsun.apiAddress, { expect: 'Address of the API' });
      await workbench.answer(upsun.authAddress, { expect: 'exchanged' });
      await workbench.answer(upsun.apiToken, { expect: 'only its name' });
      await workbench.pick('Acme');
      await workbench.page.getByPlaceholder('Select a project').waitFor();
      await workbench.pick('Shop');
      await workbench.pickMany([]);
    },
    added: { encrypts: false, schedules: false },
    row: /^main\d/,
    warns: true,
    blocker: /The safety backup replaces the backup of/,
    kept: /Until 2 more manual backups are made/,
    assertRestored: () => assert.ok(upsun.requests.some(({ line }) => line.endsWith('/restore'))),
    stop: () => upsun.stop(),
  };
}

export const JOURNEY_CLUSTERS = {
  Consul: consulCluster,
  Swarm: swarmCluster,
  'UCP (mock)': ucpMock,
  'DC/OS (mock)': dcosMock,
  'Upsun (mock)': upsunMock,
};
