import type { JsonObject } from '../archive/jsonValues';
import { copyOf } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { differences, portable } from '../archive/portable';
import type { NameMap, Portable } from '../archive/portable';
import { answered } from './model';
import type { Planning } from './model';
import {
  replayBody,
  type Missing,
  type ReplayOptions,
  type TargetIds,
} from '../archive/replayBody';

/** Returns the user's options for creating services. */
export function serviceOptions({ choices }: Pick<Planning, 'choices'>): ReplayOptions {
  return {
    pinPorts: answered(choices, 'pinPorts'),
    stripDigest: answered(choices, 'stripDigest'),
  };
}

/** Returns a service as it will be on the target, with the target's names, and the references it would be missing. */
export function expectedService(
  definition: Definition,
  name: string,
  planning: Planning,
): { expected: Portable; missing: Missing[]; spec: JsonObject } {
  const find = (kind: 'network' | 'secret' | 'config') => (wanted: string) => {
    const found = planning.available(kind, wanted);
    return found === undefined ? undefined : { id: found, name: found };
  };
  const target: TargetIds = {
    network: find('network'),
    secret: find('secret'),
    config: find('config'),
    node: (wanted) => {
      const node = planning.nodeFor(wanted);
      return node === undefined ? undefined : { id: node.name, name: node.name };
    },
    volume: (wanted) => volumeName(planning, wanted),
  };
  const options = { ...serviceOptions(planning), name };
  const { body, unresolved } = replayBody(definition, planning.source.names, target, options);
  // The body has names instead of IDs, so each name maps to itself.
  const nodes = new Map(planning.target.nodes.map((node) => [node.name, node.name]));
  const none = new Map<string, string>();
  const names: NameMap = { network: none, secret: none, config: none, node: nodes };
  const expected = portable({ ...definition, name, value: { Spec: body } }, names);
  return { expected, missing: unresolved, spec: body };
}

/** Returns a volume's new name, if it gets one on any node. */
function volumeName(planning: Planning, wanted: string): string | undefined {
  for (const { kind, name, node } of planning.source.definitions) {
    if (kind !== 'volume' || name !== wanted) continue;
    const found = planning.available('volume', name, node);
    if (found !== undefined && found !== wanted) return found;
  }
  return undefined;
}

/** Returns a definition other than a service as it will be under the given name. */
function expectedOther(definition: Definition, name: string, names: NameMap): Portable {
  const form = portable(definition, names);
  if (definition.kind === 'swarm' || definition.kind === 'node') return form;
  return { ...form, name, body: { ...form.body, Name: name } };
}

/** Lists the paths at which an existing object differs from the expected one. */
export function differsFrom(expected: Portable, live: Definition, names: NameMap): string[] {
  return differences(expected, portable(live, names));
}

export function valueOf(definition: Definition): JsonObject {
  return copyOf(definition.value as JsonObject) as JsonObject;
}

/** Where an existing object differs from a definition that is restored under that name. */
export function differencesAs(
  definition: Definition,
  name: string,
  live: Definition,
  { source, target }: Planning,
): string[] {
  return differsFrom(expectedOther(definition, name, source.names), live, target.names);
}
