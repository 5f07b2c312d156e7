import type { Amount, FoundNode, FoundNodes, Inventory, NodeRename } from '../model/inventory';
import { renamedId, type NodeNaming } from '../model/nodeRenames';
import { defined } from '../util/defined';
import { compareInstances, matchNodes, type NodeTraits } from './matchNodes';
import { placeOf } from './movedServices';

const MAX_RENAMES = 200;

/**
 * Returns all renames of a cluster's nodes, oldest first: those that the previous backup has passed on, and the new ones.
 *
 * @param at when the new backup is made
 */
export function nextRenames(
  previous: { created: string; inventory: Inventory } | undefined,
  { nodes = [], stored }: FoundNodes,
  at: string,
): NodeRename[] {
  if (previous === undefined) return [];
  const { nodes: ids = {}, renames = [] } = previous.inventory;
  if (nodes.length === 0) return renames;
  const before = objectsByNode(previous.inventory.stored);
  const saved = [...new Set([...Object.keys(ids), ...before.keys()])].map((name) => ({
    name,
    id: ids[name],
    objects: before.get(name) ?? new Map<string, undefined>(),
  }));
  const objects = objectsByNode(stored);
  const current = nodes.map((node) => ({
    ...node,
    id: node.id ?? (node.isInDoubt ? ids[node.name] : undefined),
    objects: objects.get(node.name) ?? new Map<string, undefined>(),
  }));
  // A wrong guess hides no loss, because the contents are compared as for a replacement with the same name.
  const mayBeSame = (was: NodeTraits, now: NodeTraits & FoundNode) =>
    (was.id === undefined || now.id === undefined) &&
    !(Date.parse(now.joined ?? '') > Date.parse(previous.created)) &&
    !compareInstances(was, now).includes(false);
  const pairs = matchNodes(saved, current, [
    (was, now) =>
      mayBeSame(was, now) && [...was.objects.keys()].some((key) => now.objects.has(key)),
    (was, now) => mayBeSame(was, now) && now.joined === undefined && current.length === 1,
  ]);
  const added = [...pairs]
    .filter(([from, now]) => from !== now.name && now.isInDoubt !== true)
    .map(([from, now]) => ({ from, to: now.name, at }));
  // A node can take the name of one that is gone, whose places must stay apart.
  const displaced = saved
    .filter(({ name }) => added.some(({ to }) => to === name))
    .filter(({ name }) => !added.some(({ from }) => from === name))
    .map(({ name, id = 'gone' }) => ({ from: name, to: `${name}.${id}`, at }));
  return [...renames, ...added, ...displaced].slice(-MAX_RENAMES);
}

function objectsByNode(stored: FoundNodes['stored']): Map<string, NodeTraits['objects']> {
  const nodes = new Map<string, Map<string, string | undefined>>();
  for (const [id, { instance }] of Object.entries(stored)) {
    const { kind, node, name } = placeOf(id);
    if (kind !== 'volume' && kind !== 'folder') continue;
    const objects = nodes.get(node) ?? new Map<string, string | undefined>();
    nodes.set(node, objects.set(`${kind}/${name}`, instance));
  }
  return nodes;
}

export function nodeIdsOf(nodes: readonly FoundNode[]): Inventory['nodes'] {
  const entries = nodes.flatMap(({ name, id }) => (id === undefined ? [] : [[name, id] as const]));
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/** Returns the IDs of today's nodes, and of those that are away and have lost places. */
export function nextNodeIds(
  earlier: Inventory['nodes'] = {},
  nodes: readonly FoundNode[] = [],
  lost: readonly { id: string }[],
): Inventory['nodes'] {
  const awaited = new Set(lost.map(({ id }) => placeOf(id).node));
  const away = Object.entries(earlier)
    .filter(([name]) => awaited.has(name))
    .map(([name, id]) => ({ name, id }));
  return nodeIdsOf([...away, ...nodes]);
}

/** Returns what a new backup takes from an earlier inventory, with other names for the nodes. */
export function renamedInventory(inventory: Inventory, naming: NodeNaming): Inventory {
  const withId = <T extends { id: string }>(entry: T) => ({
    ...entry,
    id: renamedId(entry.id, naming),
  });
  const stored = Object.entries(inventory.stored).map(
    ([id, amount]) => [renamedId(id, naming), renamedAmount(amount, naming)] as const,
  );
  const nodes = Object.entries(inventory.nodes ?? {}).map(
    ([name, id]) => [naming(name), id] as const,
  );
  return {
    stored: Object.fromEntries(stored),
    nodes: Object.fromEntries(nodes),
    ...defined({
      lacking: inventory.lacking?.map(withId),
      acknowledged: inventory.acknowledged?.map(withId),
    }),
  };
}

export function renamedAmount<T extends Amount>(amount: T, naming: NodeNaming): T {
  const { place, needs, services } = amount;
  return {
    ...amount,
    ...defined({
      place: place && renamedId(place, naming),
      needs: needs?.map((id) => renamedId(id, naming)),
      services: services?.map((use) => ({ ...use, runsOn: naming(use.runsOn) })),
    }),
  };
}
