import { mapConcurrently } from '../../../core/util/concurrent';
import { callEngine } from '../engine/callEngine';
import type { NodeEngine } from '../cluster/engines';
import { isHelperContainer } from '../helperContainers/helperContainers';
import { containersSchema, listSchema, objectSchema } from '../engine/apiSchemas';
import { unlessNotFound } from '../engine/errors';
import { findOwnContainerIds } from '../cluster/ownContainer';
import { objectAt, pickKeys, omitKeys, type JsonObject } from '../../shared/jsonValues';
import { isPodman } from '../images/engineImages';
import { imageRecorder } from '../images/imageRecord';
import { addFixedMacAddress } from '../objects/containers/macAddress';

type Value = Record<string, unknown>;

/** Label prefixes of containers that an orchestrator recreates: swarm tasks, and components of UCP and MKE. */
const MANAGED_LABEL_PREFIXES = ['com.docker.swarm.', 'com.docker.ucp.'];
const INSPECT_CONCURRENCY = 8;

/** Whether a container is the user's own: not a swarm task, a UCP component or a helper of this program. */
export function isStandaloneContainer(
  labels: Readonly<Record<string, string>> | null | undefined,
): boolean {
  const isManagedLabel = (key: string) =>
    MANAGED_LABEL_PREFIXES.some((start) => key.startsWith(start));
  return !isHelperContainer(labels) && !Object.keys(labels ?? {}).some(isManagedLabel);
}

export type ListedContainers = Awaited<ReturnType<typeof listAllContainers>>;

export function listAllContainers({ engine }: NodeEngine, signal: AbortSignal) {
  const request = { purpose: 'list its containers', signal };
  return callEngine(
    engine,
    (docker) => docker.listContainers({ all: true }),
    request,
    containersSchema,
  );
}

/** Lists the containers of an engine that belong to no service, without that of this program. */
export async function listStandalone(on: NodeEngine, signal: AbortSignal, all?: ListedContainers) {
  const listed = all ?? (await listAllContainers(on, signal));
  const ownIds = await findOwnContainerIds();
  return listed.filter(
    ({ Id, Labels }) => isStandaloneContainer(Labels) && !ownIds.some((id) => Id.startsWith(id)),
  );
}

/** Inspects the containers of `listStandalone`. */
export async function readContainers(
  on: NodeEngine,
  signal: AbortSignal,
  all?: ListedContainers,
): Promise<Value[]> {
  const { engine } = on;
  const standalone = await listStandalone(on, signal, all);
  const found: Value[] = [];
  const withImageRecord = imageRecorder(on, signal);
  await mapConcurrently(standalone, INSPECT_CONCURRENCY, async ({ Id }) => {
    const inspectRequest = { purpose: 'describe a container', signal };
    const value = await unlessNotFound(
      callEngine(
        engine,
        (docker) => docker.getContainer(Id).inspect(),
        inspectRequest,
        objectSchema,
      ),
    );
    // It may have been removed a moment ago.
    if (value === undefined) return;
    await addFixedMacAddress(engine, Id, value as JsonObject, signal);
    found.push(withoutRuntimeState(await withImageRecord(value as JsonObject)));
  });
  return found;
}

/** Lists the networks of a single engine, such as bridges and macvlans. */
export async function readLocalNetworks(on: NodeEngine, signal: AbortSignal): Promise<Value[]> {
  // Podman has no filter for the scope, and only local networks.
  const filters = isPodman(on) ? {} : { scope: ['local'], type: ['custom'] };
  const query = { filters };
  const request = { purpose: 'list its own networks', signal };
  return (
    (await callEngine(on.engine, (docker) => docker.listNetworks(query), request, listSchema)) ?? []
  );
}

/** Fields that change with each start, and mean nothing on another engine. */
const VOLATILE_FIELDS = [
  'ExecIDs',
  'RestartCount',
  'GraphDriver',
  'Storage',
  'ImageManifestDescriptor',
  'ResolvConfPath',
  'HostnamePath',
  'HostsPath',
  'LogPath',
  'SizeRw',
  'SizeRootFs',
];

/** Removes a container's runtime state, except whether it is running. */
function withoutRuntimeState(value: Value): Value {
  const container = value as JsonObject;
  const state = objectAt(container, 'State');
  const health = pickKeys(objectAt(state, 'Health'), 'Status');
  const networks = Object.entries(objectAt(container, 'NetworkSettings', 'Networks'));
  return {
    ...omitKeys(container, ...VOLATILE_FIELDS),
    State: {
      ...pickKeys(state, 'Status', 'Running', 'ExitCode'),
      ...(Object.keys(health).length > 0 && { Health: health }),
    },
    NetworkSettings: {
      Networks: Object.fromEntries(
        networks.map(([name, endpoint]) => [name, omitKeys(endpoint as JsonObject, 'EndpointID')]),
      ),
    },
  };
}
