import { defined } from '../../core/util/defined';
import type { ClusterBackupError } from '../../core/errors';
import type { ClusterStatus, Inventory } from '../../core/model/model';
import { mapLimited } from '../../host/fs/files';
import { isAtLeast } from '../../core/util/versions';
import { consulErrors } from './errors';
import { listsPrimaryTokens, readDatacenterRole } from './federation';
import { type ConsulClient, type ListCount, unlessDenied } from './api/client';
import { servicesSchema, tokenSelfSchema } from './api/apiSchemas';

/** Policies that can read everything: global-management, and since 1.16 builtin/global-read-only. */
const READ_ALL_POLICY_IDS = new Set([
  '00000000-0000-0000-0000-000000000001',
  '00000000-0000-0000-0000-000000000002',
]);
const MAX_PARALLEL_REQUESTS = 6;

const LISTS = [
  { name: 'KVS', path: '/v1/kv/', query: { keys: '' } },
  { name: 'Node', path: '/v1/catalog/nodes' },
  { name: 'ServiceName', path: '/v1/catalog/services' },
  { name: 'Check', path: '/v1/health/state/any' },
  { name: 'Session', path: '/v1/session/list' },
  { name: 'PreparedQuery', path: '/v1/query' },
  // These lists are never filtered: a token gets all of a list or is denied.
  { name: 'ACLToken', path: '/v1/acl/tokens', whole: true },
  { name: 'ACLPolicy', path: '/v1/acl/policies', whole: true },
  { name: 'ACLRole', path: '/v1/acl/roles', whole: true },
  { name: 'ACLBindingRule', path: '/v1/acl/binding-rules', whole: true },
  { name: 'ACLAuthMethod', path: '/v1/acl/auth-methods', whole: true },
  // Since 1.9, intentions are configuration entries.
  { name: 'Intention', path: '/v1/connect/intentions', until: '1.9' },
] as const;

/**
 * No endpoint lists all configuration entries, so each kind is requested (hashicorp/consul
 * agent/structs/config_entry.go, AllConfigEntryKinds, as of 2.1).
 */
const CONFIG_KINDS = [
  'service-defaults',
  'proxy-defaults',
  'service-router',
  'service-splitter',
  'service-resolver',
  'ingress-gateway',
  'terminating-gateway',
  'service-intentions',
  'mesh',
  'exported-services',
  'sameness-group',
  'api-gateway',
  'bound-api-gateway',
  'http-route',
  'tcp-route',
  'file-system-certificate',
  'inline-certificate',
  'control-plane-request-limit',
  'jwt-provider',
];
/** Later versions may have more kinds. */
const KINDS_KNOWN_BEFORE = '2.2';

type Query = Record<string, string | undefined>;

/** By record type: the count, and the index of the last write (X-Consul-Index) if Consul reports it. */
export type Counts = Record<string, { count: number; index: number | undefined }>;

/** What the current token can see. */
export interface TokenAccess {
  /** Undefined without a valid token. */
  accessor: string | undefined;
  /** ACLs are enabled, and the cluster does not accept this token. */
  refused: boolean;
  aclEnabled: boolean;
  /** ACLs filter none of the lists for this token. */
  seesAll: boolean;
}

export async function readTokenAccess(
  client: ConsulClient,
  signal: AbortSignal,
  query: Query = {},
): Promise<TokenAccess> {
  const denials: ClusterBackupError[] = [];
  const self = await unlessDenied(
    client.json('/v1/acl/token/self', tokenSelfSchema, {
      purpose: 'show the token in use',
      query,
      signal,
    }),
    (error) => denials.push(error),
  );
  // Status 401.
  const aclEnabled = !denials.some(({ message }) => /ACL support disabled/i.test(message));
  const refused =
    aclEnabled &&
    denials.some(({ code }) => ['consul.tokenUnknown', 'consul.denied'].includes(code));
  const policies = self?.Policies ?? [];
  return {
    accessor: self?.AccessorID,
    refused,
    aclEnabled,
    seesAll: !aclEnabled || policies.some(({ ID }) => READ_ALL_POLICY_IDS.has(ID)),
  };
}

/**
 * Returns a test for whether a list is complete. Consul reports filtering only since 1.12, and not for the anonymous
 * token.
 */
export function completeListTest(
  view: TokenAccess,
  version: string | undefined,
): (list: { filtered: boolean }) => boolean {
  const reportsFiltering = view.accessor !== undefined && isAtLeast(version, '1.12');
  return ({ filtered }) => !filtered && (view.seesAll || reportsFiltering);
}

/**
 * Counts the objects of a cluster by snapshot record type. Consul silently omits from most lists what the token may not
 * see (since 1.11 it reports this, except for the anonymous token), so types that may be incomplete are not counted.
 *
 * @param status without a leader, stale reads are used
 */
export async function countClusterObjects(
  client: ConsulClient,
  status: Pick<ClusterStatus, 'version' | 'health'>,
  signal: AbortSignal,
): Promise<Counts> {
  const { version } = status;
  const anyServer: Query = status.health === 'noLeader' ? { stale: '' } : {};
  const view = await readTokenAccess(client, signal, anyServer);
  const isComplete = completeListTest(view, version);
  const counts: Counts = {};
  // Enterprise lists cover one namespace, but its snapshots contain all namespaces.
  const isEnterprise = isEnterpriseVersion(version);
  const lists = isEnterprise ? LISTS.filter(({ name }) => name === 'Node') : LISTS;
  const role = view.aclEnabled ? await readDatacenterRole(client, signal) : undefined;
  for (const { name, path, ...more } of lists) {
    if (name === 'ACLToken' && listsPrimaryTokens(role)) continue;
    if ('whole' in more && !view.aclEnabled) continue;
    if ('until' in more && isAtLeast(version, more.until)) continue;
    const query = { ...anyServer, ...('query' in more && more.query) };
    const purpose = `count its records of kind ${name}`;
    const list = await unlessDenied(client.count(path, { purpose, query, signal }));
    if (list === undefined || !('whole' in more || isComplete(list))) continue;
    counts[name] = { count: list.count, index: list.index };
  }
  if (counts['ServiceName'] !== undefined) {
    const services = await countInstances(client, signal, anyServer);
    if (services !== undefined && isComplete(services)) counts['Service'] = services;
  }
  if (!isEnterprise && version !== undefined && !isAtLeast(version, KINDS_KNOWN_BEFORE)) {
    const entries = await countConfigEntries(client, signal, anyServer);
    if (entries !== undefined && isComplete(entries)) counts['ConfigEntry'] = entries;
  }
  return counts;
}

const isEnterpriseVersion = (version = '') => /[+-]ent\b/.test(version);

/** Whether `countClusterObjects` counts all types on this version, for any token that may read them. */
export function listsAllTypes(version: string | undefined): boolean {
  const isKnown = isAtLeast(version, '1.12') && !isAtLeast(version, KINDS_KNOWN_BEFORE);
  return isKnown && !isEnterpriseVersion(version);
}

/** @param index the last index of the leader's log, if known */
export function toInventory(counts: Counts, index: number | undefined): Inventory {
  const numbers = Object.entries(counts).map(([name, { count }]) => [name, count]);
  return { counts: Object.fromEntries(numbers) as Record<string, number>, ...defined({ index }) };
}

async function countConfigEntries(
  client: ConsulClient,
  signal: AbortSignal,
  query: Query,
): Promise<ListCount | undefined> {
  const purpose = 'count its configuration entries';
  const total: ListCount = { count: 0, index: undefined, filtered: false };
  const refusals: string[] = [];
  const countKind = async (kind: string) => {
    const list = await unlessDenied(
      client.count(`/v1/config/${kind}`, { purpose, query, signal }),
      ({ message }) => refusals.push(message),
    );
    if (list !== undefined) addToTotal(total, list);
  };
  await mapLimited(CONFIG_KINDS, MAX_PARALLEL_REQUESTS, countKind);
  // An older Consul rejects newer kinds, and has no entries of them.
  return refusals.every((message) => /invalid config entry kind/i.test(message))
    ? total
    : undefined;
}

function addToTotal(total: ListCount, { count, index, filtered }: ListCount): void {
  total.count += count;
  total.index = Math.max(total.index ?? 0, index ?? 0);
  total.filtered ||= filtered;
}

/** No documented endpoint lists the instances of all services, so each service is requested. */
async function countInstances(
  client: ConsulClient,
  signal: AbortSignal,
  query: Query,
): Promise<ListCount | undefined> {
  const purpose = 'list its services';
  const services = await unlessDenied(
    client.json('/v1/catalog/services', servicesSchema, { purpose, query, signal }),
  );
  if (services === undefined) return undefined;
  const total: ListCount = { count: 0, index: undefined, filtered: false };
  await mapLimited(Object.keys(services), MAX_PARALLEL_REQUESTS, async (name) => {
    const path = `/v1/catalog/service/${encodeURIComponent(name)}`;
    addToTotal(total, await client.count(path, { purpose, query, signal }));
  });
  return total;
}

/** @throws `consul.restoreUnchecked` if ACLs are enabled and the token is no longer valid */
export function assertTokenValid(view: TokenAccess, client: ConsulClient): void {
  if (!view.refused) return;
  throw consulErrors.restoreUnchecked({
    message: `${client.target.where} accepted the snapshot, but the token in use is no longer valid: the result was not compared with the backup.`,
  });
}
