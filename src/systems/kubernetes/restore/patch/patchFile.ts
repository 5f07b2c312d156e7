import { dirname, resolve } from 'node:path';
import * as z from 'zod';
import { appendPathKey, isObject, type Json, objectAt, textAt } from '../../../shared/jsonValues';
import { CRDS, isCustom } from '../../objects/known';
import type { SourceObject } from '../step';
import { parseDocuments, textReader } from './documents';
import { patchErrors } from './errors';
import { changedImage, imageSchema, withImages } from './images';
import { jsonPatch, operationsSchema } from './jsonPatch';
import { strategicMerge } from './strategicMerge';
import { type Target, targetOfPatch, targetSchema } from './target';

/** One entry of the file. */
export interface Patch {
  /** Where it is: `patches[0]`. */
  name: string;
  /** Returns a patched copy, or undefined if it does not match the object. @throws PatchProblem */
  apply(source: SourceObject): Json | undefined;
  /** Of an entry in `images`. Returns undefined if it does not match. */
  image?(image: string): string | undefined;
}

const SCALED = [
  'deployments.apps',
  'statefulsets.apps',
  'replicasets.apps',
  'replicationcontrollers',
];

const listOf = <Item extends z.ZodType>(item: Item) =>
  z.preprocess((list) => list ?? [], z.array(item)).default([]);

const kustomizationSchema = z.strictObject({
  apiVersion: z.string().optional(),
  kind: z.string().optional(),
  patches: listOf(
    z
      .strictObject({
        patch: z.string().optional(),
        path: z.string().optional(),
        target: targetSchema.optional(),
      })
      .refine(({ patch, path }) => !patch !== !path, 'needs either "patch" or "path"'),
  ),
  replicas: listOf(
    z.strictObject({ name: z.string(), count: z.int().min(0, 'must not be negative') }),
  ),
  images: listOf(imageSchema),
});

/**
 * Reads a kustomization or a file of strategic merge patches.
 *
 * @returns the entries in the order in which Kustomize applies them, and all texts that were read
 * @throws `patch.badFile`, `patch.invalid`
 */
export async function readPatchFile(file: string): Promise<{ patches: Patch[]; texts: string[] }> {
  const read = textReader();
  const where = `The patch file ${file}`;
  const text = await read(file);
  const texts = [text];
  const documents = parseDocuments(text, where);
  const [first] = documents;
  if (!isKustomization(first)) return { patches: patchesOf(documents, 'patch', where), texts };
  if (documents.length > 1)
    throw patchErrors.invalid({ message: `${where} has a kustomization and other documents.` });
  const entries = check(kustomizationSchema, first, where);
  const patches: Patch[] = [];
  for (const [at, { patch = '', path, target }] of entries.patches.entries()) {
    const name = `patches[${at}]`;
    const other = path && resolve(dirname(file), path);
    const content = other ? await read(other) : patch;
    const place = other ? `The patch file ${other}` : `${name} of ${file}`;
    texts.push(content);
    patches.push(...patchesOf(parseDocuments(content, place), name, place, target));
  }
  for (const [at, { name, count }] of entries.replicas.entries()) {
    patches.push({
      name: `replicas[${at}] (${name})`,
      apply: ({ ref, object }) =>
        ref.name === name && SCALED.includes(ref.resource)
          ? { ...object, spec: { ...objectAt(object, 'spec'), replicas: count } }
          : undefined,
    });
  }
  for (const [at, entry] of entries.images.entries()) {
    patches.push({
      name: `images[${at}] (${entry.name})`,
      apply: ({ ref, object }) => (ref.resource === CRDS ? undefined : withImages(object, entry)),
      image: (image) => changedImage(image, entry),
    });
  }
  if (patches.length === 0) throw patchErrors.invalid({ message: `${where} has no patch.` });
  return { patches, texts };
}

/** Flux has a resource of the same kind, in another group. */
function isKustomization(document: Json | undefined): boolean {
  const apiVersion = textAt(document, 'apiVersion');
  if (apiVersion !== undefined) return apiVersion.startsWith('kustomize.config.k8s.io/');
  return isObject(document) && (document['kind'] ?? 'Kustomization') === 'Kustomization';
}

function patchesOf(documents: Json[], name: string, where: string, target?: Target): Patch[] {
  const invalid = (reason: string) => patchErrors.invalid({ message: `${where} ${reason}.` });
  if (documents.length === 0) throw invalid('has no patch');
  return documents.map((document, at) => {
    const own = documents.length === 1 ? name : `${name} (document ${at + 1})`;
    if (Array.isArray(document)) {
      if (!target) throw invalid('is a JSON patch, which needs a "target" in a kustomization');
      const operations = check(operationsSchema, document, where);
      return {
        name: own,
        apply: (source) => (target(source) ? jsonPatch(source.object, operations) : undefined),
      };
    }
    if (!isObject(document)) throw invalid('is neither a strategic merge patch nor a JSON patch');
    const matches = target ?? targetOfPatch(document);
    if (!matches) throw invalid('needs "apiVersion", "kind" and "metadata.name", or a "target"');
    return {
      name: own,
      apply: (source) =>
        matches(source)
          ? strategicMerge(source.object, document, !isCustom(source.resource))
          : undefined,
    };
  });
}

const TYPES: Record<string, string> = {
  string: 'a text; put a number in quotes',
  array: 'a list',
  object: 'a map',
};

function check<Schema extends z.ZodType>(schema: Schema, value: unknown, where: string) {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const reasons = result.error.issues.slice(0, 3).map((issue) => {
    const path = issue.path.reduce<string>(
      (text, key) =>
        typeof key === 'string' ? appendPathKey(text, key) : `${text}[${String(key)}]`,
      '',
    );
    if (issue.code === 'unrecognized_keys')
      return `a restore does not support ${issue.keys.map((key) => appendPathKey(path, key.slice(0, 40))).join(', ')}`;
    return issue.code === 'invalid_type'
      ? `${path} must be ${TYPES[issue.expected] ?? 'a whole number'}`
      : `${path} ${issue.message}`;
  });
  throw patchErrors.invalid({ message: `${where} can't be used: ${reasons.join('; ')}.` });
}
