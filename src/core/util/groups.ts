/** Like `Map.groupBy`, but items without a key are left out, and the type says that no group is empty. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K | undefined) {
  const groups = new Map<K, [T, ...T[]]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key === undefined) continue;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}
