import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { ReportedState, Readiness } from './readiness';
import type { Clock, Log } from '../../core/ports';
import { isHostAllowed, type ListenAddress, listenAddressText } from './listenAddress';
import type { AgentState } from '../../core/agent/ports';
import type { VerdictReport } from '../../core/verdict/verdictReport';
import { locationText } from '../../core/copies/copyAddress';

export interface ServerOptions {
  listen: ListenAddress;
  state: () => ReportedState;
  clock: Clock;
  log: Log;
}

export interface RunningServer {
  /** The address with the port that was actually bound. */
  address: ListenAddress;
  close(): Promise<void>;
}

interface HttpResponse {
  status: number;
  type: string;
  text: string;
  headers?: Record<string, string>;
}

const PLAIN_TEXT = 'text/plain; charset=utf-8';
/** The clients are scrapers and health checks, which send one line, a few headers and no body. */
const REQUEST_LIMITS = {
  maxHeaderSize: 8 * 1024,
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 2_000,
};
const MAX_CONNECTIONS = 32;

/**
 * Starts the HTTP server for metrics and health.
 *
 * @throws `agent.addressInUse`, `agent.notListening`
 */
export async function startMetricsServer(options: ServerOptions): Promise<RunningServer> {
  const { listen } = options;
  const server = createServer(REQUEST_LIMITS, (request, response) => {
    void handleRequest(request, options)
      .catch((error: unknown): HttpResponse => {
        options.log.error(`The request ${request.url ?? ''} failed: ${String(error)}`);
        return {
          status: 500,
          type: PLAIN_TEXT,
          text: 'The request failed. For the reason, see the log of the agent.\n',
        };
      })
      .then((result) => sendResponse(response, result, request.method === 'HEAD'));
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.maxRequestsPerSocket = 1000;
  await startListening(server, listen);
  const { port } = server.address() as AddressInfo;
  return {
    address: { ...listen, port },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function startListening(server: Server, listen: ListenAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const addressLabel = listenAddressText(listen);
      const code = cause.code ?? cause.message;
      reject(
        code === 'EADDRINUSE'
          ? agentErrors.addressInUse({
              message: `Another program already uses ${addressLabel}.`,
              cause,
            })
          : agentErrors.notListening({
              message: `Can't listen on ${addressLabel} (${code}).`,
              cause,
            }),
      );
    });
    server.listen(listen, () => {
      server.removeAllListeners('error');
      server.on('error', () => undefined);
      resolve();
    });
  });
}

async function handleRequest(
  request: IncomingMessage,
  options: ServerOptions,
): Promise<HttpResponse> {
  if (!isHostAllowed(request.headers.host, options.listen.host)) {
    return { status: 403, type: PLAIN_TEXT, text: 'Requests for this host name are refused.\n' };
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    const headers = { allow: 'GET, HEAD' };
    return { status: 405, type: PLAIN_TEXT, text: 'Use GET or HEAD.\n', headers };
  }
  const path = (request.url ?? '/').split('?')[0];
  if (path === '/metrics') {
    const { renderMetrics } = await import('./metrics');
    return { status: 200, ...(await renderMetrics(options.state())) };
  }
  if (path === '/healthz') {
    const { status, body } = agentHealth(options.state(), options.clock.now());
    return { status, type: 'application/json', text: `${JSON.stringify(body)}\n` };
  }
  if (path === '/') {
    const text = 'The agent of Cluster Backup: /metrics for Prometheus, /healthz for its health.\n';
    return { status: 200, type: PLAIN_TEXT, text };
  }
  return { status: 404, type: PLAIN_TEXT, text: 'Not found. Use /metrics or /healthz.\n' };
}

function sendResponse(
  response: ServerResponse,
  { status, type, text, headers }: HttpResponse,
  isHead: boolean,
) {
  response.writeHead(status, {
    ...headers,
    'content-type': type,
    'content-length': Buffer.byteLength(text),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  });
  response.end(isHead ? undefined : text);
}

/**
 * A problem that prevents some of the agent's work. Its message is only logged, because it may contain paths and
 * addresses.
 */
export interface HealthProblem {
  /** Omitted if the problem concerns the whole agent. */
  cluster?: string;
  /** The location that backups of the cluster can't be copied to, without the options of its address. */
  location?: string;
  /** An error code from docs/reference/errors.md. */
  code: string;
}

export interface Health {
  status: 200 | 503;
  body: {
    /**
     * `degraded`: the agent runs, but `problems` prevent some of its work. `stalled`: its main loop has stopped.
     * `notConfigured`: the configuration could not be read yet.
     */
    status: 'ok' | 'degraded' | 'stalled' | 'notConfigured';
    /** The backup status of each cluster. It does not affect the agent's health, because a restart would not help. */
    clusters: Record<string, string>;
    /** By cluster. The texts of the reasons are left out, because they may contain paths and addresses. */
    verdicts: Record<string, Omit<VerdictReport, 'reasons'> & { reasons: { code: string }[] }>;
    problems?: HealthProblem[];
    /** What `status --deep` reports, by cluster. It does not change the status. */
    readiness?: Record<string, Readiness>;
  };
}

/** The agent's main loop runs at least once a minute. */
const STALL_TIMEOUT_MS = 3 * 60_000;

/**
 * Returns the agent's health, so that a service manager can decide whether a restart would help. A degraded agent
 * counts as healthy: it continues with what it last read, which a restarted agent could not.
 */
export function agentHealth(state: ReportedState, now: Date): Health {
  const { started, lastTurn, clusters, error, readiness } = state;
  const states = Object.fromEntries(clusters.map(({ name, standing }) => [name, standing.state]));
  const problems = healthProblems(state);
  const isStalled = now.getTime() - (lastTurn ?? started) > STALL_TIMEOUT_MS;
  const isConfigured = clusters.length > 0 || error === undefined;
  const working = problems.length === 0 ? 'ok' : 'degraded';
  const status = isStalled ? 'stalled' : isConfigured ? working : 'notConfigured';
  return {
    status: status === 'ok' || status === 'degraded' ? 200 : 503,
    body: {
      status,
      clusters: states,
      verdicts: Object.fromEntries(
        clusters.map(({ name, verdict }) => [
          name,
          { ...verdict, reasons: verdict.reasons.map(({ code }) => ({ code })) },
        ]),
      ),
      ...(problems.length > 0 && { problems }),
      ...(readiness && { readiness }),
    },
  };
}

function healthProblems({ clusters, error, programGone, noClusters }: AgentState): HealthProblem[] {
  const agentProblems = [error, programGone, noClusters].flatMap((problem) =>
    problem ? [{ code: problem.code }] : [],
  );
  const clusterProblems = clusters.flatMap(({ name, problem, copies = [] }) => [
    ...(problem ? [{ cluster: name, code: problem.code }] : []),
    ...copies.flatMap(({ to, problem: failure }) =>
      failure ? [{ cluster: name, location: locationText(to), code: failure.code }] : [],
    ),
  ]);
  return [...agentProblems, ...clusterProblems];
}
