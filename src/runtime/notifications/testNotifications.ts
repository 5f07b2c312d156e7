import type { Failure } from '../../core/agent/clusterNotifier';
import type { AgentCluster, AgentEvent } from '../../core/agent/ports';
import { hookName } from '../../core/config/hookName';
import type { Hook } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import { referencedVariables } from '../../core/config/secrets';
import { throwIfCancelled } from '../../core/errors';
import { policyKey } from '../../core/policy/effectivePolicy';
import { defined } from '../../core/util/defined';
import { counted, truncatedListText } from '../../text/figures';
import { runHook } from '../hooks/runHook';
import { createAgentConfiguration } from '../setup/agentConfiguration';
import { type Delivery, sendEvent } from './delivery';
import { type NotificationOptions, Notifications } from './notifications';
import { distinct, type Recipient, recipientsOf } from './recipients';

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

type TestOptions = Omit<NotificationOptions, 'configuration'> & { defaultBackupFolder: string };

const ignore = () => undefined;
const silentLog = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/**
 * Sends each recipient of these clusters its waiting notifications, then one test notification, which is never kept.
 *
 * @throws `config.unreadable`, `config.invalid`, `core.cancelled`
 */
export async function testNotifications(
  configs: readonly ClusterConfig[],
  { defaultBackupFolder, ...rest }: TestOptions,
): Promise<RecipientReport[]> {
  const files = [...new Set(configs.map(({ file }) => file))];
  // The caller has already reported the problems of these files.
  const configuration = createAgentConfiguration({
    files: () => files,
    defaultBackupFolder,
    log: silentLog,
  });
  const withPolicy = await configuration.clusters();
  const clusters = configs.map((config): AgentCluster => {
    const key = policyKey(config);
    return withPolicy.find((one) => one.key === key) ?? { key, name: config.name, policy: {} };
  });
  const options = { ...rest, configuration, keepsOthers: true };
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
  config: ClusterConfig,
  hook: Hook,
  options: Pick<TestOptions, 'lookup' | 'env' | 'log' | 'signal'>,
): Promise<void> {
  const configuration = { find: () => config, secretVariables: () => referencedVariables(config) };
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
