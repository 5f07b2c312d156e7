import type * as vscode from 'vscode';
import { unfinishedRestoresOf, entryTitle } from '../../runtime/cluster/clusterEntry';
import { toErrorInfo } from '../../core/errors';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { errorMessage } from '../ui/messages/errorMessage';

/**
 * Cleans up after interrupted runs, once for each reachable cluster: for example, restarts services that a consistent
 * backup had stopped. Never prompts, and reports what it did, or the ways out of an unfinished restore.
 */
export function resumeInterruptedRuns(services: Services): vscode.Disposable {
  const { store, machines, log, ui } = services;
  const attempted = new Set<string>();
  const resume = async (entry: ClusterEntry): Promise<void> => {
    const { key, health } = entry;
    if (health.state !== 'known' || attempted.has(key) || services.runs.isRestoring(entry)) return;
    attempted.add(key);
    try {
      const cluster = await store.resolve(entry, 'stored');
      const hasRecords = unfinishedRestoresOf(entry).length > 0;
      const done = await machines.of(entry).call('resume', { cluster, isLocalOnly: !hasRecords });
      for (const line of done) log.info(`${entryTitle(entry)}: ${line}`);
      if (hasRecords) void store.refreshHealth(entry);
      const unfinished = hasRecords ? await machines.of(entry).call('unfinished', { cluster }) : [];
      if (unfinished.length > 0) {
        const { offerWaysOut } = await import('../ui/messages/unfinishedMessage');
        offerWaysOut(ui, entry, unfinished);
        return;
      }
      if (done.length === 0) return;
      void ui.info({
        text: `Completed an interrupted run on ${entryTitle(entry)}.`,
        more: done.join(' '),
      });
    } catch (error) {
      const info = toErrorInfo(error);
      const { code, message } = info;
      log.warn(
        `${entryTitle(entry)}: an interrupted run could not be completed: ${code}: ${message}`,
      );
      // Another run has the lock and will clean up. Try again after the next health check.
      if (code === 'vault.locked') attempted.delete(key);
      else {
        const text = `An interrupted run on ${entryTitle(entry)} could not be completed.`;
        void ui.warn(errorMessage(info, text));
      }
    }
  };
  return store.onDidCheck((entry) => void resume(entry));
}
