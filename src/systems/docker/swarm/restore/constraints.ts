import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { cloneDefinitionValue } from '../../changes/expectedState';
import { type Planning, type TargetNode } from '../../changes/model';
import { isRehearsal } from '../../changes/rehearsal';
import { backupNodeNames } from '../../changes/targetNode';
import { CONSTRAINT, meetsConstraint, placementConstraints } from '../../objects/nodeConstraints';

/**
 * Lists the constraints that keep a service off every node: those that no node meets, or all of them if only their
 * combination excludes every node.
 */
function unsatisfiableConstraints(
  constraints: readonly string[],
  nodes: readonly TargetNode[],
  labelsOf: (node: TargetNode) => Readonly<Record<string, string>>,
): string[] {
  const test = (constraint: string, node: TargetNode) =>
    meetsConstraint(constraint, node, labelsOf(node));
  if (nodes.some((node) => constraints.every((constraint) => test(constraint, node)))) return [];
  const alone = constraints.filter((constraint) => !nodes.some((node) => test(constraint, node)));
  return alone.length > 0 ? alone : [...constraints];
}

/**
 * Returns the constraints to test nodes against, and the required nodes that do not exist. In this spec, `node.id`
 * constraints contain node names, which are converted back to IDs. Every node meets `!=` for a node that has left.
 */
function resolveConstraints(spec: JsonObject, { target, source }: Planning) {
  const constraints: string[] = [];
  const gone: string[] = [];
  for (const constraint of placementConstraints(spec)) {
    const [, head, operator, name = ''] =
      /^(\s*node\.id\s*(==|!=)\s*)(\S+)\s*$/i.exec(constraint) ?? [];
    const node = target.nodes.find((other) => other.name === name || other.id === name);
    if (head === undefined) constraints.push(constraint);
    else if (node?.id !== undefined) constraints.push(`${head}${node.id}`);
    else if (node === undefined && operator === '==') {
      gone.push(`node ${source.names.node.get(name) ?? name}`);
    }
  }
  return { constraints, gone };
}

/** Lists the placement requirements that no target node meets. The service's tasks would stay pending. */
export function unmetConstraints(spec: JsonObject, planning: Planning): string[] {
  const { constraints, gone } = resolveConstraints(spec, planning);
  const labels = (node: TargetNode) => planning.labelsOf(node);
  return [...gone, ...unsatisfiableConstraints(constraints, planning.target.nodes, labels)];
}

/** Lists the nodes that are up, and meet all of a service's constraints. */
export function allowedNodes(spec: JsonObject, planning: Planning): TargetNode[] {
  return matchingNodes(spec, planning).filter((node) => !node.isDown);
}

/** As `allowedNodes`, with those that are down. */
export function matchingNodes(spec: JsonObject, planning: Planning): TargetNode[] {
  const { constraints, gone } = resolveConstraints(spec, planning);
  if (gone.length > 0) return [];
  return planning.target.nodes.filter((node) =>
    constraints.every((constraint) => meetsConstraint(constraint, node, planning.labelsOf(node))),
  );
}

/** Returns the constraint with the host name of the replacement, if it names a node that is replaced. */
export function withTargetHostName(constraint: string, planning: Planning): string {
  const [, key = '', operator = '', wanted = ''] = CONSTRAINT.exec(constraint) ?? [];
  // A rehearsal runs no task, and compares each service with the backup.
  if (key.toLowerCase() !== 'node.hostname' || isRehearsal(planning.choices)) return constraint;
  const names = [...backupNodeNames(planning.source)];
  const name = names.find((saved) => saved.toLowerCase() === wanted.toLowerCase()) ?? wanted;
  const node = planning.nodeFor(name);
  if (node === undefined || node.name === name) return constraint;
  const hostName = textAt(planning.findLive('node', node.name)?.value, 'Description', 'Hostname');
  return `${key} ${operator} ${hostName ?? node.name}`;
}

export function withConstraints(service: Definition, constraints: string[]): Definition {
  if (constraints.length === 0) return service;
  const value = cloneDefinitionValue(service);
  const task = objectAt(value, 'Spec', 'TaskTemplate');
  task.Placement = { ...objectAt(task, 'Placement'), Constraints: constraints };
  return { ...service, value };
}
