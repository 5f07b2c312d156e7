import type { AgentEvent } from '../../core/agent/ports';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { Webhook } from '../../core/config/hooks';
import { hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import { VERSION } from '../../core/version';
import { CURL_PROXY_RULES } from '../../host/network/proxy';
import { basicAuthHeader } from '../../systems/shared/http/basicAuth';
import {
  HttpClient,
  type HttpRequest,
  HttpStatusError,
  type HttpUpload,
} from '../../systems/shared/http/client';
import { namingProxy } from '../../systems/shared/http/httpErrors';
import {
  type Environment,
  httpSettings,
  type HttpSettings,
} from '../../systems/shared/http/settings';
import { parseRetryAfter } from '../../systems/shared/http/retryPolicy';
import { webhookContent } from './webhookFormats';
import { reasonIn, reportsFailure } from './webhookReply';

export interface WebhookOptions {
  /** For the whole request. */
  timeoutMs: number;
  /** Names the proxy. */
  env: Environment;
  format?: Webhook['format'];
  token?: string | undefined;
  isHeartbeat?: boolean;
}

/** The statuses that refuse one message, while others may be accepted. */
const REFUSALS = [400, 413, 415, 422];

/** A webhook has no `caFile`, so a TLS failure needs its own advice. */
const TLS_ADVICE =
  'Use a certificate that this machine trusts. Add your CA to the system’s certificate store, or set NODE_EXTRA_CA_CERTS=FILE in the environment.';

const HEARTBEAT_ADVICE =
  'Check the address of the heartbeat and the network. Its check must exist, and must not be paused.';

/**
 * Posts an event to a webhook, once. A 2xx status is a success, unless the reply reports a failure. Redirects are not
 * followed. Messages show only the origin of the address, because the rest may be a secret.
 *
 * @throws `agent.webhookFailed`, `agent.hookTimeout`, `http.badProxy`, `core.cancelled`
 */
export async function callWebhook(
  address: string,
  event: AgentEvent,
  { timeoutMs, env, format, token, isHeartbeat = false }: WebhookOptions,
  signal: AbortSignal,
): Promise<void> {
  const url = parseWebhookUrl(address);
  const { body, contentType, headers } = webhookContent(event, format, url.hostname);
  const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const settings = webhookSettings(
    isHeartbeat ? 'heartbeat' : 'webhook',
    url,
    { ...headers, ...authorization },
    timeoutMs / 1000,
    env,
  );
  const client = new HttpClient(settings);
  const timeoutSignal = AbortSignal.timeout(timeoutMs);
  try {
    const request = {
      path: requestPath(url, format),
      signal: AbortSignal.any([signal, timeoutSignal]),
    };
    const post = { ...request, method: 'POST', body: Buffer.from(body), contentType } as const;
    const reply = await (isHeartbeat ? ping(client, request, post) : client.put(post));
    if (reportsFailure(reply.text))
      throw new HttpStatusError(reply.status, reply.headers, reply.text);
  } catch (error) {
    throwIfCancelled(signal);
    if (!timeoutSignal.aborted) throw webhookError(settings, url, error, isHeartbeat);
    const message = `${settings.where} did not respond within ${timeoutMs / 1000} seconds.`;
    throw namingProxy(agentErrors.hookTimeout({ message }), settings.proxy);
  } finally {
    await client.close();
  }
}

/**
 * POST comes first, because a check of Healthchecks can be set to ignore GET, and still responds with "OK". Uptime Kuma
 * before version 2 takes only GET, and responds to POST with 404.
 */
async function ping(client: HttpClient, get: HttpRequest, post: HttpUpload) {
  const reply = await client.put({ ...post, accept: [404, 405] });
  return reply.status >= 400 ? client.getText(get) : reply;
}

/** Discord takes Slack's format only below the address that it shows ("Execute Slack-Compatible Webhook" in its API). */
export function requestPath(
  { hostname, pathname, search }: URL,
  format: Webhook['format'],
): string {
  const isDiscord = /(^|\.)discord(app)?\.com$/.test(hostname);
  if (!isDiscord || format !== 'slack') return pathname + search;
  return `${pathname.replace(/(\/slack)?\/?$/, '')}/slack${search}`;
}

function webhookSettings(
  noun: string,
  url: URL,
  headers: Record<string, string>,
  seconds: number,
  env: Environment,
): HttpSettings {
  const endpoint = {
    address: url.origin,
    where: `The ${noun} at ${url.origin}`,
    inSentence: `the ${noun} at ${url.origin}`,
    headers: {
      'user-agent': `cluster-backup/${VERSION}`,
      ...basicAuthHeader('authorization', url),
      ...headers,
    },
    timeouts: { connect: seconds, headers: seconds, idle: seconds },
    proxyRules: CURL_PROXY_RULES,
  };
  return httpSettings(endpoint, env);
}

function parseWebhookUrl(address: string): URL {
  const url = URL.canParse(address) ? new URL(address) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol)) return url;
  // No cause is attached, because it would reveal the address.
  throw agentErrors.webhookFailed({
    message: 'The address of a webhook does not start with https:// or http://.',
    next: 'Correct the secret that contains the address.',
  });
}

function webhookError(
  { where, proxy, headers }: HttpSettings,
  url: URL,
  error: unknown,
  isHeartbeat: boolean,
) {
  const response = error instanceof HttpStatusError ? error : undefined;
  const reason = response && reasonIn(response.text, url, headers['authorization']);
  const failure = response && response.status < 300 ? ', but reported a failure' : '';
  const message = response
    ? `${where} responded with status ${response.status}${failure}${reason ? `: ${reason}` : ''}${response.proxyHint}.`
    : messageOf(error);
  // The next steps of `http.*` errors name fields of a cluster, which a webhook does not have.
  const usual = isHeartbeat ? HEARTBEAT_ADVICE : response && statusAdvice(response.status);
  const advice = [hasCode(error, /^http\.tls/) ? TLS_ADVICE : usual, proxy?.advice];
  const next = advice.filter((step) => step !== undefined).join(' ');
  const retryAfter = response?.headers['retry-after'];
  const cause =
    response &&
    new HttpStatusError(response.status, retryAfter ? { 'retry-after': retryAfter } : {}, '');
  return agentErrors.webhookFailed({
    message,
    ...(next !== '' && { next }),
    ...(cause && { cause }),
  });
}

/** @param status of a request that has failed. With 2xx, the reply has said so */
function isRefusal(status: number): boolean {
  return status < 300 || REFUSALS.includes(status);
}

function statusAdvice(status: number): string | undefined {
  if (isRefusal(status))
    return 'Check that the address is complete (for ntfy, with the topic), and that "format" suits the service: "slack", "ntfy" or "json". Discord needs "slack".';
  if (status === 401 || status === 403) return 'Check the address in "webhook", and the "token".';
  if (status === 404 || status === 410)
    return 'Correct the address in "webhook". The webhook may have been deleted.';
  if (status >= 500) return 'The service has a problem. Check its status page or its log.';
  return status === 429 ? 'Wait: the service limits the number of messages.' : undefined;
}

/** Returns what the response behind an error of `callWebhook` says about another attempt. */
export function retryHintsOf(error: unknown): { isRefused: boolean; waitMs?: number | undefined } {
  const cause = error instanceof Error ? error.cause : undefined;
  if (!(cause instanceof HttpStatusError)) return { isRefused: false };
  const waitMs = parseRetryAfter(cause.headers['retry-after'], Date.now());
  return { isRefused: isRefusal(cause.status), waitMs };
}
