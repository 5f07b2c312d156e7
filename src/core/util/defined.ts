/** Returns the members that are not undefined, for spreading into an object whose optional members must be absent. */
export function defined<const T extends object>(members: T): Defined<T> {
  const result: Record<string, unknown> = {};
  for (const key in members) if (members[key] !== undefined) result[key] = members[key];
  return result as Defined<T>;
}

type Defined<T> = { -readonly [K in keyof T]?: Exclude<T[K], undefined> };
