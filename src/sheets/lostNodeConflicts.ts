import type { RestoreChoices } from '../core/model/model';
import { hasOtherOwner, hasTargetNode, isUndoChange } from '../core/model/changeGuards';
import type { PlannedChange } from '../core/model/plan';
import { listText } from '../text/figures';

interface LostNodeConflicts {
  ids: string[];
  /** As the replacement nodes have them. */
  paths: string[];
  /** The replacement nodes, as text. */
  nodes: string;
  /** The user's policies, and `replace` for these conflicts. */
  conflicts: NonNullable<RestoreChoices['conflicts']>;
}

const nodeOf = (id: string) => /^[^/]+\/([^/]+)\//.exec(id)?.[1] ?? '';

const isOnRenamedNode = (change: PlannedChange) => 'isSameNode' in change && change.isSameNode;

/** Returns the replacements by the names of the lost nodes. A share can be written through any node. */
function replacementsIn(changes: readonly PlannedChange[]): Map<string, string> {
  const pairs = changes.flatMap((change) => {
    if (hasOtherOwner(change) || isOnRenamedNode(change)) return [];
    const { id, kind, name, target } = change;
    const targetNode = hasTargetNode(change) ? change.targetNode : undefined;
    const [lost, replacement] =
      kind === 'node' ? [name, target ?? targetNode] : [nodeOf(id), targetNode];
    return replacement ? [[lost, replacement] as const] : [];
  });
  return new Map(pairs);
}

/**
 * If a plan has data of a lost node while other nodes stay, returns the undecided conflicts of that data. Only these
 * may be offered for replacing, because the other nodes and the shares have newer data. Returns undefined for any other plan.
 */
export function lostNodeConflicts(
  changes: readonly PlannedChange[] = [],
  { conflicts = {} }: RestoreChoices = {},
): LostNodeConflicts | undefined {
  const nodes = changes.filter((change) => change.kind === 'node' && !isUndoChange(change));
  const moved = changes.filter((change) => hasTargetNode(change) && !isOnRenamedNode(change));
  const stays = (node: PlannedChange) =>
    isOnRenamedNode(node) || (!node.target && node.action !== 'cannot');
  // A backup of selected objects has no nodes.
  if (nodes.length === 0 ? moved.length === 0 : !nodes.some(stays)) return undefined;
  const replacements = replacementsIn(changes);
  const lost = changes.filter(
    ({ id, chosen, code }) =>
      chosen && nodeOf(id) && (code === 'nodeMissing' || replacements.has(nodeOf(id))),
  );
  const replacesNode = nodes.some(({ name, chosen }) => chosen && replacements.has(name));
  if (lost.length === 0 && !replacesNode && !moved.some(({ chosen }) => chosen)) return undefined;
  const saved = new Set(changes.map(({ id }) => id));
  const open = lost.flatMap((change) => {
    const { id, action } = change;
    const node = replacements.get(nodeOf(id)) ?? '';
    const path = id.split('/').with(1, node).join('/');
    // What the replacement already had at the time of the backup is its own data.
    const isLost = !hasOtherOwner(change) && (path === id || !saved.has(path));
    return action === 'conflict' && !conflicts[id] && isLost ? { id, node, path } : [];
  });
  return {
    ids: open.map(({ id }) => id),
    paths: open.map(({ path }) => path),
    nodes: listText([...new Set(open.map(({ node }) => node))]),
    conflicts: { ...conflicts, ...Object.fromEntries(open.map(({ id }) => [id, 'replace'])) },
  };
}
