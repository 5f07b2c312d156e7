import { type JsonObject, textAt } from '../../shared/jsonValues';
import type { ObjectRef } from './paths';

/** The Helm release that has installed an object, or whose history it stores. Its metadata is enough. */
export function releaseOf(
  ref: ObjectRef,
  object: JsonObject,
): { namespace: string; name: string } | undefined {
  const label = (key: string) => textAt(object, 'metadata', 'labels', key);
  const annotation = (key: string) =>
    textAt(object, 'metadata', 'annotations', `meta.helm.sh/release-${key}`);
  const [namespace, name] = isReleaseRecord(ref)
    ? [ref.namespace, label('name')]
    : [annotation('namespace'), annotation('name')];
  return namespace && name ? { namespace, name } : undefined;
}

/** One revision of a release, with its values and all its manifests. */
export function isReleaseRecord({ resource, name }: ObjectRef): boolean {
  return ['secrets', 'configmaps'].includes(resource) && name.startsWith('sh.helm.release.v1.');
}
