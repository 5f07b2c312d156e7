import { cloneJson, type JsonObject } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import {
  differingPaths,
  type NameMap,
  portable,
  type PortableDefinition,
} from '../objects/portable';
import type { ReferenceKind } from '../objects/references';
import { answeredYes, type Planning } from './model';
import {
  buildCreateRequest,
  type UnresolvedReference,
  type CreateOptions,
  type TargetIds,
} from '../objects/createRequest';

/** Returns the user's options for creating services. */
export function serviceOptions({ choices }: Pick<Planning, 'choices'>): CreateOptions {
  return {
    pinPorts: answeredYes(choices, 'pinPorts'),
    stripDigest: answeredYes(choices, 'stripDigest'),
  };
}

/** A service names a network by its ID. If the backup lacks that network, only the same swarm still knows its name. */
export function nameOnTarget(
  kind: ReferenceKind,
  nameOrId: string,
  { names }: Planning['target'],
): string {
  return names[kind].get(nameOrId) ?? nameOrId;
}

/** Returns a service as it will be on the target, with the target's names, and the references it would be missing. */
export function expectedService(
  definition: Definition,
  name: string,
  planning: Planning,
): { expected: PortableDefinition; missing: UnresolvedReference[]; spec: JsonObject } {
  const find = (kind: 'network' | 'secret' | 'config') => (backupName: string) => {
    const found = planning.targetNameOf(kind, nameOnTarget(kind, backupName, planning.target));
    return found === undefined ? undefined : { id: found, name: found };
  };
  const target: TargetIds = {
    network: find('network'),
    secret: find('secret'),
    config: find('config'),
    node: (backupName) => {
      const node = planning.nodeFor(backupName);
      return node === undefined ? undefined : { id: node.name, name: node.name };
    },
    volume: (backupName) => renamedVolume(planning, backupName),
  };
  const options = { ...serviceOptions(planning), name };
  const { body, unresolved } = buildCreateRequest(
    definition,
    planning.source.names,
    target,
    options,
  );
  // The body has names instead of IDs, so each name maps to itself.
  const nodes = new Map(planning.target.nodes.map((node) => [node.name, node.name]));
  const none = new Map<string, string>();
  const names: NameMap = { network: none, secret: none, config: none, node: nodes };
  const expected = portable({ ...definition, name, value: { Spec: body } }, names);
  return { expected, missing: unresolved, spec: body };
}

/** Returns a volume's new name, if it gets one on any node. */
function renamedVolume(planning: Planning, backupName: string): string | undefined {
  for (const { kind, name, node } of planning.source.definitions) {
    if (kind !== 'volume' || name !== backupName) continue;
    const found = planning.targetNameOf('volume', name, node);
    if (found !== undefined && found !== backupName) return found;
  }
  return undefined;
}

/** Returns a definition other than a service as it will be under the given name. */
function expectedObject(definition: Definition, name: string, names: NameMap): PortableDefinition {
  const form = portable(definition, names);
  if (definition.kind === 'swarm' || definition.kind === 'node') return form;
  return { ...form, name, body: { ...form.body, Name: name } };
}

/** Lists the paths at which an existing object differs from the expected one. */
export function differencesFromLive(
  expected: PortableDefinition,
  live: Definition,
  names: NameMap,
): string[] {
  return differingPaths(expected, portable(live, names));
}

export function cloneDefinitionValue(definition: Definition): JsonObject {
  return cloneJson(definition.value as JsonObject) as JsonObject;
}

/** Where an existing object differs from a definition that is restored under that name. */
export function differencesUnderName(
  definition: Definition,
  name: string,
  live: Definition,
  { source, target }: Planning,
): string[] {
  return differencesFromLive(expectedObject(definition, name, source.names), live, target.names);
}
