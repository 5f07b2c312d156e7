// Test records and a mock that follow the source of Consul 1.19. No real server of that version has made them.
import assert from 'node:assert/strict';
import { selectorOfId } from '../../../../src/core/model/restoreChoices';
import type { UndoOutcome } from '../../../../src/core/ports';
import { ConsulClient } from '../../../../src/systems/consul/api/client';
import { loadHttpSettings, resolveTarget } from '../../../../src/systems/consul/api/connection';
import { enterpriseLines } from '../../../../src/systems/consul/records/enterprise';
import { planRecords } from '../../../../src/systems/consul/records/planRecords';
import type { RecordAtPath } from '../../../../src/systems/consul/records/recordApi';
import { snapOf } from '../../../support/snapshots/archives';
import { encode } from '../../../support/snapshots/msgpack';
import { contentsOf, read } from '../../../support/snapshots/reading';
import { node, stateBin, type TestRecord } from '../../../support/snapshots/records';
import { ApiServer, type Reply, type SeenRequest } from '../shared/apiServer';
import { consulCluster, testContext } from '../shared/context';

type Mock = (request: SeenRequest) => Reply;

function asPrimary({ path }: SeenRequest): Reply | undefined {
  const Config = { Datacenter: 'dc1', PrimaryDatacenter: 'dc1', Server: true, Version: '1.19.0' };
  return path === '/v1/agent/self' ? { body: { Config } } : undefined;
}

/** Answers each read with this entry, and accepts each write. */
function mockEntries(live: object): Mock {
  return (request) => asPrimary(request) ?? { body: request.method === 'GET' ? live : true };
}

describe('Test records of a newer Consul', () => {
  let server: ApiServer;
  let client: ConsulClient;
  beforeEach(async () => {
    server = await ApiServer.start();
    const target = resolveTarget(consulCluster({ address: server.origin }), {});
    target.token = 'the-token-in-use';
    client = new ConsulClient(target, await loadHttpSettings(target, {}));
  });
  afterEach(async () => {
    await client.close();
    await server.close();
  });

  const restore = async (consul: Mock, wanted: RecordAtPath[]) => {
    server.replies = [consul];
    const context = testContext();
    const choices = { only: wanted.map(({ path }) => selectorOfId(path)) };
    const plan = await planRecords(client, wanted, choices, context.signal);
    const outcomes: UndoOutcome[] = [];
    await plan.write((outcome) => outcomes.push(outcome), context);
    return { ...plan, outcomes, results: outcomes.map(({ result }) => result) };
  };
  const writes = () =>
    server.seen
      .filter(({ method }) => method !== 'GET')
      .map(({ method, path, body }) => `${method} ${path} ${body}`.trim());

  it('have the entry "mesh" under its API name, which a mock reads, writes and deletes', async () => {
    const Entry = { AllowEnablingPermissiveMutualTLS: true, Hash: 7, ModifyIndex: 45 };
    const value = Buffer.concat([encode('mesh'), encode({ Op: '', Entry })]);
    const contents = await contentsOf(await snapOf(stateBin([{ type: 22, value }])));
    const stored = await contents.find('config/mesh/mesh')?.content(true);
    const entry = JSON.parse(stored?.bytes.toString() ?? '') as Record<string, unknown>;
    const consul = mockEntries({ ModifyIndex: 45 });
    await restore(consul, [{ path: 'config/mesh/mesh', json: entry }]);
    await restore(consul, [{ path: 'config/mesh/mesh', json: undefined }]);
    assert.deepEqual(writes(), [
      'PUT /v1/config?cas=45 {"AllowEnablingPermissiveMutualTLS":true,"Kind":"mesh"}',
      'DELETE /v1/config/mesh/mesh?cas=45',
    ]);
  });

  it('leave to the controller of gateways what it writes', async () => {
    const route = { Kind: 'http-route', Name: 'web', Hostnames: ['old'] };
    const Status = { Conditions: [{ Type: 'Accepted' }] };
    const live = { ...route, Hostnames: ['new'], ModifyIndex: 5 };
    // The controller changes the status between the plan and the write.
    const consul: Mock = (request) => {
      if (request.method === 'GET') return mockEntries(live)(request);
      Object.assign(live, { Status, ModifyIndex: 6 });
      return { body: request.path.endsWith('cas=6') };
    };
    const { changes, results } = await restore(consul, [
      { path: 'config/bound-api-gateway/edge', json: { Kind: 'bound-api-gateway', Name: 'edge' } },
      { path: 'config/http-route/web', json: { ...route, Status } },
    ]);
    assert.deepEqual(
      changes.map(({ action, differences }) => [action, differences]),
      [
        ['leave', undefined],
        ['update', ['Hostnames']],
      ],
    );
    assert.deepEqual(results, ['done']);
    assert.deepEqual(
      writes(),
      [5, 6].map((index) => `PUT /v1/config?cas=${index} ${JSON.stringify(route)}`),
    );
  });

  it('ask before a write only if the primary may be another datacenter', async () => {
    const titlesIn = async (datacenters: string[], PrimaryDatacenter: string) => {
      const Config = { Datacenter: 'dc2', PrimaryDatacenter, Server: false, Version: '1.19.0' };
      const withoutAcls: Mock = (request) => {
        if (request.path === '/v1/agent/self') return { body: { Config } };
        if (request.path === '/v1/catalog/datacenters') return { body: datacenters };
        if (request.path.startsWith('/v1/acl'))
          return { status: 401, body: 'ACL support disabled' };
        return mockEntries({ ModifyIndex: 1 })(request);
      };
      const wanted = [{ path: 'config/mesh/mesh', json: { Kind: 'mesh' } }];
      return (await restore(withoutAcls, wanted)).lines.map(({ title }) => title).join();
    };
    assert.equal(await titlesIn(['dc2'], 'dc2'), '');
    assert.match(await titlesIn(['dc1', 'dc2'], 'dc2'), /may change 1 object in another/);
    assert.match(await titlesIn(['dc1', 'dc2'], 'dc1'), /in the primary datacenter "dc1"/);
  });

  it('are planned with one list of each kind, however many are selected', async () => {
    const requestsFor = async (count: number) => {
      const wanted = Array.from({ length: count }, (_, at) => [
        { path: `acl/policy/p${at}`, json: { Name: `p${at}` } },
        { path: `intention/s${at}/db`, json: { SourceName: `s${at}`, DestinationName: 'db' } },
      ]);
      server.replies = [(request) => asPrimary(request) ?? { body: [] }];
      await planRecords(client, wanted.flat(), {}, testContext().signal);
      return server.seen.splice(0).filter(({ path }) => /policies|intentions/.test(path)).length;
    };
    assert.deepEqual([await requestsFor(3), await requestsFor(30)], [2, 2]);
  });

  it('include no token of a login, and keep a secret out of an error that quotes it', async () => {
    const quoting: Mock = (request) =>
      asPrimary(request) ??
      (request.method === 'GET' ? { body: [] } : { status: 400, body: `Blocked: ${request.body}` });
    const { changes, outcomes } = await restore(quoting, [
      { path: 'acl/token/a', json: { AccessorID: 'a', AuthMethod: 'k8s' } },
      { path: 'acl/token/b', json: { AccessorID: 'b', SecretID: 'the-private-secret' } },
    ]);
    assert.match(changes[0]?.reason ?? '', /Log in again/);
    assert.match(JSON.stringify(outcomes), /Blocked/);
    assert.doesNotMatch(JSON.stringify(outcomes), /private/);
  });

  it('are not written with a token of another namespace', async () => {
    const linesFor = async (Namespace: string) => {
      server.replies = [{ body: { AccessorID: 'a', Namespace, Partition: 'default' } }];
      const lines = await enterpriseLines(client, ['consul.tokenNamespace'], testContext().signal);
      return lines.map(({ severity, title }) => `${severity}: ${title}`);
    };
    assert.deepEqual(await linesFor('default'), []);
    assert.deepEqual(await linesFor('team'), [
      'blocker: The token belongs to the namespace "team"',
    ]);
  });

  const needsOf = async (...records: TestRecord[]) =>
    (await read(await snapOf(stateBin(records)))).report?.needs;

  it('need nothing else for one server with the built-in CA', async () => {
    assert.equal(await needsOf(node('n1'), { type: 15, value: { Provider: 'consul' } }), undefined);
  });

  it('name each need, without a text from the snapshot', async () => {
    const needs = await needsOf(
      node('n1'),
      node('n2'),
      { type: 15, value: { Provider: 'vault', Config: { Token: 'private' } } },
      { type: 27, value: { Name: 'private', Type: 'kubernetes' } },
      { type: 27, value: { Name: 'other', Type: 'private' } },
      { type: 35, value: { Name: 'private' } },
      { type: 30, value: {} },
      { type: 30, value: {} },
      { type: 65, value: 'default' },
    );
    assert.deepEqual(
      needs?.map(({ code }) => code),
      [
        'consul.caProvider',
        'consul.agentSettings',
        'consul.loginProviders',
        'consul.peers',
        'consul.federation',
        'snapshot.licence',
      ],
    );
    assert.match(JSON.stringify(needs), /\(HashiCorp Vault\).*\(Kubernetes\)/);
    assert.match(JSON.stringify(needs), /PKI mounts need their own backup/);
    assert.doesNotMatch(JSON.stringify(needs), /private(?! key)/);
  });
});
