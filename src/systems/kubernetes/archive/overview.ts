import type { StoredObject } from '../objects/walkedObject';
import { shownReleaseOf } from '../objects/release';

/** Of each Helm release. */
const MAX_NAMED_OBJECTS = 50;

export interface Sum {
  count: number;
  bytes: number;
}

export interface StoredRelease {
  name: string;
  namespace: string;
  count: number;
  /** The first of its objects. */
  objects: { kind: string; name: string }[];
}

/** Adds up the objects of a backup for its page, without keeping them. */
export class Overview {
  readonly namespaces = new Map<string, Sum>();
  readonly resources = new Map<string, Sum>();
  readonly releases = new Map<string, StoredRelease>();

  add({ ref, resource, object, json }: StoredObject): void {
    addTo(this.resources, ref.resource, 1, json.length);
    if (ref.namespace !== undefined) addTo(this.namespaces, ref.namespace, 1, json.length);
    // An empty namespace has a row too.
    if (ref.resource === 'namespaces') addTo(this.namespaces, ref.name, 0, 0);

    const owner = shownReleaseOf(ref, object);
    if (owner === undefined) return;
    const { name, namespace } = owner;
    const key = `${namespace}/${name}`;
    const release = this.releases.get(key) ?? { name, namespace, count: 0, objects: [] };
    this.releases.set(key, release);
    if (++release.count <= MAX_NAMED_OBJECTS) {
      release.objects.push({ kind: resource.kind, name: ref.name });
    }
  }
}

function addTo(sums: Map<string, Sum>, key: string, count: number, bytes: number): void {
  const sum = sums.get(key) ?? { count: 0, bytes: 0 };
  sums.set(key, { count: sum.count + count, bytes: sum.bytes + bytes });
}
