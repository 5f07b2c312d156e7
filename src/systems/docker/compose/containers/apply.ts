import type { PlannedChange } from '../../../../core/model/plan';
import { callEngine } from '../../engine/callEngine';
import type { NodeEngine } from '../../cluster/engines';
import { removeEngineObject } from '../../helperContainers/helperContainers';
import type { RunHelpers } from '../../helperContainers/runHelpers';
import { createdSchema } from '../../engine/apiSchemas';
import { isObject, listAt, objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import { definitionId, type Definition, type DefinitionKind } from '../../archive/layout';
import { buildCreateRequest, NO_IDS } from '../../objects/createRequest';
import { BLOCKER_CODES } from '../../changes/model';
import { writeInlineFiles } from '../files/inlineFiles';
import type { ChangeTask } from '../../changes/changeTask';
import type { NameMapping } from '../../objects/containers/references';
import {
  replaceContainer,
  type ReplacedEntry,
  type ReplaceJournal,
  startContainer,
} from './replace';
import { isContainerRunning, buildContainerRequest } from '../../objects/containers/createRequest';
import { withEngineImage } from '../../changes/images/withEngineImage';
import { recordedImage } from '../../images/imageRecord';
import { messageOf } from '../../../../core/errors';
import { withFixedSubnets } from '../../changes/subnets';
import { noteEmptyVolumes, possiblyEmptyVolumes } from './emptyVolumes';
import { endpointBody } from '../../objects/containers/portable';

/** A change to an object that belongs to a single engine. */
export interface NodeChangeTask extends Omit<ChangeTask, 'manager' | 'secretValue'> {
  on: NodeEngine;
  helpers: RunHelpers;
  /** All changes of the restore, to look up renamed objects. */
  changes: readonly PlannedChange[];
  /** Opened when the first container is replaced. */
  journal: () => Promise<ReplaceJournal>;
}

/** Creates a network on one engine, replacing the existing one if the plan says so. */
export async function applyLocalNetwork(work: NodeChangeTask): Promise<string> {
  const { change, source, on, context } = work;
  const definition = withFixedSubnets(work.definition, source.definitions);
  const name = change.target ?? change.name;
  if (change.action === 'update') {
    const current = findReplacedObject(work);
    await removeEngineObject(on.engine, 'network', textAt(current?.value, 'Id') ?? name);
  }
  const freeAddresses = change.code === BLOCKER_CODES.subnetTaken;
  const { body } = buildCreateRequest(definition, source.names, NO_IDS, { name, freeAddresses });
  await callEngine(
    on.engine,
    // Without this, engines before 25 create a second network with the same name.
    (docker) => docker.createNetwork({ ...body, CheckDuplicate: true }),
    { purpose: `create the network ${name}`, signal: context.signal },
  );
  await reconnectStopped(work, name);
  return 'Created.';
}

/** A stopped container remembers the ID of its network, and does not start if that has changed. */
async function reconnectStopped({ live, on, context }: NodeChangeTask, network: string) {
  for (const { kind, name, node = '', value } of live.target.definitions) {
    const endpoint = objectAt(value, 'NetworkSettings', 'Networks')[network];
    if (kind !== 'container' || live.engines.get(node) !== on || endpoint === undefined) continue;
    const id = textAt(value, 'Id') ?? name;
    const EndpointConfig = endpointBody(endpoint, id.slice(0, 12));
    await callEngine(
      on.engine,
      (docker) => docker.getNetwork(network).connect({ Container: id, EndpointConfig }),
      { purpose: `connect the container ${name} to ${network}`, signal: context.signal },
    )
      // It may be about to be replaced. If not, its start reports the problem.
      .catch((error: unknown) => context.log.info(messageOf(error)));
  }
}

/** Maps the names that the backup's containers refer to onto the target's names. */
export function targetNamesOf(
  changes: readonly PlannedChange[],
  { node }: Definition,
): NameMapping {
  const targets = new Map(
    changes.flatMap(({ id, chosen, action, target }) =>
      chosen && target !== undefined && action !== 'conflict' && action !== 'cannot'
        ? [[id, target] as const]
        : [],
    ),
  );
  const find = (kind: DefinitionKind) => (name: string) =>
    targets.get(definitionId(kind, name, node)) ?? targets.get(definitionId(kind, name)) ?? name;
  return { network: find('network'), volume: find('volume'), container: find('container') };
}

/** Recreates a container, and may start it. An existing one is replaced only if the new one starts. */
export async function applyContainer(work: NodeChangeTask, starts: boolean): Promise<string> {
  const { change, definition, source, on, context } = work;
  const name = change.target ?? change.name;
  const names = source.names.container ?? new Map<string, string>();
  const withImage = await withEngineImage(definition, on.engine, work, context);
  const { body, extraNetworks } = buildContainerRequest(
    withImage,
    names,
    targetNamesOf(work.changes, definition),
  );
  if (change.code === BLOCKER_CODES.pathMissing) allowMissingPaths(body);
  const { engine } = on;
  const current = findReplacedObject(work);
  // A container that had a volume which was created again is gone by now.
  if (change.action === 'create' || current === undefined) {
    const id = await createContainer(work, name, body, extraNetworks);
    if (!starts) return 'Created.';
    try {
      await startContainer(engine, id, name);
    } catch (error) {
      // Delete the container, so that the next run recreates it instead of finding one that never ran.
      await removeEngineObject(engine, 'container', id, { force: true, v: false });
      throw error;
    }
    return 'Created and started.';
  }
  const journal = await work.journal();
  const entry: ReplacedEntry = {
    id: textAt(current.value, 'Id') ?? '',
    name,
    node: on.node,
    running: isContainerRunning(current.value),
    made: `${name}-${journal.run}`,
    done: false,
  };
  await journal.add(entry);
  let id: string;
  try {
    id = await createContainer(work, entry.made, body, extraNetworks);
  } catch (error) {
    await removeEngineObject(engine, 'container', entry.made, {
      force: true,
    });
    await journal.drop(entry.id);
    throw error;
  }
  const made = { ...entry, made: id };
  await journal.add(made);
  await replaceContainer(engine, made, starts, journal);
  return starts ? 'Replaced and started.' : 'Replaced.';
}

/** Creates a container, connects it to all its networks, and copies its inline files into it. */
async function createContainer(
  { on: { engine }, definition, source, changes, helpers, context }: NodeChangeTask,
  name: string,
  body: JsonObject,
  further: ReadonlyMap<string, JsonObject>,
): Promise<string> {
  const { signal } = context;
  const purpose = `create the container ${name}`;
  const query = { name, platform: recordedImage(definition.value).platform };
  const request = { purpose, signal };
  const naming = targetNamesOf(changes, definition);
  const volumes = possiblyEmptyVolumes(definition, source).map((one) => naming.volume(one));
  const resetVolumes =
    volumes.length === 0
      ? undefined
      : await noteEmptyVolumes(volumes, await helpers.on(engine), context);
  const { Id } = await callEngine(
    engine,
    (docker) => docker.createContainer({ ...body, ...query }),
    request,
    createdSchema,
  );
  try {
    await resetVolumes?.();
    for (const [network, endpoint] of further) {
      await callEngine(
        engine,
        (docker) => docker.getNetwork(network).connect({ Container: Id, ...endpoint }),
        { purpose: `connect the container ${name} to ${network}`, signal },
      );
    }
    await writeInlineFiles(engine, Id, { definition, source }, signal);
  } catch (error) {
    await removeEngineObject(engine, 'container', Id, { force: true, v: false });
    throw error;
  }
  return Id;
}

/** Lets the engine create missing bind folders, which the user accepted with the plan. */
function allowMissingPaths(body: JsonObject): void {
  for (const mount of listAt(body, 'HostConfig', 'Mounts')) {
    if (!isObject(mount) || mount.Type !== 'bind') continue;
    mount.BindOptions = { ...objectAt(mount, 'BindOptions'), CreateMountpoint: true };
  }
}

/** Finds the object that a change replaces. */
function findReplacedObject({
  change,
  definition,
  on,
  live,
}: NodeChangeTask): Definition | undefined {
  const targetId = definitionId(definition.kind, change.target ?? change.name, on.node);
  return live.target.definitions.find(({ id }) => id === targetId);
}
