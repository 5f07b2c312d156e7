import type { BackupRequest, RunContext } from '../../../../core/ports';
import { PARALLEL_NODES, type ReachedEngines } from '../../cluster/engines';
import { containerLabels } from '../../objects/containers/order';
import type { DockerConnections } from '../../cluster/connections';
import { findMachinePaths } from '../../data/folders/machine';
import { PathReader } from '../../data/folders/pathReader';
import {
  engineNodeName,
  sortDefinitions,
  type ClusterDefinitions,
} from '../../inventory/readDefinitions';
import { MachineFiles } from './machineFiles';
import { isPlainPath } from '../../objects/mountedFiles';
import { readProjectFiles, type ProjectFiles, type FileMachine } from './readProjectFiles';
import { includesProjectSecrets } from './secretRule';
import type { WantedFile } from './wantedFiles';
import { composeCallOf } from '../../objects/containers/composeCall';
import { mapConcurrently } from '../../../../core/util/concurrent';

/** A backup of only these kinds contains no project file and no folder. */
const KINDS_WITHOUT_FILES = ['volume', 'network', 'node'];

/** A cluster's definitions, including the files of its Compose projects. */
export interface ClusterWithFiles extends ClusterDefinitions {
  files: Omit<ProjectFiles, 'definitions'>;
  /** What was looked up for the files, by node. Mounted folders mostly have the same parents. */
  paths: ReadonlyMap<string, PathReader>;
}

/** The engines to read from, and the backup that they are read for. */
export interface FileRequest
  extends Pick<BackupRequest, 'scope' | 'encryption'>, Pick<FileMachine, 'skipsParents'> {
  reached: ReachedEngines;
  connections: DockerConnections;
}

/**
 * Adds the files of Compose projects to a cluster's definitions. Changes nothing on the machines. All projects are
 * read, because a secret of one may lie in a folder that another mounts.
 */
export async function addProjectFiles(
  cluster: ClusterDefinitions,
  request: FileRequest,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<ClusterWithFiles> {
  const { reached, connections, scope, skipsParents = false } = request;
  const only = scope?.only ?? [];
  const needsFiles =
    only.length === 0 || only.some(({ kind }) => !KINDS_WITHOUT_FILES.includes(kind));
  const run = connections.helpersFor('backup', log);
  const paths = new Map<string, PathReader>();
  const ofNodes = await mapConcurrently(
    needsFiles ? reached.all : [],
    PARALLEL_NODES,
    async (on) => {
      const node = engineNodeName(on, cluster.nodes);
      const users = cluster.definitions.filter(
        (one) => one.kind === 'service' || (one.kind === 'container' && one.node === node),
      );
      const selected = selectedFiles(only, node);
      const known = (scope?.secretFiles ?? []).flatMap((name) => pathOn(node, name) ?? []);
      const hasProject = users.some(({ value }) => composeCallOf(containerLabels(value)));
      if (!hasProject && selected.length + known.length === 0) return [];
      const helpers = await run.on(on.engine);
      const machine = {
        node,
        engine: on.engine,
        files: new MachineFiles(new PathReader(helpers, signal), helpers, signal),
        own: await findMachinePaths(connections, on, signal),
        exclude: connections.folders.exclude,
        skipsParents,
        withValues: includesProjectSecrets(connections, request),
      };
      paths.set(node, machine.files.paths);
      return [await readProjectFiles(machine, users, { selected, known }, signal)];
    },
  );
  const found = ofNodes.flat();
  const all = [cluster, ...found].flatMap(({ definitions }) => definitions);
  return {
    ...cluster,
    paths,
    definitions: sortDefinitions([...new Map(all.map((one) => [one.id, one])).values()]),
    files: {
      values: new Map(found.flatMap(({ values }) => [...values])),
      problems: found.flatMap(({ problems }) => problems),
      buildFolders: found.flatMap(({ buildFolders }) => buildFolders),
    },
  };
}

/** `config/NODE/PATH` selects any file, so that a safety backup can contain one that no project has any more. */
function selectedFiles(
  only: readonly { kind: string; name: string }[],
  node: string,
): Pick<WantedFile, 'path' | 'kind'>[] {
  return only.flatMap(({ kind, name }) => {
    const path = pathOn(node, name);
    return (kind === 'config' || kind === 'secret') && path !== undefined ? [{ path, kind }] : [];
  });
}

/** Returns the path in `NODE/PATH`, if it is one of this node. */
function pathOn(node: string, name: string): string | undefined {
  const path = name.slice(node.length);
  return name.startsWith(`${node}/`) && isPlainPath(path) ? path : undefined;
}
