import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { shellScript } from '../../text/script';
import type { DockerEngine } from '../docker/engine/engine';
import { runInContainer } from '../docker/engine/exec';
import reachPort from './reachPort.sh';

/** Opens a Unix socket or a named pipe that leads to a port in a container without a network. */
export async function forwardPort(
  engine: DockerEngine,
  container: string,
  port: number,
  socketPath: string,
) {
  const command = ['/bin/sh', '-c', shellScript([reachPort]), 'sh', String(port)];
  const closing = new AbortController();
  const forward = async (input: Socket) => {
    const purpose = 'reach the Consul of a rehearsal';
    const request = { command, input, purpose, signal: closing.signal };
    const { output } = await runInContainer(engine, container, request);
    await pipeline(output, input);
  };
  const server = createServer((socket) => {
    // The client reports a broken connection.
    socket.on('error', () => undefined);
    forward(socket).catch(() => socket.destroy());
  });
  await once(server.listen(socketPath), 'listening');
  return {
    address: `unix://${socketPath}`,
    close(): void {
      server.close();
      closing.abort();
    },
  };
}
