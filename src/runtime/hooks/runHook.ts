import { homedir, hostname } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { AgentCluster, AgentEvent } from '../../core/agent/ports';
import { configErrors } from '../../core/config/configErrors';
import { addressOf } from '../../core/config/hookName';
import type { Hook } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import { hookNeeds } from '../../core/config/secretNeeds';
import type { SecretLookup, SecretNeed } from '../../core/config/secrets';
import type { Log } from '../../core/ports';
import { addInterval, parseInterval } from '../../core/time/interval';
import { defined } from '../../core/util/defined';
import { expandHome } from '../../core/util/home';
import { messageText } from '../../text/escape';
import { proxyPasswords } from '../../host/network/proxy';
import type { AgentConfiguration } from '../setup/agentConfiguration';
import { runHookCommand } from './hookCommand';
import { callWebhook } from './webhook';
import { nextStepOf } from './webhookFormats';
import type { Environment } from '../../core/util/environment';

export interface RunHookOptions {
  configuration: Pick<AgentConfiguration, 'secretVariables'> & {
    find(key: string): Pick<ClusterConfig, 'system' | 'file'> | undefined;
  };
  /** As in `AgentWorkOptions`. */
  lookup: SecretLookup;
  env: Environment;
  log: Log;
}

/** A hook of a cluster. */
export interface ClusterHook {
  cluster: AgentCluster;
  hook: Hook;
  /** E.g. `policy.after.0`. */
  field: string;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/** The longest delay that a timer accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export function hooksOf(
  cluster: AgentCluster,
  list: 'before' | 'after' | 'notices',
): ClusterHook[] {
  const hooks: readonly Hook[] = cluster.policy[list] ?? [];
  return hooks.map((hook, index) => ({ cluster, hook, field: `policy.${list}.${index}` }));
}

/** Returns the address of a webhook or a heartbeat. @throws `config.secretMissing` */
export async function resolveAddress(
  options: RunHookOptions,
  clusterHook: ClusterHook,
): Promise<string> {
  const { hook } = clusterHook;
  const address = 'command' in hook || 'mail' in hook ? undefined : addressOf(hook);
  if (typeof address === 'string') return address;
  return requireSecret(options.lookup, needsOf(options, clusterHook).address);
}

function needsOf({ configuration }: RunHookOptions, { cluster, hook, field }: ClusterHook) {
  return hookNeeds(hook, field, cluster.name, (configuration.find(cluster.key) ?? cluster).file);
}

/**
 * Runs a hook's command, calls its address or sends its mail, once.
 *
 * @throws `config.secretMissing`, and the errors of `runHookCommand`, `callWebhook` and `sendMail`
 */
export async function runHook(
  options: RunHookOptions,
  clusterHook: ClusterHook,
  happened: AgentEvent,
  signal: AbortSignal,
): Promise<void> {
  const { configuration, lookup, env, log } = options;
  const { cluster, hook } = clusterHook;
  const config = configuration.find(cluster.key);
  const machine = env['CLUSTER_BACKUP_MACHINE'] || hostname();
  const event = { ...happened, ...defined({ system: config?.system }), machine };
  const timeoutMs = hookTimeoutMs(hook.timeout);
  const needs = needsOf(options, clusterHook);
  const { file } = config ?? cluster;
  const folder = file === undefined ? homedir() : dirname(file);
  if ('mail' in hook) {
    const password = needs.password && (await requireSecret(lookup, needs.password));
    const { sendMail } = await import('./mail');
    const caFile = hook.caFile && resolve(folder, expandHome(hook.caFile));
    return sendMail({ ...hook, caFile }, event, { timeoutMs, password }, signal);
  }
  if (!('command' in hook)) {
    const address = await resolveAddress(options, clusterHook);
    const token = needs.token && (await requireSecret(lookup, needs.token));
    const style = 'webhook' in hook ? { format: hook.format, token } : { isHeartbeat: true };
    return callWebhook(address, event, { timeoutMs, env, ...style }, signal);
  }
  const secretVariables = configuration.secretVariables();
  await runHookCommand(
    {
      command: hook.command,
      env: hookEnvironment(env, secretVariables, event),
      folder,
      timeoutMs,
      secrets: secretsInEnvironment(env, secretVariables),
    },
    log,
    signal,
  );
}

async function requireSecret(lookup: SecretLookup, need: SecretNeed | undefined): Promise<string> {
  const value = need && (await lookup(need));
  if (value !== undefined && value !== '') return value;
  throw configErrors.secretMissing({
    message: `The ${need?.title ?? 'address of a webhook'} is missing.`,
  });
}

function hookTimeoutMs(timeout: string | undefined): number {
  const interval = timeout === undefined ? undefined : parseInterval(timeout, 'backupFolder');
  if (interval === undefined) return DEFAULT_TIMEOUT_MS;
  return Math.min(addInterval(new Date(0), interval).getTime(), MAX_TIMER_MS);
}

const STORED_SECRET_PREFIX = 'CLUSTER_BACKUP_SECRET_';

/**
 * Whether a variable may contain a secret or the path of a secret's file: the configuration names it, or it has the
 * prefix of stored secrets. Case is ignored, as on Windows.
 */
function isSecretVariable(name: string, secretVariables: ReadonlySet<string>): boolean {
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
    CLUSTER_BACKUP_SYSTEM: event.system ?? '',
    CLUSTER_BACKUP_HOSTNAME: event.machine ?? '',
    CLUSTER_BACKUP_SCHEDULE: event.schedule ?? '',
    CLUSTER_BACKUP_BACKUP_ID: event.backupId ?? '',
    CLUSTER_BACKUP_ERROR_CODE: event.error?.code ?? '',
    CLUSTER_BACKUP_VERDICT: event.verdict?.state ?? '',
    CLUSTER_BACKUP_VERDICT_BACKUP_ID: event.verdict?.backupId ?? '',
    CLUSTER_BACKUP_SOLVES: event.solves?.join(' ') ?? '',
    CLUSTER_BACKUP_MESSAGE: messageText(event.text),
    CLUSTER_BACKUP_NEXT: messageText(nextStepOf(event) ?? ''),
  };
}
