import type { PlanInput, TargetNode } from './model';

/**
 * Returns the target node for a node of the backup: the user's answer, the node with the same name, or the only node.
 * An ID without a node in the backup belongs to a node that had already left, and matches only that same node.
 */
export function targetNodeFor(
  name: string,
  { source, target, choices }: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): TargetNode | undefined {
  const answer = choices.answers?.[`node:${name}`];
  if (answer !== undefined && answer !== '')
    return target.nodes.find((node) => node.name === answer);
  const same = target.nodes.find((node) => node.name === name || node.id === name);
  if (same !== undefined || target.nodes.length !== 1) return same;
  const backupNodes = backupNodeNames(source);
  return backupNodes.size === 1 && backupNodes.has(name) ? target.nodes[0] : undefined;
}

/** Returns the names of the nodes that a backup mentions. */
export function backupNodeNames({
  definitions,
}: Pick<PlanInput['source'], 'definitions'>): Set<string> {
  return new Set(
    definitions.flatMap(({ kind, name, node }) => (kind === 'node' ? [name] : (node ?? []))),
  );
}
