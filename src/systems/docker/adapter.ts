import * as z from 'zod';
import { isCancellation, messageOf } from '../../core/errors';
import type { ClusterStatus, Inventory } from '../../core/model/model';
import type {
  AdapterFolders,
  ConnectedCluster,
  ItemisedAdapter,
  RunContext,
} from '../../core/ports';
import { dockerDatabaseQuestions } from './backup/surveyDatabases';
import { callEngine } from './engine/callEngine';
import type { ReachedEngines } from './cluster/engines';
import { stoppedServiceWarnings } from './cluster/stoppedServices';
import { readInterruptedRuns } from './helperContainers/runJournal';
import { nodeNames, sharedHostNameNotes } from './cluster/nodeNames';
import { isLeaderlessError, swarmHealth } from './cluster/nodes';
import {
  describeInterruptedRuns as interruptedHere,
  resumeRuns as resumeHere,
} from './cluster/resume';
import { nodesSchema, serviceSchema, swarmSchema } from './engine/apiSchemas';
import { relayableNodes } from './relay/relay';
import { startBackup } from './backup/startBackup';
import { DockerConnections } from './cluster/connections';
import { interruptedReplacements, resumeReplacements } from './compose/containers/replace';
import { engineWarnings } from './engine/connectionFields';
import { assertHelperImage } from './data/incremental/backup/helperImage';
import { readDefinitions } from './inventory/readDefinitions';
import {
  findAbandonedPauses,
  abandonedPauseText,
  resumeAbandonedPauses,
} from './data/pause/pauseRecords';
import { listFiles } from './restore/listFiles';
import { openRestore } from './restore/openRestore';
import { runsWithoutSwarm, wrongTypeWarnings } from './swarm/withoutSwarm';
import { interruptedConfigs, resumeConfigs } from './restore/undo/replaceConfig';
import { dockerSite } from './restore/places/site';
import { interruptedStops, migrateStops } from './restore/places/earlierJournals';
import { unreachedNodes } from './inventory/volumes';
import { existingPlaces } from './inventory/existingPlaces';
import type { Environment } from '../../core/util/environment';

/** Creates the adapter for Docker and Docker Swarm, which uses the Engine API and Docker's own environment variables. */
export function createDockerAdapter(
  cluster: ConnectedCluster,
  env: Environment,
  folders: AdapterFolders,
  retryDelaysMs?: readonly number[],
): ItemisedAdapter {
  const { state, backupFolder, openTempFile } = folders;
  const swarm = new DockerConnections(
    cluster,
    env,
    state,
    retryDelaysMs,
    backupFolder,
    openTempFile,
  );
  const site = dockerSite(swarm);
  return {
    connections: swarm,
    site,
    status: (context) => readStatus(swarm, context),
    testAccess: (_mode, context) => assertHelperImage(swarm, context),
    inventory: (context) => countDefinitions(swarm, context),
    backup: (request, context) => startBackup(swarm, request, context),
    interrupted: async () => [
      ...(await interruptedRuns(swarm)),
      ...(await interruptedReplacements(swarm)),
      ...(await interruptedStops(swarm)),
      ...(await interruptedConfigs(swarm)),
    ],
    async resume(context) {
      await migrateStops(swarm, site, context);
      return [
        ...(await resumeRuns(swarm, context)),
        ...(await resumeReplacements(swarm, context)),
        ...(await resumeConfigs(swarm, context)),
      ];
    },
    listFiles: (stream, choices, context) => listFiles(swarm, stream, choices, context),
    openRestore: (request, context) => openRestore(swarm, request, context),
    ...dockerDatabaseQuestions(swarm),
    reuse: () => swarm.reuse(),
    expectRoutineCheck: () => swarm.expectRoutineCheck(),
    close: () => swarm.close(),
  };
}

/** The time that the engines get to report paused containers. Everything else works without that report. */
const PAUSE_CHECK_TIMEOUT_MS = 10_000;
const RELAY_START_MS = 20_000;

/**
 * Lists what interrupted runs left behind, from this machine's journals and from the records that backups of any
 * machine write on the engines. Engines that do not respond are skipped.
 */
async function interruptedRuns(connections: DockerConnections): Promise<string[]> {
  const relayStartMs = connections.startsRelay ? RELAY_START_MS : 0;
  const signal = AbortSignal.timeout(PAUSE_CHECK_TIMEOUT_MS + relayStartMs);
  const dead = await interruptedRunIds(connections);
  const [here, left] = await Promise.all([
    interruptedHere(connections),
    connections
      .reachAgain(signal)
      .then((reached) => findAbandonedPauses(reached, signal, dead))
      .catch(() => []),
  ]);
  return [...here, ...left.map(abandonedPauseText)];
}

/** Returns the IDs of this machine's interrupted runs. */
async function interruptedRunIds({ journals }: DockerConnections): Promise<Set<string>> {
  const left = await readInterruptedRuns(journals);
  return new Set(left.map(({ run }) => run));
}

/**
 * Cleans up after interrupted runs: resumes paused containers, scales up services that earlier releases stopped, and
 * deletes what the runs created.
 */
async function resumeRuns(connections: DockerConnections, context: RunContext): Promise<string[]> {
  const { signal, log } = context;
  const messages: string[] = [];
  try {
    const reached = await connections.reach(signal, log);
    const left = await findAbandonedPauses(reached, signal, await interruptedRunIds(connections));
    messages.push(...(await resumeAbandonedPauses(left, context)));
  } catch (error) {
    if (signal.aborted || isCancellation(error)) throw error;
    log.warn(`It is not known whether a backup left containers paused: ${messageOf(error)}`);
  }
  return [...messages, ...(await resumeHere(connections, context))];
}

/** The time that a manager gets to report that it has no leader. */
const NO_LEADER_TIMEOUT_SECONDS = 15;

/**
 * Reads the status of the cluster.
 *
 * @throws `docker.*` if the main engine is unreachable
 */
export async function readStatus(
  connections: DockerConnections,
  { signal, log }: RunContext,
): Promise<ClusterStatus> {
  const reached = await connections.reachAgain(signal, log);
  const left = await findAbandonedPauses(reached, signal).catch((error: unknown) => {
    log.warn(`It is not known whether a backup left containers paused: ${String(error)}`);
    return [];
  });
  const warnings = [
    ...left.map(abandonedPauseText),
    ...engineWarnings(connections.connection),
    ...unreachableWarnings(reached),
    ...wrongTypeWarnings(connections, reached.main),
  ];
  const { main, manager } = reached;
  const version = main.info.ServerVersion;
  const common = { ...(version && { version }), warnings };
  const places = () => existingPlaces(reached, connections.connection.excludeVolumes, signal);
  if (await runsWithoutSwarm(connections, main, signal))
    return { ...common, ...(await places()), health: 'healthy', servers: [] };
  if (manager === undefined) return { ...common, ...swarmHealth(reached, undefined) };
  try {
    const request = { purpose: 'say how its swarm is', signal, timeout: NO_LEADER_TIMEOUT_SECONDS };
    const [nodeList, swarm, services] = await Promise.all([
      callEngine(manager.engine, (docker) => docker.listNodes(), request, nodesSchema),
      callEngine(manager.engine, (docker) => docker.swarmInspect(), request, swarmSchema),
      callEngine(
        manager.engine,
        (docker) => docker.listServices(),
        request,
        z.array(serviceSchema).nullable(),
      ),
    ]);
    if (swarm.Spec.EncryptionConfig?.AutoLockManagers === true) {
      warnings.push(
        'Autolock is on: without the unlock key, nobody can start a manager again or read a copy of its Raft state.',
      );
    }
    const sharedNames = sharedHostNameNotes(nodeList);
    warnings.push(...stoppedServiceWarnings(services ?? []), ...sharedNames);
    // Nodes that share a host name have other names in a backup.
    const existing = sharedNames.length === 0 && (await places());
    const names = nodeNames(nodeList);
    const relayed = connections.connection.relay === true ? relayableNodes(nodeList, names) : [];
    const unreached = unreachedNodes(reached, names).filter((name) => !relayed.includes(name));
    return {
      ...common,
      ...existing,
      ...(manager.clusterId && { origin: { clusterId: manager.clusterId } }),
      ...(unreached.length > 0 && { unreachedNodes: unreached }),
      ...swarmHealth(reached, nodeList),
    };
  } catch (error) {
    if (!isLeaderlessError(error)) throw error;
    return { ...common, ...swarmHealth(reached, undefined) };
  }
}

/** Counts the definitions by kind. Kinds that no engine can report are left out. */
async function countDefinitions(
  connections: DockerConnections,
  { signal, log }: RunContext,
): Promise<Inventory> {
  const reached = await connections.reach(signal, log);
  const { definitions, swarm } = await readDefinitions(reached, signal);
  const kinds = {
    Service: 'service',
    Network: 'network',
    Config: 'config',
    Secret: 'secret',
    Node: 'node',
  };
  const counts: Record<string, number> = {};
  const standaloneKinds = { Container: 'container', Network: 'network', Volume: 'volume' };
  const hasContainers = definitions.some(({ kind }) => kind === 'container');
  const always = hasContainers ? standaloneKinds : { Volume: 'volume' };
  for (const [name, kind] of Object.entries({ ...(swarm && kinds), ...always })) {
    counts[name] = definitions.filter((one) => one.kind === kind).length;
  }
  return { counts };
}

function unreachableWarnings({ unreached }: ReachedEngines): string[] {
  return unreached.map(
    ({ where, node, reason }) =>
      `The engine of ${node ?? where} was not reached, so its volumes are not seen: ${reason}`,
  );
}
