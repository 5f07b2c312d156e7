import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { MASK } from '../../../core/util/redact';
import { stringifyExact } from '../../shared/exactJson';
import {
  appendPathKey,
  isEmpty,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  omitKeys,
  textAt,
  withSortedKeys,
} from '../../shared/jsonValues';
import { maskedOf } from '../objects/masked';
import type { KubernetesObject } from '../objects/object';
import type { ObjectRef } from '../objects/paths';
import { portableOf } from '../objects/portable';
import { uidOf } from './cluster';
import { asStarted, MARK } from '../objects/marks';

const MAX_DIFFERENCES = 20;
const MAX_VALUE_LENGTH = 60;

/** What a restore would write. Finalizers belong to controllers, and stay as they are. */
function comparableOf(ref: ObjectRef, object: KubernetesObject): JsonObject {
  const portable = portableOf(ref, asStarted(object));
  const metadata = Object.entries(omitKeys(objectAt(portable, 'metadata'), 'finalizers'))
    .map(([key, value]) => [key, isObject(value) ? omitKeys(value, MARK) : value] as const)
    .filter(([, value]) => !isEmpty(value));
  return { ...portable, metadata: Object.fromEntries(metadata) };
}

export function isSame(ref: ObjectRef, one: KubernetesObject, other: KubernetesObject): boolean {
  return isDeepStrictEqual(comparableOf(ref, one), comparableOf(ref, other));
}

/** Changes with the object, but not with its status. It is printed, so it is never derived from a secret. */
export function versionOf(ref: ObjectRef, live: KubernetesObject): string {
  const comparable = comparableOf(ref, live);
  const masked = maskedOf(ref, comparable);
  // The server counts the changes of a spec, including those of its masked values.
  const generation = masked !== comparable && 'status' in live && live.metadata['generation'];
  if (masked !== comparable && !generation) return textAt(live.metadata, 'resourceVersion') ?? '';
  const claim = textAt(live, 'spec', 'claimRef', 'uid');
  const text = stringifyExact([uidOf(live), claim, generation, withSortedKeys(masked)]);
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** `spec.replicas: 1 now, 3 in the backup`, with secrets masked. */
export function differencesOf(
  ref: ObjectRef,
  live: KubernetesObject,
  wanted: KubernetesObject,
  isPatched = false,
): string[] {
  const words = comparedWith(isPatched ? 'the patched backup' : 'the backup');
  return linesOf(differingFields(ref, live, wanted), words);
}

/** `spec.replicas: from 3 to 1`, with secrets masked. */
export function patchedFields(ref: ObjectRef, before: JsonObject, after: JsonObject): string[] {
  const sides = [before, after, maskedOf(ref, before), maskedOf(ref, after)];
  const fields = [...walk('', sides.map(withNamedItems))];
  // Only the order of items may have changed.
  return linesOf(fields.length > 0 ? fields : [...walk('', sides)], PATCHED);
}

/** Turns lists into maps by name, so that an added item does not shift the others. */
function withNamedItems(value: Json): Json {
  if (isObject(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [key, withNamedItems(one)]),
    );
  if (!Array.isArray(value)) return value;
  const items = value.map(withNamedItems);
  const named = new Map(items.map((one) => [textAt(one, 'name') ?? '', one]));
  return named.size < Math.max(1, items.length) || named.has('')
    ? items
    : Object.fromEntries(named);
}

const comparedWith = (other: string) => ({
  added: `is only in ${other}`,
  removed: `is not in ${other}`,
  changed: 'differs',
  values: (a: string, b: string) => `${a} now, ${b} in ${other}`,
});
type Words = ReturnType<typeof comparedWith>;
const PATCHED: Words = {
  added: 'is added',
  removed: 'is removed',
  changed: 'is changed',
  values: (a, b) => `from ${a} to ${b}`,
};

function linesOf(differences: readonly Difference[], words: Words): string[] {
  const lines = differences.map((one) => differenceText(one, words));
  const more = lines.splice(MAX_DIFFERENCES).length;
  return more === 0 ? lines : [...lines, `and ${more} more`];
}

interface Difference {
  path: string;
  /** Both sides, as they may be shown. */
  shown: (Json | undefined)[];
}

export function differingFields(
  ref: ObjectRef,
  one: KubernetesObject,
  other: KubernetesObject,
): Difference[] {
  const sides = [one, other].map((object) => comparableOf(ref, object));
  return [...walk('', [...sides, ...sides.map((side) => maskedOf(ref, side))])];
}

/** @param values both sides, and then both as they may be shown */
function* walk(path: string, values: (Json | undefined)[]): Generator<Difference> {
  const [now, then, ...shown] = values;
  if (isDeepStrictEqual(now, then)) return;
  const below = (key: string | number) =>
    values.map((value) =>
      typeof value === 'object' && value ? (value as JsonObject)[key] : value,
    );
  const keys = Object.keys({ ...objectAt(now), ...objectAt(then) }).sort();
  if (keys.length > 0 && isObject(now ?? {}) && isObject(then ?? {})) {
    for (const key of keys) yield* walk(appendPathKey(path, key), below(key));
  } else if (Array.isArray(now) && Array.isArray(then)) {
    for (let at = 0; at < Math.max(now.length, then.length); at++) {
      yield* walk(`${path}[${at}]`, below(at));
    }
  } else {
    yield { path, shown };
  }
}

function differenceText({ path, shown }: Difference, words: Words): string {
  const [now, then] = shown;
  const isHidden = now === then || shown.includes(MASK);
  if (
    isHidden ||
    typeof now !== 'string' ||
    typeof then !== 'string' ||
    !(now + then).includes('\n')
  )
    return valuesText(path, shown, isHidden, words);
  const a = now.split('\n');
  const b = then.split('\n');
  const at = commonStart(a, b);
  const last =
    Math.max(a.length, b.length) - commonStart(a.slice(at).reverse(), b.slice(at).reverse());
  const lines = last > at + 1 ? `lines ${at + 1} to ${last}, of which the first` : `line ${at + 1}`;
  return valuesText(`${path}, ${lines}`, [a[at], b[at]], false, words);
}

function valuesText(
  place: string,
  values: (Json | undefined)[],
  isHidden: boolean,
  words: Words,
): string {
  const [a = '', b = ''] = values.map((one) =>
    one === undefined ? 'not set' : stringifyExact(one),
  );
  if (isHidden || a === b || (a + b).includes(MASK)) {
    if (values[0] === undefined) return `${place} ${words.added}`;
    return `${place} ${values[1] === undefined ? words.removed : words.changed}`;
  }
  const isLong = Math.max(a.length, b.length) > MAX_VALUE_LENGTH;
  const start = isLong ? Math.max(0, commonStart(a, b) - MAX_VALUE_LENGTH / 2) : 0;
  const end = start + MAX_VALUE_LENGTH;
  const cut = (text: string) =>
    `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
  return `${place}: ${words.values(cut(a), cut(b))}`;
}

function commonStart(a: ArrayLike<string>, b: ArrayLike<string>): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}
