import type { ClusterContents } from '../ports';
import type { Verdict } from './verdict';

/** Returns why an object of the running cluster is not protected. A service includes its dumps. */
export function reasonOfObject(
  id: string,
  { protection = [] }: Pick<Verdict, 'protection'> = {},
  { ownerOf = (place) => place }: Pick<ClusterContents, 'ownerOf'> = {},
) {
  const isOwn = (place: string) => ownerOf(place).replace(/^dump(\/[^/]+).*/, 'service$1') === id;
  return protection.find((place) => place.reason && isOwn(place.id))?.reason;
}
