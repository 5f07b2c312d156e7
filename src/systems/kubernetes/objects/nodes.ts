import { type JsonObject, listAt, textAt, valueAt } from '../../shared/jsonValues';
import { selects } from './selectors';
import type { ClaimUser } from './pods';

export const NODES = { id: 'nodes', apiVersion: 'v1', kind: 'Node', namespaced: false };
export const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
export const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

export const processorOf = (node: JsonObject): string | undefined =>
  textAt(node, 'metadata', 'labels', 'kubernetes.io/arch');

/** @param selector has `nodeSelectorTerms`. Without it, all nodes match */
export function selectsNode(selector: unknown, node: JsonObject): boolean {
  const labels = { 'metadata.name': textAt(node, 'metadata', 'name') ?? '' };
  return (
    selector === undefined ||
    listAt(selector, 'nodeSelectorTerms').some(
      (term) =>
        selects(term, node) &&
        selects({ matchExpressions: listAt(term, 'matchFields') }, { metadata: { labels } }),
    )
  );
}

/** Taints do not count, because they come and go. */
export function mayRunOn(user: ClaimUser | undefined, node: JsonObject): boolean {
  return (
    selects({ matchLabels: user?.nodeSelector }, node) &&
    selectsNode(valueAt(user?.nodeAffinity, REQUIRED), node)
  );
}
