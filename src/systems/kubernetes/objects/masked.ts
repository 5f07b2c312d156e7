import { MASK } from '../../../core/util/redact';
import { isObject, type Json, type JsonObject, objectAt } from '../../shared/jsonValues';
import { maskJson } from '../../shared/maskJson';
import { isReleaseRecord } from './helm';
import type { ObjectRef } from './paths';

const VALUES_OF_SECRET = ['data', 'stringData', 'binaryData'];
/** Annotations in which kubectl, kapp, Rancher and operators repeat the whole object. */
const REPEATS_OBJECT = /last-applied|last-handled|\/(original|applied)|token-secret\.value/;
/** Unless such a copy is JSON, it is encoded, and what it contains is not known. */
const COPY = /(last-applied(-configuration)?|cattle\.io\/applied)$/;

/** Returns the object itself if it contains no secret. */
export function maskedOf(ref: ObjectRef, object: JsonObject): JsonObject {
  return maskJson(withoutSecrets(object, ref.resource === 'secrets' || isReleaseRecord(ref)));
}

/** Masks the values of Secrets, and their copies in annotations. */
function withoutSecrets(object: JsonObject, isSecret: boolean): JsonObject {
  const masked = mapValues(object, (item, key) => {
    if (!isSecret || !VALUES_OF_SECRET.includes(key)) return withoutInnerSecrets(item);
    return isObject(item) ? mapValues(item, () => MASK) : MASK;
  });
  return isObject(object['metadata'])
    ? withMaskedCopies(masked, isSecret || masked !== object)
    : masked;
}

/** Custom objects can contain whole manifests. */
function withoutInnerSecrets(value: Json): Json {
  if (isObject(value)) return withoutSecrets(value, value['kind'] === 'Secret');
  if (!Array.isArray(value)) return value;
  const items = value.map(withoutInnerSecrets);
  return items.every((item, at) => item === value[at]) ? value : items;
}

function withMaskedCopies(object: JsonObject, hasSecret: boolean): JsonObject {
  const metadata = objectAt(object, 'metadata');
  const all = objectAt(metadata, 'annotations');
  const annotations = mapValues(all, (text, key) => {
    if (typeof text !== 'string') return text;
    const isHidden = hasSecret
      ? REPEATS_OBJECT.test(key) || /^[{[]|\n/.test(text)
      : (COPY.test(key) && !text.startsWith('{')) ||
        (/"kind": ?"Secret"/.test(text) && /"(data|stringData)"/.test(text));
    return isHidden ? MASK : text;
  });
  return annotations === all ? object : { ...object, metadata: { ...metadata, annotations } };
}

/** Returns the object itself if no value changes. */
function mapValues(object: JsonObject, map: (value: Json, key: string) => Json): JsonObject {
  let copy: JsonObject | undefined;
  for (const key of Object.keys(object)) {
    const value = object[key] ?? null;
    const mapped = map(value, key);
    if (mapped !== value) (copy ??= { ...object })[key] = mapped;
  }
  return copy ?? object;
}
