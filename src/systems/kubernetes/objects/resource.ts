import * as z from 'zod';
import { nameSchema } from './object';

/** A resource in the version in which it is read. */
export const resourceSchema = z.object({
  /** As kubectl names it: `secrets`, `deployments.apps`. */
  id: nameSchema,
  /** `v1`, `apps/v1`. */
  apiVersion: z.string().regex(/^(\w[\w.-]*\/)?\w[\w-]*$/),
  kind: z.string(),
  namespaced: z.boolean(),
});

export type Resource = z.infer<typeof resourceSchema>;

/** The API's path of an object, or without a name, of a list. Without a namespace, the list is that of the cluster. */
export function urlOf(
  { id, apiVersion }: Pick<Resource, 'id' | 'apiVersion'>,
  { namespace, name }: { namespace?: string | undefined; name?: string | undefined } = {},
): string {
  const parts = [
    ...(namespace === undefined ? [] : ['namespaces', namespace]),
    id.replace(/\..*/, ''),
    ...(name === undefined ? [] : [name]),
  ];
  return `${urlOfVersion(apiVersion)}/${parts.map(encodeURIComponent).join('/')}`;
}

export function urlOfVersion(apiVersion: string): string {
  return `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;
}

/** Empty for the core group. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')));
}
