import { MASK, maskSharePasswords } from '../../../core/util/redact';
import { isObject, type Json, type JsonObject, objectAt } from '../../shared/jsonValues';
import { isSecretName, SECRET_NAME } from '../../shared/secretNames';
import { isReleaseRecord } from './helm';
import type { ObjectRef } from './paths';

/** Narrower, because many fields only refer to a secret: `secretName`, `key`. */
const SECRET_FIELD = /(password|passwd|passphrase|token|(api|private)[-_]?key|client[-_]?secret)$/i;
const VALUES_OF_SECRET = ['data', 'stringData', 'binaryData'];
/** Annotations in which kubectl, kapp, Rancher and operators repeat the whole object. */
const REPEATS_OBJECT = /last-applied|last-handled|\/(original|applied)|token-secret\.value/;
/** Such a copy is encoded, so what it contains is not known. */
const ENCODED_COPIES = ['objectset.rio.cattle.io/applied', 'banzaicloud.com/last-applied'];

/** Returns the object itself if it contains no secret. */
export function maskedOf(ref: ObjectRef, object: JsonObject): JsonObject {
  return maskedObject(object, ref.resource === 'secrets' || isReleaseRecord(ref));
}

function maskedObject(object: JsonObject, isSecret: boolean): JsonObject {
  const { name, value, metadata } = object;
  const isPassword = typeof name === 'string' && typeof value === 'string' && isSecretName(name);
  const masked = mapValues(object, (item, key) => {
    if (isPassword && key === 'value') return MASK;
    if (typeof item === 'string' && SECRET_FIELD.test(key)) return MASK;
    if (!isSecret || !VALUES_OF_SECRET.includes(key)) return maskedValue(item);
    return isObject(item) ? mapValues(item, () => MASK) : MASK;
  });
  return isObject(metadata) ? withMaskedCopies(masked, isSecret || masked !== object) : masked;
}

function maskedValue(value: Json): Json {
  if (typeof value === 'string') return maskedText(value);
  // Custom objects can contain whole manifests.
  if (isObject(value)) return maskedObject(value, value['kind'] === 'Secret');
  if (!Array.isArray(value)) return value;
  const items = value.map(maskedValue);
  return items.every((item, at) => item === value[at]) ? value : items;
}

/** Arguments such as `--token=…`, mount options and addresses. */
function maskedText(text: string): string {
  if (!text.includes('=') && !text.includes('@')) return text;
  const name = /^([\w.-]+)=[^=]/.exec(text)?.[1];
  return name !== undefined && isSecretName(name) ? `${name}=${MASK}` : maskSharePasswords(text);
}

function withMaskedCopies(object: JsonObject, hasSecret: boolean): JsonObject {
  const metadata = objectAt(object, 'metadata');
  const all = objectAt(metadata, 'annotations');
  const annotations = mapValues(all, (text, key) => {
    if (typeof text !== 'string') return text;
    const isHidden = hasSecret
      ? REPEATS_OBJECT.test(key) || /^[{[]|\n/.test(text)
      : ENCODED_COPIES.includes(key) || isJsonWithSecret(text);
    return isHidden ? MASK : text;
  });
  return annotations === all ? object : { ...object, metadata: { ...metadata, annotations } };
}

/** A copy can still have a password that was since removed from the object. */
function isJsonWithSecret(text: string): boolean {
  if (!text.startsWith('{"') || !SECRET_NAME.test(text)) return false;
  try {
    const copy = JSON.parse(text) as Json;
    return maskedValue(copy) !== copy;
  } catch {
    return true;
  }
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
