import type {
  BackupRequest,
  ListedDatabase,
  RunContext,
  TablesByServer,
} from '../../../core/ports';
import {
  databaseQuestions,
  MAX_READ_BYTES,
  type DatabaseQuestions,
} from '../../../databases/ask/currentTables';
import { expectedEntry } from '../../../databases/backup/databaseInventory';
import { ownConnection } from '../../../databases/serverConnection';
import type { FindTargets } from '../../../databases/live/targets';
import { textAt } from '../../shared/jsonValues';
import { STACK_LABEL, type Definition } from '../archive/layout';
import { projectServiceOf } from '../data/dumps/dumpOwners';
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

/** @param only default: all that a backup would find */
async function findRunningServers(
  connections: DockerConnections,
  knownFolders: BackupRequest['knownFolders'],
  context: RunContext,
  only?: TablesByServer,
) {
  const { signal, log } = context;
  const { databases: field, pause, excludeVolumes, dumps } = connections.connection;
  const reached = await connections.reach(signal, log);
  const objects = await readCluster(reached, ['volumes'], [], signal);
  const needsFolders =
    !only || Object.values(only).some(({ place }) => place.startsWith('folder/'));
  const cluster = needsFolders
    ? await addProjectFiles(objects, { reached, connections, skipsParents: true }, context)
    : objects;
  const chosen = resolveBackupScope(cluster.definitions, undefined);
  const from = { connections, reached, cluster };
  const { folders } = needsFolders
    ? await planFolders(from, chosen, { knownFolders }, context)
    : { folders: [] };
  const contents = [...selectVolumes(chosen, excludeVolumes).wanted, ...folders];
  const engines = new Map(
    reached.all.map((one) => [engineNodeName(one, cluster.nodes), one.engine]),
  );
  const owners = chosen.definitions;
  const tasks = [...containerTasks(owners, engines), ...(await listRunningTasks(reached, signal))];
  const labelled = dumpCommands(owners, withProjectNames(cluster.definitions, dumps));
  const search = {
    field,
    owners: owners.filter(
      ({ name }) => !only || Object.keys(only).some((id) => id.split('/')[1] === name),
    ),
    contents,
    maxScanBytes: only && MAX_READ_BYTES,
    isPaused: false,
    mayPause: pause,
    labelled,
    tasks,
    engines,
  };
  return { ...(await findDatabases(search, context)), labelled, pause, owners };
}

export function dockerDatabaseQuestions(connections: DockerConnections): DatabaseQuestions {
  return databaseQuestions((saved, knownFolders, context) =>
    findRunningServers(connections, knownFolders, context, saved),
  );
}

export const findLiveTargets: FindTargets = async (connections, { knownFolders }, context) => {
  const found = await findRunningServers(connections as DockerConnections, knownFolders, context);
  return {
    servers: found.servers.map(({ service, backup }) => ({
      id: backup.id,
      names: [service, ...found.owners.filter(({ name }) => name === service).flatMap(groupsOf)],
      place: backup.database.place,
      connection: ownConnection(backup.found.access, context.signal),
    })),
  };
};

/** Returns `shop` and `shop/db` for a container of Compose, and the stack of a service. */
function groupsOf(owner: Definition): string[] {
  const service = projectServiceOf(owner);
  const stack = textAt(owner.value, 'Spec', 'Labels', STACK_LABEL);
  return [service?.split('/')[0], service, stack].filter((name) => name !== undefined);
}

/** Finds the servers that a backup would find, and the user's own dumps. */
export async function surveyDatabases(
  connections: DockerConnections,
  knownFolders: BackupRequest['knownFolders'],
  context: RunContext,
): Promise<ListedDatabase[]> {
  const { servers, unasked, labelled, pause } = await findRunningServers(
    connections,
    knownFolders,
    context,
  );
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
