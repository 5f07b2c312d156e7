import { defined } from '../../../../core/util/defined';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { objectAt, pickKeys, textAt, omitKeys, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { differingPaths, portable } from '../../objects/portable';
import {
  cannotRestore,
  BLOCKER_CODES,
  decideOverwrite,
  decideMissingNode,
  type Decision,
  type ObjectDecision,
  type Planning,
  type TargetNode,
} from '../../changes/model';
import { isReplacedByNamesake } from '../../changes/targetNode';
import { buildCreateRequest, NO_IDS } from '../../objects/createRequest';
import { type Labels, specLabels } from '../../objects/labels';

/**
 * Builds the swarm spec that a restore writes. Autolock, the name and the certificate authority keep their values from
 * `live`. A different `ForceRotate` or certificate would give the swarm a new root CA and new join tokens
 * (moby/swarmkit manager/controlapi/ca_rotation.go, validateCAConfig).
 */
export function swarmSpec(
  definition: Definition,
  names: Planning['source']['names'],
  live: JsonObject,
): JsonObject {
  const { body } = buildCreateRequest(definition, names, NO_IDS);
  const spec = omitKeys(body, 'EncryptionConfig', 'Name', 'JoinTokens', 'CAConfig');
  const kept = pickKeys(live, 'EncryptionConfig');
  const authority = {
    ...objectAt(live, 'CAConfig'),
    ...pickKeys(objectAt(body, 'CAConfig'), 'NodeCertExpiry'),
  };
  // Keep settings that are missing from the backup because its engine was older.
  return {
    ...live,
    ...spec,
    CAConfig: authority,
    Name: textAt(live, 'Name') ?? 'default',
    ...kept,
  };
}

/** Lists the settings that would change. */
function swarmDifferences(
  definition: Definition,
  live: Definition,
  { source, target }: Pick<Planning, 'source' | 'target'>,
): string[] {
  const spec = swarmSpec(definition, source.names, objectAt(live.value, 'Spec'));
  const expected = portable({ ...definition, value: { Spec: spec } }, source.names);
  return differingPaths(expected, portable(live, target.names));
}

/**
 * Decides how to restore the swarm itself. A swarm is created if the engine is in none and the user gave an address. An
 * existing swarm's settings change only if the swarm was chosen explicitly. Autolock is never switched, and tokens are
 * never rotated.
 */
export function decideSwarm(definition: Definition, planning: Planning): Decision {
  const { choices, target } = planning;
  if (!target.swarm) {
    const address = choices.answers?.initSwarm ?? '';
    if (target.state !== 'inactive' || address === '') {
      return cannotRestore('notInSwarm', 'The engine is in no swarm.');
    }
    return {
      action: 'create',
      chosen: true,
      reason: `A swarm with the settings of the backup is created on ${target.engine.name}, at the address ${address}.`,
    };
  }
  const live = planning.findLive('swarm', 'swarm');
  const found = live === undefined ? [] : swarmDifferences(definition, live, planning);
  if (found.length === 0) return { action: 'leave' };
  const byName = choices.only?.some(({ kind }) => kind === 'swarm') === true;
  if (!byName) {
    return {
      action: 'leave',
      differences: found,
      reason: 'Its settings differ. They are changed only if you choose the swarm itself.',
    };
  }
  return { action: 'update', differences: found, destructive: true };
}

/** Whether a swarm needs its unlock key after a restart. */
export function hasAutolock(spec: JsonObject): boolean {
  return objectAt(spec, 'EncryptionConfig').AutoLockManagers === true;
}

/**
 * Decides how to restore a node's labels and availability. The role never changes, because one manager fewer can lose
 * the quorum. Missing labels are added. Existing values change only if the user chose "replace".
 */
export function decideNode(definition: Definition, planning: Planning): ObjectDecision {
  const { choices, target } = planning;
  const node = planning.nodeFor(definition.name);
  if (node === undefined) return decideMissingNode({ node: definition.name }, node);
  const mapped = node.name === definition.name ? {} : { target: node.name };
  const namesake = isReplacedByNamesake(definition.name, planning) && { targetNode: node.name };
  const backupSpec = objectAt(definition.value, 'Spec');
  const live = objectAt(planning.findLive('node', node.name)?.value, 'Spec');
  const found = nodeDifferences(backupSpec, live);
  const role = roleNote(backupSpec, live);
  const withNodeDetails = (decision: Decision): ObjectDecision => {
    const reason = [decision.reason, role].filter((part) => part !== undefined).join(' ');
    return { ...decision, ...mapped, ...namesake, ...defined({ reason: reason || undefined }) };
  };
  if (found.length === 0) return withNodeDetails({ action: 'leave' });
  const adds = found.filter(({ change }) => change === 'adds').map(({ path }) => path);
  const differences = found.map(({ path }) => path);
  // A node that this restore creates has no settings to preserve.
  if (!target.swarm || adds.length === found.length) {
    const reason = `It gets ${adds.join(', ') || 'its availability'}.`;
    return withNodeDetails({ action: 'update', differences, reason });
  }
  if (conflictPolicyOf(choices, definition.id) === 'replace') {
    const reason = 'Its labels and availability are changed to those in the backup.';
    return withNodeDetails(decideOverwrite(differences, reason));
  }
  return withNodeDetails({ action: 'conflict', code: BLOCKER_CODES.differs, differences });
}

function nodeDifferences(backupSpec: JsonObject, live: JsonObject) {
  const before = specLabels(live);
  const after = specLabels(backupSpec);
  const found: { path: string; change: 'adds' | 'changes' }[] = [];
  for (const [key, value] of Object.entries(after)) {
    if (before[key] === value) continue;
    found.push({
      path: `Labels[${JSON.stringify(key)}]`,
      change: before[key] === undefined ? 'adds' : 'changes',
    });
  }
  const availability = textAt(backupSpec, 'Availability');
  if (availability !== undefined && availability !== (textAt(live, 'Availability') ?? 'active')) {
    found.push({ path: 'Availability', change: 'changes' });
  }
  return found;
}

function roleNote(backupSpec: JsonObject, live: JsonObject): string | undefined {
  const backupRole = textAt(backupSpec, 'Role');
  const liveRole = textAt(live, 'Role');
  if (backupRole === undefined || liveRole === undefined || backupRole === liveRole)
    return undefined;
  return `It was a ${backupRole} and is a ${liveRole}; roles are not changed.`;
}

/** Builds the request body that updates a node. */
export function nodeBody(definition: Definition, live: JsonObject, replace: boolean): JsonObject {
  const backupSpec = objectAt(definition.value, 'Spec');
  const labels = replace
    ? specLabels(backupSpec)
    : { ...specLabels(live), ...specLabels(backupSpec) };
  const availability =
    textAt(backupSpec, 'Availability') ?? textAt(live, 'Availability') ?? 'active';
  return { ...live, Labels: { ...labels }, Availability: availability };
}

/** Returns a node's labels after the decision is applied. */
export function labelsAfter(node: TargetNode, { value }: Definition, decision: Decision): Labels {
  if (decision.action !== 'update') return node.labels;
  const backupSpec = specLabels(value.Spec);
  return decision.destructive === true ? backupSpec : { ...node.labels, ...backupSpec };
}
