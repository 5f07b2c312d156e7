// Consul before 1.8.10 and 1.9.5 saves only one login method in its snapshots, but all binding rules and tokens
// (hashicorp/consul#9784). The others are read from the API, and added to the snapshot.
import type { Readable } from 'node:stream';
import { messageOf, throwIfCancelled } from '../../core/errors';
import type { Manifest } from '../../core/model/manifest';
import { OMITTED_CAUSE } from '../../core/contents/omittedObjects';
import type { SnapshotReport } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { compareMinorVersions, compareVersions } from '../../core/util/versions';
import { authMethodSchema, authMethodsSchema, type LoginMethod } from './api/apiSchemas';
import type { ConsulClient } from './api/client';
import { methodRecord } from './snapshot/methodRecord';
import { listFact } from './snapshot/report';

/** Consul's answer to which login methods exist. */
export interface ListedLoginMethods {
  names: readonly string[];
  /** The message of the error. Both lists may then be incomplete. */
  failure?: string;
}

export const loginMethodPath = (name: string): string => `acl/method/${name}`;

/**
 * Returns a failure instead of throwing it, because it must not stop a backup.
 *
 * @param select returns the names whose `methods` are read
 */
export async function readLoginMethods(
  client: ConsulClient,
  select: (names: string[]) => string[],
  { stale, signal }: { stale: boolean; signal: AbortSignal },
): Promise<ListedLoginMethods & { methods: LoginMethod[] }> {
  const options = {
    purpose: 'show its login methods',
    needs: 'acl = "read"',
    query: { stale: stale ? '' : undefined },
    signal,
  };
  let names: string[] = [];
  const methods: LoginMethod[] = [];
  try {
    const listed = await client.json('/v1/acl/auth-methods', authMethodsSchema, options);
    names = listed.map(({ Name }) => Name);
    for (const name of select(names)) {
      const path = `/v1/acl/auth-method/${encodeURIComponent(name)}`;
      methods.push(await client.json(path, authMethodSchema, options));
    }
    return { names, methods };
  } catch (error) {
    throwIfCancelled(signal);
    const failure = messageOf(error);
    // The second is the answer of a secondary datacenter that stores no tokens.
    const hasNoLogins = /ACL support disabled|Token replication is required/i.test(failure);
    return hasNoLogins ? { names, methods } : { names, methods, failure };
  }
}

/** Selects the methods that the snapshots of a cluster may lack. Which of them is saved depends on the server. */
export function mayBeLeftOut(names: string[], version: string | undefined): string[] {
  return names.length > 1 && !savesAllMethods(version) ? names : [];
}

/** @param methods the snapshot lacks them */
export async function withLoginMethods(
  snapshot: Readable,
  methods: readonly LoginMethod[],
): Promise<Readable> {
  if (methods.length === 0) return snapshot;
  // An error must not go unheard while the code loads.
  snapshot.on('error', () => undefined);
  const { withRecords } = await import('./snapshot/withRecords');
  return withRecords(snapshot, Buffer.concat(methods.map(methodRecord)));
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
        text: `Consul has left login methods out of the snapshot, and they could not be added: ${truncatedListText(missing)}.${others}`,
        next: `Check that "consul acl auth-method read -name ${first}" works with the same address and token, or create the method again. Then back up again.`,
        ids: missing.map(loginMethodPath),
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

export function savesAllMethods(version: string | undefined): boolean {
  if (version === undefined) return false;
  const firstFixed = compareMinorVersions(version, '1.8') === 0 ? '1.8.10' : '1.9.5';
  return compareVersions(version, firstFixed) >= 0;
}
