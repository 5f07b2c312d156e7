import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { createDockerAdapter } from '../../../src/systems/docker/adapter';
import { swarmConnectionSchema } from '../../../src/systems/docker/config/schema';
import { FILES_ONLY } from '../filesOnly';

// Backs up one volume consistently, and kills itself at its Nth change of the engine. Arguments: the engine's socket, a
// folder, the volume, N (0 for never), and `before` or `after` the change. Prints each change, such as `POST
// /images/create`.

const [, , socketPath = '', folder = '', volume = '', limit = '0', moment = 'before'] =
  process.argv;
let changesLeft = Number(limit);

const die = (): void => void process.kill(process.pid, 'SIGKILL');

/** A path without version, ids and query. */
const kindOf = (url: string): string =>
  url
    .replace(/^\/v[\d.]+|\?.*/g, '')
    .split('/')
    .map((part) => (/\d/.test(part) ? '*' : part))
    .join('/');

function proxyRequest(from: IncomingMessage, to: ServerResponse): void {
  const isChange = from.method !== 'GET' && from.method !== 'HEAD';
  if (isChange) console.log(`${from.method ?? ''} ${kindOf(from.url ?? '')}`);
  const isStep = isChange && --changesLeft === 0;
  if (isStep && moment === 'before') {
    die();
    return;
  }
  const { method, url, headers } = from;
  const onward = request({ socketPath, method, path: url, headers }, (answer) => {
    if (isStep) {
      // The change is complete only when the response has ended.
      answer.once('end', die).resume();
      return;
    }
    to.writeHead(answer.statusCode ?? 500, answer.headers);
    // The first event may take a long time.
    to.flushHeaders();
    answer.pipe(to);
  });
  // It passes on no output of a container.
  onward.on('upgrade', (_, socket) => {
    if (isStep) die();
    socket.destroy();
    to.destroy();
  });
  onward.on('error', () => to.destroy());
  to.on('close', () => onward.destroy());
  from.pipe(onward);
}

async function main(): Promise<void> {
  const server = createServer(proxyRequest);
  const proxySocket = join(folder, 'engine.sock');
  await new Promise<void>((resolve) => server.listen(proxySocket, resolve));
  const connection = swarmConnectionSchema.parse({
    host: `unix://${proxySocket}`,
    timeouts: { pause: 2 },
    ...FILES_ONLY,
  });
  const cluster = { name: 'prod', system: 'swarm', connection, secrets: {} };
  const adapter = createDockerAdapter(cluster, {}, { state: folder });
  const noop = () => undefined;
  const source = await adapter.backup(
    { mode: 'consistent', scope: { only: [{ kind: 'volume', name: volume }] } },
    {
      signal: new AbortController().signal,
      progress: noop,
      log: { debug: noop, info: noop, warn: noop, error: noop },
      clock: { now: () => new Date() },
    },
  );
  for await (const _ of source.stream);
  await adapter.close();
  server.close();
  server.closeAllConnections();
}

main().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
