import pLimit from 'p-limit';
import { groupBy } from '../../../core/util/groups';
import type { KubernetesObject } from '../objects/object';
import { folderOf, pathOf } from '../objects/paths';
import { type Cluster, type Located, orRefusal, PARALLEL_REQUESTS, Refusal } from './cluster';

/** From this many objects of a list on, the whole list is read. */
const LIST_FROM = 10;

/** The object, undefined if it does not exist, or why that is not known. */
export type Found = KubernetesObject | undefined | Refusal;

/** Reads the current objects with few requests, by their paths. */
export async function readAll(
  cluster: Cluster,
  objects: readonly Located[],
): Promise<Map<string, Found>> {
  const folders = groupBy(objects, ({ ref }) => folderOf(ref));
  const found = new Map<string, Found>();
  await pLimit(PARALLEL_REQUESTS).map(folders.values(), async (folder) => {
    if (folder.length < LIST_FROM) {
      for (const one of folder) found.set(pathOf(one.ref), await orRefusal(cluster.get(one)));
      return;
    }
    const [{ resource, ref }] = folder;
    const names = new Set(folder.map((one) => one.ref.name));
    const list = await orRefusal(
      cluster.list(resource, ref.namespace, ({ metadata }) => names.has(metadata.name)),
    );
    for (const one of folder)
      found.set(pathOf(one.ref), list instanceof Refusal ? list : undefined);
    if (list instanceof Refusal) return;
    for (const object of list) found.set(pathOf({ ...ref, name: object.metadata.name }), object);
  });
  return found;
}
