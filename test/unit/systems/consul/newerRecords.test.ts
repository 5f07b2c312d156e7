// Test records and a mock that follow the source of Consul 1.19. No real server of that version has made them.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { ConsulClient } from '../../../../src/systems/consul/api/client';
import { loadHttpSettings, resolveTarget } from '../../../../src/systems/consul/api/connection';
import { ObjectWriter } from '../../../../src/systems/consul/restore/objectWriter';
import { snapOf } from '../../../support/snapshots/archives';
import { encode } from '../../../support/snapshots/msgpack';
import { contentsOf, read } from '../../../support/snapshots/reading';
import { node, stateBin, type TestRecord } from '../../../support/snapshots/records';
import { consulCluster, testContext } from '../shared/context';

describe('Test records of a newer Consul', () => {
  it('have the entry "mesh" under its API name, which a mock reads, writes and deletes', async () => {
    const Entry = { AllowEnablingPermissiveMutualTLS: true, Hash: 7, ModifyIndex: 45 };
    const value = Buffer.concat([encode('mesh'), encode({ Op: '', Entry })]);
    const contents = await contentsOf(await snapOf(stateBin([{ type: 22, value }])));
    const stored = await contents.find('config/mesh/mesh')?.content(true);
    const entry = JSON.parse(stored?.bytes.toString() ?? '') as Record<string, unknown>;
    const requests: string[] = [];
    const mock = createServer((request, response) => {
      void text(request).then((body) => {
        requests.push(`${request.method ?? ''} ${request.url ?? ''} ${body}`.trim());
        response.end(request.method === 'GET' ? '{"ModifyIndex":45}' : 'true');
      });
    }).listen(0, '127.0.0.1');
    await once(mock, 'listening');
    const address = `http://127.0.0.1:${(mock.address() as AddressInfo).port}`;
    const target = resolveTarget(consulCluster({ address }), {});
    const client = new ConsulClient(target, await loadHttpSettings(target, {}));
    try {
      await new ObjectWriter(client).writeConfig(entry, 45, testContext().signal);
      await new ObjectWriter(client).deleteConfig(entry, 45, testContext().signal);
    } finally {
      await client.close();
      mock.close();
    }
    const ofEntries = requests.filter((request) => request.includes('/v1/config'));
    assert.deepEqual(ofEntries, [
      'PUT /v1/config?cas=45 {"AllowEnablingPermissiveMutualTLS":true,"Kind":"mesh"}',
      'GET /v1/config/mesh/mesh',
      'DELETE /v1/config/mesh/mesh?cas=45',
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
