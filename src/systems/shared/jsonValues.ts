import { stringify } from 'lossless-json';
import { parseExact } from './exactJson';

/** JSON as `parseExact` reads it: integers beyond 2^53 are bigints. */
export type Json = string | number | bigint | boolean | null | Json[] | JsonObject;
export interface JsonObject {
  [key: string]: Json;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the value at a path of keys, or undefined. */
export function valueAt(parent: unknown, ...path: string[]): Json | undefined {
  let value = parent as Json | undefined;
  for (const key of path) value = isObject(value) ? value[key] : undefined;
  return value;
}

/** Returns the object at a path, or an empty object. */
export function objectAt(parent: unknown, ...path: string[]): JsonObject {
  const value = valueAt(parent, ...path);
  return isObject(value) ? value : {};
}

/** Returns the array at a path, or an empty array. */
export function listAt(parent: unknown, ...path: string[]): Json[] {
  const value = valueAt(parent, ...path);
  return Array.isArray(value) ? value : [];
}

/** Returns the string at a path, or undefined. */
export function textAt(parent: unknown, ...path: string[]): string | undefined {
  const value = valueAt(parent, ...path);
  return typeof value === 'string' ? value : undefined;
}

export function omitKeys(value: JsonObject, ...keys: string[]): JsonObject {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}

/** Copies the given keys, except those that are null or undefined. */
export function pickKeys(value: JsonObject, ...keys: string[]): JsonObject {
  return Object.fromEntries(
    keys.flatMap((key) => {
      const item = value[key];
      return item === undefined || item === null ? [] : [[key, item]];
    }),
  );
}

export function deleteKey(value: JsonObject, key: string): void {
  Reflect.deleteProperty(value, key);
}

/** Makes a deep copy. Bigints that fit in a number become numbers. */
export function cloneJson(value: Json): Json {
  if (Array.isArray(value)) return value.map(cloneJson);
  if (isObject(value)) {
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, cloneJson(item)]));
  }
  if (typeof value === 'bigint' && BigInt.asIntN(54, value) === value) return Number(value);
  return value;
}

/** Compares strings independently of the locale. */
export const compareCodeUnits = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Makes a deep copy with sorted keys. */
export function withSortedKeys(value: Json): Json {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (!isObject(value)) return value;
  const keys = Object.keys(value).sort(compareCodeUnits);
  return Object.fromEntries(keys.map((key) => [key, withSortedKeys(value[key] ?? null)]));
}

/** Returns a copy of the list, stably sorted by `key`. */
export function sortedBy(list: Json[], key: (item: Json) => string): Json[] {
  return list
    .map((item) => ({ item, key: key(item) }))
    .sort((a, b) => compareCodeUnits(a.key, b.key))
    .map(({ item }) => item);
}

/** Formats JSON as archives store it: indented, with bigints as integers and a final line feed. */
export function toJson(value: unknown): string {
  return `${stringify(value, undefined, 2) ?? 'null'}\n`;
}

/**
 * Reads JSON; integers beyond 2^53 become bigints.
 *
 * @throws SyntaxError, or a RangeError if it is nested too deeply to be copied
 */
export function fromJson(text: string): unknown {
  return cloneJson(parseExact(text) as Json);
}

/** Whether the value is null, or an empty string, array or object. */
export function isEmpty(value: Json): boolean {
  if (value === null || value === '') return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

/** Appends a key to a readable path: `Spec.Name`, `Labels["a.b"]`. */
export function appendPathKey(path: string, key: string): string {
  if (!/^[A-Za-z_]\w*$/.test(key)) return `${path}[${JSON.stringify(key)}]`;
  return path === '' ? key : `${path}.${key}`;
}
