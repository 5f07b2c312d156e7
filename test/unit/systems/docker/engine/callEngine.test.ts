import assert from 'node:assert/strict';
import { withQuery } from '../../../../../src/systems/docker/engine/apiText';
import { callEngine, type EngineCall } from '../../../../../src/systems/docker/engine/callEngine';
import type { DockerEngine, EngineRequest } from '../../../../../src/systems/docker/engine/engine';

/** Returns the method, URL and body that the connection gets. */
function sent(call: EngineCall): Promise<unknown> {
  const json = (path: string, { method, query, body }: EngineRequest) =>
    Promise.resolve([method, withQuery(path, query), body]);
  const request = { purpose: 'test', signal: new AbortController().signal };
  return callEngine({ json } as unknown as DockerEngine, call, request);
}

describe('a call through dockerode', () => {
  it('escapes names', async () => {
    assert.deepEqual(await sent((docker) => docker.getObject('network', 'a/b?c').remove()), [
      'DELETE',
      '/networks/a%2Fb%3Fc',
      undefined,
    ]);
  });

  it('sends filters as JSON', async () => {
    assert.deepEqual(await sent((docker) => docker.listVolumes({ filters: { label: ['a'] } })), [
      'GET',
      `/volumes?filters=${encodeURIComponent('{"label":["a"]}')}`,
      undefined,
    ]);
  });

  it('keeps definitions and their secrets out of the URL', async () => {
    const body = { Name: 'db', Labels: { password: 'secret' } };
    const calls: Record<string, EngineCall> = {
      '/secrets/create': (docker) => docker.createSecret(body),
      '/configs/create': (docker) => docker.createConfig(body),
      '/volumes/create': (docker) => docker.createVolume(body),
      '/networks/create': (docker) => docker.createNetwork(body),
      '/services/create': (docker) => docker.createService(body),
      '/containers/create?name=db': (docker) => docker.createContainer({ ...body, name: 'db' }),
      '/containers/db/update': (docker) => docker.getContainer('db').update(body),
      '/swarm/join': (docker) => docker.swarmJoin(body),
    };
    const update = { _query: { version: 7 }, _body: body };
    calls['/swarm/update?version=7'] = (docker) => docker.swarmUpdate(update);
    for (const kind of ['service', 'node', 'secret', 'config'] as const) {
      calls[`/${kind}s/db/update?version=7`] = (docker) =>
        docker.getObject(kind, 'db').update(update);
    }
    for (const [url, call] of Object.entries(calls)) {
      assert.deepEqual(await sent(call), ['POST', url, body]);
    }
  });
});
