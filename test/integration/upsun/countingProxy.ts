import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A proxy for the mock that counts concurrent requests, and can change responses. */
export interface CountingProxy {
  address: string;
  /** The maximum number of concurrent requests. */
  maxConcurrent(): number;
  reset(): void;
  close(): Promise<void>;
}

/**
 * @param counted the paths to count
 * @param change transforms the text of each response
 */
export async function countingProxy(
  target: string,
  counted: RegExp,
  change: (text: string) => string = (text) => text,
): Promise<CountingProxy> {
  let open = 0;
  let most = 0;
  const server = createServer((request, response) => {
    const { url = '/', method = 'GET', headers } = request;
    const counts = counted.test(url);
    if (counts) most = Math.max(most, ++open);
    void (async () => {
      const chunks: Buffer[] = [];
      for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
      const body = Buffer.concat(chunks);
      const answer = await fetch(target + url, {
        method,
        headers: pass(headers),
        ...(body.length === 0 ? {} : { body }),
      });
      const text = change(await answer.text());
      if (counts) open--;
      const type = answer.headers.get('content-type') ?? 'application/json';
      response.writeHead(answer.status, { 'content-type': type }).end(text);
    })();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    address: `http://127.0.0.1:${port}`,
    maxConcurrent: () => most,
    reset: () => (most = 0),
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function pass(headers: Record<string, string | string[] | undefined>): Record<string, string> {
  const kept = ['authorization', 'accept', 'content-type'];
  return Object.fromEntries(
    kept.flatMap((name) => {
      const value = headers[name];
      return typeof value === 'string' ? [[name, value]] : [];
    }),
  );
}
