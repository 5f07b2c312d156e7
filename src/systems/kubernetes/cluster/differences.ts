import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { MASK } from '../../../core/util/redact';
import { stringifyExact } from '../../shared/exactJson';
import {
  appendPathKey,
  isEmpty,
  isObject,
  objectAt,
  omitKeys,
  textAt,
  withSortedKeys,
} from '../../shared/jsonValues';
import type { Json, JsonObject } from '../../shared/jsonValues';
import { maskedOf } from '../objects/masked';
import type { KubernetesObject } from '../objects/object';
import type { ObjectRef } from '../objects/paths';
import { portableOf } from '../objects/portable';
import { uidOf } from './cluster';
import { asStarted, MARK } from '../objects/marks';

const MAX_DIFFERENCES = 20;
const MAX_VALUE_LENGTH = 60;
/** Plans end up in logs, so even what only looks like a secret is not shown. */
const SENSITIVE =
  /passw|secret"?\s*[=:]|token|credential|(api|private|access|secret)[-_ ]?key|:\/\/[^\s/@]*@/i;
const SENSITIVE_FIELD =
  /last-applied|(passw\w*|secret|token|(api|private|access|secret)[-_]?key)("\])?$/i;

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
): string[] {
  const lines = differingFields(ref, live, wanted).map(differenceText);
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

function differenceText({ path, shown }: Difference): string {
  const [now, then] = shown;
  const isHidden = now === then || shown.includes(MASK) || SENSITIVE_FIELD.test(path);
  if (
    isHidden ||
    typeof now !== 'string' ||
    typeof then !== 'string' ||
    !(now + then).includes('\n')
  )
    return valuesText(path, shown, isHidden);
  const a = now.split('\n');
  const b = then.split('\n');
  const at = commonStart(a, b);
  const last =
    Math.max(a.length, b.length) - commonStart(a.slice(at).reverse(), b.slice(at).reverse());
  const lines = last > at + 1 ? `lines ${at + 1} to ${last}, of which the first` : `line ${at + 1}`;
  return valuesText(`${path}, ${lines}`, [a[at], b[at]], (now + then).includes('PRIVATE KEY'));
}

function valuesText(place: string, values: (Json | undefined)[], isHidden: boolean): string {
  const [a = '', b = ''] = values.map((one) =>
    one === undefined ? 'not set' : stringifyExact(one),
  );
  if (isHidden || a === b || SENSITIVE.test(a) || SENSITIVE.test(b)) {
    if (values[0] === undefined) return `${place} is only in the backup`;
    return values[1] === undefined ? `${place} is not in the backup` : `${place} differs`;
  }
  const isLong = Math.max(a.length, b.length) > MAX_VALUE_LENGTH;
  const start = isLong ? Math.max(0, commonStart(a, b) - MAX_VALUE_LENGTH / 2) : 0;
  const end = start + MAX_VALUE_LENGTH;
  const cut = (text: string) =>
    `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
  return `${place}: ${cut(a)} now, ${cut(b)} in the backup`;
}

function commonStart(a: ArrayLike<string>, b: ArrayLike<string>): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}
