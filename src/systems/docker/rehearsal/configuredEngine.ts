import { tmpdir } from 'node:os';
import { setInterval } from 'node:timers';
import * as z from 'zod';
import { hasCode, isCancellation } from '../../../core/errors';
import type { Contents, Log, RehearsalHost, StartRehearsalSystem } from '../../../core/ports';
import { callEngine } from '../engine/callEngine';
import { ClusterEngines } from '../cluster/engines';
import { swarmErrors } from '../errors';
import {
  isHelperVolume,
  OWN_VOLUME_LABEL,
  removeEngineObject,
  RUN_LABEL,
} from '../helperContainers/helperContainers';
import {
  type EngineInfo,
  infoSchema,
  labelledSchema,
  labelledVolumesSchema,
  nodesSchema,
} from '../engine/apiSchemas';
import { openEngine } from '../engine/client';
import type { DockerEngine } from '../engine/engine';
import { isStatus } from '../engine/errors';
import { resolveEngineTarget } from '../engine/target';
import { RESTORED_LABEL } from '../archive/layout';
import { swarmConnectionSchema } from '../config/schema';
import { objectVersion } from '../swarm/restore/applyObjects';
import { createRehearsalSwarm } from './rehearsalSwarm';
import { planSingleNodeRounds } from './rounds';
import type { Environment } from '../../../core/util/environment';

/** The labels of a rehearsal's swarm: when its lease ends, and which networks it created. */
const LEASE_LABEL = 'cluster-backup.rehearsal';
const NETWORKS_LABEL = 'cluster-backup.rehearsal-networks';
/** The duration of a rehearsal's lease, and the interval at which it is renewed. */
const LEASE_MS = 180_000;
const LEASE_RENEWAL_MS = 30_000;
const UNCANCELLABLE_TIMEOUT_MS = 30_000;
/** The networks that an engine creates itself. It leaves the last one behind when it leaves a swarm. */
const BUILT_IN_NETWORKS = ['bridge', 'host', 'none', 'ingress', 'docker_gwbridge'];
/** The variables that ssh needs. Those with Docker's address are left out, so that only the configuration selects the engine. */
const SSH_VARIABLES = ['PATH', 'HOME', 'USERPROFILE', 'SystemRoot', 'SSH_AUTH_SOCK'];
/** For the logins at registries. The credential helper of a Linux desktop needs the bus. */
const LOGIN_VARIABLES = ['DOCKER_CONFIG', 'DOCKER_AUTH_CONFIG', 'DBUS_SESSION_BUS_ADDRESS'];

const networksSchema = z.array(z.looseObject({ Name: z.string() }));
const helperSchema = labelledSchema.extend({ Id: z.string(), State: z.string().optional() });
const clockSchema = z.looseObject({ SystemTime: z.string() });

/**
 * Creates a rehearsal's swarm on an engine that is dedicated to rehearsals. Everything is deleted at the end, or by the
 * next rehearsal after a crash.
 *
 * @throws `swarm.notForDrills`, leaving nothing on the engine; `docker.*`
 */
export async function startOnConfiguredEngine(
  { host, cluster }: RehearsalHost,
  { env, contents, report }: Parameters<StartRehearsalSystem>[0],
  { signal, log }: Parameters<StartRehearsalSystem>[1],
): ReturnType<StartRehearsalSystem> {
  const variables = rehearsalVariablesOf(env);
  const connection = { host };
  const target = await resolveEngineTarget(swarmConnectionSchema.parse(connection), variables);
  const engine = openEngine(target, variables);
  try {
    const info = await callEngine(
      engine,
      (docker) => docker.info(),
      { purpose: 'ask for its state', signal },
      infoSchema,
    );
    const { clusterId } = report.facts;
    if (clusterId !== undefined && info.Swarm?.Cluster?.ID === clusterId) {
      throw unsuitableEngineError(engine, 'it belongs to the swarm that the backup is of');
    }
    await assertNotInCluster(engine, info, new ClusterEngines(cluster, env, tmpdir()), log, signal);
    if (info.Swarm?.LocalNodeState !== 'inactive')
      await cleanUpInterruptedRehearsal(engine, info, log);
    const networks = await assertEngineUnused(engine, contents, signal);
    const rounds = await planSingleNodeRounds(info.Name, contents);
    const clockOffsetMs = await readClockOffset(engine, signal);
    const until = () => new Date(Date.now() + clockOffsetMs + LEASE_MS).toISOString();
    await createRehearsalSwarm(engine, {
      [LEASE_LABEL]: until(),
      [NETWORKS_LABEL]: networks.join(','),
    });
    const renewal = setInterval(() => {
      renewLease(engine, until()).catch((error: unknown) => log.warn(`${host}: ${String(error)}`));
    }, LEASE_RENEWAL_MS);
    const stop = async (): Promise<void> => {
      clearInterval(renewal);
      try {
        await removeRehearsal(engine, networks);
      } finally {
        await engine.close();
      }
    };
    return {
      connected: { name: 'rehearsal', system: 'swarm', connection, secrets: {} },
      env: variables,
      title: `the Docker engine at ${engine.where}`,
      stop,
      ...rounds,
    };
  } catch (error) {
    await engine.close();
    throw error;
  }
}

export function rehearsalVariablesOf(env: Environment): Environment {
  return Object.fromEntries(
    [...SSH_VARIABLES, ...LOGIN_VARIABLES].map((name) => [name, env[name]]),
  );
}

function unsuitableEngineError({ where }: DockerEngine, reason: string) {
  return swarmErrors.notForDrills({
    message: `No rehearsal was started on the Docker engine at ${where}, and nothing was changed there: ${reason}.`,
  });
}

/**
 * Throws if the engine belongs to the cluster. A cluster that does not respond can't be the engine that just responded.
 */
async function assertNotInCluster(
  engine: DockerEngine,
  info: EngineInfo,
  cluster: ClusterEngines,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  cluster.startsRelay = false;
  try {
    const { all, manager } = await cluster.reach(signal, log, { anyMain: true });
    const request = { purpose: 'list its nodes', signal };
    const nodes =
      manager &&
      (await callEngine(manager.engine, (docker) => docker.listNodes(), request, nodesSchema));
    const node = info.Swarm?.NodeID;
    // Cloned machines share an engine ID.
    const isEngine = all.some((one) => one.info.ID === info.ID && one.info.Name === info.Name);
    const isNode = node !== undefined && nodes?.some(({ ID }) => ID === node);
    const swarm = info.Swarm?.Cluster?.ID;
    const isSwarm = swarm !== undefined && all.some(({ clusterId }) => clusterId === swarm);
    if (isEngine || isNode === true || isSwarm) {
      throw unsuitableEngineError(
        engine,
        `it belongs to the cluster "${cluster.cluster.name}" itself`,
      );
    }
  } catch (error) {
    const isRefusal = hasCode(error, 'swarm.notForDrills');
    if (signal.aborted || isCancellation(error) || isRefusal) throw error;
    log.warn(
      `"${cluster.cluster.name}" was not asked whether that engine is its own: ${String(error)}`,
    );
  } finally {
    await cluster.close();
  }
}

/** Deletes the remains of an interrupted rehearsal. Throws for any other swarm, which belongs to someone else. */
async function cleanUpInterruptedRehearsal(
  engine: DockerEngine,
  info: EngineInfo,
  log: Log,
): Promise<void> {
  const signal = AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS);
  const isManager = info.Swarm?.ControlAvailable === true;
  const request = { purpose: 'look whose swarm it is', signal };
  const labels = isManager
    ? (await callEngine(engine, (docker) => docker.swarmInspect(), request, swarmLabelsSchema)).Spec
        .Labels
    : undefined;
  const leaseEnd = labels?.[LEASE_LABEL];
  if (leaseEnd === undefined) throw unsuitableEngineError(engine, 'it is in a swarm');
  if (Date.parse(leaseEnd) > Date.now() + (await readClockOffset(engine, signal))) {
    throw unsuitableEngineError(
      engine,
      `another rehearsal is running there, or was interrupted; try again after ${leaseEnd}`,
    );
  }
  log.info(`Removing the remains of a rehearsal on ${engine.where}.`);
  await removeRehearsal(engine, (labels?.[NETWORKS_LABEL] ?? '').split(','));
}

const swarmLabelsSchema = z.looseObject({ Spec: labelledSchema });

/**
 * Throws if the engine has volumes, or a network of the backup. @returns the networks that the rehearsal will create
 * and delete
 */
async function assertEngineUnused(
  engine: DockerEngine,
  contents: Contents,
  signal: AbortSignal,
): Promise<string[]> {
  const request = { purpose: 'see that it is empty', signal };
  const { Volumes } = await callEngine(
    engine,
    (docker) => docker.listVolumes(),
    request,
    labelledVolumesSchema,
  );
  const volume = Volumes?.find((one) => !isHelperVolume(one));
  if (volume !== undefined)
    throw unsuitableEngineError(engine, `it has volumes, such as ${volume.Name}`);
  const existing = (
    await callEngine(engine, (docker) => docker.listNetworks(), request, networksSchema)
  ).map(({ Name }) => Name);
  const { entries } = contents.list('network/', { limit: Infinity });
  const backupNetworks = entries
    .map(({ path }) => path.slice('network/'.length))
    .filter((name) => !BUILT_IN_NETWORKS.includes(name));
  const taken = backupNetworks.find((name) => existing.includes(name));
  if (taken !== undefined)
    throw unsuitableEngineError(engine, `it has a network ${taken}, as the backup does`);
  return [...backupNetworks, ...['docker_gwbridge'].filter((name) => !existing.includes(name))];
}

/** Returns how many milliseconds the engine's clock is ahead of ours. */
async function readClockOffset(engine: DockerEngine, signal: AbortSignal): Promise<number> {
  const request = { purpose: 'ask for the time', signal };
  const { SystemTime } = await callEngine(engine, (docker) => docker.info(), request, clockSchema);
  return Date.parse(SystemTime) - Date.now();
}

async function renewLease(engine: DockerEngine, until: string): Promise<void> {
  const request = {
    purpose: 'say that a rehearsal goes on',
    signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS),
  };
  const swarm = await callEngine(
    engine,
    (docker) => docker.swarmInspect(),
    request,
    swarmLabelsSchema,
  );
  const { Spec } = swarm;
  await callEngine(
    engine,
    (docker) =>
      docker.swarmUpdate({
        _query: { version: objectVersion(swarm) },
        _body: { ...Spec, Labels: { ...Spec.Labels, [LEASE_LABEL]: until } },
      }),
    request,
  );
}

/**
 * Deletes everything that a rehearsal created. The engine leaves the swarm only after the volumes are deleted, because
 * the swarm shows the next rehearsal that something is left.
 */
async function removeRehearsal(engine: DockerEngine, networks: readonly string[]): Promise<void> {
  const signal = AbortSignal.timeout(2 * UNCANCELLABLE_TIMEOUT_MS);
  const request = { purpose: 'remove what a rehearsal made', signal };
  const labelQuery = { all: true, filters: { label: [RUN_LABEL] } };
  for (const kind of ['container', 'image'] as const) {
    const listed = await callEngine(
      engine,
      (docker) =>
        kind === 'container' ? docker.listContainers(labelQuery) : docker.listImages(labelQuery),
      request,
      z.array(helperSchema),
    );
    for (const { Id, Labels, State } of listed) {
      const v = Labels?.[OWN_VOLUME_LABEL] !== undefined;
      // Someone may have opened a database here. It ends with its own process.
      if (v && State === 'running') continue;
      await removeEngineObject(engine, kind, Id, { force: true, ...(v && { v }) });
    }
  }
  const { Volumes } = await callEngine(
    engine,
    (docker) => docker.listVolumes(),
    request,
    labelledVolumesSchema,
  );
  for (const { Name, Labels } of Volumes ?? []) {
    if (Labels?.[RESTORED_LABEL] === undefined) continue;
    await removeEngineObject(engine, 'volume', Name);
  }
  await callEngine(engine, (docker) => docker.swarmLeave({ force: true }), request);
  for (const name of networks.filter((one) => one !== '')) {
    await removeEngineObject(engine, 'network', name).catch((error: unknown) => {
      // The swarm's networks were deleted with it.
      if (!isStatus(error, 403, 404)) throw error;
    });
  }
}
