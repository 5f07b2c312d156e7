import { listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { JsonObject } from '../../../shared/jsonValues';
import { groupOf } from '../../objects/resource';
import type { Resource } from '../../objects/resource';

export interface Write {
  operation: 'CREATE' | 'UPDATE';
  resource: Resource;
  object: JsonObject;
  /** The Namespace that the object is in, or that it is. */
  namespace?: JsonObject | undefined;
}

/** Whether the server calls a webhook for a write, apart from its `matchConditions`. */
export function covers(webhook: unknown, write: Write): boolean {
  const { operation, resource, object, namespace } = write;
  const group = groupOf(resource.apiVersion);
  // The server calls no webhook for this group, so that a broken webhook can always be repaired.
  if (group === 'admissionregistration.k8s.io') return false;
  const plural = resource.id.replace(/\..*/, '');
  const isExact = textAt(webhook, 'matchPolicy') === 'Exact';
  const fits = (rule: unknown) => {
    const has = (field: string, ...names: string[]) =>
      ['*', ...names].some((name) => listAt(rule, field).includes(name));
    return (
      has('operations', operation) &&
      has('apiGroups', group) &&
      (!isExact || has('apiVersions', resource.apiVersion.replace(/.*\//, ''))) &&
      has('resources', plural, `${plural}/*`, '*/*') &&
      textAt(rule, 'scope') !== (resource.namespaced ? 'Cluster' : 'Namespaced')
    );
  };
  return (
    listAt(webhook, 'rules').some(fits) &&
    selects(valueAt(webhook, 'objectSelector'), object) &&
    (namespace === undefined || selects(valueAt(webhook, 'namespaceSelector'), namespace))
  );
}

function selects(selector: unknown, object: JsonObject): boolean {
  const label = (key = '') => textAt(object, 'metadata', 'labels', key);
  const holds = (expression: unknown) => {
    const value = label(textAt(expression, 'key'));
    const exists = value !== undefined;
    const isIn = exists && listAt(expression, 'values').includes(value);
    const results = { In: isIn, NotIn: !isIn, Exists: exists, DoesNotExist: !exists };
    return valueAt(results, textAt(expression, 'operator') ?? '') === true;
  };
  return (
    Object.entries(objectAt(selector, 'matchLabels')).every(([key, one]) => label(key) === one) &&
    listAt(selector, 'matchExpressions').every(holds)
  );
}
