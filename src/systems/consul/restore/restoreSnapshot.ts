import type { Readable } from 'node:stream';
import type * as z from 'zod';
import { coreErrors, type ClusterBackupError } from '../../../core/errors';
import type { RestorePlanItem } from '../../../core/model/plan';
import { info, warning } from '../../../core/model/planLines';
import type { RunContext, SnapshotReport } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import type { HttpStatusError } from '../../shared/http/client';
import { NOT_STARTED, REJECTED_UNCHANGED, uploadSnapshot } from '../../shared/raft/upload';
import { consulErrors } from '../errors';
import { unlessDenied, type ConsulClient } from '../api/client';
import { timeTransfer } from '../api/transferLimit';
import { REPAIR_CA, REPLACE_LOST_ROOT } from './checkWorking';
import { completeListTest, type TokenAccess } from '../inventory';
import { listFact } from '../snapshot/report';
import { nodesSchema, servicesSchema, sessionsSchema } from '../api/apiSchemas';

/**
 * Objects in the cluster that restored objects may conflict with. A field is undefined if its complete list was not
 * read.
 */
export interface LiveObjects {
  /** Node IDs by name. */
  nodes?: ReadonlyMap<string, string> | undefined;
  sessions?: ReadonlySet<string> | undefined;
  services?: ReadonlySet<string> | undefined;
}

interface ListOptions {
  signal: AbortSignal;
  query: Record<string, string>;
}

/** Reads the nodes, sessions and services of the cluster, each only if the snapshot could conflict with them. */
export async function readLiveObjects(
  client: ConsulClient,
  { facts }: SnapshotReport,
  version: string | undefined,
  token: TokenAccess,
  { signal, query }: ListOptions,
): Promise<LiveObjects> {
  const isComplete = completeListTest(token, version);
  const readList = async <T extends z.ZodType>(
    neededFor: readonly string[],
    path: string,
    schema: T,
    purpose: string,
  ): Promise<z.infer<T> | undefined> => {
    if (neededFor.every((fact) => listFact(facts, fact).length === 0)) return undefined;
    const list = await unlessDenied(client.list(path, schema, { purpose, query, signal }));
    return list !== undefined && isComplete(list) ? list.items : undefined;
  };
  const [nodes, sessions, services] = await Promise.all([
    readList(['nodeIds', 'endlessLocks'], '/v1/catalog/nodes', nodesSchema, 'list its nodes'),
    readList(
      ['endlessLocks', 'expiringLocks'],
      '/v1/session/list',
      sessionsSchema,
      'list its sessions',
    ),
    readList(['agentServices'], '/v1/catalog/services', servicesSchema, 'list its services'),
  ]);
  return {
    nodes: nodes && new Map(nodes.map(({ Node, ID }) => [Node, ID])),
    sessions: sessions && new Set(sessions.map(({ ID }) => ID)),
    services: services && new Set(Object.keys(services)),
  };
}

/**
 * Returns plan items for restored objects that will disappear again or cause conflicts. Titles contain no names,
 * because plans are compared by title.
 */
export function conflictItems(content: SnapshotReport, live: LiveObjects): RestorePlanItem[] {
  return [...nodeIdItems(content, live), ...servicesWithoutAgentItems(content, live)];
}

/** Returns the agent services in the snapshot that are no longer registered. */
export function servicesWithoutAgent(
  { facts }: SnapshotReport,
  { services }: LiveObjects,
): string[] {
  if (services === undefined) return [];
  return listFact(facts, 'agentServices').filter((name) => !services.has(name));
}

/**
 * Consul reserves a node name for its registered ID while that node counts as alive (hashicorp/consul
 * agent/consul/state/catalog.go, ensureNoNodeWithSimilarNameTxn; consul-k8s#1576).
 */
function* nodeIdItems(
  { facts }: SnapshotReport,
  { nodes }: LiveObjects,
): Iterable<RestorePlanItem> {
  const taken = listFact(facts, 'nodeIds').flatMap((entry) => {
    const [id, name] = splitIdAndName(entry);
    const now = nodes?.get(name);
    return now === undefined || now === '' || now === id ? [] : [{ id, name, now }];
  });
  const [first] = taken;
  if (first === undefined) return;
  const names = taken.map(({ name, id, now }) => `${name} (${id} in the backup, ${now} now)`);
  yield warning(
    'consul.nodeNames',
    'Some nodes have another ID in the backup than in the cluster',
    `${truncatedListText(names)}. After the restore, these nodes can't register anything new ("Node name … is reserved by node …"). ` +
      'Then remove the old entry of each node, and its agent registers again within a minute: ' +
      `PUT /v1/catalog/deregister with {"Node":"${first.name}"}. ` +
      'Or start the agent with its previous ID before the restore (`node_id`).',
  );
}

/** hashicorp/consul#4212. */
function* servicesWithoutAgentItems(
  content: SnapshotReport,
  live: LiveObjects,
): Iterable<RestorePlanItem> {
  const leaving = servicesWithoutAgent(content, live);
  if (leaving.length === 0) return;
  yield info(
    'consul.servicesLeave',
    'Some restored services no longer have an agent, and disappear within minutes',
    `${truncatedListText(leaving)}. Agents remove services that they do not know: ` +
      'to keep these services, register them with their agents again.',
  );
}

/** Splits `<id> <name>`. Only the name may contain spaces. */
export function splitIdAndName(entry: string): [id: string, name: string] {
  const space = entry.indexOf(' ');
  return [entry.slice(0, space), entry.slice(space + 1)];
}

/**
 * Uploads a snapshot with `PUT /v1/snapshot`, without retries. The leader reads all of it, then replaces the cluster
 * state (hashicorp/consul agent/consul/snapshot_endpoint.go).
 *
 * @throws the error of `stream`; `consul.restoreRejected` or `consul.restoreNotSent` if nothing was replaced;
 *   `consul.restoreUnconfirmed` if the result is unknown; `consul.denied`, `consul.noLeader` or `http.*` before the
 *   restore started; `core.checkAfterRestore`
 */
export async function sendRestore(
  client: ConsulClient,
  stream: Readable,
  size: number | undefined,
  context: RunContext,
): Promise<void> {
  const explain = timeTransfer(context);
  await uploadSnapshot(
    {
      where: client.target.where,
      send: (upload) => client.sendSnapshot(upload),
      statusError: (failure) => statusToRestoreError(client, failure),
      notSent: (details) =>
        consulErrors.restoreNotSent({
          ...details,
          next: 'The cluster did not get the complete snapshot and is unchanged. Check that the token has acl = "write", and that no proxy in between limits the size of a request; then try again.',
        }),
      unconfirmed: consulErrors.restoreUnconfirmed,
    },
    { stream, size },
    context,
  ).catch((error: unknown) => {
    throw explain(error);
  });
}

/** Before 1.9.2, a leader reports a CA that it can't start as the result of the restore (hashicorp/consul#9498). */
const CA_FAILURE =
  /\bCA (root|provider)|error (configuring provider|generating (CA root|intermediate))/i;

function statusToRestoreError(client: ConsulClient, failure: HttpStatusError): ClusterBackupError {
  const { where } = client.target;
  const serverMessage = client.serverMessageOf(failure);
  // This comes first, because a provider that can't be reached looks like a leader that can't be reached.
  if (CA_FAILURE.test(serverMessage)) {
    return coreErrors.checkAfterRestore({
      message: `${where} restored the snapshot, but can't start its service mesh CA: ${serverMessage}.`,
      next: `${serverMessage.includes('is not the active root') ? REPLACE_LOST_ROOT : REPAIR_CA} If the cluster keeps no leader, restart the servers with \`connect.enabled\` off.`,
      cause: failure,
    });
  }
  const plain = client.toConsulError(failure, 'restore the snapshot', 'acl = "write"');
  const maybeBegun = plain.code === 'consul.noLeader' && !NOT_STARTED.test(serverMessage);
  if (plain.code !== 'consul.serverError' && !maybeBegun) return plain;
  if (REJECTED_UNCHANGED.test(serverMessage)) {
    return consulErrors.restoreRejected({
      message: `${where} does not accept the snapshot: ${serverMessage}.`,
      cause: failure,
    });
  }
  return consulErrors.restoreUnconfirmed({
    message: `${where} failed while it applied the snapshot (status ${failure.status}: ${serverMessage}).`,
    cause: failure,
  });
}
