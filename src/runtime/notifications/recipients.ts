import { createHash } from 'node:crypto';
import { addresseeOf } from '../../core/agent/addressee';
import type { AgentCluster, AgentEvent } from '../../core/agent/ports';
import { isCalledFor } from '../../core/config/hooks';
import { type ClusterHook, hooksOf, resolveAddress, type RunHookOptions } from '../hooks/runHook';
import type { Message } from './outbox';

/** A hook in `notices`. */
export interface Recipient extends ClusterHook {
  /** A hash, because the address may be a secret. Hooks that differ only in `on` or `timeout` share it. */
  id: string;
}

export function hashOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
}

export function recipientsOf(cluster: AgentCluster): Recipient[] {
  return hooksOf(cluster, 'notices').map((entry) => ({ ...entry, id: hashOf(targetOf(entry)) }));
}

function targetOf({ hook }: ClusterHook) {
  if ('command' in hook) return hook.command;
  if ('webhook' in hook) return [hook.webhook, hook.format, hook.token];
  return { ...hook, on: undefined, timeout: undefined };
}

/** A hook that gets only some problems gets `recovered` only for these. */
function wants({ hook }: Recipient, { kind, solves }: AgentEvent): boolean {
  if (!isCalledFor(hook, kind)) return false;
  const problems = hook.on?.filter((one) => one !== 'recovered') ?? [];
  return solves === undefined || problems.length === 0 || problems.some((p) => solves.includes(p));
}

/** Groups a cluster's recipients by who gets their messages. Two secrets may contain the same address. */
async function byAddressee(options: RunHookOptions, cluster: AgentCluster): Promise<Recipient[][]> {
  const all = recipientsOf(cluster);
  const hasSeveralWebhooks = all.filter(({ hook }) => 'webhook' in hook).length > 1;
  const groups = new Map<string, Recipient[]>();
  for (const recipient of all) {
    const addressee = addresseeOf(recipient.hook);
    const key =
      hasSeveralWebhooks && 'webhook' in recipient.hook
        ? await resolveAddress(options, recipient).catch(() => addressee)
        : addressee;
    groups.set(key, [...(groups.get(key) ?? []), recipient]);
  }
  return [...groups.values()];
}

/** Returns a recipient for each addressee that gets an event. Never throws. */
export async function recipientsOfEvent(
  options: RunHookOptions,
  cluster: AgentCluster,
  event: AgentEvent,
): Promise<Recipient[]> {
  const isTold = ({ hook }: Recipient) => event.routing?.except.includes(addresseeOf(hook));
  const groups = await byAddressee(options, cluster);
  return groups
    .filter((group) => !group.some(isTold))
    .flatMap((group) => group.find((recipient) => wants(recipient, event)) ?? []);
}

/** Returns the other ways to a recipient's addressee, such as a second mail server. Never throws. */
export async function alternativesTo(
  options: RunHookOptions,
  { id, cluster }: Recipient,
  event: AgentEvent,
): Promise<Recipient[]> {
  const groups = await byAddressee(options, cluster);
  const own = groups.find((group) => group.some((recipient) => recipient.id === id)) ?? [];
  return distinct(own.filter((recipient) => recipient.id !== id && wants(recipient, event)));
}

/** Returns the first of the recipients with each ID. */
export function distinct(recipients: readonly Recipient[]): Recipient[] {
  return recipients.filter(({ id }, at) => recipients.findIndex((one) => one.id === id) === at);
}

/**
 * Returns who gets a waiting message now. If its hook is gone and another is new, that is a correction. Returns
 * undefined if the hook was removed, or no longer wants the event.
 */
export function recipientFor(
  { to, configured, event }: Message,
  recipients: readonly Recipient[],
): Recipient | undefined {
  const ids = distinct(recipients).map(({ id }) => id);
  const gone = configured.filter((id) => !ids.includes(id));
  const added = ids.filter((id) => !configured.includes(id));
  const id = ids.includes(to) ? to : added[gone.indexOf(to)];
  return recipients.find((one) => one.id === id && wants(one, event));
}
