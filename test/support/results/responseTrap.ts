import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';

interface Trap {
  /** Only a connection that has sent this text is watched. */
  name: string;
  /** Asks the server directly. */
  isWritten: () => Promise<boolean>;
  /** Is called before the connections break. */
  onWritten: () => void;
}

/**
 * A relay for any plain protocol, which loses the response to a write that the server has carried out.
 *
 * @param target `http://host:port` or `unix://path`
 */
export async function startResponseTrap(target: string) {
  const { hostname: host, port, pathname: path } = new URL(target);
  const clients = new Set<Socket>();
  let trap: Trap | undefined;
  const disconnect = () => {
    for (const client of clients) client.destroy();
    clients.clear();
  };
  const server = createServer({ noDelay: true }, (client) => {
    const onward = connect(port ? { host, port: Number(port), noDelay: true } : { path });
    let watched: Trap | undefined;
    clients.add(client);
    client.on('close', () => onward.destroy());
    client.on('data', (chunk: Buffer) => {
      if (trap && chunk.includes(trap.name)) watched = trap;
    });
    client.pipe(onward);
    async function* untilWritten(chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        if (watched && (await watched.isWritten()) && watched === trap) {
          trap = undefined;
          watched.onWritten();
          disconnect();
        } else yield chunk;
      }
    }
    pipeline(onward, untilWritten, client).catch(() => client.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    set: (next: Trap) => void (trap = next),
    close() {
      server.close();
      disconnect();
    },
  };
}
