import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

const CLUSTERS = 500;
/** Time for each response. Responses are serial, as on a busy machine, and together exceed the timeout of one. */
const RESPONSE_MS = 2;

const answers = z.object({
  clusters: z.array(z.object({ name: z.string(), error: z.unknown().optional() })),
});

describe('Five hundred clusters on a busy machine', function () {
  this.timeout(300_000);
  const servers: Server[] = [];
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let busy: Promise<unknown> = Promise.resolve();

  /** Starts a mock Consul that reports only its leader. */
  const start = async (): Promise<string> => {
    const server = createServer((request, response) => {
      const path = (request.url ?? '').split('?')[0];
      const known: Record<string, unknown> = {
        '/v1/catalog/datacenters': ['dc1'],
        '/v1/status/leader': '127.0.0.1:8300',
        '/v1/status/peers': ['127.0.0.1:8300'],
      };
      const answer = known[path ?? ''];
      busy = busy.then(() => delay(RESPONSE_MS));
      void busy.then(() => {
        response.writeHead(answer === undefined ? 403 : 200, {
          'content-type': 'application/json',
        });
        response.end(answer === undefined ? 'Permission denied' : JSON.stringify(answer));
      });
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    servers.push(server);
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  };

  before(async () => {
    folder = await temporaryFolder('many-clusters');
  });
  after(async () => {
    for (const server of servers) {
      server.close();
      server.closeAllConnections();
    }
    await folder.remove();
  });

  it('are all reported without errors, because each timeout starts with its own request', async () => {
    const at = new CliWorkspace(folder.path);
    // In this process, the command would delay the mocks.
    at.usesProcesses = true;
    const clusters: Record<string, Record<string, unknown>> = {};
    for (let i = 0; i < CLUSTERS; i++) {
      clusters[`c${i}`] = { system: 'consul', address: await start() };
    }
    await at.configure(clusters);
    const { code, out, err } = await at.run(['status', '--timeout', '3', '--json']);
    assert.equal(code, 4, err);
    const found = answers.parse(JSON.parse(out)).clusters;
    assert.equal(found.length, CLUSTERS);
    assert.deepEqual(
      found.filter(({ error }) => error !== undefined),
      [],
    );
    assert.equal(found[CLUSTERS - 1]?.name, `c${CLUSTERS - 1}`, 'in their order');
  });
});
