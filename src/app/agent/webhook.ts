import { Readable } from 'node:stream';
import { defined } from '../../core/util/defined';
import type { AgentEvent } from '../../core/agent/ports';
import { agentErrors } from '../../core/agent/clusterProblem';
import { isClusterBackupError, throwIfCancelled } from '../../core/errors';
import { VERSION } from '../../core/version';
import { messageText } from '../../text/escape';
import { HttpClient, HttpStatusError } from '../../systems/shared/http/client';

/** Returns the body of a webhook request. It is a documented interface (docs/server.md). */
export function webhookBody(event: AgentEvent): string {
  const { kind, cluster, at, text, schedule, backupId, error } = event;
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
 * @throws `agent.webhookFailed`, `agent.hookTimeout`, `core.cancelled`
 */
export async function callWebhook(
  address: string,
  event: AgentEvent,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  const url = parseWebhookUrl(address);
  const subject = `The webhook at ${url.origin}`;
  const timeoutSignal = AbortSignal.timeout(timeoutMs);
  const client = new HttpClient({
    origin: url.origin,
    pathPrefix: '',
    headers: { 'user-agent': `cluster-backup/${VERSION}`, ...basicAuthHeader(url) },
    timeouts: { connect: timeoutMs, headers: timeoutMs, idle: timeoutMs },
    connections: 1,
    where: subject,
  });
  try {
    const body = Buffer.from(webhookBody(event));
    await client.put({
      method: 'POST',
      path: url.pathname + url.search,
      body: Readable.from([body]),
      size: body.length,
      contentType: 'application/json',
      signal: AbortSignal.any([signal, timeoutSignal]),
    });
  } catch (error) {
    throwIfCancelled(signal);
    if (timeoutSignal.aborted) {
      const message = `${subject} did not respond within ${timeoutMs / 1000} seconds.`;
      throw agentErrors.hookTimeout({ message });
    }
    throw webhookError(subject, error);
  } finally {
    await client.close();
  }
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

function basicAuthHeader({ username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {};
  const pair = `${decodeLeniently(username)}:${decodeLeniently(password)}`;
  return { authorization: `Basic ${Buffer.from(pair).toString('base64')}` };
}

/** Returns the text unchanged if it has a `%` that starts no escape. */
function decodeLeniently(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function webhookError(subject: string, error: unknown) {
  if (error instanceof HttpStatusError) {
    // The response body is left out, because it may repeat the request.
    return agentErrors.webhookFailed({
      message: `${subject} responded with status ${error.status}.`,
    });
  }
  const known = isClusterBackupError(error) ? error : undefined;
  const isTlsError = known?.code.startsWith('http.tls') === true;
  return agentErrors.webhookFailed({
    message:
      known?.message ??
      `Could not connect to ${subject.charAt(0).toLowerCase()}${subject.slice(1)}.`,
    ...(isTlsError && { next: TLS_ADVICE }),
  });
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
