import { defined } from '../../core/util/defined';
import { coreErrors, hasCode, rewordError } from '../../core/errors';
import type { BackupRequest, BackupSource, RunContext } from '../../core/ports';
import { fixedPauses, retry } from '../../core/util/retry';
import { unloadableGaps } from './snapshot/loadRules';
import { RaftChecker } from './snapshot/checker';
import { listFact, remarkText, snapshotRemarks } from './snapshot/report';
import type { HttpReply } from '../shared/http/client';
import { dataAgeOf, type DataAge } from './dataAge';
import { consulErrors } from './errors';
import {
  type ListedLoginMethods,
  loginMethodGaps,
  mayBeLeftOut,
  readLoginMethods,
  withLoginMethods,
} from './loginMethods';
import { isSameCluster, originOf, readClusterId } from './origin';
import type { LoginMethod } from './api/apiSchemas';
import type { ConsulClient } from './api/client';
import { timeTransfer, withExplainedError } from './api/transferLimit';
import { readSettledStatus, readStatus, type ConsulStatus } from './status';
import { licenceNeeds } from '../shared/raft/licence';
import { advise, terminalCommand } from '../../core/advice';

interface SnapshotResponse {
  identity: { clusterId?: string };
  status: ConsulStatus;
  reply: HttpReply;
  loginMethods: ListedLoginMethods;
  leftOut: LoginMethod[];
}

/** How long the other servers take to notice that the leader is gone. */
const LEADER_LOSS_DELAY_MS = 3000;

/**
 * Starts a snapshot with `GET /v1/snapshot` (hashicorp/consul agent/snapshot_endpoint.go). The caller must verify the
 * stream: Consul sends status 200 before the data, and a forwarding agent ends the response normally even if the leader
 * aborts.
 *
 * @throws `consul.noLeader`, `consul.wrongDatacenter`, `consul.denied`, `consul.staleTooOld`
 */
export async function startBackup(
  client: ConsulClient,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupSource> {
  const { target } = client;
  if (request.mode !== 'consistent' && request.mode !== 'stale') {
    throw coreErrors.unsupported({ message: `Consul has no backup mode "${request.mode}".` });
  }
  const stale = request.mode === 'stale';
  context.progress({ phase: 'Checking the status of the cluster' });
  // A backup folder that can't be listed must not stop a rescue.
  const previous = await request.newestComplete?.().catch(() => undefined);
  const storedIndex = previous?.snapshot?.index ?? 0;
  const sendRequest = stale ? requestFromAnyServer : requestFromLeader;
  const explain = timeTransfer(context);
  const { status, reply, loginMethods, leftOut, identity } = await sendRequest(
    client,
    context,
  ).catch((error: unknown) => {
    throw explain(error);
  });
  try {
    if (!stale) assertKnownLeader(reply, target.where);
    const { notes, incomplete }: DataAge = stale
      ? dataAgeOf(reply, target, request)
      : { notes: [], incomplete: [] };
    if (status.health !== 'healthy') {
      const note = `The cluster was ${unhealthyText(status)}`;
      notes.push(note);
      context.log.warn(note);
    }
    if (status.healthView === 'denied') {
      notes.push('The health of the servers is unknown: the token lacked operator = "read".');
    }
    const size = Number(reply.headers['content-length']);
    const origin: Record<string, string> = { ...identity };
    // A rescue without a leader is never refused.
    const isCompared = previous?.source !== undefined && status.health !== 'noLeader';
    const source: BackupSource = {
      stream: await withLoginMethods(withExplainedError(reply.body, explain), leftOut),
      ...defined({ systemVersion: status.version }),
      needs: licenceNeeds('CONSUL', status.version),
      ...(Number.isSafeInteger(size) && size > 0 && leftOut.length === 0 && { size }),
      notes,
      incomplete,
      origin,
      ...(isCompared && { isSameCluster: (earlier) => isSameCluster(earlier, origin) }),
      // The core reads the other members once this has returned.
      validate(report) {
        notes.push(...snapshotRemarks(report).map(remarkText));
        const gaps = [
          ...(unloadableGaps(report.facts, status.version) ?? []),
          ...loginMethodGaps(report, loginMethods, status.version),
        ];
        if (gaps.length > 0) source.gaps = gaps;
        // With a leader, a lower index is that of a new cluster.
        if (status.health === 'noLeader' && (report.identity.index ?? 0) < storedIndex)
          incomplete.push('writes that an earlier backup contains');
        if (incomplete.length === 0 && report.notUnderstood === undefined)
          Object.assign(origin, originOf(report));
      },
    };
    return source;
  } catch (error) {
    reply.body.on('error', () => undefined).destroy();
    throw error;
  }
}

async function requestFromAnyServer(
  client: ConsulClient,
  context: RunContext,
): Promise<SnapshotResponse> {
  const status = await readStatus(client, context.signal);
  try {
    return { status, ...(await requestSnapshot(client, status, true, context)) };
  } catch (error) {
    if (status.health !== 'noLeader' || !hasCode(error, /^consul\./)) throw error;
    throw rewordError(error, () => ({
      next: advise`A server that was restarted without a leader may make no snapshot, and accept no token. To copy its data folder instead, follow the steps of ${terminalCommand('repair', client.target.name)}.`,
    }));
  }
}

/** Retries once after a pause, because Consul still reports a lost leader for a few seconds. */
function requestFromLeader(client: ConsulClient, context: RunContext): Promise<SnapshotResponse> {
  const { signal } = context;
  let hadLeader = false;
  const request = async () => {
    const status = await readSettledStatus(client, signal);
    assertHasLeader(status, client.target.where);
    hadLeader = true;
    return { status, ...(await requestSnapshot(client, status, false, context)) };
  };
  const isLeaderLost = (error: unknown) => hadLeader && hasCode(error, 'consul.noLeader');
  const policy = fixedPauses(isLeaderLost, { attempts: 2, pauseMs: LEADER_LOSS_DELAY_MS });
  return retry(request, policy, signal);
}

async function requestSnapshot(
  client: ConsulClient,
  status: ConsulStatus,
  stale: boolean,
  context: RunContext,
): Promise<Omit<SnapshotResponse, 'status'>> {
  const { signal } = context;
  const { methods, ...loginMethods } = await readLoginMethods(
    client,
    (names) => mayBeLeftOut(names, status.version),
    { stale, signal },
  );
  const identity = await readClusterId(client, status, signal);
  context.progress({ phase: 'Waiting for the cluster to make a snapshot' });
  const request = () =>
    client.stream('/v1/snapshot', {
      purpose: 'make a snapshot',
      needs: 'acl = "write"',
      query: { stale: stale ? '' : undefined },
      headersTimeout: client.target.timeouts.prepare * 1000,
      signal,
    });
  // A snapshot begins with its size, so an earlier one has to show what will be added.
  const leftOut = methods.length === 0 ? [] : await missingIn(await request(), methods);
  return { reply: await request(), loginMethods, leftOut, identity };
}

async function missingIn({ body }: HttpReply, methods: LoginMethod[]): Promise<LoginMethod[]> {
  const checker = new RaftChecker();
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) await checker.push(chunk);
    const { facts, notUnderstood } = await checker.finish();
    const saved = new Set(listFact(facts, 'authMethods'));
    return notUnderstood === undefined ? methods.filter(({ Name }) => !saved.has(Name)) : [];
  } finally {
    checker.destroy();
  }
}

/** A leader has all committed writes, whatever the state of the other servers. */
function assertHasLeader(status: ConsulStatus, where: string): void {
  if (status.health !== 'noLeader') return;
  throw consulErrors.noLeader({ message: `${where} has no leader. ${status.reason ?? ''}`.trim() });
}

function assertKnownLeader(reply: HttpReply, where: string): void {
  if (reply.headers['x-consul-knownleader'] !== 'false') return;
  throw consulErrors.noLeader({
    message: `${where} lost its leader while it sent the snapshot, so the snapshot would not be consistent.`,
  });
}

function unhealthyText(status: ConsulStatus): string {
  const state = status.health === 'noLeader' ? 'without a leader' : 'degraded';
  return `${state}. ${status.reason ?? ''}`.trim();
}
