import { maskText } from '../../core/masking/mask';
import { parseExact, stringifyExact } from './exactJson';
import type { JsonObject } from './jsonValues';

/** Applies the core's masker to an object. Returns the object itself if it has no secrets. */
export function maskJson(object: JsonObject): JsonObject {
  const text = stringifyExact(object);
  const masked = maskText(text);
  return masked === text ? object : (parseExact(masked) as JsonObject);
}
