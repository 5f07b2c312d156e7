import { coreErrors } from '../../../../core/errors';
import type { RestoreChoices } from '../../../../core/model/model';
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { fixedPauses, retry } from '../../../../core/util/retry';
import { poll } from '../../../../core/util/poll';
import { callEngine } from '../../engine/callEngine';
import type { SwarmObjectKind } from '../../engine/dockerode';
import type { ReachedEngines } from '../../cluster/engines';
import { EngineStatusError } from '../../engine/errors';
import { serviceLoginHeaders } from '../../engine/registry';
import { objectAt, omitKeys, pickKeys, textAt, type JsonObject } from '../../../shared/jsonValues';
import {
  type Definition,
  type DefinitionKind,
  findDefinition,
  RESTORED_LABEL,
} from '../../archive/layout';
import type { DockerConnections } from '../../cluster/connections';
import { mountMatchesVolume } from '../../inventory/volumes';
import { nodeBody, swarmSpec } from './decideSwarm';
import { nameOnTarget, cloneDefinitionValue } from '../../changes/expectedState';
import type { RestoreSource } from '../../changes/model';
import type { LiveTarget } from '../../changes/target';
import { targetName, type ChangeTask } from '../../changes/changeTask';
import { buildCreateRequest, type TargetIds, NO_IDS } from '../../objects/createRequest';
import { targetNodeFor } from '../../changes/targetNode';
import { valueIdOf } from './decideSecretOrConfig';
import { foldersMountedBy } from '../../objects/folders/mounts';

/** For an update that conflicts with another one. */
const UPDATE_RETRIES = { attempts: 5, pauseMs: 250 };

/** Returns the version that an update of the object must specify. */
export function objectVersion(value: unknown): string {
  const index = objectAt(value, 'Version')['Index'];
  return typeof index === 'number' || typeof index === 'bigint' ? String(index) : '';
}

/** Whether the engine refused an update because the object has a newer version. */
export function isStaleVersion(error: unknown): boolean {
  return error instanceof EngineStatusError && /out of sequence/.test(error.message);
}

/** Reads an object, changes it and writes it back. Retries if it was changed meanwhile. */
export async function updateObject(
  { manager, context: { signal } }: Pick<ChangeTask, 'manager' | 'context'>,
  kind: SwarmObjectKind,
  id: string,
  purpose: string,
  change: (live: JsonObject) => JsonObject,
): Promise<void> {
  const update = async () => {
    const live = await callEngine<JsonObject>(
      manager,
      (docker) => docker.getObject(kind, id).inspect(),
      { purpose, signal },
    );
    const options = { _query: { version: objectVersion(live) }, _body: change(live) };
    await callEngine(manager, (docker) => docker.getObject(kind, id).update(options), {
      headers: await serviceLoginHeaders(manager, options._body, signal),
      purpose,
      signal,
    });
  };
  await retry(update, fixedPauses(isStaleVersion, UPDATE_RETRIES), signal);
}

/** Restores a node's labels and availability. */
export async function applyNode(work: ChangeTask): Promise<string> {
  const { change, definition, live, choices, source } = work;
  const node = targetNodeFor(change.name, { source, target: live.target, choices });
  if (node?.id === undefined) {
    throw coreErrors.planChanged({
      message: `The target has no node ${targetName(work)} any more.`,
    });
  }
  await updateObject(work, 'node', node.id, `change the node ${node.name}`, (now) =>
    nodeBody(definition, objectAt(now, 'Spec'), change.destructive === true),
  );
  return `${node.name} has the labels of the backup.`;
}

/** Creates a secret or config, or updates its labels. */
export async function applySecretOrConfig(work: ChangeTask): Promise<string> {
  const { change, definition, source, manager, secretValue, context, live } = work;
  const { signal } = context;
  const name = targetName(work);
  const kind = change.kind === 'secret' ? 'secret' : 'config';
  if (change.action === 'update') {
    const existing = findDefinition(live.target.definitions, kind, name);
    const id = textAt(existing?.value, 'ID') ?? '';
    await updateObject(work, kind, id, `label the ${kind} ${name}`, (now) => ({
      ...objectAt(now, 'Spec'),
      Labels: {
        ...omitKeys(objectAt(definition.value, 'Spec', 'Labels'), RESTORED_LABEL),
        ...pickKeys(objectAt(now, 'Spec', 'Labels'), RESTORED_LABEL),
      },
    }));
    return 'It has the labels of the backup.';
  }
  const options = secretValue === undefined ? { name } : { name, data: secretValue };
  const { body } = buildCreateRequest(definition, source.names, NO_IDS, options);
  const valueId = valueIdOf(definition);
  if (valueId && secretValue !== undefined && secretValue === source.secrets[change.id])
    body.Labels = { ...objectAt(body, 'Labels'), [RESTORED_LABEL]: valueId };
  const purpose = `create the ${kind} ${name}`;
  await callEngine(
    manager,
    (docker) => (kind === 'secret' ? docker.createSecret(body) : docker.createConfig(body)),
    { purpose, signal },
  );
  return 'Created.';
}

/** The target names of the objects that are restored under another name. */
export class TargetNames {
  private readonly names = new Map<string, string>();

  constructor(changes: readonly PlannedChange[]) {
    for (const { id, chosen, action, target } of changes) {
      const exists = action === 'create' || action === 'update' || action === 'leave';
      if (chosen && exists && target !== undefined) this.names.set(id, target);
    }
  }

  of(kind: DefinitionKind, name: string): string {
    return this.names.get(`${kind}/${name}`) ?? name;
  }

  /** Returns a volume's new name, if it has one on any node. */
  volume(name: string, source: RestoreSource): string | undefined {
    for (const { kind, name: sourceName, id } of source.definitions) {
      const target = kind === 'volume' && sourceName === name ? this.names.get(id) : undefined;
      if (target !== undefined) return target;
    }
    return undefined;
  }
}

/** Returns lookups for the current IDs on the target. */
export function targetIds(
  source: RestoreSource,
  { target }: LiveTarget,
  names: TargetNames,
  choices: RestoreChoices,
): TargetIds {
  const ids = new Map<string, string>();
  for (const { kind, name, value } of target.definitions) {
    const id = textAt(value, kind === 'network' ? 'Id' : 'ID');
    if (id !== undefined) ids.set(`${kind}/${name}`, id);
  }
  const find = (kind: 'network' | 'secret' | 'config') => (backupName: string) => {
    const name = names.of(kind, nameOnTarget(kind, backupName, target));
    const id = ids.get(`${kind}/${name}`);
    return id === undefined ? undefined : { id, name };
  };
  return {
    network: find('network'),
    secret: find('secret'),
    config: find('config'),
    node: (backupName) => {
      const node = targetNodeFor(backupName, { source, target, choices });
      return node?.id === undefined ? undefined : { id: node.id, name: node.name };
    },
    volume: (backupName) => names.volume(backupName, source),
  };
}

/** Lists the IDs of the backup's objects that a service needs. */
export function serviceDependencies(
  definition: Definition,
  source: Pick<RestoreSource, 'definitions' | 'names'>,
): string[] {
  const needs = foldersMountedBy(definition, source.definitions).map(({ id }) => id);
  const note = (kind: 'network' | 'secret' | 'config') => (name: string) => {
    needs.push(`${kind}/${name}`);
    return { id: name, name };
  };
  const target: TargetIds = {
    network: note('network'),
    secret: note('secret'),
    config: note('config'),
    node: (name) => ({ id: name, name }),
    volume: (name) => {
      needs.push(
        ...source.definitions.flatMap((one) =>
          one.kind === 'volume' && mountMatchesVolume(name, one.name) ? [one.id] : [],
        ),
      );
      return undefined;
    },
  };
  buildCreateRequest(definition, source.names, target);
  return needs;
}

/** The time that a new swarm gets to elect its leader. */
const LEADER_SECONDS = 60;

/**
 * Creates a swarm on the main engine, with the backup's settings if there are any. Autolock stays off, because nobody
 * would have the key.
 *
 * @returns the engines in their new state
 */
export async function createSwarm(
  swarm: DockerConnections,
  { main }: ReachedEngines,
  definition: Definition | undefined,
  source: RestoreSource,
  address: string,
  context: RunContext,
): Promise<ReachedEngines> {
  const { signal } = context;
  const pool =
    definition &&
    pickKeys(cloneDefinitionValue(definition), 'DefaultAddrPool', 'SubnetSize', 'DataPathPort');
  await callEngine(
    main.engine,
    (docker) =>
      docker.swarmInit({
        ...(pool && withoutEmptySettings(pool)),
        ListenAddr: '0.0.0.0:2377',
        AdvertiseAddr: address,
        Spec: definition && swarmSpec(definition, source.names, {}),
      }),
    { purpose: 'create a swarm', signal, timeout: LEADER_SECONDS },
  );
  const reached = await poll(
    async () => {
      const now = await swarm.reachAgain(signal, context.log);
      if (now.manager === undefined) return undefined;
      const nodes = await callEngine<JsonObject[]>(
        now.manager.engine,
        (docker) => docker.listNodes(),
        {
          purpose: 'list its nodes',
          signal,
        },
      );
      const isReady = nodes.every((node) => objectAt(node, 'Status')['State'] === 'ready');
      return isReady ? now : undefined;
    },
    { seconds: LEADER_SECONDS, signal },
  );
  if (reached !== undefined) return reached;
  throw coreErrors.unexpected({
    message: `The swarm on ${main.node} was created, but has no leader after ${LEADER_SECONDS} seconds.`,
  });
}

/** Removes zero and empty settings, so that the engine uses its defaults. */
function withoutEmptySettings(value: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(value).filter(
      ([, item]) => item !== 0 && !(Array.isArray(item) && !item.length),
    ),
  );
}

/** Updates the swarm to the settings in the backup. Tokens and autolock are not changed. */
export async function updateSwarm({
  definition,
  source,
  manager,
  context,
}: ChangeTask): Promise<string> {
  const { signal } = context;
  const live = await callEngine<JsonObject>(manager, (docker) => docker.swarmInspect(), {
    purpose: 'describe its swarm',
    signal,
  });
  await callEngine(
    manager,
    (docker) =>
      docker.swarmUpdate({
        _query: { version: objectVersion(live) },
        _body: swarmSpec(definition, source.names, objectAt(live, 'Spec')),
      }),
    { purpose: 'change the settings of the swarm', signal },
  );
  return 'The swarm has the settings of the backup.';
}
