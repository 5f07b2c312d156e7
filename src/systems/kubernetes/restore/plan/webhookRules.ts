import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import { groupOf, type Resource } from '../../objects/resource';
import { Refusal } from '../../cluster/cluster';
import { NAMESPACES } from '../../cluster/survey';
import { PODS } from '../../objects/pods';
import type { Planning } from '../planning';
import { isWritten, type Step } from '../step';
import { selects } from '../../objects/selectors';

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

/** Whether the server calls a webhook for the pods of a workload, or for a pod. */
export function coversPodsOf(webhook: unknown, step: Step, namespace?: JsonObject): boolean {
  const workload = valueAt(step.wanted, 'spec', 'jobTemplate') ?? step.wanted;
  const object = objectAt(valueAt(workload, 'spec', 'template') ?? workload);
  const hasPods = listAt(object, 'spec', 'containers').length > 0;
  return hasPods && covers(webhook, { operation: 'CREATE', resource: PODS, object, namespace });
}

/** Returns the step's Namespace as it will be when the step is written. */
export async function namespaceOf(step: Step, planning: Planning): Promise<JsonObject | undefined> {
  if (step.ref.resource === NAMESPACES.id) return step.wanted;
  if (step.ref.namespace === undefined) return undefined;
  const ref = { resource: NAMESPACES.id, name: step.ref.namespace };
  const planned = planning.stepAt(ref);
  if (planned !== undefined && isWritten(planned)) return planned.wanted;
  const found = await planning.read({ ref, resource: NAMESPACES });
  return (found instanceof Refusal ? undefined : found) ?? planned?.wanted;
}
