import { createServer, connect } from 'node:net';
import { once } from 'node:events';

/** A proxy for an engine's socket that drops one response: the request arrives, and then the connection closes. */
export interface LostAnswer {
  /** The `unix://…` address for the cluster's configuration. */
  host: string;
  /** Returns the number of dropped responses. */
  lost: () => number;
  close: () => Promise<void>;
}

/**
 * @param to the engine, `unix://…`
 * @param at path of the socket to listen at
 * @param request text in the request line whose response is dropped
 */
export async function loseAnswer(to: string, at: string, request: string): Promise<LostAnswer> {
  let lost = 0;
  const server = createServer((client) => {
    const engine = connect(to.replace(/^unix:\/\//, ''));
    let asked = false;
    client.on('data', (chunk: Buffer) => {
      asked ||=
        lost === 0 && chunk.toString('latin1').split('\r\n', 1)[0]?.includes(request) === true;
      engine.write(chunk);
    });
    engine.on('data', (chunk: Buffer) => {
      if (!asked) {
        client.write(chunk);
        return;
      }
      lost++;
      client.destroy();
      engine.destroy();
    });
    for (const [one, other] of [
      [client, engine],
      [engine, client],
    ] as const) {
      one.on('error', () => other.destroy()).on('end', () => other.end());
      one.on('close', () => other.destroy());
    }
  });
  server.listen(at);
  await once(server, 'listening');
  return {
    host: `unix://${at}`,
    lost: () => lost,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
