import { mapLimited } from '../../../vault/files';
import type { NodeEngine } from '../../shared/docker/cluster/engines';
import { isHelper } from '../../shared/docker/cluster/helperContainers';
import { containersSchema, listSchema, objectSchema } from '../../shared/docker/cluster/wire';
import { unlessNotFound } from '../../shared/docker/engine/errors';
import { ownContainerIds } from '../pause/ownContainer';
import { objectAt, picked, without, type JsonObject } from '../archive/jsonValues';

type Value = Record<string, unknown>;

/** Label prefixes of containers that an orchestrator recreates: swarm tasks, and components of UCP and MKE. */
const OTHERS = ['com.docker.swarm.', 'com.docker.ucp.'];
const AT_ONCE = 8;

/** Whether a container is the user's own: not a swarm task, a UCP component or a helper of this program. */
export function isPlain(labels: Readonly<Record<string, string>> | null | undefined): boolean {
  const isOthers = (key: string) => OTHERS.some((start) => key.startsWith(start));
  return !isHelper(labels) && !Object.keys(labels ?? {}).some(isOthers);
}

/** Inspects the containers of an engine that belong to no service. */
export async function readContainers(
  { engine }: NodeEngine,
  signal: AbortSignal,
): Promise<Value[]> {
  const request = { purpose: 'list its containers', query: { all: 1 }, signal };
  const listed = await engine.json('/containers/json', request, containersSchema);
  const own = await ownContainerIds();
  const waiting = listed.filter(
    ({ Id, Labels }) => isPlain(Labels) && !own.some((id) => Id.startsWith(id)),
  );
  const found: Value[] = [];
  await mapLimited(waiting, AT_ONCE, async ({ Id }) => {
    const asked = { purpose: 'describe a container', signal };
    const value = await unlessNotFound(engine.json(`/containers/${Id}/json`, asked, objectSchema));
    // It may have been removed a moment ago.
    if (value !== undefined) found.push(withoutState(value));
  });
  return found;
}

/** Lists the networks of a single engine, such as bridges and macvlans. */
export async function readLocalNetworks(
  { engine }: NodeEngine,
  signal: AbortSignal,
): Promise<Value[]> {
  const query = { filters: JSON.stringify({ scope: ['local'], type: ['custom'] }) };
  const request = { purpose: 'list its own networks', query, signal };
  return (await engine.json('/networks', request, listSchema)) ?? [];
}

/** Fields that change with each start, and mean nothing on another engine. */
const VOLATILE = [
  ...['ExecIDs', 'RestartCount', 'GraphDriver', 'Storage', 'ImageManifestDescriptor'],
  ...['ResolvConfPath', 'HostnamePath', 'HostsPath', 'LogPath', 'SizeRw', 'SizeRootFs'],
];

/** Removes a container's runtime state, except whether it is running. */
function withoutState(value: Value): Value {
  const whole = value as JsonObject;
  const state = objectAt(whole, 'State');
  const health = picked(objectAt(state, 'Health'), 'Status');
  const networks = Object.entries(objectAt(whole, 'NetworkSettings', 'Networks'));
  return {
    ...without(whole, ...VOLATILE),
    State: {
      ...picked(state, 'Status', 'Running', 'ExitCode'),
      ...(Object.keys(health).length > 0 && { Health: health }),
    },
    NetworkSettings: {
      Networks: Object.fromEntries(
        networks.map(([name, endpoint]) => [name, without(endpoint as JsonObject, 'EndpointID')]),
      ),
    },
  };
}
