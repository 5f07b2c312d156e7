import { listAt, objectAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { STOPPED_LABEL } from '../cluster/stoppedServices';
import { specLabels } from './labels';

export const CONSTRAINT = /^\s*([^=!\s]+)\s*(==|!=)\s*(.*?)\s*$/s;

/** Lists a service's placement constraints. */
export function placementConstraints(spec: unknown): string[] {
  const placement = objectAt(spec, 'TaskTemplate', 'Placement');
  return listAt(placement, 'Constraints').filter((item) => typeof item === 'string');
}

/** Whether a node meets a constraint. Unknown keys count as met. Follows swarmkit `manager/constraint`. */
export function meetsConstraint(
  constraint: string,
  node: { name: string; id: string | undefined; role: string },
  labels: Readonly<Record<string, string>>,
): boolean {
  const [, key = '', operator, wanted = ''] = CONSTRAINT.exec(constraint) ?? [];
  const matches = (found: string): boolean =>
    (found.toLowerCase() === wanted.toLowerCase()) === (operator === '==');
  const lower = key.toLowerCase();
  if (lower === 'node.hostname') return matches(node.name);
  // A node that does not exist yet has no ID.
  if (lower === 'node.id') return node.id === undefined || matches(node.id);
  if (lower === 'node.role') return matches(node.role);
  if (lower.startsWith('node.labels.'))
    return matches(labels[key.slice('node.labels.'.length)] ?? '');
  return true;
}

/**
 * Whether its constraints allow a service on a node of the same swarm. An unknown node counts as allowed.
 *
 * @param laterLabels the labels that the node is about to get
 */
export function mayRunOn(
  service: Definition,
  node: Definition | undefined,
  laterLabels?: Readonly<Record<string, string>>,
): boolean {
  if (node === undefined) return true;
  const facts = {
    name: textAt(node.value, 'Description', 'Hostname') ?? node.name,
    id: textAt(node.value, 'ID'),
    role: textAt(node.value, 'Spec', 'Role') ?? 'worker',
  };
  const labels = specLabels(node.value.Spec);
  // A service that an earlier run has stopped comes back.
  const constraints = placementConstraints(service.value.Spec).filter(
    (constraint) => !constraint.includes(STOPPED_LABEL),
  );
  return [labels, laterLabels ?? labels].some((tested) =>
    constraints.every((constraint) => meetsConstraint(constraint, facts, tested)),
  );
}
