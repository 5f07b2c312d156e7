import type { Failure } from '../../core/agent/clusterNotifier';
import type { AgentEvent } from '../../core/agent/ports';
import { hookName } from '../../core/config/hookName';
import type { Hook } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import { throwIfCancelled } from '../../core/errors';
import { policyKey } from '../../core/policy/effectivePolicy';
import { defined } from '../../core/util/defined';
import { counted, truncatedListText } from '../../text/figures';
import { runHook } from '../hooks/runHook';
import { type Delivery, sendEvent } from './delivery';
import { type NotificationOptions, Notifications } from './notifications';
import { distinct, type Recipient, recipientsOf } from './recipients';
import { readAsAgent, type SenderOptions } from './readAsAgent';

/** The result of a test for one recipient, in the `--json` output. Fields may be added, never changed. */
export interface RecipientReport {
  /** A command's program, a mail address, a webhook's origin, or the name of its secret. */
  recipient: string;
  clusters: string[];
  /** Whether the test notification arrived. */
  arrived: boolean;
  /** How many earlier notifications were delivered now, were dropped, and are still waiting. */
  delivered: number;
  dropped: number;
  waiting: number;
  /** Set unless everything has arrived. */
  error?: Failure;
}

/**
 * Sends each recipient of these clusters its waiting notifications, then one test notification, which is never kept.
 *
 * @throws `config.unreadable`, `config.invalid`, `core.cancelled`
 */
export async function testNotifications(
  configs: readonly ClusterConfig[],
  given: SenderOptions,
): Promise<RecipientReport[]> {
  const { clusters, options } = await readAsAgent(configs, given);
  const notifications = new Notifications(options);
  for (const cluster of clusters) await notifications.cleanUp(cluster);
  const all = clusters.flatMap((cluster) => distinct(recipientsOf(cluster)));
  const reports = await Promise.all(
    distinct(all).map((first) =>
      testRecipient(
        options,
        notifications,
        first,
        all.filter(({ id }) => id === first.id),
      ),
    ),
  );
  throwIfCancelled(options.signal);
  return reports;
}

/** @param uses the same recipient, once for each of its clusters */
async function testRecipient(
  options: NotificationOptions,
  notifications: Notifications,
  recipient: Recipient,
  uses: readonly Recipient[],
): Promise<RecipientReport> {
  const deliverAll = (isWorking: boolean) =>
    Promise.all(uses.map((one) => notifications.deliverTo(one, isWorking)));
  const clusters = uses.map(({ cluster }) => cluster.name);
  const before = await deliverAll(false);
  const asksToWait = before.find(({ failure }) => failure?.waitUntil !== undefined);
  const failure = asksToWait?.failure ?? (await sendEvent(options, recipient, testEvent(clusters)));
  const after = failure === undefined ? await deliverAll(true) : undefined;
  const last = after ?? before;
  const both = [...before, ...(after ?? [])];
  const sum = (deliveries: Delivery[], count: (one: Delivery) => number) =>
    deliveries.reduce((total, one) => total + count(one), 0);
  return {
    recipient: `${recipient.field} (${hookName(recipient.hook)})`,
    clusters,
    arrived: failure === undefined,
    delivered: sum(both, ({ delivered }) => delivered),
    dropped: sum(both, ({ dropped }) => dropped),
    waiting: sum(last, ({ waiting }) => waiting.length),
    ...defined({ error: (failure ?? last.find((one) => one.failure)?.failure)?.error }),
  };
}

export function testEvent(clusters: readonly string[]): AgentEvent {
  const names = truncatedListText(clusters.map((name) => `"${name}"`));
  return {
    kind: 'test',
    cluster: clusters[0] ?? '',
    at: new Date().toISOString(),
    text: `This is a test of Cluster Backup. Notifications about ${names} arrive here.`,
  };
}

/** Sends a test to a recipient that is not in the configuration yet. @throws as `runHook` */
export function testNewRecipient(
  config: Pick<ClusterConfig, 'name' | 'system' | 'backupFolder' | 'file'>,
  hook: Hook,
  options: Pick<SenderOptions, 'lookup' | 'env' | 'log' | 'signal'>,
): Promise<void> {
  // Only commands get variables, and they are not added this way.
  const configuration = { find: () => config, secretVariables: () => new Set<string>() };
  const cluster = { key: policyKey(config), name: config.name, policy: {} };
  const recipient = { cluster, hook, field: 'policy' };
  return runHook(
    { ...options, configuration },
    recipient,
    testEvent([config.name]),
    options.signal,
  );
}

export function recipientReportText(report: RecipientReport): string {
  const { recipient, clusters, arrived, delivered, dropped, waiting, error } = report;
  const earlier = (count: number, what: string) =>
    count > 0 && `${counted(count, 'earlier notification')} ${what}.`;
  return [
    `${truncatedListText(clusters)}: ${recipient}: the test notification ${arrived ? 'arrived' : 'did not arrive'}.`,
    earlier(delivered, 'delivered'),
    earlier(dropped, 'dropped'),
    earlier(waiting, 'still waiting'),
    error && `${error.message} Next: ${error.next}`,
  ]
    .filter(Boolean)
    .join(' ');
}
