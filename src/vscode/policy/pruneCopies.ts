import type { EditedPolicy } from '../../core/config/editPolicy';
import { type ExpiringCopies, expiringCopies } from '../../core/operations/copy/expiringCopies';
import { trustedTime } from '../../core/retention/trustedTime';
import { copyBackupsNow } from '../copies/copyBackups';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { copyTargets } from '../store/copyLocations';

/** Returns the copies that go with these backups under a policy, which may not be saved yet. */
export function copiesToPrune(
  entry: ClusterEntry,
  policy: EditedPolicy | undefined,
  deletedIds: readonly string[],
): ExpiringCopies[] {
  if (deletedIds.length === 0) return [];
  const now = Date.now() + (entry.clockOffsetMs ?? 0);
  const recorded = entry.observed?.runTimes ?? { trusted: now, misdated: [] };
  const times = trustedTime(recorded, { now, schedules: policy?.schedules });
  const withCopies = { ...policy, copies: [...copyTargets(entry)] };
  return expiringCopies(withCopies, entry.backups, deletedIds, times);
}

/** Deletes the copies that the user has confirmed. Until the next copy run, they would be listed like backups that were not pruned. */
export async function pruneCopies(
  services: Services,
  entry: ClusterEntry,
  confirmed: readonly ExpiringCopies[],
): Promise<void> {
  if (confirmed.length === 0) return;
  const prunesOnly = confirmed.flatMap(({ ids }) => ids);
  await copyBackupsNow(services, { entry }, { isQuiet: true, prunesOnly });
}
