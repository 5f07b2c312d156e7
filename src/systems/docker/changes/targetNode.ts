import { matchNodes, type NodeTraits } from '../../../core/protection/matchNodes';
import { shellWord } from '../../../text/escape';
import { textAt } from '../../shared/jsonValues';
import { findDefinition, type Definition } from '../archive/layout';
import type { PlanInput, TargetNode } from './model';

type Sides = Pick<PlanInput, 'source' | 'target'>;

/**
 * Returns the target node for a node of the backup: the user's answer, the same node under a new name, the node with
 * the same name, or the only node. An ID without a node in the backup belongs to a node that had already left, and
 * matches only that same node.
 */
export function targetNodeFor(
  name: string,
  { source, target, choices }: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): TargetNode | undefined {
  const answer = choices.answers?.[`node:${name}`];
  if (answer !== undefined && answer !== '')
    return target.nodes.find((node) => node.name === answer);
  const renamed = renamedNodes({ source, target });
  if (renamed.has(name)) return renamed.get(name);
  const others = target.nodes.filter((node) => ![...renamed.values()].includes(node));
  const same = others.find((node) => node.name === name || node.id === name);
  if (same !== undefined || target.nodes.length !== 1) return same;
  const backupNodes = backupNodeNames(source);
  return backupNodes.size === 1 && backupNodes.has(name) ? target.nodes[0] : undefined;
}

/** Whether the objects of a saved node go to that same node, which has a new name. */
export function isRenamedNode(name: string, input: Sides & Pick<PlanInput, 'choices'>): boolean {
  const renamed = renamedNodes(input).get(name);
  return renamed !== undefined && renamed === targetNodeFor(name, input);
}

/** Whether a saved node, or one with its name, is part of the target and not down. */
export function isNodeUp(name: string, input: Sides): boolean {
  const isNamesake = (node: TargetNode) => node.name === name && !node.isDown;
  return renamedNodes(input).has(name) || input.target.nodes.some(isNamesake);
}

/** A plan asks for the node of each object. */
const lastRenamed = new WeakMap<
  Sides['target'],
  { source: Sides['source']; nodes: Map<string, TargetNode> }
>();

/** Returns the nodes that are up under another name, by their names in the backup. */
function renamedNodes({ source, target }: Sides): ReadonlyMap<string, TargetNode> {
  const last = lastRenamed.get(target);
  if (last?.source === source) return last.nodes;
  const { nodeIds = {}, only, parts } = source.manifest;
  // Volumes of several nodes can be created in the same second, so they count only if all nodes are known.
  const hasAllNodes = only === undefined && parts.includes('definitions');
  const objects = source.definitions.filter(({ kind }) => hasAllNodes || kind !== 'volume');
  const saved = [...new Set([...backupNodeNames(source), ...Object.keys(nodeIds)])].map((name) => ({
    name,
    id: nodeIds[name] ?? textAt(findDefinition(source.definitions, 'node', name)?.value, 'ID'),
    objects: instancesOn(name, objects),
  }));
  const current = target.nodes.map((node) => ({
    node,
    name: node.name,
    id: node.id ?? node.engineId,
    objects: instancesOn(node.name, target.definitions),
  }));
  const renamed = [...matchNodes(saved, current)]
    .filter(([name, { node }]) => node.name !== name && !node.isDown)
    .map(([name, { node }]) => [name, node] as const);
  const nodes = new Map(renamed);
  lastRenamed.set(target, { source, nodes });
  return nodes;
}

function instancesOn(node: string, definitions: readonly Definition[]): NodeTraits['objects'] {
  return new Map(
    definitions
      .filter((definition) => definition.node === node)
      .map(({ kind, name, value }) => [
        `${kind}/${name}`,
        textAt(value, kind === 'volume' ? 'CreatedAt' : 'Id'),
      ]),
  );
}

/** Whether another node has joined the backup's swarm under the name of a saved node. */
export function isReplacedByNamesake(
  name: string,
  input: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): boolean {
  const savedIds = input.source.definitions
    .filter(({ kind }) => kind === 'node')
    .map(({ value }) => textAt(value, 'ID'));
  const isSaved = ({ id }: TargetNode) => savedIds.includes(id);
  const node = targetNodeFor(name, input);
  return node?.name === name && !isSaved(node) && input.target.nodes.some(isSaved);
}

/** Says how to remove a node that is down and replaced. Until then, each backup misses it. */
export function nodeRemovalText(
  name: string,
  input: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): string | undefined {
  const { nodes, definitions } = input.target;
  const lost = nodes.find((node) => node.name === name && node.isDown);
  if (lost === undefined || targetNodeFor(name, input) === lost) return undefined;
  const namesakes = definitions.filter(
    ({ kind, value }) => kind === 'node' && textAt(value, 'Description', 'Hostname') === name,
  );
  const word = shellWord(namesakes.length === 1 ? name : (lost.id ?? name));
  const demote = lost.role === 'manager' ? `"docker node demote ${word}" and ` : '';
  return `When all data of ${name} is restored, run ${demote}"docker node rm ${word}". Until then, backups report ${name} as missing.`;
}

/** Returns the names of the nodes that a backup mentions. */
export function backupNodeNames({
  definitions,
}: Pick<PlanInput['source'], 'definitions'>): Set<string> {
  return new Set(
    definitions.flatMap(({ kind, name, node }) => (kind === 'node' ? [name] : (node ?? []))),
  );
}
