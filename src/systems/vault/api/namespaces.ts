// Namespaces of OpenBao and Vault Enterprise. A request names one at the start of its path: `team/sys/mounts`.
import { messageOf } from '../../../core/errors';
import { ifNotFound } from '../../shared/http/jsonApi';
import type { VaultClient } from './client';
import { listSchema, urlOf } from './kv';

/** Returns the full paths of a namespace's children, each with a slash at its end. The root's path is empty. */
export async function listNamespaces(
  client: VaultClient,
  parent: string,
  signal: AbortSignal,
): Promise<string[]> {
  const path = `${urlOf(`${parent}sys/namespaces`)}?list=true`;
  const reply = await client
    .get({ path, purpose: 'list its namespaces', signal }, listSchema)
    .catch(ifNotFound);
  return reply?.data.keys.map((key) => parent + key) ?? [];
}

/** For a request to an unsealed server: whether its namespace is sealed, or locked by an administrator. */
export function isClosedNamespace(error: unknown): boolean {
  return /is sealed|has been locked/.test(messageOf(error));
}
