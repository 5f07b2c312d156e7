import type { BackupRequest, RunContext } from '../../../../../core/ports';
import { PARALLEL_NODES, type ReachedEngines } from '../../../cluster/engines';
import type { Definition } from '../../../archive/layout';
import type { DockerConnections } from '../../../cluster/connections';
import { engineNodeName, type ClusterDefinitions } from '../../../inventory/readDefinitions';
import { listTasks } from '../../../inventory/runningTasks';
import { findMachinePaths } from '../machine';
import { pathMountsOf } from '../../../objects/folders/mounts';
import { PathReader } from '../pathReader';
import type { FolderDecisions } from './decideFolders';
import { findServiceUses, mountedPathsOf, type MountedPath } from './findMounts';
import type { FolderMachine } from './folderSource';
import type { FolderNames } from '../../../desktop/folderNames';
import { mapConcurrently } from '../../../../../core/util/concurrent';

/** The cluster whose folders are looked at. */
export interface FolderCluster {
  connections: DockerConnections;
  reached: ReachedEngines;
  /** Including the files of projects. */
  cluster: ClusterDefinitions & { paths?: ReadonlyMap<string, PathReader> };
}

/** A machine, with the paths that are mounted there. */
export interface MachineMounts {
  node: string;
  mounted: MountedPath[];
  decisions: FolderDecisions;
  /** Prepares to look at paths. Without mounts, a backup needs neither requests nor a journal for that. */
  open(): Promise<FolderMachine>;
}

/** Runs work for each reached machine, several at once. */
export async function onEachMachine<T>(
  { connections, reached, cluster }: FolderCluster,
  knownFolders: BackupRequest['knownFolders'],
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
  work: (machine: MachineMounts) => Promise<T> | T,
): Promise<T[]> {
  const { include, exclude } = connections.folders;
  const services = cluster.definitions.filter(
    (one) => one.kind === 'service' && pathMountsOf(one).length > 0,
  );
  const tasks =
    reached.manager === undefined || services.length === 0
      ? []
      : await listTasks(reached.manager.engine, signal);
  const placed = new Set(tasks.flatMap(({ ServiceID, NodeID }) => (NodeID && ServiceID) || []));
  const run = connections.helpersFor('backup', log);
  return mapConcurrently(reached.all, PARALLEL_NODES, async (on) => {
    const node = engineNodeName(on, cluster.nodes);
    const ofKind = (...kinds: Definition['kind'][]) =>
      cluster.definitions.filter((one) => one.node === node && kinds.includes(one.kind));
    const serviceUses = await findServiceUses(on.engine, services, placed, signal);
    const open = async (): Promise<FolderMachine> => {
      const helpers = await run.on(on.engine);
      return {
        node,
        helpers,
        paths: cluster.paths?.get(node) ?? new PathReader(helpers, signal),
        own: await findMachinePaths(connections, on, signal),
        exclude,
        projectFiles: ofKind('config', 'secret'),
      };
    };
    const known = (knownFolders ?? []).filter((one) => one.node === node);
    const decisions = { include, known: renamed(known, connections.folderNames) };
    const mounted = mountedPathsOf(ofKind('container'), serviceUses);
    return work({ node, mounted, decisions, open });
  });
}

/** Earlier backups may have another name for a folder. The later entry counts. */
function renamed(
  known: FolderDecisions['known'],
  { nameOf }: FolderNames,
): FolderDecisions['known'] {
  const all = known.map((one) => ({
    ...one,
    path: nameOf(one.path),
    ...(one.secrets && { secrets: one.secrets.map(nameOf) }),
  }));
  return [...new Map(all.map((one) => [one.path, one])).values()];
}
