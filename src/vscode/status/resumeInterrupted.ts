import type * as vscode from 'vscode';
import { unfinishedRestoresOf } from '../../runtime/cluster/clusterEntry';
import { toErrorInfo } from '../../core/errors';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { errorMessage } from '../ui/messages/errorMessage';

/**
 * Cleans up after interrupted runs, once for each reachable cluster: for example, restarts services that a consistent
 * backup had stopped. Never prompts, and reports what it did, or the ways out of an unfinished restore.
 */
export function resumeInterruptedRuns(services: Services): vscode.Disposable {
  const { store, client, secrets, log, ui } = services;
  const attempted = new Set<string>();
  const resume = async (entry: ClusterEntry): Promise<void> => {
    const { key, config, health } = entry;
    if (health.state !== 'known' || attempted.has(key)) return;
    attempted.add(key);
    try {
      const cluster = await store.resolve(entry, secrets.stored);
      const hasRecords = unfinishedRestoresOf(entry).length > 0;
      const done = await client.call('resume', { cluster, isLocalOnly: !hasRecords });
      for (const line of done) log.info(`${config.name}: ${line}`);
      if (hasRecords) void store.refreshHealth(entry);
      const unfinished = hasRecords ? await client.call('unfinished', { cluster }) : [];
      if (unfinished.length > 0) {
        const { offerWaysOut } = await import('../ui/messages/unfinishedMessage');
        offerWaysOut(ui, entry, unfinished);
        return;
      }
      if (done.length === 0) return;
      void ui.info({
        text: `Completed an interrupted run on ${config.name}.`,
        more: done.join(' '),
      });
    } catch (error) {
      const { code, message, next, advice } = toErrorInfo(error);
      log.warn(`${config.name}: an interrupted run could not be completed: ${code}: ${message}`);
      // Another run has the lock and will clean up. Try again after the next health check.
      if (code === 'vault.locked') attempted.delete(key);
      else {
        const text = `An interrupted run on ${config.name} could not be completed.`;
        void ui.warn(errorMessage({ code, message, next, advice }, text));
      }
    }
  };
  return store.onDidCheck((entry) => void resume(entry));
}
