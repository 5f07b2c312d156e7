import { listText } from '../../../text/figures';
import type { EngineInfo, SwarmNode } from '../engine/apiSchemas';

/**
 * Returns a unique name for each node ID, normally the host name. If nodes share a host name, e.g. after a machine
 * rejoined, the ready one keeps it and the others get their ID appended.
 */
export function nodeNames(nodes: readonly SwarmNode[]): Map<string, string> {
  const ready = (node: SwarmNode) => (node.Status?.State === 'ready' ? 0 : 1);
  const inOrder = [...nodes].sort((a, b) => ready(a) - ready(b) || (a.ID < b.ID ? -1 : 1));
  const names = new Map<string, string>();
  const taken = new Set<string>();
  for (const node of inOrder) {
    const hostname = node.Description?.Hostname || node.ID;
    const name = taken.has(hostname) ? `${hostname}.${node.ID}` : hostname;
    taken.add(name);
    names.set(node.ID, name);
  }
  return names;
}

/** Returns the ID that a node keeps when it is renamed. Podman has none. */
export function lastingIdOf({ info }: { info: EngineInfo }): string | undefined {
  return 'BuildahVersion' in info ? undefined : info.Swarm?.NodeID || info.ID || undefined;
}

/** Returns a note for each host name that several nodes share, with the names that distinguish their volumes. */
export function sharedHostNameNotes(nodes: readonly SwarmNode[]): string[] {
  const names = nodeNames(nodes);
  const byHostName = new Map<string, string[]>();
  for (const { ID, Description } of nodes) {
    const hostname = Description?.Hostname || ID;
    byHostName.set(hostname, [...(byHostName.get(hostname) ?? []), names.get(ID) ?? ID]);
  }
  return [...byHostName].flatMap(([hostname, sharing]) =>
    sharing.length < 2
      ? []
      : `${sharing.length} nodes have the host name ${hostname}; here they are called ${listText(sharing.sort())}.`,
  );
}
