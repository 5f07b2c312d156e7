import type { ItemSelector } from '../../../core/model/model';
import type { CoverageRule } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import type { ServedResource } from '../api/discovery';
import type { Resource } from '../objects/resource';
import type { Gap, Selection } from './layout';
import { folderOf, type ObjectRef, parsePath } from '../objects/paths';
import type { Settings } from '../settings';
import { matchesWildcard } from '../../../core/protection/selection';

/** They change all the time, and are never restored. */
const LEFT_OUT_BY_DEFAULT = ['events', 'events.events.k8s.io', 'leases.coordination.k8s.io'];

export const matches = matchesWildcard;

export function passes({ include, exclude }: Selection['resources'], name: string): boolean {
  // Labels can exclude thousands of namespaces.
  const fits = (pattern: string) =>
    pattern.includes('*') ? matches(pattern, name) : pattern === name;
  return include?.some(fits) !== false && !exclude.some(fits);
}

/**
 * The labels of namespaces have no effect until `currentSelection` has applied them.
 *
 * @param only a single object selects the others of its resource and namespace too
 */
export function selectionOf(
  { namespaces, resources, clusterObjects = true }: Partial<Settings>,
  served: readonly ServedResource[],
  only: readonly ItemSelector[] = [],
): Selection {
  // As for kubectl, a name without a group means the first resource that has it.
  const idOf = (name: string) =>
    served.find(({ aliases }) => aliases.includes(name.toLowerCase()))?.id ?? name.toLowerCase();
  const include = resources?.include?.map(idOf);
  const exclude = [
    ...(resources?.exclude?.map(idOf) ?? []),
    ...LEFT_OUT_BY_DEFAULT.filter((id) => !include?.includes(id)),
  ];
  const folders = only.map(({ kind, name }) => {
    const { namespace, resource } = parsePath(`${kind}/${name}`) ?? {};
    return resource === undefined
      ? `${kind}/${namespace ?? name}/`
      : folderOf({ namespace, resource: idOf(resource) });
  });
  return {
    namespaces: {
      ...defined({ include: namespaces?.include, labels: namespaces?.labels }),
      exclude: namespaces?.exclude ?? [],
    },
    resources: { ...defined({ include, labels: resources?.labels }), exclude },
    clusterObjects,
    ...(folders.length > 0 && { only: [...new Set(folders)] }),
  };
}

/** A Namespace object belongs to its namespace. */
export function isSelected(selection: Selection, ref: ObjectRef): boolean {
  const { resources, namespaces, clusterObjects, only } = selection;
  const namespace = ref.resource === 'namespaces' ? ref.name : ref.namespace;
  return (
    passes(resources, ref.resource) &&
    (namespace === undefined ? clusterObjects : passes(namespaces, namespace)) &&
    (only === undefined ||
      only.includes(folderOf(ref)) ||
      only.includes(`namespace/${namespace ?? ''}/`))
  );
}

/** The selected namespaces, if they are known without asking the cluster. */
export function namedNamespaces({ namespaces, only }: Selection): string[] | undefined {
  const names = only?.flatMap((folder) => parsePath(folder)?.namespace ?? []) ?? namespaces.include;
  if (names === undefined || names.some((name) => name.includes('*'))) return undefined;
  return [...new Set(names)].filter((name) => passes(namespaces, name));
}

/** The namespaces in which a resource is listed. Undefined stands for the whole cluster. */
export function namespacesToList(
  selection: Selection,
  { id: resource, namespaced }: Resource,
): (string | undefined)[] {
  if (!passes(selection.resources, resource)) return [];
  if (resource === 'namespaces') return [undefined];
  const has = (namespace?: string) => isSelected(selection, { resource, namespace, name: '' });
  if (!namespaced) return has() ? [undefined] : [];
  return namedNamespaces(selection)?.filter(has) ?? [undefined];
}

/** `isSelected` without the gaps, in the form that comparisons and the index use. */
export function coverageOf(selection: Selection, gaps: readonly Gap[]): CoverageRule[] {
  const { namespaces, resources, clusterObjects, only } = selection;
  const rule = (prefix: string, patterns?: string[], isCovered = false): CoverageRule[] =>
    patterns?.length === 0 ? [] : [{ prefix, depth: 0, isCovered, ...defined({ patterns }) }];
  const leftOut = ({ include, exclude }: Selection['resources'], parent = '') => [
    ...(include ? [`${parent}/*`, ...include.map((name) => `!${parent}/${name}`)] : []),
    ...exclude.map((name) => `${parent}/${name}`),
  ];
  const ofNamespaces = (filter: Selection['namespaces']) =>
    ['namespace/', 'cluster/namespaces/'].flatMap((prefix) => rule(prefix, leftOut(filter)));
  const ofResources = (filter: Selection['resources']) => [
    ...rule('namespace/', leftOut(filter, '/*')),
    ...rule('cluster/', leftOut(filter)),
  ];
  const ofGap = ({ reason, resource, namespace, except }: Gap) => {
    if (reason === 'claimData' || reason === 'dataFailed' || reason === 'notFound') return [];
    if (except !== undefined) return ofNamespaces({ include: except, exclude: [] });
    if (namespace !== undefined) return rule(folderOf({ resource, namespace }));
    return ofResources({ exclude: [resource] });
  };
  const ofFolder = (folder: string) => {
    const { namespace = '', resource } = parsePath(folder) ?? {};
    const itself = resource === undefined ? [`/${namespace}`] : [];
    return [...rule(folder, undefined, true), ...rule('cluster/namespaces/', itself, true)];
  };
  return [
    ...gaps.flatMap(ofGap),
    ...ofNamespaces(namespaces),
    ...ofResources(resources),
    ...(clusterObjects ? [] : rule('cluster/', ['/*', '!/namespaces'])),
    ...(only === undefined ? [] : [...only.flatMap(ofFolder), ...rule('')]),
  ];
}
