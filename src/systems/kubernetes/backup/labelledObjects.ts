import { listAt, textAt } from '../../shared/jsonValues';
import type { TakeObject } from '../api/list';
import { uidOf } from '../cluster/cluster';
import { NAMESPACES } from '../cluster/survey';
import { CLAIMS, CRDS, VOLUMES } from '../objects/known';
import type { LabelSelector } from '../objects/labelSelector';
import type { KubernetesObject } from '../objects/object';
import { type ObjectRef, pathOf } from '../objects/paths';
import { claimsOf } from '../objects/pods';
import type { Resource } from '../objects/resource';

/** The fields of a spec that name an object of the same namespace, as text or in `name`. Custom resources use them too. */
const REFERENCES = new Map([
  ['claimName', CLAIMS],
  ['serviceAccountName', 'serviceaccounts'],
  ['service', 'services'],
  ['serviceName', 'services'],
  ...['secret', 'secretName', 'secretRef', 'secretKeyRef', 'imagePullSecrets'].map(
    (field) => [field, 'secrets'] as const,
  ),
  ...['configMap', 'configMapRef', 'configMapKeyRef'].map(
    (field) => [field, 'configmaps'] as const,
  ),
]);
const RBAC = 'rbac.authorization.k8s.io';
const MAX_DEPTH = 32;

/**
 * Finds the objects with some labels, and those that they own or use. A workload without its claim or its Secret could
 * not be restored, and these often have no labels. It must take all objects before it is asked.
 */
export class LabelledObjects {
  /** From a path, a UID or a group of claims to others that come with it. */
  readonly #links = new Map<string, string[]>();
  readonly #ruledOut = new Set<string>();
  /** These come with their workloads, which could not start otherwise. Only their data stays out. */
  readonly #ruledOutClaims = new Set<string>();
  readonly #matching = new Set<string>();
  #chosen: Set<string> | undefined;

  constructor(private readonly selector: LabelSelector) {}

  readonly takerOf =
    ({ id }: Pick<Resource, 'id'>): TakeObject =>
    (object) => {
      const { name, namespace } = object.metadata;
      this.#note({ resource: id, namespace, name }, object);
    };

  has(ref: ObjectRef, object: KubernetesObject): boolean {
    return this.#has(ref) || this.selector.matches(object);
  }

  /** Such a pod decides how a claim is read, also if the pod itself is not selected. */
  usesChosenClaim(pod: KubernetesObject): boolean {
    const { namespace } = pod.metadata;
    return claimsOf(pod)
      .map((name) => ({ resource: CLAIMS, namespace, name }))
      .some((ref) => this.#has(ref) && !this.#ruledOutClaims.has(pathOf(ref)));
  }

  #has(ref: ObjectRef): boolean {
    if (this.#chosen === undefined) {
      this.#chosen = this.#matching;
      // A loop over a set also visits what is added meanwhile.
      for (const one of this.#chosen)
        for (const next of this.#links.get(one) ?? [])
          if (!this.#ruledOut.has(next)) this.#chosen.add(next);
    }
    return this.#chosen.has(pathOf(ref));
  }

  #note(ref: ObjectRef, object: KubernetesObject): void {
    const { resource, namespace, name } = ref;
    const path = pathOf(ref);
    if (this.selector.matches(object)) this.#matching.add(path);
    if (this.selector.rulesOut(object))
      (resource === CLAIMS ? this.#ruledOutClaims : this.#ruledOut).add(path);
    if (resource === `rolebindings.${RBAC}`) this.#noteBinding(ref, object);
    const numbered = (start: string) => pathOf({ resource: CLAIMS, namespace, name: `${start}-*` });
    for (const owner of listAt(object.metadata, 'ownerReferences'))
      this.#link(`uid/${textAt(owner, 'uid') ?? ''}`, path);
    if (resource === CLAIMS && /-\d+$/.test(name))
      this.#link(numbered(name.replace(/-\d+$/, '')), path);
    this.#link(path, `uid/${uidOf(object)}`);
    for (const template of listAt(object, 'spec', 'volumeClaimTemplates'))
      this.#link(path, numbered(`${textAt(template, 'metadata', 'name') ?? ''}-${name}`));
    const volume = resource === CLAIMS ? textAt(object, 'spec', 'volumeName') : undefined;
    const used = [
      { resource: CRDS, name: resource },
      { resource: NAMESPACES.id, name: namespace ?? '' },
      { resource: VOLUMES.id, name: volume ?? '' },
      ...namedIn([object['spec'], { imagePullSecrets: object['imagePullSecrets'] }]).map((one) => ({
        ...one,
        namespace,
      })),
    ];
    for (const one of used) if (one.name !== '') this.#link(path, pathOf(one));
  }

  /** An account brings its bindings in namespaces, and these bring their roles. */
  #noteBinding(ref: ObjectRef, binding: KubernetesObject): void {
    for (const subject of listAt(binding, 'subjects')) {
      if (textAt(subject, 'kind') !== 'ServiceAccount') continue;
      const namespace = textAt(subject, 'namespace') ?? ref.namespace;
      const name = textAt(subject, 'name') ?? '';
      this.#link(pathOf({ resource: 'serviceaccounts', namespace, name }), pathOf(ref));
    }
    if (textAt(binding, 'roleRef', 'kind') !== 'Role') return;
    const name = textAt(binding, 'roleRef', 'name') ?? '';
    this.#link(pathOf(ref), pathOf({ ...ref, resource: `roles.${RBAC}`, name }));
  }

  #link(from: string, to: string): void {
    const known = this.#links.get(from);
    if (known) known.push(to);
    else this.#links.set(from, [to]);
  }
}

function namedIn(value: unknown, depth = 0): ObjectRef[] {
  if (typeof value !== 'object' || value === null || depth > MAX_DEPTH) return [];
  return Object.entries(value).flatMap(([field, inner]: [string, unknown]) => {
    const resource = REFERENCES.get(field);
    const below = namedIn(inner, depth + 1);
    if (resource === undefined) return below;
    const names = [inner]
      .flat()
      .map((one) => (typeof one === 'string' ? one : textAt(one, 'name')));
    return [...names.map((name = '') => ({ resource, name })), ...below];
  });
}
