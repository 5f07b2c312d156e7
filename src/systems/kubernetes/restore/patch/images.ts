import * as z from 'zod';
import { isObject, type Json, type JsonObject } from '../../../shared/jsonValues';

const part = z.string().regex(/^[\w.:/@+-]+$/, 'has characters that no image has');
const name = z.string().regex(/^(\*|[\w.:/@+-]+(\/\*)?)$/, 'must be an image, or end with "/*"');

export const imageSchema = z
  .strictObject({
    name,
    newName: name.optional(),
    newTag: part.optional(),
    digest: part.optional(),
  })
  .refine((one) => Object.keys(one).length > 1, 'needs "newName", "newTag" or "digest"')
  .refine(
    (one) => (one.newName ?? one.name).endsWith('*') === one.name.endsWith('*'),
    'needs "*" in both "name" and "newName", or in neither',
  );
export type ImageEntry = z.infer<typeof imageSchema>;

/** Returns undefined if the entry does not match the image. */
export function changedImage(image: string, entry: ImageEntry): string | undefined {
  const [, old = '', version = ''] = /^(.*?)((?::[^:/@]*)?(?:@.*)?)$/s.exec(image) ?? [];
  const { newName, newTag, digest } = entry;
  const rest = entry.name.endsWith('*') ? restOf(old, entry.name.slice(0, -1)) : undefined;
  if (rest === undefined && ![old, image, image.replace(/@.*/, '')].includes(entry.name))
    return undefined;
  const newVersion = (newTag ? `:${newTag}` : '') + (digest ? `@${digest}` : '');
  return (newName?.replace('*', () => rest ?? '') ?? old) + (newVersion || version);
}

/** What follows a prefix, or the registry if the prefix is empty. `nginx` is also `docker.io/library/nginx`. */
function restOf(image: string, prefix: string): string | undefined {
  const hasRegistry = /^([^/]*[.:][^/]*|localhost)\//.test(image);
  const full = (hasRegistry ? image : `docker.io/${image}`).replace(
    /^docker\.io\/(?=[^/]*$)/,
    'docker.io/library/',
  );
  if (prefix === '') return full.slice(full.indexOf('/') + 1);
  return [full, image].find((one) => one.startsWith(prefix))?.slice(prefix.length);
}

/** As in Kustomize, containers count at any depth, so also those in custom resources. */
function containersIn(value: Json, field = ''): JsonObject[] {
  if (Array.isArray(value)) return value.flatMap((item) => containersIn(item, field));
  if (!isObject(value) || field === 'status') return [];
  if (field === 'containers' || field === 'initContainers') return [value];
  return Object.entries(value).flatMap(([key, item]) => containersIn(item, key));
}

/** So that a file with many entries searches each object only once. */
const found = new WeakMap<JsonObject, JsonObject[]>();

/** Returns a copy with the changed images, or undefined if none matches. */
export function withImages(object: JsonObject, entry: ImageEntry): JsonObject | undefined {
  const changed = ({ image }: JsonObject) =>
    typeof image === 'string' && changedImage(image, entry);
  if (!found.has(object)) found.set(object, containersIn(object));
  if (!found.get(object)?.some(changed)) return undefined;
  const copy = structuredClone(object);
  for (const container of containersIn(copy)) {
    const image = changed(container);
    if (image) container['image'] = image;
  }
  return copy;
}
