import { isSameVersion } from '../contents/fingerprint';
import type { ContentsObject, Undoer } from '../ports';

/** Whether two versions of an object are equal for its cluster type. Undefined stands for a missing object. */
export async function areSame(
  undoer: Undoer,
  one: ContentsObject | undefined,
  other: ContentsObject | undefined,
): Promise<boolean> {
  if (one === undefined || other === undefined) return one === other;
  return isSameVersion(one, other) || ((await undoer.same?.(one, other)) ?? false);
}
