import { isDumpId, TABLES_FORMAT } from '../../model/dumpId';
import type { RestorePlan } from '../../model/plan';
import { selectorPath } from '../../model/restoreChoices';
import { readKnownFolders } from '../../mountedFolders/knownFolders';
import type { ClusterDependencies, RunContext } from '../../ports';
import { endDatabaseMarks } from '../replace/resumeRestores';
import { manifestOf, type StoredSource } from '../storedSource';

/** Returns `deps` with the adapter for tables, which all cluster types share, if that restores this selection. Otherwise it returns `deps` itself. */
export async function withRestoringAdapter(
  deps: ClusterDependencies,
  source: StoredSource,
  { content, items, choices = {} }: Pick<RestorePlan, 'content' | 'items' | 'choices'>,
  context: RunContext,
): Promise<ClusterDependencies> {
  if (!deps.databaseHost) return deps;
  // A plan that writes the files of a stopped server is carried out that way, even if the server runs by now.
  if (items.some(({ code }) => code === 'database.stopped')) return deps;
  const mayHaveTables =
    content.format === TABLES_FORMAT || choices.only?.map(selectorPath).some(isDumpId) === true;
  if (!mayHaveTables) return deps;
  const databases = await deps.definition.loadDatabases?.();
  const adapter = databases?.liveAdapter?.({
    ...deps.databaseHost,
    adapter: deps.adapter,
    content,
    choices,
    isOtherCluster: manifestOf(source)?.cluster !== deps.name,
    readKnownFolders: () => readKnownFolders(deps, context),
    endMarks: (loaded) => endDatabaseMarks(deps, loaded, context),
  });
  return adapter ? { ...deps, adapter } : deps;
}
