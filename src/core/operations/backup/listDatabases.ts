import { defined } from '../../util/defined';
import { coreErrors } from '../../errors';
import { knownFoldersOf } from '../../mountedFolders/knownFolders';
import type {
  Capabilities,
  ClusterDependencies,
  ListedDatabase,
  RunContext,
  SystemDefinition,
} from '../../ports';
import { SQLITE } from '../../protection/databaseFiles';
import { isCompared } from '../../protection/nextInventory';

/** @throws `core.unsupported` if the cluster type runs no containers */
export function databasesOf({
  title,
  capabilities,
}: SystemDefinition): NonNullable<Capabilities['databases']> {
  if (capabilities.databases !== undefined) return capabilities.databases;
  throw coreErrors.unsupported({
    message: `Backups of ${title} contain no databases of applications.`,
    next: 'Choose a cluster that runs containers.',
  });
}

/**
 * Lists the running servers, and the other databases whose files the last backup has noticed.
 *
 * @param deps with `databases` on, so that the servers are looked for
 * @param areDumpsOn as it is configured
 */
export async function listDatabases(
  { name, definition, adapter, backupFolder }: ClusterDependencies,
  areDumpsOn: boolean,
  context: RunContext,
): Promise<ListedDatabase[]> {
  const support = databasesOf(definition);
  const manifests = (await backupFolder.list(name)).map(({ manifest }) => manifest);
  const running = await support.survey(adapter.connections, knownFoldersOf(manifests), context);
  const { databases = [], lacking = [] } = manifests.find(isCompared)?.inventory ?? {};
  const isSame = (one: ListedDatabase, other: ListedDatabase) =>
    one.id === other.id && (one.path ?? '') === (other.path ?? '');
  const servers = running.map((server): ListedDatabase => {
    if (areDumpsOn || server.state === 'ownDump') return server;
    const { state } = databases.find((noticed) => isSame(noticed, server)) ?? {};
    return { ...server, state: state === 'quiet' || state === 'paused' ? state : 'live' };
  });
  const others = databases
    .filter((one) => !running.some((server) => isSame(one, server) || isUndumped(one, server)))
    .map((one) => {
      const lack =
        one.state === 'live'
          ? lacking.find(({ id, problem }) => id === one.id && problem)
          : undefined;
      return { ...one, ...defined({ problem: lack?.problem }) };
    });
  return [...servers, ...others];
}

/** The folder of a server without a login is not known. */
function isUndumped(noticed: ListedDatabase, { id, problem }: ListedDatabase): boolean {
  return problem !== undefined && noticed.id === id && noticed.title !== SQLITE;
}
