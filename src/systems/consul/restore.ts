import type { Readable } from 'node:stream';
import type * as z from 'zod';
import { defined } from '../../core/defined';
import {
  hasCode,
  isClusterBackupError,
  throwIfCancelled,
  type ClusterBackupError,
} from '../../core/errors';
import type { RestorePlanItem } from '../../core/plan';
import { info, warning } from '../../core/planLines';
import type { RunContext, SnapshotReport } from '../../core/ports';
import { someText } from '../../text/figures';
import { HttpStatusError } from '../shared/http';
import { consulErrors } from './errors';
import { unlessDenied, type ConsulClient } from './http';
import { trustIn, type TokenView } from './inventory';
import { listOf } from './snapshot/report';
import { nodesSchema, servicesSchema, sessionsSchema } from './wire';

/** What is in a running cluster, as far as a snapshot brings back something that meets it; undefined: not seen whole. */
export interface LiveView {
  /** Ids by name. */
  nodes?: ReadonlyMap<string, string> | undefined;
  sessions?: ReadonlySet<string> | undefined;
  services?: ReadonlySet<string> | undefined;
}

interface Question {
  signal: AbortSignal;
  query: Record<string, string>;
}

/** Asks the cluster for its nodes, sessions and services, where the snapshot has such that could meet them. */
export async function readLiveView(
  client: ConsulClient,
  { facts }: SnapshotReport,
  version: string | undefined,
  token: TokenView,
  { signal, query }: Question,
): Promise<LiveView> {
  const trusted = trustIn(token, version);
  const ask = async <T extends z.ZodType>(
    fact: string,
    path: string,
    schema: T,
    purpose: string,
  ): Promise<z.infer<T> | undefined> => {
    if (listOf(facts, fact).length === 0) return undefined;
    const list = await unlessDenied(client.list(path, schema, { purpose, query, signal }));
    return list !== undefined && trusted(list) ? list.items : undefined;
  };
  const [nodes, sessions, services] = await Promise.all([
    ask('nodeIds', '/v1/catalog/nodes', nodesSchema, 'list its nodes'),
    ask('endlessLocks', '/v1/session/list', sessionsSchema, 'list its sessions'),
    ask('agentServices', '/v1/catalog/services', servicesSchema, 'list its services'),
  ]);
  return {
    nodes: nodes && new Map(nodes.map(({ Node, ID }) => [Node, ID])),
    sessions: sessions && new Set(sessions.map(({ ID }) => ID)),
    services: services && new Set(Object.keys(services)),
  };
}

/** The plan's lines on what comes back and can't stay, or stands in the way. Titles hold no name: they are compared. */
export function returningItems(content: SnapshotReport, live: LiveView): RestorePlanItem[] {
  return [...nodeNames(content, live), ...locks(content, live), ...services(content, live)];
}

/** Services that the snapshot has of agents, and that no agent has any more. */
export function leavingServices({ facts }: SnapshotReport, { services }: LiveView): string[] {
  if (services === undefined) return [];
  return listOf(facts, 'agentServices').filter((name) => !services.has(name));
}

/**
 * Consul keeps a node's name for the id that it is registered with, as long as that one counts as alive
 * (hashicorp/consul agent/consul/state/catalog.go, ensureNoNodeWithSimilarNameTxn; consul-k8s#1576).
 */
function* nodeNames({ facts }: SnapshotReport, { nodes }: LiveView): Iterable<RestorePlanItem> {
  const taken = listOf(facts, 'nodeIds').flatMap((entry) => {
    const [id, name] = pairOf(entry);
    const now = nodes?.get(name);
    return now === undefined || now === '' || now === id ? [] : [{ id, name, now }];
  });
  const [first] = taken;
  if (first === undefined) return;
  const names = taken.map(({ name, id, now }) => `${name} (${id} in the backup, ${now} now)`);
  yield warning(
    'consul.nodeNames',
    'Some nodes have another ID in the backup than in the cluster',
    `${someText(names)}. After the restore, these nodes can't register anything new ("Node name … is reserved by node …"). ` +
      'Then remove the old entry of each node, and its agent registers again within a minute: ' +
      `PUT /v1/catalog/deregister with {"Node":"${first.name}"}. ` +
      'Or start the agent with its previous ID before the restore (`node_id`).',
  );
}

/** A session without a time to live ends with its node or by hand only, so a lock of it comes back for good. */
function* locks({ facts }: SnapshotReport, { sessions }: LiveView): Iterable<RestorePlanItem> {
  if (sessions === undefined) return;
  const held = listOf(facts, 'endlessLocks')
    .map(pairOf)
    .filter(([session]) => !sessions.has(session));
  const [first] = held;
  if (first === undefined) return;
  yield warning(
    'consul.locks',
    'Some restored locks belong to sessions that have ended',
    `${someText(held.map(([session, key]) => `${key} (session ${session})`))}. ` +
      'They never expire. After the restore, destroy these sessions with ' +
      `PUT /v1/session/destroy/${first[0]}.`,
  );
}

/** hashicorp/consul#4212. */
function* services(content: SnapshotReport, live: LiveView): Iterable<RestorePlanItem> {
  const leaving = leavingServices(content, live);
  if (leaving.length === 0) return;
  yield info(
    'consul.servicesLeave',
    'Some restored services no longer have an agent, and disappear within minutes',
    `${someText(leaving)}. Agents remove services that they do not know: ` +
      'to keep these services, register them with their agents again.',
  );
}

/** `<id> <name>`: only the name may hold blanks. */
function pairOf(entry: string): [id: string, name: string] {
  const at = entry.indexOf(' ');
  return [entry.slice(0, at), entry.slice(at + 1)];
}

/** What Consul says when it refused the archive before it touched anything (snapshot/snapshot.go `Read`). */
const NOT_TOUCHED =
  /failed to decompress|failed to read snapshot|failed checking integrity|unexpected file|hash check|unread uncompressed|temp snapshot|stale not allowed/i;

/** What it says when no leader was there to begin; a leadership lost on the way is another thing. */
const NOT_BEGUN = /No cluster leader|dial tcp|rpc error getting client/i;

/**
 * Hands a snapshot to the cluster: one `PUT /v1/snapshot`, never a second. The leader reads all of it, then replaces
 * what the cluster holds (hashicorp/consul agent/consul/snapshot_endpoint.go).
 *
 * @throws what made `stream` fail; `consul.restoreRejected` and `consul.restoreNotSent`: nothing was replaced;
 *   `consul.restoreUnconfirmed`: it may have been; `consul.denied`, `consul.noLeader`, `http.*` before it began
 */
export async function sendRestore(
  client: ConsulClient,
  stream: Readable,
  size: number | undefined,
  context: RunContext,
): Promise<void> {
  let sent = 0;
  let handedOver = false;
  const told = (bytes: number, whole: boolean) => {
    sent = bytes;
    handedOver = whole;
    const total = defined({ total: size });
    context.progress(
      whole
        ? { phase: 'Waiting for the leader to apply the snapshot' }
        : { phase: 'Sending to the cluster', done: bytes, unit: 'bytes', ...total },
    );
  };
  try {
    await client.sendSnapshot({ body: stream, size, told, signal: context.signal });
  } catch (error) {
    throw explained(client, error, { handedOver, sent, signal: context.signal });
  }
}

interface Circumstances {
  /** The whole snapshot had been given to the connection. */
  handedOver: boolean;
  sent: number;
  signal: AbortSignal;
}

function explained(client: ConsulClient, error: unknown, at: Circumstances): unknown {
  const { where } = client.target;
  if (error instanceof HttpStatusError) return refusal(client, error);
  if (!at.handedOver) {
    throwIfCancelled(at.signal);
    if (at.sent === 0 || !hasCode(error, /^http\.(reset|cut)$/)) return error;
    return consulErrors.restoreNotSent({
      message: `${where} closed the connection after ${at.sent} bytes of the snapshot.`,
      next: 'The cluster did not get the complete snapshot and is unchanged. Check that the token has acl = "write", and that no proxy in between limits the size of a request; then try again.',
      cause: error,
    });
  }
  const why = at.signal.aborted
    ? 'was cancelled'
    : isClusterBackupError(error)
      ? `failed (${error.message})`
      : 'failed';
  return consulErrors.restoreUnconfirmed({
    message: `${where} received the complete snapshot, but waiting for its response ${why}. The snapshot may or may not have been applied.`,
    cause: error,
  });
}

function refusal(client: ConsulClient, failure: HttpStatusError): ClusterBackupError {
  const { where } = client.target;
  const said = client.words(failure);
  const plain = client.explain(failure, 'restore the snapshot', 'acl = "write"');
  const maybeBegun = plain.code === 'consul.noLeader' && !NOT_BEGUN.test(said);
  if (plain.code !== 'consul.serverError' && !maybeBegun) return plain;
  if (NOT_TOUCHED.test(said)) {
    return consulErrors.restoreRejected({
      message: `${where} does not accept the snapshot: ${said}.`,
      cause: failure,
    });
  }
  return consulErrors.restoreUnconfirmed({
    message: `${where} failed while it applied the snapshot (status ${failure.status}: ${said}).`,
    cause: failure,
  });
}
