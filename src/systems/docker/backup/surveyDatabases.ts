import type { BackupRequest, ListedDatabase, RunContext } from '../../../core/ports';
import { expectedEntry } from '../../shared/databases/databaseInventory';
import type { DockerConnections } from '../cluster/connections';
import { addProjectFiles } from '../compose/files/addProjectFiles';
import { findDatabases } from '../data/databases/findDatabases';
import { dumpCommands, withProjectNames } from '../data/dumps/dumpCommands';
import { planFolders } from '../data/folders/backup/planFolders';
import { engineNodeName } from '../inventory/readDefinitions';
import { containerTasks, listRunningTasks } from '../inventory/runningTasks';
import { resolveBackupScope } from '../inventory/scope';
import { readCluster } from './backupPlan';
import { selectVolumes } from './planContents';

/** Finds the servers that a backup would find, and the user's own dumps. */
export async function surveyDatabases(
  connections: DockerConnections,
  knownFolders: BackupRequest['knownFolders'],
  context: RunContext,
): Promise<ListedDatabase[]> {
  const { signal, log } = context;
  const { databases: field, pause = false, excludeVolumes, dumps } = connections.connection;
  const reached = await connections.reach(signal, log);
  const objects = await readCluster(reached, ['volumes'], [], signal);
  const cluster = await addProjectFiles(objects, { reached, connections }, context);
  const chosen = resolveBackupScope(cluster.definitions, undefined);
  const from = { connections, reached, cluster };
  const { folders } = await planFolders(from, chosen, { knownFolders }, context);
  const contents = [...selectVolumes(chosen, excludeVolumes).wanted, ...folders];
  const engines = new Map(
    reached.all.map((one) => [engineNodeName(one, cluster.nodes), one.engine]),
  );
  const owners = chosen.definitions;
  const tasks = [...containerTasks(owners, engines), ...(await listRunningTasks(reached, signal))];
  const labelled = dumpCommands(owners, withProjectNames(cluster.definitions, dumps));
  const search = {
    field,
    owners,
    contents,
    isPaused: false,
    mayPause: pause,
    labelled,
    tasks,
    engines,
  };
  const { servers, unasked } = await findDatabases(search, context);
  return [
    ...servers.map(({ backup, service }) => ({ ...expectedEntry(backup, pause), owner: service })),
    ...unasked.map(({ service: owner, title, places: [id = ''], problem }) => ({
      id,
      title,
      owner,
      state: pause ? 'paused' : 'live',
      problem,
    })),
    ...labelled.map(({ id, service: owner }) => ({
      id,
      title: 'Own dump',
      owner,
      state: 'ownDump',
    })),
  ];
}
