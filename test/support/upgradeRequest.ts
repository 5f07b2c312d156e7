import type { IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';

/** Returns a request to upgrade a connection, with its body, as a proxy sends it on. */
export async function upgradeRequest(asked: IncomingMessage, path = asked.url): Promise<Buffer> {
  const body = await buffer(asked);
  const { 'transfer-encoding': _chunked, ...headers } = asked.headers;
  const fields = Object.entries({ ...headers, 'content-length': body.length }).map(
    ([name, value]) => `${name}: ${String(value)}\r\n`,
  );
  const head = `${asked.method} ${path} HTTP/1.1\r\n${fields.join('')}\r\n`;
  return Buffer.concat([Buffer.from(head), body]);
}
