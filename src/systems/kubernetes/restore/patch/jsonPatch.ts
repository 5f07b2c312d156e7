import { applyPatch, Pointer } from 'rfc6902';
import * as z from 'zod';
import { tryParse } from '../../../../core/util/catchErrors';
import { stringifyExact } from '../../../shared/exactJson';
import {
  deleteKey,
  isEmpty,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
} from '../../../shared/jsonValues';
import { MAX_OBJECT_BYTES } from '../../objects/object';
import { PatchProblem } from './errors';

const path = z
  .string()
  .startsWith('/', 'must start with "/"')
  // The library skips these names, and would change another field.
  .refine(
    (text) => !/\/(__proto__|constructor|prototype)(\/|$)/.test(text),
    'has a name that only a strategic merge patch can change',
  );
const value = z.custom<Json>((one) => one !== undefined, 'is missing');

export const operationsSchema = z.array(
  z.discriminatedUnion(
    'op',
    [
      z.object({ op: z.literal('add'), path, value }),
      z.object({ op: z.literal('replace'), path, value }),
      z.object({ op: z.literal('test'), path, value }),
      z.object({ op: z.literal('remove'), path }),
      z.object({ op: z.literal('move'), path, from: path }),
      z.object({ op: z.literal('copy'), path, from: path }),
    ],
    'must be add, replace, remove, move, copy or test',
  ),
);

/** Returns the patched copy of an object, by RFC 6902. @throws PatchProblem */
export function jsonPatch(object: JsonObject, operations: z.infer<typeof operationsSchema>): Json {
  const copy = structuredClone(object);
  const metadata = objectAt(copy, 'metadata');
  // Two leniencies of Kustomize: each object has annotations, and "replace" adds a missing field.
  const annotations = (metadata['annotations'] ??= {});
  for (const operation of operations) {
    const { op, path: place } = operation;
    const isAdded = op === 'replace' && isObject(Pointer.fromJSON(place).parent().get(copy));
    const [error] = tryParse(() =>
      applyPatch(copy, [isAdded ? { ...operation, op: 'add' } : operation]),
    ) ?? [true];
    if (error && op === 'test') throw new PatchProblem(`the test of ${place} fails`);
    if (error) throw new PatchProblem(`"${op}" does not find ${place}`);
    if (op === 'copy' && stringifyExact(copy).length > MAX_OBJECT_BYTES)
      throw new PatchProblem('the object gets too large');
  }
  if (metadata['annotations'] === annotations && isEmpty(annotations))
    deleteKey(metadata, 'annotations');
  return copy;
}
