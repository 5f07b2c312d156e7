import { messageOf } from '../../core/errors';
import type { AlertSender } from '../../flows/backup/backupAlerts';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

/** Sends from the cluster's machine. The result of the backup is shown without waiting for that. */
export function alertSender({ machines, log }: Services, entry: ClusterEntry): AlertSender {
  const machine = machines.of(entry);
  const isOfWorkspace =
    entry.server === undefined && entry.config.file !== machines.local.folders.configFile;
  return {
    stored: machine.secrets.stored,
    log,
    send(params) {
      machine
        .call('notifyOfManualBackup', { ...params, skipsCommands: isOfWorkspace })
        .catch((error: unknown) => log.warn(messageOf(error)));
      return Promise.resolve();
    },
  };
}
