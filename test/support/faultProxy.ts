import {
  createServer,
  type IncomingMessage,
  request as httpRequest,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';

/** A fault to inject. `after` counts bytes of the response body. */
export type Fault =
  /** Sends this response without contacting the server. */
  | { kind: 'answer'; status: number; body?: string | Buffer; headers?: Record<string, string> }
  /** Breaks the connection in the middle of the answer. */
  | { kind: 'cut'; after: number }
  /** Ends the response early, as if it were complete. */
  | { kind: 'end'; after: number }
  /** Stops sending and keeps the connection. */
  | { kind: 'stall'; after: number }
  /** Forwards the request, but never responds. */
  | { kind: 'silent' }
  /** Neither forwards the request nor responds. */
  | { kind: 'lost' }
  /** Breaks the connection before anything is answered; the server gets nothing. */
  | { kind: 'reset' }
  /** Changes headers of the answer. */
  | { kind: 'headers'; headers: Record<string, string> };

export interface FaultRule {
  /** Which requests; all when left out. */
  when?: (method: string, path: string) => boolean;
  /** How often; always when left out. */
  times?: number;
}

export interface FaultProxy {
  readonly address: string;
  /** The received requests, in order. */
  readonly requests: readonly { method: string; path: string; headers: Record<string, unknown> }[];
  /** Replaces the current fault. Undefined removes it. */
  inject(fault: Fault | undefined, rule?: FaultRule): void;
  close(): Promise<void>;
}

/**
 * Starts an HTTP proxy that injects faults on demand.
 *
 * @param target the server's address, `http://host:port`
 */
export async function startFaultProxy(target: string): Promise<FaultProxy> {
  const requests: { method: string; path: string; headers: Record<string, unknown> }[] = [];
  let current: { fault: Fault; rule: FaultRule; left: number } | undefined;

  const faultFor = (method: string, path: string): Fault | undefined => {
    if (current === undefined || current.left <= 0) return undefined;
    if (current.rule.when !== undefined && !current.rule.when(method, path)) return undefined;
    current.left--;
    return current.fault;
  };

  const server = createServer((incoming, outgoing) => {
    const { method = 'GET', url = '/' } = incoming;
    requests.push({ method, path: url, headers: incoming.headers });
    const fault = faultFor(method, url);
    if (fault?.kind === 'lost') return;
    if (fault?.kind === 'reset') {
      incoming.socket.resetAndDestroy();
    } else if (fault?.kind === 'answer') {
      incoming.resume();
      outgoing.writeHead(fault.status, fault.headers).end(fault.body);
    } else {
      forward(target, incoming, outgoing, fault);
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    address: `http://127.0.0.1:${port}`,
    requests,
    inject: (fault, rule = {}) => {
      current = fault && { fault, rule, left: rule.times ?? Number.POSITIVE_INFINITY };
    },
    close: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
  };
}

function forward(
  target: string,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  fault: Fault | undefined,
): void {
  const { method, url = '/', headers } = incoming;
  // Keeps the original Host header, because it may be signed.
  const onward = httpRequest(target + url, { method, headers, agent: false });
  onward.on('error', () => outgoing.destroy());
  outgoing.on('close', () => onward.destroy());
  // If the client aborts, the server must see an abort too.
  incoming.on('close', () => {
    if (!incoming.complete) onward.destroy();
  });
  incoming.on('error', () => onward.destroy());
  incoming.pipe(onward);
  onward.on('response', (answer) => {
    if (fault?.kind === 'silent') {
      answer.resume();
      return;
    }
    const changed = fault?.kind === 'headers' ? fault.headers : {};
    const limit = fault !== undefined && 'after' in fault ? fault.after : Number.POSITIVE_INFINITY;
    const sent = { ...answer.headers, ...changed };
    // A shorter body must not contradict its own length.
    if (fault?.kind === 'end') delete sent['content-length'];
    outgoing.writeHead(answer.statusCode ?? 502, sent);
    let passed = 0;
    const applyFault = () => {
      answer.pause();
      if (fault?.kind === 'end') outgoing.end();
      if (fault?.kind === 'cut') outgoing.socket?.destroySoon();
    };
    answer.on('data', (chunk: Buffer) => {
      if (passed >= limit) return;
      const piece = chunk.subarray(0, limit - passed);
      passed += piece.length;
      const more = outgoing.write(piece, passed >= limit ? applyFault : undefined);
      if (!more && passed < limit) {
        answer.pause();
        outgoing.once('drain', () => answer.resume());
      }
    });
    answer.on('end', () => {
      if (limit === Number.POSITIVE_INFINITY) outgoing.end();
    });
    if (limit === 0) {
      outgoing.flushHeaders();
      applyFault();
    }
  });
}
