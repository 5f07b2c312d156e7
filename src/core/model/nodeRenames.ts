// IDs contain the name of a node, as people know it. These functions translate them between backups.
import type { NodeRename } from './inventory';

/** Returns the name that a node has at another time. */
export type NodeNaming = (node: string) => string;

const ON_NODE = /^((?:volume|folder|container|network|config|secret)\/)([^/]+)(\/.*)$/s;
const NODE = /^(node\/)([^/]+)()$/;
/** The servers of a service with several tasks: `dump/shop_db/postgres.node1`, and then `.2` for a second task. */
const SERVER_ON_NODE = /^((?:dump|database)\/[^/]+\/[^/.]+\.)([^/]+?)((?:\.\d+)?(?:\/.*)?)$/s;

/** Returns the ID or path of the same object, with the other name of its node. */
export function renamedId(id: string, naming: NodeNaming): string {
  const match = ON_NODE.exec(id) ?? NODE.exec(id) ?? SERVER_ON_NODE.exec(id);
  if (match === null) return id;
  const [, head = '', node = '', tail = ''] = match;
  return head + naming(node) + tail;
}

/**
 * Translates the names of one time to those of another, in either direction. Nodes can swap their names, so the
 * renames that one backup has noticed are one step.
 *
 * @param renames oldest first
 * @param to default: today
 */
export function namingBetween(
  renames: readonly NodeRename[],
  from: number,
  to = Infinity,
): NodeNaming {
  const isForward = from <= to;
  const steps = new Map<string, Map<string, string>>();
  for (const rename of isForward ? renames : renames.toReversed()) {
    const at = Date.parse(rename.at);
    if (at <= Math.min(from, to) || at > Math.max(from, to)) continue;
    const step = steps.get(rename.at) ?? new Map<string, string>();
    steps.set(rename.at, step);
    if (isForward) step.set(rename.from, rename.to);
    else step.set(rename.to, rename.from);
  }
  return (node) => [...steps.values()].reduce((name, step) => step.get(name) ?? name, node);
}

/** Returns all renames of a cluster's nodes. @param manifests newest first */
export function renamesIn(
  manifests: readonly { inventory?: { renames?: NodeRename[] | undefined } | undefined }[],
): NodeRename[] {
  return manifests.find(({ inventory }) => inventory)?.inventory?.renames ?? [];
}
