import * as z from 'zod';
import { parseExact } from '../../shared/exactJson';
import type { JsonObject } from '../../shared/jsonValues';

/** etcd accepts 1.5 MiB by default. JSON can be several times as large, and some clusters allow more. */
export const MAX_OBJECT_BYTES = 32 << 20;

/** As the API server's `IsValidPathSegmentName`, so that a name can't lead to another URL or folder. */
export const nameSchema = z.string().regex(/^(?!\.\.?$)[^/%]+$/);

const namedSchema = z.object({
  metadata: z.object({ name: nameSchema, namespace: nameSchema.optional() }),
});

export type KubernetesObject = JsonObject & {
  metadata: JsonObject & { name: string; namespace?: string };
};

/** Returns undefined if the text is not the JSON of an object with a name. Large integers become bigints. */
export function parseObject(json: Buffer | string): KubernetesObject | undefined {
  try {
    const value = parseExact(json.toString());
    return namedSchema.safeParse(value).success ? (value as KubernetesObject) : undefined;
  } catch {
    return undefined;
  }
}
