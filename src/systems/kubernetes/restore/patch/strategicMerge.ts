import {
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  omitKeys,
  valueAt,
} from '../../../shared/jsonValues';
import { PatchProblem } from './errors';

/** The `patchMergeKey` of the lists in k8s.io/api, by `FIELD` or `PARENT.FIELD`. Other lists are replaced. */
const MERGE_KEYS = new Map([
  ...[
    'spec.containers',
    'spec.initContainers',
    'spec.ephemeralContainers',
    'spec.volumes',
    'spec.schedulingGates',
    'spec.resourceClaims',
    'spec.variables',
    'env',
    'imagePullSecrets',
    'matchConditions',
    '.secrets',
    '.webhooks',
  ].map((field) => [field, 'name'] as const),
  ['volumeMounts', 'mountPath'],
  ['volumeDevices', 'devicePath'],
  ['hostAliases', 'ip'],
  ['topologySpreadConstraints', 'topologyKey'],
  ['ownerReferences', 'uid'],
  ['containers.ports', 'containerPort'],
  ['initContainers.ports', 'containerPort'],
  ['spec.ports', 'port'],
]);

/** Items with the same merge key are told apart by these, if the patch has them. */
const SECOND_KEYS = ['protocol', 'whenUnsatisfiable'];

const DIRECTIVE = /^\$(retainKeys$|setElementOrder\/|deleteFromPrimitiveList\/)/;

/**
 * Returns the patched copy of an object.
 *
 * @param isBuiltIn as in Kustomize, all lists of a custom resource are replaced
 * @throws PatchProblem
 */
export function strategicMerge(object: JsonObject, patch: JsonObject, isBuiltIn: boolean): Json {
  /** Returns null for a value that is deleted. */
  function merge(value: Json | undefined, change: Json, parent: string, field: string): Json {
    if (Array.isArray(change)) return mergeList(value, change, parent, field);
    if (!isObject(change)) return change;
    const { $patch: directive = 'merge', ...fields } = change;
    if (directive === 'delete') return null;
    if (directive !== 'merge' && directive !== 'replace')
      throw new PatchProblem('"$patch" must be merge, replace or delete');
    const result = new Map(Object.entries(directive === 'merge' ? objectAt(value) : {}));
    for (const [key, item] of Object.entries(fields)) {
      if (DIRECTIVE.test(key)) throw new PatchProblem(`"${key}" is not supported`);
      const merged = merge(result.get(key), item, field, key);
      if (merged === null) result.delete(key);
      else result.set(key, merged);
    }
    return Object.fromEntries(result);
  }

  function mergeList(value: Json | undefined, change: Json[], parent: string, field: string): Json {
    const isDirective = (one: Json) => isObject(one) && Object.keys(one).join() === '$patch';
    const directive = valueAt(change.find(isDirective), '$patch');
    if (directive === 'delete') return null;
    const items = change.filter((one) => !isDirective(one));
    const old = Array.isArray(value) && directive !== 'replace' ? value : [];
    if (isBuiltIn && `${parent}.${field}` === 'metadata.finalizers')
      return [...new Set([...items, ...old])];
    const key = isBuiltIn && (MERGE_KEYS.get(`${parent}.${field}`) ?? MERGE_KEYS.get(field));
    if (!key) {
      if (items.some((one) => valueAt(one, '$patch') !== undefined))
        throw new PatchProblem(`"${field}" can only be replaced as a whole, without "$patch"`);
      return items;
    }
    // Kustomize moves the patched items to the front, which would reorder init containers and variables.
    const kept = [...old];
    const added: Json[] = [];
    for (const item of items) {
      if (valueAt(item, key) === undefined)
        throw new PatchProblem(`an item of "${field}" lacks "${key}"`);
      const keys = [key, ...SECOND_KEYS.filter((one) => valueAt(item, one) !== undefined)];
      // Of variables with the same name, the last one counts.
      const at = kept[field === 'env' ? 'findLastIndex' : 'findIndex']((one) =>
        keys.every((name) => valueAt(one, name) === valueAt(item, name)),
      );
      const merged = merge(kept[at], item, parent, field);
      if (at < 0) added.push(merged);
      else kept[at] = merged;
    }
    return [...added, ...kept].filter((one) => one !== null);
  }

  // These only name the object.
  const metadata = omitKeys(objectAt(patch, 'metadata'), 'name', 'namespace');
  return merge(object, { ...omitKeys(patch, 'apiVersion', 'kind'), metadata }, '', '');
}
