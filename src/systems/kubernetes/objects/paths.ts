import { shownToText, textToShownPart } from '../../../core/util/fileName';

/** The objects of one resource in one namespace, or those of a resource without namespaces. */
export interface Collection {
  /** As kubectl names it: `secrets`, `deployments.apps`. */
  resource: string;
  namespace?: string | undefined;
}

export interface ObjectRef extends Collection {
  name: string;
}

/** `namespace/shop/deployments.apps/`, or `cluster/nodes/`. */
export function folderOf({ resource, namespace }: Collection): string {
  const parent = namespace === undefined ? 'cluster' : `namespace/${textToShownPart(namespace)}`;
  return `${parent}/${textToShownPart(resource)}/`;
}

export function pathOf(ref: ObjectRef): string {
  return folderOf(ref) + textToShownPart(ref.name);
}

/** Returns as much as a path names, so a folder has no `name`. Undefined if no object can be at or below the path. */
export function parsePath(path: string): Partial<ObjectRef> | undefined {
  const [root, ...parts] = path
    .replace(/\/$/, '')
    .split('/')
    .map((part) => (part.includes('%') ? shownToText(part) : part));
  if (root !== 'cluster' && root !== 'namespace') return undefined;
  const namespace = root === 'namespace' ? parts.shift() : undefined;
  const [resource, name, ...rest] = parts;
  if (rest.length > 0) return undefined;
  return { namespace, ...(resource && { resource }), ...(name && { name }) };
}
