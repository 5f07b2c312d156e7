// Consul before 1.8.10 and 1.9.5 leaves login methods out of its snapshots (hashicorp/consul#9784).
import { messageOf, throwIfCancelled } from '../../core/errors';
import type { Manifest } from '../../core/model/manifest';
import { OMITTED_CAUSE } from '../../core/contents/omittedObjects';
import type { SnapshotReport } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { compareReleases, compareVersions } from '../shared/raft/versions';
import { authMethodsSchema } from './api/apiSchemas';
import type { ConsulClient } from './api/client';
import { listFact } from './snapshot/report';

/** Consul's answer to which login methods exist. With a `failure`, that is not known, and `names` is empty. */
export interface ListedLoginMethods {
  names: readonly string[];
  /** The message of the error. */
  failure?: string;
}

/** Returns a failure instead of throwing it, because it must not stop a backup. */
export async function listLoginMethods(
  client: ConsulClient,
  stale: boolean,
  signal: AbortSignal,
): Promise<ListedLoginMethods> {
  try {
    const methods = await client.json('/v1/acl/auth-methods', authMethodsSchema, {
      purpose: 'list its login methods',
      needs: 'acl = "read"',
      query: { stale: stale ? '' : undefined },
      signal,
    });
    return { names: methods.map(({ Name }) => Name) };
  } catch (error) {
    throwIfCancelled(signal);
    const failure = messageOf(error);
    const areAclsOff = /ACL support disabled/i.test(failure);
    return areAclsOff ? { names: [] } : { names: [], failure };
  }
}

/**
 * Returns a gap if the snapshot lacks login methods, or if it is not known whether it does.
 *
 * @param listed what the cluster has answered just before it made the snapshot
 * @param version of the cluster, if the token may see it
 */
export function loginMethodGaps(
  { facts, notUnderstood }: SnapshotReport,
  listed: ListedLoginMethods,
  version: string | undefined,
): NonNullable<Manifest['gaps']> {
  // The facts cover only a part of such a snapshot.
  if (notUnderstood !== undefined) return [];
  const saved = new Set(listFact(facts, 'authMethods'));
  const known = new Set([...listed.names, ...listFact(facts, 'missingAuthMethods')]);
  const missing = [...known].filter((name) => !saved.has(name)).sort();
  // Every version saves at least one method, so a snapshot without any shows that the cluster has none.
  const mayLackOthers = listed.failure !== undefined && saved.size > 0 && !savesAllMethods(version);
  const [first] = missing;
  if (first !== undefined) {
    const others = mayLackOthers ? ` Others may be missing too. ${listed.failure}` : '';
    return [
      {
        cause: OMITTED_CAUSE,
        label: 'login methods missing',
        text: `Consul leaves login methods out of its snapshots, so a whole restore deletes them: ${truncatedListText(missing)}.${others}`,
        next: `Save each with "consul acl auth-method read -name ${first} -format json". Upgrade to Consul 1.8.10, 1.9.5 or later, and back up again.`,
        ids: missing.map((name) => `acl/method/${name}`),
      },
    ];
  }
  if (!mayLackOthers) return [];
  return [
    {
      cause: OMITTED_CAUSE,
      label: 'login methods may be missing',
      text: `It is not known whether the snapshot has all login methods, because older versions of Consul leave some out, and the request for their list failed. ${listed.failure}`,
      next: 'Check that "consul acl auth-method list" works with the same address and token, and back up again. Or upgrade to Consul 1.8.10, 1.9.5 or later.',
    },
  ];
}

function savesAllMethods(version: string | undefined): boolean {
  if (version === undefined) return false;
  const firstFixed = compareVersions(version, '1.8') === 0 ? '1.8.10' : '1.9.5';
  return compareReleases(version, firstFixed) >= 0;
}
