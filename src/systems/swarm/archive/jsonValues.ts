import { parse, stringify } from 'lossless-json';

/** JSON as `lossless-json` reads it: integers beyond 2^53 are bigints. */
export type Json = string | number | bigint | boolean | null | Json[] | JsonObject;
export interface JsonObject {
  [key: string]: Json;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** The value that a path of keys leads to; undefined where there is none. */
export function valueAt(parent: unknown, ...path: string[]): Json | undefined {
  let value = parent as Json | undefined;
  for (const key of path) value = isObject(value) ? value[key] : undefined;
  return value;
}

/** The object that stands there; an empty one where there is none. */
export function objectAt(parent: unknown, ...path: string[]): JsonObject {
  const value = valueAt(parent, ...path);
  return isObject(value) ? value : {};
}

/** The list that stands there; an empty one where there is none. */
export function listAt(parent: unknown, ...path: string[]): Json[] {
  const value = valueAt(parent, ...path);
  return Array.isArray(value) ? value : [];
}

/** The text that stands there; undefined where there is none. */
export function textAt(parent: unknown, ...path: string[]): string | undefined {
  const value = valueAt(parent, ...path);
  return typeof value === 'string' ? value : undefined;
}

/** A copy without some keys. */
export function without(value: JsonObject, ...keys: string[]): JsonObject {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}

/** A copy of some keys only, as far as they are said. */
export function picked(value: JsonObject, ...keys: string[]): JsonObject {
  return Object.fromEntries(
    keys.flatMap((key) => {
      const item = value[key];
      return item === undefined || item === null ? [] : [[key, item]];
    }),
  );
}

/** Takes a key out, in place. */
export function drop(value: JsonObject, key: string): void {
  Reflect.deleteProperty(value, key);
}

/** A copy that shares nothing with the original. Numbers that fit are numbers, whichever way they were read. */
export function copyOf(value: Json): Json {
  if (Array.isArray(value)) return value.map(copyOf);
  if (isObject(value)) {
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, copyOf(item)]));
  }
  if (typeof value === 'bigint' && BigInt.asIntN(54, value) === value) return Number(value);
  return value;
}

/** Orders texts in the same way in every locale. */
export const byCode = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** A copy whose keys stand in order, at every depth. */
export function ordered(value: Json): Json {
  if (Array.isArray(value)) return value.map(ordered);
  if (!isObject(value)) return value;
  const keys = Object.keys(value).sort(byCode);
  return Object.fromEntries(keys.map((key) => [key, ordered(value[key] ?? null)]));
}

/** Sorts what is a set by what `key` says of each item; equal ones stay as they stood. */
export function sortedBy(list: Json[], key: (item: Json) => string): Json[] {
  return list
    .map((item) => ({ item, key: key(item) }))
    .sort((a, b) => byCode(a.key, b.key))
    .map(({ item }) => item);
}

/** JSON as it stands in an archive: pretty, bigints as integers, a line feed at its end. */
export function toJson(value: unknown): string {
  return `${stringify(value, undefined, 2) ?? 'null'}\n`;
}

/**
 * Reads JSON; integers beyond 2^53 become bigints.
 *
 * @throws SyntaxError
 */
export function fromJson(text: string): unknown {
  return parse(text, undefined, {
    parseNumber: (number) =>
      /^-?\d+$/.test(number) && !Number.isSafeInteger(Number(number))
        ? BigInt(number)
        : Number(number),
  });
}

/** Whether it is null, or an empty text, list or object. */
export function isEmpty(value: Json): boolean {
  if (value === null || value === '') return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

/** A path for people, one key longer: `Spec.Name`, `Labels["a.b"]`. */
export function pathTo(path: string, key: string): string {
  if (!/^[A-Za-z_]\w*$/.test(key)) return `${path}[${JSON.stringify(key)}]`;
  return path === '' ? key : `${path}.${key}`;
}
