import { shellWord } from '../../../text/escape';
import { listAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import type { ClusterDefinitions } from './readDefinitions';

const NODE_CONSTRAINT = /^\s*node\.(hostname|id)\s*[=!]=/i;

/** Returns the command that moves all tasks of a service to a node. */
export function moveCommand(service: Definition, to: string, cluster: ClusterDefinitions): string {
  const {
    field = 'hostname',
    word = to,
    isActive,
  } = nodesOf(cluster).find(({ name }) => name === to) ?? {};
  const removals = listAt(service.value, 'Spec', 'TaskTemplate', 'Placement', 'Constraints')
    .map(String)
    .filter((constraint) => NODE_CONSTRAINT.test(constraint))
    .flatMap((constraint) => ['--constraint-rm', constraint]);
  const words = [...removals, '--constraint-add', `node.${field}==${word}`, service.name];
  const update = `docker service update ${words.map(shellWord).join(' ')}`;
  return isActive ? update : `${availabilityCommand('active', word)} && ${update}`;
}

/**
 * A constraint would move the other replicas away from their data. So the replica is started again while only one node
 * takes new tasks. A paused node keeps its tasks.
 */
export function replicaMoveSteps(
  replica: string,
  from: string,
  to: string,
  cluster: ClusterDefinitions,
): string {
  const nodes = nodesOf(cluster);
  const others = nodes.filter(({ name, isActive }) => name !== to && isActive);
  const inactive = nodes.filter(({ name, isActive }) => name === to && !isActive);
  const set = (availability: string, changed: typeof nodes) =>
    changed.map(({ word }) => availabilityCommand(availability, word));
  const before = [...set('active', inactive), ...set('pause', others)].join(' && ');
  const after = set('active', others).join(' && ');
  const stop = `docker stop $(docker ps -q --filter ${shellWord(`name=^${replica}[.]`)})`;
  return [
    `To move ${replica} back, run`,
    before && `"${before}" on a manager, and`,
    `"${stop}" on ${from}.`,
    after && `When it runs on ${to}, run "${after}" on a manager.`,
  ]
    .filter(Boolean)
    .join(' ');
}

function availabilityCommand(availability: string, node: string): string {
  return `docker node update --availability ${availability} ${shellWord(node)}`;
}

/** `word` names a node in a command: its host name, or its ID if that is ambiguous. */
function nodesOf({ definitions }: ClusterDefinitions) {
  const all = definitions.filter(({ kind }) => kind === 'node');
  return all.map(({ name, value }) => {
    const namesakes = all.filter((node) => textAt(node.value, 'Description', 'Hostname') === name);
    const [field, word] =
      namesakes.length === 1 ? ['hostname', name] : ['id', textAt(value, 'ID') ?? name];
    return { name, field, word, isActive: textAt(value, 'Spec', 'Availability') === 'active' };
  });
}
