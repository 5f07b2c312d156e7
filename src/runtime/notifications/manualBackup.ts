import { ClusterMemory } from '../../core/agent/clusterMemory';
import type { Failure } from '../../core/agent/clusterNotifier';
import { ManualBackupNotifier } from '../../core/agent/manualBackupNotifier';
import { OpenProblems } from '../../core/agent/openProblems';
import type { ClusterConfig } from '../../core/config/parse';
import { openAgentMemory } from '../../host/state/agentMemory';
import { Notifications } from './notifications';
import { readAsAgent, type SenderOptions } from './readAsAgent';

export interface ManualBackup {
  config: ClusterConfig;
  /** Set if this is about the backup's copy at this location. */
  to?: string | undefined;
  /** Not set if the backup or the copy was made. */
  error?: Failure | undefined;
  /** Leaves out the recipients that are commands, because somebody else may have written them. */
  skipsCommands?: boolean | undefined;
}

/**
 * Opens or solves the problem of a failed manual backup or of its copy, in the agent's memory. What does not arrive waits for the
 * agent, or for the next notification.
 *
 * @throws as `readAsAgent`
 */
export async function notifyOfManualBackup(
  { config, to, error, skipsCommands }: ManualBackup,
  given: SenderOptions,
): Promise<void> {
  const { clusters, options } = await readAsAgent([config], given);
  const [read] = clusters;
  const notices = read?.policy.notices?.filter((hook) => !(skipsCommands && 'command' in hook));
  if (read === undefined || !notices?.length) return;
  const cluster = { ...read, policy: { ...read.policy, notices } };
  const notifications = new Notifications(options);
  const pending: Promise<void>[] = [];
  const store = { memory: openAgentMemory(options.state), log: options.log };
  const memory = new ClusterMemory(
    () => cluster,
    store,
    (work) => pending.push(work),
  );
  await memory.refresh();
  const problems = new OpenProblems(
    memory,
    { now: () => new Date() },
    (notice) => async (ready) => {
      const event = { ...notice, cluster: cluster.name, at: new Date().toISOString() };
      await ready;
      await notifications.send(cluster, event);
    },
    () => notices,
  );
  const notifier = new ManualBackupNotifier(cluster.name, problems);
  if (to !== undefined) notifier.copyEnded(to, error);
  else if (error === undefined) notifier.succeeded();
  else notifier.failed(error);
  await Promise.all(pending);
}
