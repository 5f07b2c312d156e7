import { homedir } from 'node:os';
import { dirname } from 'node:path';
import type { AgentCluster, AgentEvent, AgentHooks } from '../../core/agent/ports';
import { configErrors } from '../../core/config/configErrors';
import type { Hook } from '../../core/config/policy';
import { webhookNeed } from '../../core/config/secretNeeds';
import type { SecretLookup } from '../../core/config/secrets';
import { isCancellation, toErrorInfo } from '../../core/errors';
import { withLinkedSignal } from '../../core/util/linkedSignal';
import type { Log } from '../../core/ports';
import { addInterval, parseInterval } from '../../core/retention/interval';
import { retry, type RetryPolicy } from '../../core/util/retry';
import { messageText } from '../../text/escape';
import { proxyPasswords } from '../../network/proxy';
import type { AgentConfiguration } from './agentConfiguration';
import { runHookCommand } from './hookCommand';
import { NotificationQueues, callWebhook } from './webhook';

export interface HooksOptions {
  configuration: Pick<AgentConfiguration, 'find' | 'secretVariables'>;
  /** As in `AgentWorkOptions`. */
  lookup: SecretLookup;
  env: Environment;
  log: Log;
  /** Aborted when the agent stops. Notifications are not retried after that. */
  signal: AbortSignal;
  /** The delay before each retry of a notification. Default: 1, 5 and 25 seconds. */
  retryDelaysMs?: readonly number[];
  /** How long a notification may still take after the agent stops. Default: 5 seconds. */
  graceMs?: number;
}

type HookList = 'before' | 'after' | 'notices';

const DEFAULT_TIMEOUT_MS = 60_000;
const RETRY_DELAYS_MS = [1_000, 5_000, 25_000];
const GRACE_MS = 5_000;

/** Runs the hooks and sends the notifications of a policy, as commands or webhooks. */
export function createHooks(options: HooksOptions): AgentHooks {
  const { configuration, lookup, env, log } = options;
  const queues = new NotificationQueues();
  const stopped = delayedAbortSignal(options.signal, options.graceMs ?? GRACE_MS);

  return {
    async before(cluster, event, signal) {
      for (const [index, hook] of hooksOf(cluster, 'before')) {
        await runHook(cluster, hook, `policy.before.${index}`, event, signal);
      }
    },

    async after(cluster, event, signal, report) {
      for (const [index, hook] of hooksOf(cluster, 'after')) {
        try {
          await runHook(cluster, hook, `policy.after.${index}`, event, signal);
        } catch (error) {
          if (signal.aborted && isCancellation(error)) return;
          const { code, message, next } = toErrorInfo(error);
          log.warn(`${cluster.name}: after the backup: ${message} ${next} [${code}]`);
          report({
            ...event,
            kind: 'hookFailed',
            text: `A hook after a backup of "${cluster.name}" failed: ${message}`,
            error: { code, message, next },
          });
        }
      }
    },

    async notice(cluster, event) {
      await Promise.all(
        hooksOf(cluster, 'notices').map(([index, hook]) => {
          const sending = queues.add(`${cluster.key}\n${JSON.stringify(hook)}`, () =>
            notifyWithRetries(cluster, hook, `policy.notices.${index}`, event),
          );
          if (sending !== undefined) return sending;
          log.warn(
            `${cluster.name}: notification "${event.kind}" was dropped: too many are waiting for the same hook.`,
          );
          return Promise.resolve();
        }),
      );
    },
  };

  async function runHook(
    cluster: AgentCluster,
    hook: Hook,
    field: string,
    event: AgentEvent,
    signal: AbortSignal,
  ): Promise<void> {
    const timeout = hookTimeoutMs(hook.timeout);
    if ('webhook' in hook) {
      const address = await webhookUrlOf(hook, field, cluster);
      await callWebhook(address, event, { timeoutMs: timeout, env }, signal);
      return;
    }
    const secretVariables = configuration.secretVariables();
    const file = configuration.find(cluster.key)?.file ?? cluster.file;
    await runHookCommand(
      {
        command: hook.command,
        env: hookEnvironment(env, secretVariables, event),
        folder: file === undefined ? homedir() : dirname(file),
        timeoutMs: timeout,
        secrets: secretsInEnvironment(env, secretVariables),
      },
      log,
      signal,
    );
  }

  /** Retries, because the recipient may be unreachable for a moment. Never throws. */
  async function notifyWithRetries(
    cluster: AgentCluster,
    hook: Hook,
    field: string,
    event: AgentEvent,
  ): Promise<void> {
    const pauses = options.retryDelaysMs ?? RETRY_DELAYS_MS;
    const notify = () =>
      withLinkedSignal(stopped, (signal) => runHook(cluster, hook, field, event, signal));
    const subject = `${cluster.name}: notification "${event.kind}"`;
    const policy: RetryPolicy = (error, failures) => {
      const pause = options.signal.aborted ? undefined : pauses[failures - 1];
      if (pause !== undefined)
        log.warn(`${subject}: ${toErrorInfo(error).message} The agent will try again.`);
      return pause;
    };
    try {
      await retry(notify, policy, options.signal).catch((error: unknown) => {
        // If the agent stops during a pause, the last attempt is made at once.
        if (isCancellation(error) && !stopped.aborted) return notify();
        throw error;
      });
    } catch (error) {
      const { code, message, next } = toErrorInfo(error);
      log.warn(`${subject}: ${message} ${next} [${code}]`);
    }
  }

  async function webhookUrlOf(
    hook: Extract<Hook, { webhook: unknown }>,
    field: string,
    { name }: AgentCluster,
  ): Promise<string> {
    if (typeof hook.webhook === 'string') return hook.webhook;
    const need = webhookNeed(hook, `${field}.webhook`, name);
    const address = need === undefined ? undefined : await lookup(need);
    if (address !== undefined && address !== '') return address;
    throw configErrors.secretMissing({
      message: `The ${need?.title ?? 'address of a webhook'} is missing.`,
    });
  }
}

function hooksOf({ policy }: AgentCluster, list: HookList): [number, Hook][] {
  return (policy[list] ?? []).map((hook, index) => [index, hook]);
}

function hookTimeoutMs(timeout: string | undefined): number {
  const interval = timeout === undefined ? undefined : parseInterval(timeout, 'backupFolder');
  if (interval === undefined) return DEFAULT_TIMEOUT_MS;
  return Math.min(addInterval(new Date(0), interval).getTime(), MAX_TIMER_MS);
}

/** The longest delay that a timer accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** Returns a signal that is aborted a grace period after the given one. All waiting notifications share it. */
function delayedAbortSignal(signal: AbortSignal, grace: number): AbortSignal {
  const controller = new AbortController();
  const start = () => {
    // Work that is still running keeps the process alive by itself.
    setTimeout(() => controller.abort(), grace).unref();
  };
  if (signal.aborted) start();
  else signal.addEventListener('abort', start, { once: true });
  return controller.signal;
}

export type Environment = Readonly<Record<string, string | undefined>>;

const STORED_SECRET_PREFIX = 'CLUSTER_BACKUP_SECRET_';

/**
 * Whether a variable may contain a secret or the path of a secret's file: the configuration names it, or it has the
 * prefix of stored secrets. Case is ignored, as on Windows.
 */
export function isSecretVariable(name: string, secretVariables: ReadonlySet<string>): boolean {
  const upper = name.toUpperCase();
  if (upper.startsWith(STORED_SECRET_PREFIX)) return true;
  const value = upper.replace(/_FILE$/, '');
  return [...secretVariables].some((one) => [upper, value].includes(one.toUpperCase()));
}

/** Returns the values to redact from a hook's output. */
export function secretsInEnvironment(
  env: Environment,
  secretVariables: ReadonlySet<string>,
): string[] {
  const secrets = Object.entries(env).flatMap(([name, value]) =>
    value && isSecretVariable(name, secretVariables) ? [value] : [],
  );
  return [...secrets, ...proxyPasswords(env)];
}

/** Returns the environment of a hook's command: that of this process without secrets, plus the event. */
export function hookEnvironment(
  env: Environment,
  secretVariables: ReadonlySet<string>,
  event: AgentEvent,
): Record<string, string | undefined> {
  const kept = Object.entries(env).filter(([name]) => !isSecretVariable(name, secretVariables));
  return {
    ...Object.fromEntries(kept),
    // Unknown values are empty, even if a parent process had set them.
    CLUSTER_BACKUP_EVENT: event.kind,
    CLUSTER_BACKUP_CLUSTER: event.cluster,
    CLUSTER_BACKUP_SCHEDULE: event.schedule ?? '',
    CLUSTER_BACKUP_BACKUP_ID: event.backupId ?? '',
    CLUSTER_BACKUP_ERROR_CODE: event.error?.code ?? '',
    CLUSTER_BACKUP_VERDICT: event.verdict?.state ?? '',
    CLUSTER_BACKUP_VERDICT_BACKUP_ID: event.verdict?.backupId ?? '',
    CLUSTER_BACKUP_MESSAGE: messageText(event.text),
  };
}
