import { defined } from '../../util/defined';
import type { ErrorOccurrence } from '../../errors';
import { readManifests } from '../../mountedFolders/knownFolders';
import type { BackupChoices } from '../../model/model';
import type { BackupPlan, RunContext, ClusterDependencies } from '../../ports';
import { earlierFacts } from './earlierFacts';
import { toBackupRequest } from './backupRequest';

/** Returns what a backup would do, so that the user can confirm anything that it stops. */
export async function planBackup(
  deps: ClusterDependencies,
  options: BackupChoices,
  context: RunContext,
): Promise<BackupPlan> {
  const earlier = earlierFacts(deps, await readManifests(deps, context), context.clock);
  const request = { ...toBackupRequest(deps, options), ...earlier };
  context.progress({ phase: 'Asking the cluster' });
  const { backupPlan } = deps.definition.capabilities;
  return (await backupPlan?.plan(deps.adapter.connections, request, context)) ?? { items: [] };
}

/** Returns the error text for a plan's blockers, or undefined if it has none. */
export function backupBlockerError(
  cluster: string,
  { items }: BackupPlan,
): Pick<ErrorOccurrence, 'message' | 'next'> | undefined {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return undefined;
  const titles = blockers.map(({ title, code }) => `${title} [${code}]`);
  const next = blockers[0]?.detail?.replace(/[.\s]*$/, '.');
  return {
    message: `Cluster "${cluster}" can't be backed up now: ${titles.join('; ')}.`,
    ...defined({ next }),
  };
}
