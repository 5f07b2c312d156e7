import type { FoundNode, FoundNodes } from '../../../core/model/inventory';
import { isAtLeast } from '../../../core/util/versions';
import { textAt } from '../../shared/jsonValues';
import type { NodeEngine, ReachedEngines } from '../cluster/engines';
import { lastingIdOf } from '../cluster/nodeNames';
import { isPodman } from '../images/engineImages';
import { engineNodeName, type ClusterDefinitions } from './readDefinitions';

/** Lists the nodes and their volumes, so that the core recognizes a node under a new name. */
export function findNodes(
  reached: ReachedEngines,
  cluster: ClusterDefinitions,
): Required<FoundNodes> {
  const recent = reached.all.filter(isRecentDocker).map((on) => engineNodeName(on, cluster.nodes));
  const volumes = cluster.definitions
    .filter(({ kind }) => kind === 'volume')
    .map(({ id, node = '', value }) => {
      // In older engines, this time changes with the files.
      const instance = recent.includes(node) ? textAt(value, 'CreatedAt') : undefined;
      return [id, { instance }] as const;
    });
  const nodes = cluster.swarm ? swarmNodes(reached, cluster) : standaloneNodes(reached);
  return { nodes, stored: Object.fromEntries(volumes) };
}

export function isRecentDocker(on: NodeEngine): boolean {
  return !isPodman(on) && isAtLeast(on.info.ServerVersion, '24');
}

function swarmNodes({ all }: ReachedEngines, { definitions }: ClusterDefinitions): FoundNode[] {
  return definitions
    .filter(({ kind }) => kind === 'node')
    .map(({ name, value }) => ({
      name,
      id: textAt(value, 'ID'),
      joined: textAt(value, 'CreatedAt'),
      isReached: all.some(({ nodeId }) => nodeId === textAt(value, 'ID')),
      // A lost node leaves its name to a replacement with the same host name.
      isInDoubt: textAt(value, 'Status', 'State') !== 'ready',
    }));
}

function standaloneNodes({ all, unreached }: ReachedEngines): FoundNode[] {
  // An engine that did not respond may be the original of a clone.
  const isInDoubt = unreached.some(({ node }) => node === undefined);
  return [
    ...all.map((on) => ({ name: on.node, id: lastingIdOf(on), isInDoubt })),
    ...unreached.flatMap(({ node }) =>
      node === undefined ? [] : { name: node, isInDoubt: true, isReached: false },
    ),
  ];
}
