import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';

const EOF_TIMEOUT_MS = 50;

/**
 * A socket in front of another that stands in for a named pipe of Windows under Node. The client's end does not arrive,
 * and after a short silence both directions close (libuv, src/win/pipe.c, `eof_timeout`).
 */
export async function startNamedPipeStandIn(path: string, target: string): Promise<Server> {
  const pipe = createServer({ allowHalfOpen: true }, (client) => {
    const server = connect({ path: target, allowHalfOpen: true });
    client.pipe(server, { end: false });
    server.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => undefined).on('close', () => server.destroySoon());
    client.on('end', () => {
      const silence = setTimeout(() => client.destroy(), EOF_TIMEOUT_MS);
      server.on('data', () => silence.refresh());
    });
  });
  await once(pipe.listen(path), 'listening');
  return pipe;
}
