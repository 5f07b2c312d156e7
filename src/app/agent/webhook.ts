import { defined } from '../../core/util/defined';
import type { AgentEvent } from '../../core/agent/ports';
import { agentErrors } from '../../core/agent/clusterProblem';
import { hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import { VERSION } from '../../core/version';
import { messageText } from '../../text/escape';
import { CURL_PROXY_RULES } from '../../network/proxy';
import { basicAuthHeader } from '../../systems/shared/http/basicAuth';
import { HttpClient, HttpStatusError } from '../../systems/shared/http/client';
import { namingProxy } from '../../systems/shared/http/httpErrors';
import { httpSettings } from '../../systems/shared/http/settings';
import type { Environment, HttpSettings } from '../../systems/shared/http/settings';

/** Returns the body of a webhook request. It is a documented interface (docs/notifications.md). */
export function webhookBody(event: AgentEvent): string {
  const { kind, cluster, at, text, schedule, backupId, error, verdict } = event;
  return JSON.stringify({
    event: kind,
    cluster,
    at,
    text: messageText(text),
    ...defined({ schedule, backupId }),
    ...(error !== undefined && {
      error: {
        code: error.code,
        message: messageText(error.message),
        next: messageText(error.next),
      },
    }),
    ...(verdict !== undefined && {
      verdict: {
        ...verdict,
        reasons: verdict.reasons.map((reason) => ({
          code: reason.code,
          text: messageText(reason.text),
          next: messageText(reason.next),
        })),
      },
    }),
    version: VERSION,
  });
}

/** A webhook has no `caFile`, so a TLS failure needs its own advice. */
const TLS_ADVICE =
  'Use a certificate that this machine trusts. To add a CA, set NODE_EXTRA_CA_CERTS=FILE in the environment.';

/**
 * Posts an event to a webhook, once. Any 2xx status is a success, and redirects are not followed. Messages show only
 * the origin of the address, because the rest may be a secret.
 *
 * @param timeoutMs for the whole request
 * @param env names the proxy
 * @throws `agent.webhookFailed`, `agent.hookTimeout`, `http.badProxy`, `core.cancelled`
 */
export async function callWebhook(
  address: string,
  event: AgentEvent,
  { timeoutMs, env }: { timeoutMs: number; env: Environment },
  signal: AbortSignal,
): Promise<void> {
  const url = parseWebhookUrl(address);
  const settings = webhookSettings(url, timeoutMs / 1000, env);
  const client = new HttpClient(settings);
  const timeoutSignal = AbortSignal.timeout(timeoutMs);
  try {
    await client.put({
      method: 'POST',
      path: url.pathname + url.search,
      body: Buffer.from(webhookBody(event)),
      contentType: 'application/json',
      signal: AbortSignal.any([signal, timeoutSignal]),
    });
  } catch (error) {
    throwIfCancelled(signal);
    if (!timeoutSignal.aborted) throw webhookError(settings, error);
    const message = `${settings.where} did not respond within ${timeoutMs / 1000} seconds.`;
    throw namingProxy(agentErrors.hookTimeout({ message }), settings.proxy);
  } finally {
    await client.close();
  }
}

function webhookSettings(url: URL, seconds: number, env: Environment): HttpSettings {
  const endpoint = {
    address: url.origin,
    where: `The webhook at ${url.origin}`,
    headers: {
      'user-agent': `cluster-backup/${VERSION}`,
      ...basicAuthHeader('authorization', url),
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

function webhookError({ where, proxy }: HttpSettings, error: unknown) {
  // The response body is left out, because it may repeat the request.
  const message =
    error instanceof HttpStatusError
      ? `${where} responded with status ${error.status}${error.proxyHint}.`
      : messageOf(error);
  // The next steps of `http.*` errors name fields of a cluster, which a webhook does not have.
  const advice = [hasCode(error, /^http\.tls/) ? TLS_ADVICE : undefined, proxy?.advice];
  const next = advice.filter((step) => step !== undefined).join(' ');
  return agentErrors.webhookFailed({ message, ...(next !== '' && { next }) });
}

interface Queue {
  last: Promise<void>;
  /** The number of running and waiting notifications. */
  length: number;
}

/** The maximum number of notifications that wait for one target. */
const MAX_QUEUE_LENGTH = 100;

/** One queue for each target, so that notifications arrive in order and a slow target delays no other. */
export class NotificationQueues {
  private readonly queues = new Map<string, Queue>();

  constructor(private readonly maxLength = MAX_QUEUE_LENGTH) {}

  /**
   * @param work must not throw
   * @returns resolves when the work is done; undefined if the queue is full and the work is dropped
   */
  add(target: string, work: () => Promise<void>): Promise<void> | undefined {
    const queue = this.queues.get(target) ?? { last: Promise.resolve(), length: 0 };
    if (queue.length >= this.maxLength) return undefined;
    this.queues.set(target, queue);
    queue.length += 1;
    queue.last = queue.last.then(work).finally(() => {
      queue.length -= 1;
      if (queue.length === 0) this.queues.delete(target);
    });
    return queue.last;
  }
}
