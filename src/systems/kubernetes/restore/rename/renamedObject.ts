import { isDeepStrictEqual } from 'node:util';
import { type Json, type JsonObject, listAt, objectAt, textAt } from '../../../shared/jsonValues';
import { groupOf } from '../../objects/resource';

/** The new names, by the names in the backup. */
export type Namespaces = ReadonlyMap<string, string>;

const BINDING = /^rbac\.authorization\.k8s\.io\/(Cluster)?RoleBinding$/;

/** Of an object or a resource: `apps/Deployment`, `/Secret`. */
export function typeOf(object: unknown): string {
  return `${groupOf(textAt(object, 'apiVersion') ?? '')}/${textAt(object, 'kind') ?? ''}`;
}

/** The namespace that an object is in, or that it is. */
export function homeOf(object: JsonObject): string | undefined {
  const field = typeOf(object) === '/Namespace' ? 'name' : 'namespace';
  const name = textAt(object, 'metadata', field);
  return name === '' ? undefined : name;
}

/** @param home of an object that names no namespace itself */
export function renamedObject<T extends JsonObject>(original: T, names: Namespaces, home = ''): T {
  const object = structuredClone(original);
  const moves = names.has(homeOf(object) ?? home);
  if (BINDING.test(typeOf(object))) {
    const old = listAt(object, 'subjects');
    const changed = old.map((subject) => renamedSubject(subject, names));
    if (moves) old.splice(0, old.length, ...changed);
    // The original namespace still uses this binding, so the new subjects are added to the old ones.
    else old.push(...changed.filter((one) => !old.some((other) => isDeepStrictEqual(one, other))));
  }
  if (!moves) return object;
  const metadata = objectAt(object, 'metadata');
  renameAt(metadata, 'namespace', names);
  renameAt(objectAt(metadata, 'annotations'), 'meta.helm.sh/release-namespace', names);
  if (typeOf(object) === '/Namespace') {
    renameAt(metadata, 'name', names);
    renameAt(objectAt(metadata, 'labels'), 'kubernetes.io/metadata.name', names);
  }
  return object;
}

export function renameAt(parent: JsonObject, key: string, names: Namespaces): void {
  const name = names.get(textAt(parent, key) ?? '');
  if (name !== undefined) parent[key] = name;
}

function renamedSubject(original: Json, names: Namespaces): JsonObject {
  const subject = { ...objectAt(original) };
  renameAt(subject, 'namespace', names);
  subject['name'] = (textAt(subject, 'name') ?? '').replace(
    /(?<=^system:serviceaccounts?:)[^:]+/,
    (namespace) => names.get(namespace) ?? namespace,
  );
  return subject;
}
