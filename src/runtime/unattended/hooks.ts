import type { AgentCluster, AgentHooks } from '../../core/agent/ports';
import { isCalledFor } from '../../core/config/hooks';
import { fromErrorInfo, isCancellation, toErrorInfo } from '../../core/errors';
import { delayedAbortSignal } from '../../core/util/timeLimit';
import { thisMachine } from '../../host/environment/thisMachine';
import { claimHeartbeat } from '../hooks/heartbeatOwner';
import { type NotificationOptions, Notifications } from '../notifications/notifications';
import { type ClusterHook, hooksOf, resolveAddress, runHook } from '../hooks/runHook';

export interface HooksOptions extends NotificationOptions {
  /** How long a notification may still take after `signal` has stopped the agent. Default: 5 seconds. */
  graceMs?: number;
}

const GRACE_MS = 5_000;

/** Runs the hooks and sends the notifications of a policy. */
export function createHooks(options: HooksOptions): Required<AgentHooks> {
  const stopped = delayedAbortSignal(options.signal, options.graceMs ?? GRACE_MS);
  const notifications = new Notifications({ ...options, signal: stopped });

  return {
    async before(cluster, event, signal) {
      for (const one of hooksOf(cluster, 'before')) {
        await runHook(options, one, event, signal).catch((error: unknown) => {
          if (isCancellation(error)) throw error;
          const info = toErrorInfo(error);
          const message = `The hook ${one.field} failed, so no backup was made. ${info.message}`;
          throw fromErrorInfo({ ...info, message });
        });
      }
    },

    // These are never repeated later: a dead man's switch would take that as a new success.
    async after(cluster, event, signal, report) {
      for (const one of hooksOf(cluster, 'after')) {
        try {
          if (isCalledFor(one.hook, event.kind)) await runHook(options, one, event, signal);
        } catch (error) {
          if (signal.aborted && isCancellation(error)) return;
          const { code, message, next } = toErrorInfo(error);
          options.log.warn(`${cluster.name}: after the backup: ${message} ${next} [${code}]`);
          report({
            ...event,
            kind: 'hookFailed',
            text: `A hook after a backup of "${cluster.name}" failed: ${message}`,
            error: { code, message, next },
          });
        }
      }
    },

    async heartbeat(cluster, event, unfinished, signal) {
      const own = heartbeatOf(cluster);
      if (own === undefined) return false;
      const address = await resolveAddress(options, own);
      await claimHeartbeat(options, cluster, address, thisMachine());
      for (const other of unfinished.flatMap((waiting) => heartbeatOf(waiting) ?? [])) {
        if ((await resolveAddress(options, other).catch(() => undefined)) !== address) continue;
        options.log.debug(`${cluster.name}: the heartbeat waits for "${other.cluster.name}".`);
        return false;
      }
      await runHook(options, own, event, signal);
      options.log.info(`${cluster.name}: called the heartbeat.`);
      return true;
    },

    notice: (cluster, event) => notifications.send(cluster, event),
    resend: (cluster) => notifications.resend(cluster),
    undelivered: () => notifications.undeliveredTexts(),
  };
}

function heartbeatOf(cluster: AgentCluster): ClusterHook | undefined {
  const { heartbeat } = cluster.policy;
  return heartbeat === undefined ? undefined : { cluster, hook: { heartbeat }, field: 'policy' };
}
