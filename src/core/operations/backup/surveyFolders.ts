import { coreErrors, unlessCancelled } from '../../errors';
import type { BackupChoices, Manifest } from '../../model/model';
import { planBackup } from './planBackup';
import type {
  BackupPlan,
  MountedFolders,
  RunContext,
  SurveyedFolder,
  SystemDefinition,
  ClusterDependencies,
} from '../../ports';
import { isPartialScope, isSafetyBackup } from '../../backups/policyBackup';
import { readKnownFolders, readManifests } from '../../mountedFolders/knownFolders';
import { undecidedFoldersOf } from '../../mountedFolders/undecided';

/** @throws `core.unsupported` if the cluster type has no mounted folders */
export function mountedFoldersOf({ title, capabilities }: SystemDefinition): MountedFolders {
  if (capabilities.folders !== undefined) return capabilities.folders;
  throw coreErrors.unsupported({
    message: `Backups of ${title} contain no mounted folders.`,
    next: 'Choose a cluster that runs containers.',
  });
}

/** Lists a cluster's mounted folders by path, and measures the undecided ones. */
export async function surveyFolders(
  deps: ClusterDependencies,
  context: RunContext,
): Promise<SurveyedFolder[]> {
  const folders = mountedFoldersOf(deps.definition);
  context.progress({ phase: 'Measuring the mounted folders' });
  const known = await readKnownFolders(deps, context);
  const found = await folders.survey(deps.adapter.connections, known, context);
  return found.toSorted((a, b) => a.path.localeCompare(b.path, 'en'));
}

/**
 * Returns the lines of a backup's plan that name undecided folders, for a mode that needs no plan. Measuring takes
 * time, so the cluster is asked only before its first backup, and while the last one has left a decision open.
 */
export async function planUndecidedFolders(
  deps: ClusterDependencies,
  choices: BackupChoices,
  connection: unknown,
  context: RunContext,
): Promise<BackupPlan> {
  const { folders } = deps.definition.capabilities;
  if (folders === undefined) return { items: [] };
  const last = (await readManifests(deps, context)).find(isOfWholeCluster);
  const decisionOn = folders.decisions(connection);
  if (last !== undefined && undecidedFoldersOf(last).every((one) => decisionOn(one)))
    return { items: [] };
  // The backup itself reports a cluster that does not respond.
  const plan = await planBackup(deps, choices, context).catch(unlessCancelled(() => undefined));
  return { items: plan?.items.filter(({ code }) => code === folders.planCode) ?? [] };
}

function isOfWholeCluster(manifest: Manifest): boolean {
  return !isSafetyBackup(manifest) && !isPartialScope(manifest.scope);
}
