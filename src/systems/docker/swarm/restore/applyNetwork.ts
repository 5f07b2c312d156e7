import { poll, polling } from '../../../../core/util/poll';
import { retry } from '../../../../core/util/retry';
import { swarmErrors } from '../../errors';
import { removeEngineObject } from '../../helperContainers/helperContainers';
import { createdSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import { isFound, isStatus } from '../../engine/errors';
import { listAt, objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import { findDefinition } from '../../archive/layout';
import { ON_NODES } from '../../objects/portable';
import { networkOnNode } from '../../changes/decideNetwork';
import { BLOCKER_CODES, type TargetNode } from '../../changes/model';
import { targetName, type ChangeTask } from '../../changes/changeTask';
import { buildCreateRequest, NO_IDS } from '../../objects/createRequest';
import { targetNodeFor } from '../../changes/targetNode';
import { subnetsOf } from '../../objects/networks';

/** Creates a config-only network on each reachable node that lacks it. */
async function applyNodeNetwork(work: ChangeTask): Promise<string> {
  const { definition, source, live, choices, context } = work;
  const existing = live.target.definitions.find(({ id }) => id === definition.id);
  const createdOn: TargetNode[] = [];
  for (const from of Object.keys(objectAt(definition.value, ON_NODES))) {
    const node = targetNodeFor(from, { source, target: live.target, choices });
    const on = node === undefined ? undefined : live.engines.get(node.name);
    const nodeNetwork = networkOnNode(definition, from);
    if (node === undefined || on === undefined || nodeNetwork === undefined) continue;
    if (networkOnNode(existing, node.name) !== undefined || createdOn.includes(node)) continue;
    await callEngine(
      on.engine,
      (docker) => docker.createNetwork(buildCreateRequest(nodeNetwork, source.names, NO_IDS).body),
      { purpose: `create the network ${definition.name}`, signal: context.signal },
    );
    createdOn.push(node);
  }
  return `Created on ${createdOn.map(({ name }) => name).join(', ')}.`;
}

/** The time that a network gets to receive its addresses. After that it never will. */
const ALLOCATION_SECONDS = 10;
/** The time that a deleted network gets to disappear from the swarm. */
const REMOVAL_SECONDS = 20;

/**
 * Creates a network, replacing the one of the same name if the plan says so. The engine reports success even if another
 * network has the addresses. Such a network never starts, so it is deleted again.
 */
export async function applyNetwork(work: ChangeTask): Promise<string> {
  const { change, definition, source, manager, context, live } = work;
  const { signal } = context;
  const name = targetName(work);
  if (definition.value.ConfigOnly === true) return applyNodeNetwork(work);
  if (change.action === 'update') {
    const existing = findDefinition(live.target.definitions, 'network', name);
    const ingress = definition.value.Ingress === true ? live.target.ingress?.id : undefined;
    const old = ingress ?? textAt(existing?.value, 'Id') ?? name;
    await removeEngineObject(manager, 'network', old);
    // The engine lists the old network next to the new one until the node has released it.
    const request = { purpose: 'wait until a network has gone', signal };
    const isGone = async () =>
      !(await isFound(callEngine(manager, (docker) => docker.getNetwork(old).inspect(), request)));
    await poll(isGone, { seconds: REMOVAL_SECONDS, signal });
  }
  const freeAddresses = change.code === BLOCKER_CODES.subnetTaken;
  const { body } = buildCreateRequest(definition, source.names, NO_IDS, { name, freeAddresses });
  const id = await createNetwork(work, name, body);
  // Networks with other drivers are created on each node when they are used.
  if (textAt(body, 'Driver') !== 'overlay') return 'Created.';
  const network = await poll(
    async () => {
      const purpose = `wait for the network ${name}`;
      const now = await callEngine<JsonObject>(
        manager,
        (docker) => docker.getNetwork(id).inspect(),
        { purpose, signal },
      );
      return listAt(now, 'IPAM', 'Config').length > 0 ? now : undefined;
    },
    { seconds: ALLOCATION_SECONDS, signal },
  );
  if (network !== undefined) return `Created with ${subnetsOf(network).join(', ')}.`;
  await removeEngineObject(manager, 'network', id);
  throw swarmErrors.subnetTaken({
    message: `The network ${name} got no addresses within ${ALLOCATION_SECONDS} seconds: ${subnetsOf(definition.value).join(', ') || 'its subnet'} is in use. The network was removed again.`,
  });
}

async function createNetwork(
  { manager, context, change }: ChangeTask,
  name: string,
  body: JsonObject,
) {
  const { signal } = context;
  const request = { purpose: `create the network ${name}`, signal };
  // The deleted network takes a moment to disappear from the swarm.
  const isStillDeleting = (error: unknown) =>
    change.action === 'update' && isStatus(error, 409, 500);
  const { Id } = await retry(
    () => callEngine(manager, (docker) => docker.createNetwork(body), request, createdSchema),
    polling(isStillDeleting, REMOVAL_SECONDS * 1000),
    signal,
  );
  return Id;
}
