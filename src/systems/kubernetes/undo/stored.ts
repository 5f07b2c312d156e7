import { coreErrors } from '../../../core/errors';
import type { Contents, ContentsObject } from '../../../core/ports';
import type { Header } from '../archive/layout';
import { type KubernetesObject, parseObject } from '../objects/object';
import { parsePath } from '../objects/paths';
import { versionOf } from '../cluster/differences';
import type { SourceObject } from '../restore/step';

export function headerOf({ model }: Pick<Contents, 'model'>): Header {
  return (model as { header: Header }).header;
}

/** Reads the complete object behind an entry of the tree. */
export function sourceOf(entry: ContentsObject): SourceObject {
  const id = parsePath(entry.path)?.resource;
  const resource = headerOf(entry).resources.find((one) => one.id === id);
  const object = parseObject(entry.original?.() ?? '');
  if (resource === undefined || object === undefined) {
    throw coreErrors.unexpected({ message: `${entry.path} could not be read again.` });
  }
  const { name, namespace } = object.metadata;
  return { id: entry.path, ref: { resource: resource.id, namespace, name }, resource, object };
}

/** @param live may have been read in another API version */
export function isUnchanged(
  planned: SourceObject | undefined,
  live: KubernetesObject | undefined,
): boolean {
  if (planned === undefined || live === undefined) return !planned && !live;
  const { ref, object } = planned;
  return (
    object.metadata['resourceVersion'] === live.metadata['resourceVersion'] ||
    versionOf(ref, object) === versionOf(ref, live)
  );
}
