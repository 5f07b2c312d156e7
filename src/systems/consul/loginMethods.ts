// Consul before 1.8.10 and 1.9.5 leaves login methods out of its snapshots (hashicorp/consul#9784).
import { throwIfCancelled } from '../../core/errors';
import type { Manifest } from '../../core/model/manifest';
import { OMITTED_CAUSE } from '../../core/contents/omittedObjects';
import type { SnapshotReport } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { authMethodsSchema } from './api/apiSchemas';
import type { ConsulClient } from './api/client';
import { listFact } from './snapshot/report';

/** Returns no names after a failure, which must not stop a backup. Without ACLs, Consul refuses the request. */
export async function listLoginMethods(
  client: ConsulClient,
  stale: boolean,
  signal: AbortSignal,
): Promise<string[]> {
  try {
    const methods = await client.json('/v1/acl/auth-methods', authMethodsSchema, {
      purpose: 'list its login methods',
      query: { stale: stale ? '' : undefined },
      signal,
    });
    return methods.map(({ Name }) => Name);
  } catch {
    throwIfCancelled(signal);
    return [];
  }
}

/** @param listed the names that the cluster has listed just before it made the snapshot */
export function loginMethodGaps(
  { facts, notUnderstood }: SnapshotReport,
  listed: readonly string[],
): NonNullable<Manifest['gaps']> {
  // The facts cover only a part of such a snapshot.
  if (notUnderstood !== undefined) return [];
  const saved = new Set(listFact(facts, 'authMethods'));
  const known = new Set([...listed, ...listFact(facts, 'missingAuthMethods')]);
  const missing = [...known].filter((name) => !saved.has(name)).sort();
  const [first] = missing;
  if (first === undefined) return [];
  return [
    {
      cause: OMITTED_CAUSE,
      label: 'login methods missing',
      text: `Consul leaves login methods out of its snapshots, so a whole restore deletes them: ${truncatedListText(missing)}.`,
      next: `Save each with "consul acl auth-method read -name ${first} -format json". Upgrade to Consul 1.8.10, 1.9.5 or later, and back up again.`,
      ids: missing.map((name) => `acl/method/${name}`),
    },
  ];
}
