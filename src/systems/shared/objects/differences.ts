import { isDeepStrictEqual } from 'node:util';

const IGNORED = new Set(['CreateIndex', 'ModifyIndex', 'Hash', 'ID']);

/** Returns the names of the fields that differ. Zero, false and empty are values, so remove what is not set from both sides first. */
export function differingFields(
  before: Readonly<Record<string, unknown>>,
  now: Readonly<Record<string, unknown>>,
): string[] {
  return [...new Set([...Object.keys(before), ...Object.keys(now)])]
    .filter((name) => !IGNORED.has(name) && !isDeepStrictEqual(before[name], now[name]))
    .sort();
}
