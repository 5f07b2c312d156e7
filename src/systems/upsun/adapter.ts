import type {
  AdapterPlaces,
  ConnectedCluster,
  HostedAdapter,
  HostedBackups,
} from '../../core/ports';
import { planUpsunBackup } from './backupPlan';
import { UpsunConnections } from './connection';
import { upsunContents } from './contents';
import { createUpsunBackup } from './create';
import { upsunOptions } from './finding';
import { listBackups } from './listing';
import { planUpsunRemove, removeUpsunBackup } from './remove';
import { restoreUpsunBackup } from './restore';
import { planUpsunRestore } from './restorePlan';
import { UpsunRetention } from './retention';
import { upsunRehearsal, removeUpsunRehearsal } from './scratch';
import { upsunInventory, upsunStatus } from './status';

/** Upsun and Platform.sh: backups of a project's environments, over the REST API. */
export const createUpsunAdapter = (
  cluster: ConnectedCluster,
  _env: Readonly<Record<string, string | undefined>>,
  _places: AdapterPlaces,
): HostedAdapter => {
  const upsun = new UpsunConnections(cluster);
  return {
    status: (context) => upsunStatus(upsun, context),
    inventory: (context) => upsunInventory(upsun, context),
    contents: (context) => upsunContents(upsun, context),
    planBackup: (request, context) => planUpsunBackup(upsun, request, context),
    hosted: () => hostedBackups(upsun),
    retention: () => new UpsunRetention(upsun),
    setupOptions: (field, context) => upsunOptions(upsun, field, context),
    close: () => upsun.close(),
  };
};

/** Backups of a project's environments, on the platform's side. */
function hostedBackups(upsun: UpsunConnections): HostedBackups {
  return {
    list: (context) => listBackups(upsun, context),
    create: (request, context) => createUpsunBackup(upsun, request, context),
    planRestore: (request, context) => planUpsunRestore(upsun, request, context),
    restore: (request, context) => restoreUpsunBackup(upsun, request, context),
    rehearsal: (ref, context) => upsunRehearsal(upsun, ref, context),
    removeRehearsal: (place, context) => removeUpsunRehearsal(upsun, place, context),
    planRemove: (ref, context) => planUpsunRemove(upsun, ref, context),
    remove: (ref, context) => removeUpsunBackup(upsun, ref, context),
  };
}
