import { decode } from 'cbor2';
import type { Json } from '../../shared/jsonValues';

export const CBOR_MAGIC = '\xd9\xd9\xf7';

/** Decodes a custom resource that was stored with the feature gate CBORServingAndStorage. */
export function decodeCborObject(value: Buffer): Json {
  return jsonOf(decode(value.subarray(CBOR_MAGIC.length), { preferMap: true }));
}

/** Kubernetes writes keys and texts as byte strings. */
function jsonOf(value: unknown): Json {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (Array.isArray(value)) return value.map(jsonOf);
  if (!(value instanceof Map)) return value as Json;
  return Object.fromEntries([...value].map(([key, item]) => [jsonOf(key) as string, jsonOf(item)]));
}
